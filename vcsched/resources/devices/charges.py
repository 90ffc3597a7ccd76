"""Computes what pods are charged for DRA devices, whether they use claims or extended resources (spec 05 §10).

An allocated claim is charged for its devices: 1 for a whole device, and a fraction for a partition (see `weights`). For
an unallocated claim, the charge has a lower and an upper bound. The bounds are computed from all devices of the claim's
classes, and ignore the claim's selectors. Pods that share a claim divide its charge, so that the claim counts once.
"""

from collections import Counter
from typing import TYPE_CHECKING
from weakref import WeakKeyDictionary

from vcsched.cache.sums.status_sums import CHARGED
from vcsched.model.amounts.charge import NO_CHARGE, Charge, DividedCharge, all_of, exactly, one_of
from vcsched.model.rules.devices.claims import Choice
from vcsched.model.rules.devices.requests import MOST_DEVICES
from vcsched.model.status import PENDING
from vcsched.resources.devices.allocations import extended_spec, needing_claim_on

if TYPE_CHECKING:
    from collections.abc import Collection, Mapping

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.amounts.resources import Amounts
    from vcsched.model.node import Node
    from vcsched.model.rules.devices.claims import Allocated, ResourceClaim
    from vcsched.model.rules.devices.extended import Backed
    from vcsched.model.rules.devices.pools import Share
    from vcsched.model.rules.devices.requests import Option, Spec
    from vcsched.model.task import Task
    from vcsched.resources.devices.devices import Devices
    from vcsched.resources.devices.weights import Profile

_MEBIBYTE = 1000.0 * 2**20
"""One MiB in thousandths of a byte, the unit of device capacities.

A shared claim's memory is divided among its pods in multiples of this amount, so that sums of floats stay exact.
"""


class Charges:
    """Computes the resource amounts that pods are charged for their DRA devices.

    The bounds of unallocated claims are cached by spec until `Inventory.charges_version` changes.
    """

    def __init__(self, devices: Devices, cluster_state: ClusterState) -> None:
        self._devices, self._cluster_state = devices, cluster_state
        self._inventory, self._offers = devices.inventory, devices.inventory.offers
        self._bounds: WeakKeyDictionary[Spec, Charge] = WeakKeyDictionary()
        self._version = 0

    def outdate(self, claim: ResourceClaim) -> None:
        """Mark the charges of all pods that use a claim for recomputation."""
        claim.payers = None
        self._cluster_state.held.divided.pop(claim, None)
        self._cluster_state.held.outdated.update(dict.fromkeys(claim.users.values()))

    def follow(self, claim: ResourceClaim) -> None:
        """Mark the charges of a claim's pods for recomputation after the claim's devices have changed.

        Nothing is marked if no pod's charge can depend on which devices the claim has.
        """
        if len(claim.users) > 1 or any(
            (user.devices is not None and user.devices.varies) or user.request.types is not None
            for user in claim.users.values()
        ):
            self.outdate(claim)

    def of(self, task: Task) -> Charge:
        """Return a pod's charge for DRA devices.

        Also set `PodClaims.varies` to whether the charge depends on which devices the pod gets.
        """
        own = task.devices
        assert own is not None
        own.varies = False
        parts = [self._share_of(claim, task) for claim in own.claims if not claim.is_extended]
        if own.backed and not self._inventory.counts_requests:
            parts.append(self._of_extended(task))
        return parts[0] if len(parts) == 1 else all_of(parts)

    def on(self, task: Task, node: Node) -> Amounts | None:
        """Return what a pending pod would be charged for its DRA devices on a node, or None if its claims do not fit
        there.

        The result is also None if pods are charged only for what they request (`Inventory.counts_requests`).
        """
        own, need = task.devices, self._devices.needs.of(task)
        assert own is not None
        picks = None if need.problem or self._inventory.counts_requests else self._devices.fits(need).picks(need, node)
        if picks is None:
            return None
        parts = [self._of_devices(Choice(each, node.name).held, node.name) for each in picks]
        fixed = [claim for claim in own.claims if not (claim.is_extended or claim.is_open)]
        parts += [self._unpaid_by_queue(claim, task, node) for claim in fixed]
        served = needing_claim_on(node, own.backed)
        return all_of([*parts, *[_as_requested(task, each) for each in own.backed if each not in served]]).most

    def for_extended(self, asked: Mapping[str, float]) -> Amounts:
        """Return the charge for the extended resources in `asked` that a DeviceClass backs.

        A DeviceClass can have several resource names, and the amount is charged under each name. An extended resource
        is left out if a device plugin serves it on any node.
        """
        if self._inventory.counts_requests:
            return {}
        wanted = asked.keys() - {name for name, _ in self._offers.plugins}
        backing = self._inventory.backing
        return self._offers.amounts([((backing[name], ""), int(asked[name])) for name in backing if name in wanted])

    # ------------------------------------------------------------------ claims

    def _share_of(self, claim: ResourceClaim, task: Task) -> Charge:
        """Return the part of a claim's charge that one of the claim's pods pays.

        For a pending pod, the upper bound is the claim's whole charge, because the claim's other pods may end. The
        exception is a claim for which only pods of the same job pay.
        """
        assert task.devices is not None
        if claim.spec is None:
            return NO_CHARGE
        whole = self._of_spec(claim.spec, is_allocated=not claim.is_open)
        if whole.varies:
            task.devices.varies = True
            whole = self._of_claim(claim, task.node.name if task.node is not None else task.node_name)
        if len(claim.users) == 1:
            return whole
        payers = _numbered_payers(claim)
        if len(claim.paying_jobs) > 1 and task in payers:
            self._cluster_state.held.divided[claim] = DividedCharge(whole.least, claim.paying_jobs, claim.users)
        number, count = payers.get(task), len(payers)
        part = {} if number is None else {name: _part(amount, number, count) for name, amount in whole.least.items()}
        is_paid = count > 0 and claim.paying_jobs.get(task.job_key) == count
        return Charge(part, whole.most if task.status == PENDING and not is_paid else part)

    def _unpaid_by_queue(self, claim: ResourceClaim, task: Task, node: Node) -> Charge:
        """Return the part of an allocated claim's charge that no pod in the queue of the pending `task` pays yet.

        The task must fit its queue's limit with all of this amount. If the claim's pods in other queues end first, the
        task's queue pays for the whole claim.
        """
        whole, jobs = self._of_claim(claim, node.name), self._cluster_state.jobs
        if len(claim.users) == 1 or task.job is None:
            return whole
        count, queue = len(_numbered_payers(claim)), task.job.queue
        own = sum([pods for key, pods in claim.paying_jobs.items() if key in jobs and jobs[key].queue is queue])
        return exactly({name: amount * (count - own) // count for name, amount in whole.most.items()}) if own else whole

    def _of_claim(self, claim: ResourceClaim, node_name: str) -> Charge:
        """Return a claim's charge.

        Some of the claim's devices may have disappeared from the ResourceSlices. The charge is then at least what the
        claim's spec requests.
        """
        if claim.spec is None:
            return NO_CHARGE
        bounds = self._of_spec(claim.spec, is_allocated=not claim.is_open)
        if claim.is_open or not bounds.varies:
            return bounds
        taken = self._of_devices(claim.devices, node_name)
        if all(name in pool.by_name for pool, name, _ in claim.devices):
            return taken
        return exactly(one_of([taken, exactly(bounds.least)]).most)

    def _of_devices(self, devices: Allocated, node_name: str) -> Charge:
        weights, plugins = self._offers.weights, self._offers.served_by_plugins(node_name)
        found = [(profile, share) for pool, name, share in devices if (profile := weights.of(pool, name)) is not None]
        return exactly(self._offers.amounts([item for each in found for item in _counted(*each)], plugins))

    def _of_extended(self, task: Task) -> Charge:
        """Return a pod's charge for its DRA-backed extended resources.

        On some nodes, a device plugin may serve these resources instead of DRA.
        """
        own, node = task.devices, task.node
        assert own is not None
        parts = []
        for each in own.backed:
            by_claim, plain = self._of_spec(extended_spec((each,)), is_allocated=False), _as_requested(task, each)
            if any(name == each.resource for name, _ in self._offers.plugins):
                # Only this amount keeps a device plugin from being overcommitted. So the pod needs all of it free, even
                # on a node where it would get partitions that count less.
                parts.append(Charge(plain.least, one_of([by_claim, plain]).most))
            else:
                parts.append(by_claim if by_claim.most else plain)
        bounds = all_of(parts)
        if not bounds.varies:
            return bounds
        own.varies = True
        if node is None:
            return bounds if task.status == PENDING else exactly(bounds.least)
        served = needing_claim_on(node, own.backed)
        parts = [_as_requested(task, each) for each in own.backed if each not in served]
        if served:
            claim = next((each for each in own.claims if each.is_extended and not each.is_open), None)
            least = self._of_spec(extended_spec(served), is_allocated=True).least
            parts.append(exactly(least) if claim is None else self._of_claim(claim, node.name))
        return all_of(parts)

    # ------------------------------------------------------------------ bounds

    def _of_spec(self, spec: Spec, *, is_allocated: bool) -> Charge:
        """Return the least and the most that a claim with this spec is charged.

        If the spec's classes have no devices at present, an allocated claim is charged what the spec requests, and an
        unallocated claim is charged nothing.
        """
        if self._version != self._inventory.charges_version:
            self._version = self._inventory.charges_version
            self._bounds.clear()
        bounds = self._bounds.get(spec)
        if bounds is None:
            if spec.flaw or self._inventory.counts_requests:
                bounds = exactly(_as_written(spec, self._offers.resources()))
            else:
                bounds = all_of([self._of_request(options) for options in spec.requests])
            self._bounds[spec] = bounds
        if is_allocated and not bounds.most:
            return exactly(_as_written(spec, self._cluster_state.space.index))
        return bounds

    def _of_request(self, options: tuple[Option, ...]) -> Charge:
        return one_of([charge for option in options if (charge := self._of_option(option)) is not None])

    def _of_option(self, option: Option) -> Charge | None:
        """Return the charge bounds of one alternative of a device request; None if no device can serve it."""
        if option.is_admin:
            return NO_CHARGE
        offers, possible = self._offers, []
        beside_plugins = [name for name, has_devices in offers.plugins if has_devices]
        for profile in offers.weights.profiles:
            if option.class_name in profile.classes:
                share = profile.device.share_for(option.capacity) if profile.is_shared else None
                if share is not None or not profile.is_shared:
                    counted = _counted(profile, share)
                    possible.append(Charge(offers.amounts(counted, beside_plugins), offers.amounts(counted)))
        if not possible:
            return None
        if option.count is not None:
            return one_of(possible).times(option.count, option.count)
        sizes = [min(size, MOST_DEVICES) for class_name, size in offers.sizes if class_name == option.class_name] or [1]
        return one_of(possible).times(1 if option.selectors or option.capacity else min(sizes), max(sizes))


def _counted(profile: Profile, share: Share | None) -> list[tuple[tuple[str, str], int]]:
    """Return what one allocated device is charged, as ((class name, capacity name), amount) pairs.

    The capacity "" stands for the number of devices. `share` is the part that the allocation consumes of a shared
    device, or None for a whole device.
    """
    counted = [((class_name, ""), count) for class_name, count in profile.counts.items()]
    capacity = profile.capacity if share is None else share
    return counted + [((class_name, dimension), size) for class_name in profile.classes for dimension, size in capacity]


def _as_written(spec: Spec, resources: Collection[str]) -> Amounts:
    return {name: float(amount) for name, amount in spec.written.items() if name in resources}


def _as_requested(task: Task, backed: Backed) -> Charge:
    return exactly({backed.resource: task.form.as_asked().request.get(backed.resource)})


def _numbered_payers(claim: ResourceClaim) -> dict[Task, int]:
    """Return `claim.payers`, after bringing it and `claim.paying_jobs` up to date."""
    if claim.payers is None:
        claim.payers = {user: number for number, user in enumerate(_payers(claim.users.values()))}
        claim.paying_jobs = Counter([user.job_key for user in claim.payers if CHARGED[user.status]])
    return claim.payers


def _payers(users: Collection[Task]) -> list[Task]:
    """Return the pods among which a shared claim's charge is divided.

    The result is the first of these groups of `users` that is not empty:

    - the pods that hold resources;
    - the pods that are terminating on nodes;
    - the pending pods.
    """
    return (
        [user for user in users if CHARGED[user.status]]
        or [user for user in users if user.node is not None]
        or [user for user in users if user.status == PENDING]
    )


def _part(amount: float, number: int, count: int) -> float:
    """Split `amount` into `count` nearly equal parts that add up exactly, and return the part with the index
    `number`.
    """
    grain = _MEBIBYTE if amount >= count * _MEBIBYTE and not amount % _MEBIBYTE else 1.0
    each, rest = divmod(amount // grain, count)
    return (each + (number < rest)) * grain
