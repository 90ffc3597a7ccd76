"""`Devices`, the scheduler's DRA state: all ResourceClaims with their pods, and the inventory of devices (spec 07 §12).

The module `handlers` passes every DRA object to it. In a cluster without DRA objects the state is empty, and
`Task.devices` is None for all tasks.
"""

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING
from weakref import WeakKeyDictionary

from vcsched.kube.keys import EXTENDED_RESOURCE_CLAIM
from vcsched.kube.workloads.references import scoped_uid
from vcsched.model.amounts.quantity import QuantityError
from vcsched.model.rules.devices import amounts
from vcsched.model.rules.devices.claims import NO_STATUS, OFF, PodClaims, ResourceClaim
from vcsched.model.rules.devices.extended import backed
from vcsched.model.rules.devices.requests import spec_of
from vcsched.model.status import PENDING, TERMINATED
from vcsched.resources.devices.allocations import Allocations, placement_of
from vcsched.resources.devices.charges import Charges
from vcsched.resources.devices.fits import Fits
from vcsched.resources.devices.inventory import Inventory
from vcsched.resources.devices.needs import Needs
from vcsched.resources.devices.reporting import free_devices
from vcsched.resources.devices.turns import SearchBudgets

if TYPE_CHECKING:
    from vcsched.cache.sums.accounting import Accounting
    from vcsched.kube import objects
    from vcsched.kube.objects import Pod
    from vcsched.kube.objects.devices import DeviceResult
    from vcsched.model.rules.devices.claims import Allocated, DeviceNeed
    from vcsched.model.rules.devices.pools import Share
    from vcsched.model.rules.devices.requests import Spec
    from vcsched.model.task import Task

type Reference = tuple[str, str, Spec | None]
"""An entry of a pod's `spec.resourceClaims`, as (entry name, claim name, spec of the claim's template).

The claim name is "" while the claim has not been created. The spec is None if no template is known.
"""


class Devices:
    """The DRA state of the cluster: the device inventory, and the claims and templates by "namespace/name".

    - `outdated`: the pods that the handlers must reread, because their request or claims may have changed.
    - `changed`: the claims that may have to be written or deallocated.
    - `is_simulated`: no controller runs, so claims are assumed to be created and deallocated at once.
    """

    def __init__(self, accounting: Accounting, steady: Callable[[], float]) -> None:
        self._accounting = accounting
        self._cluster_state = accounting.cluster_state
        self.inventory = Inventory(self._cluster_state)
        self.claims: dict[str, ResourceClaim] = {}
        self.templates: dict[str, Spec] = {}
        self.template_objects: dict[str, objects.ResourceClaimTemplate] = {}  # for dumps and recordings
        self.users: dict[str, Task] = {}  # all tasks that have `devices`
        self.allocations = Allocations(self, lambda: accounting.tentative, steady)
        self.charges = Charges(self, self._cluster_state)
        self.needs = Needs(self)
        self.turns = SearchBudgets()
        self.outdated: dict[str, Task] = {}
        self.changed: dict[ResourceClaim, None] = {}
        self.is_simulated = False
        self._is_deciding = False
        self.is_in_use = False  # some pod has had claims
        self.classes_version = 0  # the inventory's version when the pods were last read
        self.charges_version = 0  # the inventory's version when the pods were last charged
        self.reports: WeakKeyDictionary[Spec, tuple[int, str]] = WeakKeyDictionary()  # see `reporting`
        self._made_for: dict[str, list[ResourceClaim]] = {}  # claims for extended resources, by the pod's `scoped_uid`
        self._by_template: dict[str, dict[str, Task]] = {}
        self._fits: WeakKeyDictionary[DeviceNeed, Fits] = WeakKeyDictionary()

    def fits(self, need: DeviceNeed) -> Fits:
        """Return the cache of per-node allocator results for a `DeviceNeed`."""
        fits = self._fits.get(need)
        if fits is None:
            fits = self._fits[need] = Fits(self._cluster_state, self.inventory)
        return fits

    def defers(self, task: Task, need: DeviceNeed) -> bool:
        """Return whether the evaluation of a pod's claims is postponed to the next session.

        That happens if no result is cached for `need`, and the pod's namespace has used up its search budget for this
        session.
        """
        return self.turns.is_over(task.namespace) and need not in self._fits and not self.is_simulated

    def availability(self, task: Task) -> str:
        """Return a text with the numbers of matching and of free devices for each unallocated request of a pod."""
        return free_devices(self, task)

    def expects_claims_of(self, task: Task) -> bool:
        """Return whether a pod may be placed although its claims are not created yet.

        That is allowed in a simulation, and for placeholders.
        """
        return self.is_simulated or _is_placeholder(task.uid)

    def begin_session(self) -> None:
        """Prepare for a session: expire the claims of departed pods, and reset the search budgets of the namespaces.

        The first call also starts the checks that deallocate claims whose pods were never bound. These checks write to
        the API server, so only the leader may run them. A standby scheduler runs no sessions, and so never starts them.
        """
        self.allocations.expire()
        self._cluster_state.changes += self.turns.begin_session()  # deferred pods are retried on any change
        if not self._is_deciding:
            self._is_deciding = True
            for claim in self.claims.values():
                self._note(claim)

    def _note(self, claim: ResourceClaim) -> None:
        if self._is_deciding and not self.is_simulated:
            self.changed[claim] = None

    def simulate(self) -> None:
        """Assume from now on that claims are created and deallocated at once."""
        if not self.is_simulated:
            self.is_simulated = True
            self.retry(self.users.values())

    def retry(self, tasks: Iterable[Task]) -> None:
        """Invalidate the shapes of these pods, so that the next session tries the pending ones again."""
        for task in tasks:
            task.match_version = -1
            if task.status == PENDING and task.job is not None:
                self._accounting.touch(task.job)

    # ------------------------------------------------------------------ pods

    def _references(self, pod: Pod) -> list[Reference]:
        created = {status.name: status.resource_claim_name for status in pod.status.resource_claim_statuses}
        found: list[Reference] = []
        for entry in pod.spec.resource_claims:
            name = entry.resource_claim_name or created.get(entry.name, "")
            if name is not None:  # a status without a name says that no claim is needed
                template = self.templates.get(f"{pod.metadata.namespace}/{entry.resource_claim_template_name}")
                found.append((entry.name, name, template))
        return found

    def basis(self, task: Task) -> tuple[list[Reference], list[tuple[str, str]]] | None:
        """Return the inputs from which a pod's `PodClaims` are built, or None if the pod uses no DRA devices.

        The inputs are two lists: the pod's references to claims, and (extended resource, DeviceClass that backs it)
        pairs.
        """
        if task.is_stray:  # or it would take a part of the charge of a shared claim from the pods that run
            return None
        backing, asked = self.inventory.backing, task.form.as_asked().request.by_name
        served = [(name, backing[name]) for name in asked if name in backing and asked[name] > 0]
        references = self._references(task.pod) if task.pod.spec.resource_claims else []
        return (references, served) if served or task.pod.spec.resource_claims else None

    def join(self, task: Task) -> None:
        """Link a pod that has been added to the cluster state with its ResourceClaims, and set its `Task.devices`."""
        basis = self.basis(task)
        if basis is None:
            return
        references, served = basis
        own = task.devices = PodClaims(basis, tuple([backed(task.pod.spec, *pair) for pair in served]))
        self.users[task.uid] = task
        self.is_in_use = True
        for key in self._template_keys(task):
            self._by_template.setdefault(key, {})[task.uid] = task
        for entry, name, template in references:
            claim = self._claim(task.namespace, name) if name else ResourceClaim(task.namespace, entry)
            if not claim.exists:
                claim.spec = template
            if not name:
                own.unresolved = own.unresolved or entry
            self._attach(claim, task)
        for claim in self._made_for.get(scoped_uid(task.namespace, task.uid), ()):
            self._attach(claim, task)
        self.moved(task)
        self._check_devices(task)

    def _template_keys(self, task: Task) -> set[str]:
        names = [entry.resource_claim_template_name for entry in task.pod.spec.resource_claims]
        return {f"{task.namespace}/{name}" for name in names if name}

    def _attach(self, claim: ResourceClaim, task: Task) -> None:
        own = task.devices
        if own is None or task.uid in claim.users:
            return
        claim.users[task.uid] = task
        own.claims.append(claim)
        self.allocations.count(claim, OFF, own.seat)
        self.charges.outdate(claim)

    def leave(self, task: Task, *, for_good: bool) -> None:
        """Undo `join` for a pod that has been taken off its node."""
        own = task.devices
        assert own is not None
        self._seat(task, own, has_ended=for_good)
        task.devices = None
        del self.users[task.uid]
        self.outdated.pop(task.uid, None)
        for key in self._template_keys(task):
            waiting = self._by_template.get(key, {})
            waiting.pop(task.uid, None)
            if not waiting:
                self._by_template.pop(key, None)
        for claim in own.claims:
            del claim.users[task.uid]
            self.charges.outdate(claim)
            self.drop_if_unused(claim)

    def moved(self, task: Task) -> None:
        """Update a pod's claims and charge after the pod's status or node has changed."""
        own = task.devices
        assert own is not None
        self._seat(task, own, has_ended=task.status in TERMINATED)
        for claim in own.claims:
            if len(claim.users) > 1:
                self.charges.outdate(claim)
        if own.varies or (task.node is None and task.form.request is not task.request):
            self._cluster_state.held.outdated[task] = None
        if task.status == PENDING:
            for claim in own.claims:
                if claim.status.reserved_for:
                    self._note(claim)

    def _seat(self, task: Task, own: PodClaims, *, has_ended: bool) -> None:
        was_placed, seat = own.seat != OFF, placement_of(task)
        if seat != own.seat:
            self.allocations.seat(own, seat)
        if not has_ended:
            return
        self.allocations.release(task)
        if was_placed and self.is_simulated:
            for claim in own.claims:
                if not (claim.visible or claim.hidden):
                    claim.status, claim.allocated = NO_STATUS, ()
                    self.allocations.sync(claim)
                    self.retry(claim.users.values())
        elif was_placed and task.pod.spec.node_name:
            self.allocations.left(task, own)

    def _check_devices(self, task: Task) -> None:
        """If a device of a pod has disappeared from the ResourceSlices, mark the pod's node for a recount of its
        devices.
        """
        if task.node_name and task.devices is not None:
            held = [each for claim in task.devices.claims for each in claim.held]
            if any(name not in pool.by_name for pool, name, _ in held):
                self.inventory.node_changed(task.node_name)

    # ------------------------------------------------------------------ claims and templates

    def _claim(self, namespace: str, name: str) -> ResourceClaim:
        key = f"{namespace}/{name}"
        claim = self.claims.get(key)
        if claim is None:
            claim = self.claims[key] = ResourceClaim(namespace, name)
        return claim

    def extended_claim(self, task: Task, name: str, spec: Spec) -> ResourceClaim:
        """Return the claim `name` for a pod's extended resources, and start tracking it.

        The claim need not exist in the API yet; the scheduler creates it later.
        """
        claim = self._claim(task.namespace, name)
        claim.spec = spec
        self._own(claim, task.uid)
        return claim

    def _own(self, claim: ResourceClaim, uid: str) -> None:
        if not claim.is_extended:
            claim.is_extended, claim.owner = True, uid
            self._made_for.setdefault(scoped_uid(claim.namespace, uid), []).append(claim)
            if uid in self.users and self.users[uid].namespace == claim.namespace:
                self._attach(claim, self.users[uid])

    def drop_if_unused(self, claim: ResourceClaim) -> None:
        """Forget a claim if it does not exist in the API, has no devices chosen, and is named by no pod."""
        if claim.exists or claim.choice is not None or claim.is_writing:
            return
        if claim.is_extended:
            for user in claim.users.values():
                if user.devices is not None:
                    user.devices.claims = [each for each in user.devices.claims if each is not claim]
            claim.users, claim.is_extended = {}, False
            owner = scoped_uid(claim.namespace, claim.owner)
            self._made_for[owner].remove(claim)
            if not self._made_for[owner]:
                del self._made_for[owner]
        if not claim.users and self.claims.get(claim.key) is claim:
            del self.claims[claim.key]

    def claim_came(self, obj: objects.ResourceClaim) -> ResourceClaim:
        """Add or update a claim."""
        meta, status = obj.metadata, obj.status
        claim = self._claim(meta.namespace, meta.name)
        if not claim.exists or claim.uid != meta.uid:  # a spec never changes
            claim.exists, claim.uid, claim.spec = True, meta.uid, spec_of(obj.spec.devices)
            self._reread(claim)
        owner = next((each.uid for each in meta.owner_references if each.controller), "")
        if owner and meta.annotations.get(EXTENDED_RESOURCE_CLAIM) == "true":
            self._own(claim, owner)
        if not claim.is_extended:
            claim.owner = owner
        claim.is_leaving = meta.deletion_timestamp is not None
        claim.status = NO_STATUS if status == NO_STATUS else status
        claim.allocated = self._held(status.allocation.devices.results) if status.allocation is not None else ()
        if status.allocation is not None:
            claim.choice = None
        self.allocations.sync(claim)
        if status.reserved_for or claim.holders:
            self._note(claim)
        self.retry(claim.users.values())
        if claim.visible and not claim.holders:
            self._check_devices(next(iter(claim.users.values())))
        return claim

    def _held(self, results: tuple[DeviceResult, ...]) -> Allocated:
        pool = self.inventory.pool
        return tuple([(pool(r.driver, r.pool), r.device, _share(r)) for r in results if not r.admin_access])

    def claim_gone(self, key: str, uid: str) -> None:
        claim = self.claims.get(key)
        if claim is None or not claim.exists or (uid and claim.uid != uid):
            return
        claim.exists, claim.is_leaving, claim.spec, claim.choice = False, False, None, None
        claim.status, claim.allocated = NO_STATUS, ()
        self.allocations.sync(claim)
        self._note(claim)
        self._reread(claim)
        self.retry(claim.users.values())
        self.drop_if_unused(claim)

    def _reread(self, claim: ResourceClaim) -> None:
        self.outdated.update(claim.users)
        self.charges.outdate(claim)

    def template_came(self, obj: objects.ResourceClaimTemplate) -> str:
        """Add or replace a ResourceClaimTemplate. Return why its spec is invalid, or ""."""
        key = f"{obj.metadata.namespace}/{obj.metadata.name}"
        self.template_objects[key] = obj
        spec = self.templates[key] = spec_of(obj.spec.spec.devices)
        self.outdated.update(self._by_template.get(key, {}))
        return spec.flaw

    def template_gone(self, key: str) -> None:
        self.templates.pop(key, None)
        self.template_objects.pop(key, None)
        self.outdated.update(self._by_template.get(key, {}))


def _is_placeholder(uid: str) -> bool:
    """Return whether a uid is that of a placeholder, for a lost pod or for one of a later stage."""
    return " " in uid


def _share(result: DeviceResult) -> Share | None:
    """Return the capacities that an allocation result consumes of a shared device; None if it takes the whole device.

    A result with invalid amounts counts as taking the whole device.
    """
    try:
        consumed = sorted((name, amounts.amount(value)) for name, value in result.consumed_capacity.items())
    except QuantityError:
        return None
    return tuple(consumed) if result.share_id else None
