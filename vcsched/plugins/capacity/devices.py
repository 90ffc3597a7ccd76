"""The device quota: `deviceclass/<class>` and `<capacity>.deviceclass/<class>` in a queue's capability (spec 05 §10).

Devices count in a pod's request, and are limited like any other resource by the limits that `device_limits` sets.
They take no part in admission, so a job above its quota is admitted and then waits.
"""

from __future__ import annotations

from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING

import numpy as np

from vcsched.model.amounts.gpu_types import is_typed
from vcsched.model.amounts.quantity import QuantityError
from vcsched.model.queue import ROOT
from vcsched.model.rules.devices import amounts
from vcsched.model.status import RELEASING
from vcsched.model.waiting import messages
from vcsched.model.waiting.notes import Why
from vcsched.shares.divided_charges import excess_by_divided_charges

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.plugins.capacity.amounts import QueueAmounts
    from vcsched.plugins.capacity.limits import QueueBounds
    from vcsched.queues.tree import Tree


class DeviceQuota:
    """The device quotas of all queues. They are read again whenever the limits are recomputed."""

    def __init__(self, args: Arguments) -> None:
        self._is_on = args.bool(
            "capacity.DynamicResourceAllocationEnable", True, about="Whether `deviceclass/<class>` limits a queue."
        )
        self._has_capacities = args.bool(
            "capacity.DRAConsumableCapacityEnable", True, about="Whether `<capacity>.deviceclass/<class>` does too."
        )
        self._quotas: dict[int, dict[str, int]] = {}  # by row of the queue, then by resource

    def device_limits(self, ssn: Session, tree: Tree, limits: QueueBounds) -> QueueBounds:
        """Return the limits in which only a capability above 0 limits devices, in its queue and those below it."""
        self._quotas = {}
        columns = [(column, name) for column, name in enumerate(ssn.space.names) if amounts.class_of(name)]
        columns = [(column, name) for column, name in columns if not is_typed(name)]
        if not columns:
            return limits
        if self._is_on:
            self._quotas = {queue.row: quota for queue in ssn.queues.values() if (quota := _quota_of(queue))}
        most, capability = limits.most.copy(), limits.capability.copy()
        for column, name in columns:
            most[column] = np.inf
            is_count = name == amounts.resource_of(amounts.class_of(name))
            for path in tree.paths.values() if self._quotas and (is_count or self._has_capacities) else ():
                most[column, path[-1]] = min([_limit(self._quotas.get(row, {}), name, is_count) for row in path])
            capability[column] = most[column]
        root = tree.paths.get(ROOT) if tree.levels else None
        for name in ssn.cluster.devices.inventory.backing if root is not None else ():
            assert root is not None
            if name in ssn.space.index and ssn.limits.stated[ssn.space.index[name], root[0]] == np.inf:
                column = ssn.space.index[name]  # a root that names neither of its names does not exclude a class
                most[column] = np.where(most[column, root[0]] == 0, capability[column], most[column])
        return limits._replace(most=most, capability=capability)

    def excess(self, ssn: Session, usage: QueueAmounts, queue: Queue, task: Task) -> Why | None:
        """Return why a pod's claims, or those that its queue shares with others, break a limit in a way that its
        request does not show, or None."""
        for row in usage.ways.get(queue.name, ()) if ssn.cluster.divided_charges else ():
            owner, is_inside = usage.tree.name_of[row], partial(_is_inside, usage.tree, row)
            if (why := excess_by_divided_charges(ssn, task, owner, is_inside, usage.held, usage.most)) is not None:
                return why
        if not self._quotas or task.devices is None:
            return None
        written = [name for claim in task.devices.claims if claim.spec is not None for name in claim.spec.written]
        for row in usage.tree.ways.get(queue.name, ()):
            quota, owner = self._quotas.get(row, {}), usage.tree.name_of[row]
            for name in [name for name in written if self._is_limited(quota, name)]:
                if name not in quota:
                    return messages.CLASS_NOT_ALLOWED(queue=owner, deviceClass=amounts.class_of(name), resource=name)
                is_in_no_request = ssn.compat.charges_requests and not ssn.total[ssn.space.index[name]]
                if is_in_no_request and (claimed := _claimed(ssn, usage.tree, row, task, name)) > quota[name]:
                    limit, total = amounts.text(quota[name]), amounts.text(claimed)
                    return messages.OVER_DEVICE_LIMIT(queue=owner, resource=name, limit=limit, total=total)
        return None

    def _is_limited(self, quota: dict[str, int], name: str) -> bool:
        """Return whether a quota limits a count, or a capacity of a class that it names."""
        of = amounts.class_of(name)
        if name == amounts.resource_of(of):
            return bool(quota.get(name))
        return self._has_capacities and of in map(amounts.class_of, quota)


def _is_inside(tree: Tree, row: int, queue_name: str) -> bool:
    return row in tree.paths.get(queue_name, ())


def _claimed(ssn: Session, tree: Tree, row: int, task: Task, name: str) -> int:
    """Return what the claims of a pending pod and of the placed pods in and below a queue name of a resource. Volcano
    also limits a resource that no node offers, and no request includes such a resource."""
    claims = {
        claim: claim.spec.written.get(name, 0)
        for user in ssn.cluster.devices.users.values()
        if user is task or (user.node is not None and user.status != RELEASING)
        if user.devices is not None and user.job is not None and _is_inside(tree, row, user.job.queue_name)
        for claim in user.devices.claims
        if claim.spec is not None
    }
    return sum(claims.values())


def _limit(quota: dict[str, int], name: str, is_count: bool) -> float:
    """Return the limit that a quota sets. A count of 0 means no limit."""
    return (quota.get(name) or np.inf) if is_count else quota.get(name, np.inf)


def _quota_of(queue: Queue) -> dict[str, int]:
    quota: dict[str, int] = {}
    for name, value in queue.obj.spec.capability.items():
        if amounts.class_of(name):
            with suppress(QuantityError):  # the queue's handler reports it, and ignores that entry too
                quota[name] = amounts.amount(value)
    return quota
