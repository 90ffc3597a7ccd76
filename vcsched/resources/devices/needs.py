"""Computes what a pod's ResourceClaims require of a node, or why they rule out all nodes (spec 06 §2.17)."""

from collections.abc import Hashable
from functools import lru_cache
from typing import TYPE_CHECKING
from weakref import WeakValueDictionary

from vcsched.model.rules.devices.claims import MOST_CONSUMERS, DeviceNeed
from vcsched.model.rules.devices.results import binding_state, node_selector
from vcsched.model.rules.node_affinity import required_rule

if TYPE_CHECKING:
    from vcsched.model.rules.devices.claims import ResourceClaim
    from vcsched.model.rules.devices.extended import Backed
    from vcsched.model.rules.devices.requests import Spec
    from vcsched.model.rules.node_affinity import NodeRule
    from vcsched.model.task import Task
    from vcsched.resources.devices.devices import Devices

_rule = lru_cache(maxsize=1024)(required_rule)


class Needs:
    """Computes what a pod's ResourceClaims require of a node, as a `DeviceNeed`. Equal needs share one instance."""

    def __init__(self, devices: Devices) -> None:
        self._devices = devices
        self._inventory = devices.inventory
        self._needs: WeakValueDictionary[Hashable, DeviceNeed] = WeakValueDictionary()

    def of(self, task: Task) -> DeviceNeed:
        """Return what a pod's claims require of a node now.

        A claim that already has devices restricts the pod to the nodes that can use them. Devices that are chosen, but
        not yet in the claim's status, count only if other pods share the claim.
        """
        own = task.devices
        assert own is not None
        problem = ""
        specs: list[Spec] = []
        reaches: list[NodeRule] = []
        for claim in own.claims:
            problem = problem or self._problem(task, claim)
            if claim.is_extended or claim.spec is None:
                continue
            if claim.status.allocation is not None:
                selector = claim.status.allocation.node_selector
            elif claim.choice is not None and len(claim.users) > 1:
                selector = node_selector(claim.choice.picks, claim.choice.node_name)
            else:
                specs.append(claim.spec)
                continue
            if selector is not None:
                reaches.append(_rule(selector))
        if own.unresolved and (problem.endswith("not found") or not self._devices.expects_claims_of(task)):
            problem = f'waiting for the ResourceClaim of "{own.unresolved}" to be created from its template'
        need = self._interned(problem, tuple(specs), tuple(reaches), own.backed)
        if need.problem and not problem:
            flawed = next(claim for claim in own.claims if claim.spec in specs and self._flaw(claim.spec)[0])
            flaw, lacks_class = self._flaw(flawed.spec)
            need = self._interned(f"resource claim {flawed.key}: {flaw}", (), (), ())
            need.lacks_class = lacks_class
        return need

    def _interned(
        self, problem: str, specs: tuple[Spec, ...], reaches: tuple[NodeRule, ...], backed: tuple[Backed, ...]
    ) -> DeviceNeed:
        key = problem or (specs, reaches, backed, self._inventory.classes_version)
        need = self._needs.get(key)
        if need is None:
            problem = problem or next(filter(None, [self._flaw(spec)[0] for spec in specs]), "")
            need = self._needs[key] = (
                DeviceNeed(problem, (), (), ()) if problem else DeviceNeed("", specs, reaches, backed)
            )
            if not self._inventory.wide.isdisjoint(need.class_names):
                need.is_wide, need.changed = True, self._freed
        return need

    def _freed(self) -> int:
        return self._inventory.freed

    def _flaw(self, spec: Spec | None) -> tuple[str, bool]:
        """Return (why a claim with this spec cannot be allocated, whether the cause is a missing DeviceClass).

        The text is "" if the spec and its classes are valid.
        """
        if spec is None:
            return "", False
        for option in spec.options:
            of = self._inventory.classes.get(option.class_name)
            if of is None and option.class_name:
                return f"request {option.name}: device class {option.class_name} does not exist", True
            if of is not None and of.flaw:
                return f"request {option.name}: class {of.name}: {of.flaw}", False
        return spec.flaw, False

    def _problem(self, task: Task, claim: ResourceClaim) -> str:
        """Return why a pod cannot be placed on any node because of the state of `claim`, or ""."""
        if claim.is_extended:
            is_stale = task.uid not in claim.holders and (claim.is_writing or not claim.is_open)
            return f"resource claim {claim.key} of an earlier attempt is being deallocated" if is_stale else ""
        if not claim.exists:
            is_expected = claim.spec is not None and self._devices.expects_claims_of(task)
            return "" if is_expected else f'resourceclaim "{claim.name}" not found'
        if claim.is_leaving:
            return f'resourceclaim "{claim.name}" is being deleted'
        if claim.owner != task.uid and not _is_named(task, claim):
            return f"ResourceClaim {claim.key} was not created for pod {task.key} (pod is not owner)"
        if claim.is_writing and not claim.holders:
            return f"resource claim {claim.key} is in the process of being allocated or deallocated"
        if claim.awaited:
            return f"resource claim {claim.key} is being deallocated, because another pod waits for its devices"
        if claim.status.devices and (failure := binding_state(claim.status)[1]):
            return f"resource claim {claim.key}: {failure}"
        if len(claim.holders) + len(claim.status.reserved_for) >= MOST_CONSUMERS:
            consumers = {*claim.holders, *[consumer.uid for consumer in claim.status.reserved_for]}
            if len(consumers) >= MOST_CONSUMERS and task.uid not in consumers:
                return f"resourceclaim in use: {claim.key} is reserved for {MOST_CONSUMERS} pods, which is the limit"
        return ""


def _is_named(task: Task, claim: ResourceClaim) -> bool:
    return any(entry.resource_claim_name == claim.name for entry in task.pod.spec.resource_claims)
