"""What queues hold of devices beyond the requests of their pods (spec 05 §10.4).

A pod's request has the devices of its own claims if their class is countable. Everything else that counts against a
quota is summed here, once for each claim and queue: claims that pods share, the devices of other classes, and
consumable capacity.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from vcsched.cache.status_sums import CHARGED
from vcsched.model.rules.devices.amounts import resource_of

if TYPE_CHECKING:
    from vcsched.cache.devices.inventory import Inventory
    from vcsched.model.queue import Queue
    from vcsched.model.rules.devices.claims import PodClaims, ResourceClaim
    from vcsched.model.task import Task


class Charges:
    """`of` has the sums of each queue that has any, without its descendants, by resource and in thousandths."""

    def __init__(self, inventory: Inventory) -> None:
        self._inventory = inventory
        self.of: dict[Queue, dict[str, int]] = {}

    def amounts(self, claim: ResourceClaim) -> dict[str, int]:
        """Return what a claim costs a queue apart from the request of its pod."""
        spec = claim.spec
        if spec is None or claim.is_extended:
            return {}
        counted = self._inventory.countable if claim.sharers <= 1 else frozenset()
        return {
            resource_of(name): count for name, count in spec.counts.items() if name not in counted
        } | spec.capacities

    def more(self, queue: Queue, own: PodClaims) -> dict[str, int]:
        """Return what a pod would add to a queue's sums."""
        more: dict[str, int] = {}
        for claim in own.claims:
            if claim.queues is None or queue not in claim.queues:
                for resource, amount in self.amounts(claim).items():
                    more[resource] = more.get(resource, 0) + amount
        return more

    def follow(self, task: Task, own: PodClaims) -> None:
        """Charge the queue of a pod that holds resources, and no other."""
        queue = task.job.queue if task.job is not None and CHARGED[task.status] else None
        if queue is not own.charged:
            self.release(own)
            if queue is not None:
                own.charged = queue
                for claim in own.claims:
                    self._charge(claim, queue)

    def _charge(self, claim: ResourceClaim, queue: Queue) -> None:
        if claim.queues is not None and queue in claim.queues:
            users, amounts = claim.queues[queue]
            claim.queues[queue] = users + 1, amounts
        elif amounts := self.amounts(claim):
            claim.queues = (claim.queues or {}) | {queue: (1, amounts)}
            self._add(queue, amounts, 1)

    def release(self, own: PodClaims) -> None:
        """Take back what a pod is charged."""
        queue, own.charged = own.charged, None
        for claim in own.claims if queue is not None else ():
            if claim.queues is not None and queue in claim.queues:
                assert queue is not None
                users, amounts = claim.queues.pop(queue)
                if users > 1:
                    claim.queues[queue] = users - 1, amounts
                else:
                    self._add(queue, amounts, -1)

    def renew(self, claim: ResourceClaim) -> None:
        """Charge a claim again after its spec, its users or the countable classes have changed."""
        for queue, (_, amounts) in (claim.queues or {}).items():
            self._add(queue, amounts, -1)
        claim.queues = None
        for user in claim.users.values():
            if user.devices is not None and user.devices.charged is not None:
                self._charge(claim, user.devices.charged)

    def _add(self, queue: Queue, amounts: dict[str, int], sign: int) -> None:
        sums = self.of.pop(queue, {})
        for resource, amount in amounts.items():
            if total := sums.pop(resource, 0) + sign * amount:
                sums[resource] = total
        if sums:
            self.of[queue] = sums
