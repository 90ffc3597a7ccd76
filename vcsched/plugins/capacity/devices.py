"""The device quota: `deviceclass/<class>` and `<capacity>.deviceclass/<class>` in a queue's capability (spec 05 §10).

Devices that count in a pod's request are limited like any other resource, with the limits that `device_limits` sets.
`DeviceQuota` adds what is charged by claim: shared claims, classes that nodes do not count, and consumable capacity.
Neither takes part in admission, so a job above its quota is admitted and then waits.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from vcsched.model.amounts.quantity import QuantityError
from vcsched.model.rules.devices import amounts
from vcsched.model.waiting.notes import LIMIT, Why

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.plugins.capacity.books import Books
    from vcsched.plugins.capacity.limits import Limits
    from vcsched.plugins.capacity.tree import Tree


class DeviceQuota:
    """The quotas of all queues, read again with the limits."""

    def __init__(self, args: Arguments) -> None:
        self._is_on = args.bool(
            "capacity.DynamicResourceAllocationEnable", True, about="Whether `deviceclass/<class>` limits a queue."
        )
        self._has_capacities = args.bool(
            "capacity.DRAConsumableCapacityEnable", True, about="Whether `<capacity>.deviceclass/<class>` does too."
        )
        self._quotas: dict[int, dict[str, int]] = {}  # by row of the queue, then by resource

    def device_limits(self, ssn: Session, tree: Tree, limits: Limits) -> Limits:
        """Return the limits in which only a capability above 0 limits devices, in its queue and those below it."""
        self._quotas = {}
        columns = [(column, name) for column, name in enumerate(ssn.space.names) if amounts.class_of(name)]
        if not columns:
            return limits
        if self._is_on:
            self._quotas = {queue.row: quota for queue in ssn.queues.values() if (quota := _quota_of(queue))}
        most, capability = limits.most.copy(), limits.capability.copy()
        for column, name in columns:
            most[column] = np.inf
            for path in tree.paths.values() if self._quotas else ():
                most[column, path[-1]] = min([self._quotas.get(row, {}).get(name) or np.inf for row in path])
            capability[column] = most[column]
        return limits._replace(most=most, capability=capability)

    def excess(self, ssn: Session, books: Books, queue: Queue, task: Task) -> Why | None:
        """Return why the claims of a pod exceed the quota of its queue or of an ancestor, or None."""
        if not self._quotas or task.devices is None:
            return None
        charges, tree = ssn.cluster.devices.charges, books.tree
        asked = charges.more(queue, task.devices)
        for name, amount in task.request.by_name.items():
            if amounts.class_of(name):
                asked[name] = asked.get(name, 0) + int(amount)
        for row in tree.ways.get(queue.name, ()):
            quota, owner = self._quotas.get(row), tree.name_of[row]
            for name, wanted in asked.items() if quota is not None else ():
                assert quota is not None
                of = amounts.class_of(name)
                is_count = name == amounts.resource_of(of)
                if not (quota.get(name) if is_count else self._has_capacities and of in map(amounts.class_of, quota)):
                    continue
                if name not in quota:
                    text = f"queue {owner} limits class {of} and has no {name}: add it to its capability"
                    return Why(LIMIT, text, name)
                column = ssn.space.index.get(name)
                used = 0 if column is None else int(books.held[column][row])
                used += sum([sums.get(name, 0) for q, sums in charges.of.items() if row in tree.paths.get(q.name, ())])
                if used + wanted > quota[name]:
                    limit, taken, more = (amounts.text(each) for each in (quota[name], used, wanted))
                    text = f"queue {owner} may use {name} {limit} ({taken} taken); the next pod needs {more}"
                    return Why(LIMIT, f"{text}: wait, or raise its capability", name)
        return None


def _quota_of(queue: Queue) -> dict[str, int]:
    try:
        return {name: amounts.amount(v) for name, v in queue.obj.spec.capability.items() if amounts.class_of(name)}
    except QuantityError:
        return {}  # the queue's handler reports it, and ignores the capability too
