"""Connects DRA devices to the scheduler as a held resource.

`Devices` has their state and chooses them, and `ClaimWrites` writes the claims before a bind.
"""

from typing import TYPE_CHECKING, ClassVar, override

from msgspec.structs import replace

from vcsched.cache.handlers import Handler
from vcsched.cache.held.kind import HeldResource
from vcsched.kube.objects import DeviceClass, DeviceTaintRule, ResourceClaim, ResourceClaimTemplate, ResourceSlice
from vcsched.model.form import DEVICES
from vcsched.resources.devices import handlers as devices
from vcsched.resources.devices.claim_writes import ClaimWrites
from vcsched.resources.devices.devices import Devices
from vcsched.resources.devices.objects import claim_objects, device_objects, without_configuration
from vcsched.resources.lookalikes import lookalikes

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterable, Mapping

    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.writes.pre_bind import PreBindStep
    from vcsched.conf.configuration import Configuration
    from vcsched.kube.objects import Object, Pod
    from vcsched.model.amounts.charge import Charge
    from vcsched.model.amounts.resources import Amounts
    from vcsched.model.node import Node
    from vcsched.model.task import Task


class HeldDevices(HeldResource):
    """The devices of ResourceClaims as a held resource. This includes the claims made for extended resources."""

    name = DEVICES
    handlers: ClassVar[Mapping[type[Object], Handler]] = {
        DeviceClass: Handler(devices.upsert_class, devices.delete_class),
        ResourceSlice: Handler(devices.upsert_slice, devices.delete_slice),
        DeviceTaintRule: Handler(devices.upsert_taint_rule, devices.delete_taint_rule),
        ResourceClaim: Handler(devices.upsert_claim, devices.delete_claim),
        ResourceClaimTemplate: Handler(devices.upsert_template, devices.delete_template),
    }
    recorded = tuple(handlers)

    def __init__(self, cache: SchedulerCache) -> None:
        super().__init__(cache)
        self._devices = self.state.add_part(Devices(cache.accounting, cache.steady))

    @override
    def configure(self, configuration: Configuration) -> None:
        self._devices.inventory.count_requests(configuration.compatibility.charges_requests)

    @override
    def applies(self, task: Task) -> bool:
        known = self._devices
        return bool(task.pod.spec.resource_claims or known.inventory.backing) and known.basis(task) is not None

    @override
    def join(self, task: Task) -> None:
        self._devices.join(task)

    @override
    def moved(self, task: Task, old: Node | None, was_hidden: bool) -> None:
        self._devices.moved(task)

    @override
    def leave(self, task: Task, old: Node | None, *, for_good: bool) -> None:
        self._devices.leave(task, for_good=for_good)

    @override
    def for_lost_pods(self, like: Task, pods: list[Pod]) -> list[Pod]:
        """Return the placeholder `pods` for a gang's lost pods, changed to name the claims that the lost pods probably
        had.

        The placeholders are copies of the surviving pod `like`, so they name its claims. Each such claim is replaced by
        an unused claim whose name differs only in its last number, if there is one. If several pods share the original
        claim, the same number of placeholders share each new claim.
        """
        assert like.devices is not None
        prefix, claims = f"{like.namespace}/", self._devices.claims
        for claim in like.devices.claims:
            if unused := lookalikes(claim.key, (key for key, other in claims.items() if not other.users)):
                names = [unused[number // len(claim.users) % len(unused)] for number in range(len(pods))]
                pods = [
                    _with_claim(pod, claim.name, name.removeprefix(prefix))
                    for pod, name in zip(pods, names, strict=True)
                ]
        return pods

    @override
    def need(self, task: Task) -> Hashable | None:
        return self._devices.needs.of(task)

    @override
    def awaits_objects(self, task: Task) -> bool:
        own = task.devices
        if own is None or self._devices.is_simulated:
            return False
        return bool(own.unresolved) or not all(claim.exists or claim.is_extended for claim in own.claims)

    @override
    def ties(self, task: Task) -> bool:
        return task.devices is not None and task.devices.is_shared

    @override
    def offered(self, node: Node) -> Amounts:
        return self._devices.inventory.offered.get(node.name, {})

    @override
    def charge(self, task: Task) -> Charge | None:
        return self._devices.charges.of(task)

    @override
    def charge_on(self, task: Task, node: Node) -> Amounts | None:
        return self._devices.charges.on(task, node)

    @override
    def charge_for(self, asked: Mapping[str, float]) -> Amounts:
        return self._devices.charges.for_extended(asked)

    @override
    def hide_leftovers(self, node: Node) -> bool:
        return self._devices.allocations.hide_vacated(node, True)

    @override
    def show_leftovers(self, node: Node) -> None:
        self._devices.allocations.hide_vacated(node, False)

    @override
    def pre_bind_steps(self) -> Iterable[PreBindStep]:
        return [ClaimWrites(self.cache.outbox, self.state, self.cache.steady)]

    @override
    def node_changed(self, node: Node, *, is_new: bool) -> str:
        self._devices.inventory.node_changed(node.name)
        return ""

    @override
    def node_gone(self, node: Node) -> None:
        self._devices.inventory.node_changed(node.name)

    @override
    def settle(self) -> None:
        devices.settle(self.cache)

    @override
    def begin_session(self) -> None:
        self._devices.begin_session()

    @override
    def simulate(self) -> None:
        self._devices.simulate()

    @override
    def objects(self) -> Iterable[Object]:
        return [*device_objects(self.state), *claim_objects(self.state)]

    @override
    def for_recording(self, obj: Object) -> Object | None:
        is_from_template = type(obj) is ResourceClaim and bool(obj.metadata.owner_references)
        return None if is_from_template else without_configuration(obj)


def _with_claim(pod: Pod, old: str, new: str) -> Pod:
    """Return a copy of a pod that names the ResourceClaim `new` in place of `old`."""
    entries = pod.spec.resource_claims
    named = [replace(each, resource_claim_name=new) if each.resource_claim_name == old else each for each in entries]
    return replace(pod, spec=replace(pod.spec, resource_claims=tuple(named)))
