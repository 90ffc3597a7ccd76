"""Tracks which devices count as used, from the choice of a node until the claim is deallocated.

A claim holds the devices in its status. Until that status is written, it holds the devices that the scheduler has
chosen for it.

If all pods of a claim are being evicted, filters treat the claim's devices as free, as they do the pods' host ports. A
preemptor may be pipelined onto these devices, but is bound only once the claim's status shows the deallocation. Until
then no new pod may use the victims' claim. Otherwise a pod that replaces a victim would keep the claim allocated, and
would have to be evicted too.
"""

import hashlib
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from functools import lru_cache
from typing import TYPE_CHECKING

from vcsched.columns.journal import Refused
from vcsched.kube.objects.devices import DeviceClaim, DeviceRequest, ExactRequest
from vcsched.model.rules.devices.allocator import AllocationError, allocate
from vcsched.model.rules.devices.claims import HIDDEN, MOST_CONSUMERS, OFF, VISIBLE, Choice, ResourceClaim
from vcsched.model.rules.devices.requests import spec_of
from vcsched.model.status import PENDING, RELEASING
from vcsched.resources.devices.offers import has_plugin

if TYPE_CHECKING:
    from vcsched.model.node import Node
    from vcsched.model.rules.devices.allocator import Pick
    from vcsched.model.rules.devices.claims import Allocated, PodClaims
    from vcsched.model.rules.devices.extended import Backed
    from vcsched.model.rules.devices.pools import Pool
    from vcsched.model.rules.devices.requests import Spec
    from vcsched.model.task import Task
    from vcsched.resources.devices.devices import Devices

CANNOT_ALLOCATE = "cannot allocate all claims"

DEALLOCATION_S = 60.0
"""How long after its last pod is gone a claim is still expected to be deallocated by its controller."""


class Allocations:
    """Tracks which devices each ResourceClaim holds, and chooses devices for pods that are being placed.

    `jobs` counts, by job key, the pods that `choose` has added to their claims and that are not bound yet.
    """

    def __init__(self, devices: Devices, is_tentative: Callable[[], bool], steady: Callable[[], float]) -> None:
        self._devices = devices
        self._inventory = devices.inventory
        self._is_tentative = is_tentative
        self._steady = steady
        self.jobs: Counter[str] = Counter()
        self._chosen: dict[str, tuple[str, list[ResourceClaim]]] = {}  # by uid of the pod: its job and claims
        self._awaited: dict[str, list[ResourceClaim]] = {}  # by uid of a pipelined pod: claims that it waits for
        self._unseen: set[ResourceClaim] = set()  # allocated, and hidden from filters
        self._vacated: dict[str, dict[ResourceClaim, float]] = {}  # by node: claims whose pods have left, and when

    # ------------------------------------------------------------------ usage

    def sync(self, claim: ResourceClaim) -> None:
        """Update the pools' usage to match the devices that a claim holds now.

        The devices count as free if all pods that use the claim are hidden from filters as victims.
        """
        held = claim.devices
        if held is not claim.charged_for:
            claim.charged_for = held
            self._devices.charges.follow(claim)
        if held and (claim.hidden or claim.is_vacated) and not claim.visible and self._has_no_other_consumer(claim):
            self._unseen.add(claim)
            held = ()
        elif self._unseen:
            self._unseen.discard(claim)
        self._hold(claim, held)

    def _has_no_other_consumer(self, claim: ResourceClaim) -> bool:
        return claim.is_vacated or all(consumer.uid in claim.users for consumer in claim.status.reserved_for)

    def _hold(self, claim: ResourceClaim, held: Allocated) -> None:
        before, claim.held = claim.held, held
        if before == held:
            return
        for devices, sign in ((before, -1), (held, 1)):
            last = None
            for pool, name, share in devices:
                pool.usage.add(name, share, sign)
                if pool is not last:
                    self._inventory.used(pool, is_freed=sign < 0 and not self._is_tentative())
                    last = pool

    def seat(self, own: PodClaims, seat: int) -> None:
        """Record whether a pod is on a node, and update the pod counts of its claims `own`.

        `seat` is OFF (on no node), VISIBLE (on a node), or HIDDEN (on a node, but hidden from filters as a victim).
        """
        before, own.seat = own.seat, seat
        for claim in own.claims:
            self.count(claim, before, seat)

    def count(self, claim: ResourceClaim, before: int, seat: int) -> None:
        """Update a claim's counts of visible and hidden pods when one of its pods changes from `before` to `seat`.

        Both are OFF (on no node), VISIBLE (on a node), or HIDDEN (on a node, but hidden from filters as a victim).
        """
        claim.visible += (seat == VISIBLE) - (before == VISIBLE)
        claim.hidden += (seat == HIDDEN) - (before == HIDDEN)
        if claim.hidden or before == HIDDEN:
            self.sync(claim)

    # ------------------------------------------------------------------ claims that are about to be deallocated

    def left(self, task: Task, own: PodClaims) -> None:
        """Note that a bound pod has ended or is gone, so its claims `own` may soon be deallocated."""
        for claim in own.claims:
            if claim.allocated and not claim.visible:
                self._vacated.setdefault(task.pod.spec.node_name, {})[claim] = self._steady()

    def expire(self) -> None:
        """Stop tracking the claims of departed pods once these claims are deallocated, in use again, or overdue."""
        oldest = self._steady() - DEALLOCATION_S
        for name, claims in list(self._vacated.items()):
            left = {claim: at for claim, at in claims.items() if claim.allocated and not claim.visible and at > oldest}
            if left:
                self._vacated[name] = left
            else:
                del self._vacated[name]

    def hide_vacated(self, node: Node, hidden: bool) -> bool:
        """Make filters treat as free the devices that are still allocated to pods which have left a node.

        Pass `hidden=False` to undo that. Return whether the node has such devices. A claim is deallocated some time
        after its pod has ended. If its devices counted as used meanwhile, the preemptor that waits for them would evict
        another pod.
        """
        for claim in self._vacated.get(node.name, ()):
            claim.is_vacated = hidden
            self.sync(claim)
        return node.name in self._vacated

    # ------------------------------------------------------------------ choosing

    def choose(self, task: Task, node: Node, *, to_bind: bool) -> None:
        """Pick devices on a node for a pod's unallocated claims, and add the pod to the `holders` of all its claims.

        Raises `Refused`.
        """
        own = task.devices
        assert own is not None
        claims = [claim for claim in own.claims if not claim.is_extended]
        wanted = [claim for claim in claims if claim.is_open]
        specs = [claim.spec for claim in wanted if claim.spec is not None]
        if len(specs) < len(wanted):
            raise Refused(f"a resource claim of pod {task.key} does not exist")
        if served := needing_claim_on(node, own.backed):
            specs.append(extended_spec(served))
        picks = self._allocate(specs, node, to_bind) if specs else []
        if served:
            wanted.append(self._devices.extended_claim(task, _extended_name(task, served), specs[-1]))
            claims.append(wanted[-1])
        if not claims:
            return
        for claim, devices in zip(wanted, picks, strict=True):
            claim.choice = Choice(devices, node.name)
            self.sync(claim)
            _reshape_others(claim)
        for claim in claims:
            claim.holders += (task.uid,)
            if len(claim.holders) + len(claim.status.reserved_for) >= MOST_CONSUMERS:
                _reshape_others(claim)
        self._chosen[task.uid] = task.job_key, claims
        self.jobs[task.job_key] += 1
        if picks and not to_bind:
            self._await_deallocation(task, node, {device.pool for devices in picks for _, device, _ in devices})

    def _await_deallocation(self, task: Task, node: Node, pools: set[Pool]) -> None:
        """Keep new pods from using the claims that must be deallocated before the pipelined `task` can start.

        These are the claims of the node's terminating pods that have a device in `pools`, the pools of the task's own
        devices. A claim is left out if a pending pod of the task's job uses it.
        """
        awaited = [
            claim
            for claim in self._leaving(node)
            # Compare pools and not devices, because different devices of one pool may share counters.
            if any(pool in pools for pool, _, _ in claim.allocated)
            and not any(user.job is task.job and user.status == PENDING for user in claim.users.values())
        ]
        if awaited:
            self._awaited[task.uid] = awaited
            _count_awaiting(awaited, 1)

    def _allocate(self, specs: Sequence[Spec], node: Node, to_bind: bool) -> list[list[Pick]]:
        """Pick devices on a node for the claims `specs`, and return the picks of each claim. Raises `Refused`.

        `to_bind` says that the pod will be bound now, so it gets only devices that are really free. Otherwise the pod
        is pipelined, and may also get the devices of pods that are leaving the node. If these are too few, a pipelined
        pod even gets devices that are in use: it is for the filters to decide whether a pod fits, and not for this
        method.
        """
        if not all(option.class_name in self._inventory.classes for spec in specs for option in spec.options):
            raise Refused("a device class does not exist")
        if to_bind:
            picks = self._search(specs, node, {claim: claim.devices for claim in self._unseen})
        else:
            picks = self._search(specs, node, dict.fromkeys(self._leaving(node), ()))
            picks = picks or self._search(specs, node, {}, as_if_empty=True)
        if picks is None:
            raise Refused(CANNOT_ALLOCATE)
        return picks

    def _leaving(self, node: Node) -> list[ResourceClaim]:
        """Return the claims that are deallocated once the terminating pods of a node are gone."""
        ending = [task.devices for task in node.tasks.values() if task.status == RELEASING and not task.lingers]
        claims = [claim for own in ending if own is not None for claim in own.claims]
        claims += self._vacated.get(node.name, ())
        return [c for c in claims if all(user.node is None or user.status == RELEASING for user in c.users.values())]

    def _search(
        self,
        specs: Sequence[Spec],
        node: Node,
        assumed: Mapping[ResourceClaim, Allocated],
        *,
        as_if_empty: bool = False,
    ) -> list[list[Pick]] | None:
        """Run the allocator for `specs` on a node.

        For this search, each claim in `assumed` is treated as holding the devices that `assumed` lists for it.
        """
        inventory, before = self._inventory, [(claim, claim.held) for claim in assumed]
        for claim, held in assumed.items():
            self._hold(claim, held)
        try:
            return allocate(specs, inventory.site(node.name), inventory.classes, as_if_empty=as_if_empty)
        except AllocationError:
            return None
        finally:
            for claim, held in before:
                self._hold(claim, held)

    def claims_of(self, task: Task) -> Sequence[ResourceClaim]:
        """Return the claims that `choose` has reserved for a pod."""
        return self._chosen.get(task.uid, ("", ()))[1]

    def release(self, task: Task) -> None:
        """Undo `choose`. Call this when the pod is bound, or when it will not get the node after all."""
        job_key, claims = self._chosen.pop(task.uid, ("", None))
        if claims is None:
            return
        if self._awaited:
            _count_awaiting(self._awaited.pop(task.uid, ()), -1)
        for claim in claims:
            if len(claim.holders) + len(claim.status.reserved_for) >= MOST_CONSUMERS:
                _reshape_others(claim)
            claim.holders = tuple([uid for uid in claim.holders if uid != task.uid])
            if claim.is_writing and not claim.holders:
                _reshape_users(claim)  # the write fixes the devices, so they wait for its result
            self.drop_unless_held(claim)
        self.jobs[job_key] -= 1
        if not self.jobs[job_key]:
            del self.jobs[job_key]

    def drop_unless_held(self, claim: ResourceClaim) -> None:
        """Drop the devices that were chosen for a claim, unless the claim still has `holders` or a write in flight."""
        if claim.choice is not None and not claim.holders and not claim.is_writing:
            claim.choice = None
            self.sync(claim)
            _reshape_others(claim)
            self._devices.drop_if_unused(claim)

    def is_stranded(self, claim: ResourceClaim, tasks: dict[str, Task]) -> bool:
        """Return whether a claim is left over from a bind that never happened, and so holds devices that no pod uses.

        That is so if the claim is allocated and is reserved only for pods that are still pending. `tasks` has all tasks
        by uid.
        """
        consumers = [tasks.get(consumer.uid) for consumer in claim.status.reserved_for]
        if claim.status.allocation is None or not consumers or claim.holders:
            return False
        return all(task is not None and task.status == PENDING for task in consumers)


def placement_of(task: Task) -> int:
    """Return OFF if a task has no node, HIDDEN if it is hidden from filters as a victim, and otherwise VISIBLE."""
    return OFF if task.node is None else HIDDEN if task.hidden else VISIBLE


def needing_claim_on(node: Node, backed: tuple[Backed, ...]) -> tuple[Backed, ...]:
    """Return those extended resources of a pod for which it needs a ResourceClaim on this node.

    `backed` has the pod's extended resources that a DeviceClass backs. A resource needs no claim if a device plugin
    serves it on the node.
    """
    return tuple([each for each in backed if not has_plugin(node, each.resource)]) if backed else ()


@lru_cache(maxsize=256)
def extended_spec(served: tuple[Backed, ...]) -> Spec:
    """Return the spec of the ResourceClaim that the scheduler creates for a pod's extended resources `served`."""
    counts = sorted((name, count, each.class_name) for each in served for name, count in each.requests)
    requests = [
        DeviceRequest(name=name, exactly=ExactRequest(device_class_name=of, allocation_mode="ExactCount", count=count))
        for name, count, of in counts
    ]
    return spec_of(DeviceClaim(requests=tuple(requests)))


def _extended_name(task: Task, served: tuple[Backed, ...]) -> str:
    """Return the name of the claim for a pod's extended resources. It is deterministic, so a retry finds the claim."""
    suffix = hashlib.sha256(repr((task.uid, served)).encode()).hexdigest()[:8]
    return f"{task.name[:200].rstrip('.-')}-extended-resources-{suffix}"


def _count_awaiting(claims: Sequence[ResourceClaim], sign: int) -> None:
    for claim in claims:
        claim.awaited += sign
        _reshape_users(claim)


def _reshape_others(claim: ResourceClaim) -> None:
    """Invalidate the shapes of the pods that share a claim."""
    if len(claim.users) > 1:
        _reshape_users(claim)


def _reshape_users(claim: ResourceClaim) -> None:
    """Invalidate the shapes of all pods that name a claim."""
    for user in claim.users.values():
        user.match_version = -1
