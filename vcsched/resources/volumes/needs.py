"""Computes what a pod's PersistentVolumeClaims require of a node, or why they rule out all nodes.

Spec 06 §2.15, first table.
"""

from collections.abc import Hashable
from typing import TYPE_CHECKING
from weakref import WeakValueDictionary

from vcsched.model.rules.volumes.needs import Need
from vcsched.resources.volumes.attachments import resource_of
from vcsched.resources.volumes.offers import WAITS

if TYPE_CHECKING:
    from vcsched.model.rules.volumes.objects import Claim
    from vcsched.model.rules.volumes.reach import Reach
    from vcsched.model.rules.volumes.requirements import VolumeRequirement
    from vcsched.model.task import Task
    from vcsched.resources.volumes.storage import Storage


class Needs:
    """Computes what a pod's volumes require of a node, as a `Need`. Equal needs share one instance while in use."""

    def __init__(self, storage: Storage) -> None:
        self._storage = storage
        self._needs: WeakValueDictionary[Hashable, Need] = WeakValueDictionary()

    def of(self, task: Task) -> Need:
        """Return what a pod's volumes require of a node now."""
        claims = task.volume_claims
        if len(claims) == 1 and len(claims[0].users) == 1 and claims[0].choice is None and not task.disks:
            return self._of_one(task, claims[0])
        return self._of_many(task)

    def _of_one(self, task: Task, claim: Claim) -> Need:
        """Return the need of a pod with a single unshared claim. This common case has a cheaper cache key."""
        problem = self._problem(task, claim)
        volume = self._storage.volumes.get(claim.volume_name) if claim.is_bound else None
        requirement = claim.requirement
        may_match = requirement is not None and (
            requirement.kept is not None or requirement.class_name in self._storage.pools
        )
        resource = claim.handle[0] if claim.handle is not None else ""
        key = (
            problem,
            volume and volume.reach,
            requirement,
            claim.selected_node,
            may_match,
            resource,
            self._storage.limited,
        )
        need = self._needs.get(key)
        if need is None:
            need = self._needs[key] = self._of_many(task)
        return need

    def _of_many(self, task: Task) -> Need:
        storage, problem = self._storage, ""
        reaches: dict[Reach, None] = {}
        nodes: set[str] = set()
        requirements: list[VolumeRequirement] = []
        made: list[VolumeRequirement] = []
        volumes: dict[str, int] = {}
        shared = list(task.disks)
        exclusive = tuple([claim for claim in task.volume_claims if claim.is_exclusive and len(claim.users) > 1])
        for claim in task.volume_claims:
            problem = problem or self._problem(task, claim)
            choice, requirement, handle = claim.choice, claim.requirement, claim.handle
            if handle is not None and storage.attachments.has_limit(handle[0]):
                if len(claim.users) > 1:
                    shared.append(handle)
                else:
                    volumes[handle[0]] = volumes.get(handle[0], 0) + 1
            if claim.is_bound:
                volume = storage.volumes.get(claim.volume_name)
                if volume is not None:
                    reaches[volume.reach] = None
            elif choice is not None and choice.volume is not None:
                reaches[choice.volume.reach] = None
            elif choice is not None or claim.selected_node:
                reach = storage.reach_to_be(claim, choice.node) if choice is not None else None
                if reach is not None:
                    reaches[reach] = None
                else:
                    nodes.add(claim.selected_node if choice is None else choice.node)
                if requirement is not None:
                    made.append(requirement)
            elif requirement is not None:
                requirements.append(requirement)
        requirements.sort(key=_size)
        may_match = any(
            requirement.kept is not None or requirement.class_name in storage.pools for requirement in requirements
        )
        everything = (*requirements, *made)
        handles = {claim.handle[0] for claim in task.volume_claims if claim.handle is not None}
        drivers = tuple(sorted(driver for driver in storage.topologies.partial if resource_of(driver) in handles))
        counted = (tuple(sorted(volumes.items())), tuple(shared), exclusive, drivers)
        key = (problem, frozenset(reaches), frozenset(nodes), everything, len(made), may_match, counted)
        need = self._needs.get(key)
        if need is None:
            fresh = Need(problem, tuple(reaches), tuple(sorted(nodes)), everything, len(made), may_match, *counted)
            need = self._needs[key] = fresh
        return need

    def _problem(self, task: Task, claim: Claim) -> str:
        """Return why a pod cannot be placed on any node because of the state of `claim`, or ""."""
        is_own = claim.made_for == task.uid
        if claim.exists and not claim.is_lost and not claim.is_leaving and (not is_own or claim.owner == task.uid):
            return self._of_volume(claim) if claim.is_bound else self._without_volume(claim)
        named = f'persistentvolumeclaim "{claim.name}"'
        if not claim.exists:
            if not claim.name:
                return "PersistentVolumeClaim had no name"
            return f"waiting for ephemeral volume controller to create the {named}" if is_own else f"{named} not found"
        if claim.is_lost:
            return f'{named} bound to non-existent persistentvolume "{claim.volume_name}"'
        if claim.is_leaving:
            return f"{named} is being deleted"
        return f"PVC {claim.key} was not created for pod {task.key} (pod is not owner)"

    def _of_volume(self, claim: Claim) -> str:
        volume = self._storage.volumes.get(claim.volume_name)
        if volume is None:
            self._storage.lacks_volume(claim)
            return f'persistentvolumeclaim "{claim.name}" bound to non-existent persistentvolume "{claim.volume_name}"'
        return f'persistentvolume "{volume.name}" cannot be read: {volume.flaw}' if volume.flaw else ""

    def _without_volume(self, claim: Claim) -> str:
        if claim.flaw or claim.requirement is None:
            return f'persistentvolumeclaim "{claim.name}" cannot be read: {claim.flaw}'
        class_name = claim.requirement.class_name
        made_by = self._storage.offers.classes.get(class_name)
        if made_by is not None and made_by.volume_binding_mode is None:
            return f'VolumeBindingMode not set for StorageClass "{class_name}"'
        if made_by is None or made_by.volume_binding_mode != WAITS or claim.volume_name:
            return "pod has unbound immediate PersistentVolumeClaims"
        return ""


def _size(requirement: VolumeRequirement) -> int:
    return requirement.size
