"""The device quota: `deviceclass/<class>` and `<capacity>.deviceclass/<class>` in a queue's capability (spec 05 §10).

A pod's DRA devices are part of its request, so they are limited like any other resource once `device_limits` has set
the limits. Admission ignores devices, so a job above its quota is admitted and then waits.
"""

from functools import partial
from typing import TYPE_CHECKING

import numpy as np

from vcsched.model.amounts.gpu_types import is_typed
from vcsched.model.queue import ROOT
from vcsched.model.rules.devices import amounts
from vcsched.model.status import RELEASING
from vcsched.model.waiting import messages
from vcsched.model.waiting.notes import Why
from vcsched.queues.device_quotas import DeviceQuotaRules
from vcsched.resources.devices.devices import Devices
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
        self._rules = DeviceQuotaRules(args)
        self._quotas: dict[int, dict[str, int]] = {}  # by row of the queue, then by resource

    def device_limits(self, ssn: Session, tree: Tree, limits: QueueBounds) -> QueueBounds:
        """Return a copy of `limits` with the device quotas applied.

        A quota applies to the queue that states it, and to that queue's descendants. A device count of 0 is no limit.
        """
        self._quotas = {}
        names = ssn.space.names
        if not (columns := [c for c, name in enumerate(names) if amounts.class_of(name) and not is_typed(name)]):
            return limits
        for queue in ssn.queues.values() if self._rules.is_on else ():
            if quota := {names[c]: int(n) for c in columns if (n := ssn.limits.stated[c, queue.row]) < np.inf}:
                self._quotas[queue.row] = quota
        most, capability = limits.most.copy(), limits.capability.copy()
        most[columns] = capability[columns] = ssn.limits.lowest()[columns]
        root = tree.paths.get(ROOT) if tree.levels else None
        for name in ssn.part(Devices).inventory.backing if root is not None else ():
            assert root is not None
            if name in ssn.space.index and ssn.limits.stated[ssn.space.index[name], root[0]] == np.inf:
                column = ssn.space.index[name]  # a root that names neither of its names does not exclude a class
                most[column] = np.where(most[column, root[0]] == 0, capability[column], most[column])
        return limits._replace(most=most, capability=capability)

    def excess(self, ssn: Session, usage: QueueAmounts, queue: Queue, task: Task) -> Why | None:
        """Return why a pod's ResourceClaims exceed a queue limit in a way that its request does not show, or None.

        There are three such cases:

        - The queue would exceed its limit if it paid in full for the claims that it shares with other queues.
        - A claim requests a device capacity that the quota of its class does not list.
        - The claims exceed the quota of a device that no node offers. This is checked only for compatibility with
          Volcano.
        """
        for row in usage.ways.get(queue.name, ()) if ssn.cluster.divided_charges else ():
            owner, is_inside = usage.tree.at[row].name, partial(_is_inside, usage.tree, row)
            if (why := excess_by_divided_charges(ssn, task, owner, is_inside, usage.held, usage.most)) is not None:
                return why
        if not self._quotas or task.devices is None:
            return None
        written = [name for claim in task.devices.claims if claim.spec is not None for name in claim.spec.written]
        for row in usage.tree.ways.get(queue.name, ()):
            quota, owner = self._quotas.get(row, {}), usage.tree.at[row].name
            for name in [name for name in written if self._is_limited(quota, name)]:
                if name not in quota:
                    return messages.CLASS_NOT_ALLOWED(queue=owner, deviceClass=amounts.class_of(name), resource=name)
                is_in_no_request = ssn.compat.charges_requests and not ssn.total[ssn.space.index[name]]
                if is_in_no_request and (claimed := _claimed(ssn, usage.tree, row, task, name)) > quota[name]:
                    limit, total = amounts.text(quota[name]), amounts.text(claimed)
                    return messages.OVER_DEVICE_LIMIT(queue=owner, resource=name, limit=limit, total=total)
        return None

    def _is_limited(self, quota: dict[str, int], name: str) -> bool:
        """Return whether a queue's device `quota` limits the resource `name`.

        A number of devices is limited if the quota has an amount above 0 for it. A capacity of devices, such as their
        memory, is limited if the quota has any entry for the same device class.
        """
        of = amounts.class_of(name)
        if name == amounts.resource_of(of):
            return bool(quota.get(name))
        return self._rules.has_capacities and of in map(amounts.class_of, quota)


def _is_inside(tree: Tree, row: int, queue_name: str) -> bool:
    return row in tree.paths.get(queue_name, ())


def _claimed(ssn: Session, tree: Tree, row: int, task: Task, name: str) -> int:
    """Return how much of the resource `name` ResourceClaims request in the queue in `row` and its descendants.

    The total covers the claims of the placed pods, and of the pending `task`. Summing the pods' requests would not do,
    because they omit a resource that no node offers, and Volcano limits such a resource too.
    """
    claims = {
        claim: claim.spec.written.get(name, 0)
        for user in ssn.part(Devices).users.values()
        if user is task or (user.node is not None and user.status != RELEASING)
        if user.devices is not None and user.job is not None and _is_inside(tree, row, user.job.queue_name)
        for claim in user.devices.claims
        if claim.spec is not None
    }
    return sum(claims.values())
