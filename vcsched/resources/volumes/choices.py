"""Chooses volumes for a pod's unbound claims, and keeps the choices from the pod's placement until the claims are
bound.

A chosen volume is not available to other claims. A claim that several pods share has one choice for all of them.
Choices can be undone in any order, and that restores the earlier state exactly (docs/design.md#undo-journal).
"""

from collections import Counter
from typing import TYPE_CHECKING

from vcsched.columns.journal import Refused
from vcsched.model.rules.volumes.objects import Choice

if TYPE_CHECKING:
    from collections.abc import Mapping

    from vcsched.model.node import Node
    from vcsched.model.rules.volumes.objects import Claim, Volume
    from vcsched.model.task import Task
    from vcsched.resources.volumes.pools import Pool


class Choices:
    """Chooses volumes for the unbound claims of placed pods, and reserves them until the claims are bound.

    `jobs` counts, by job key, the pods that hold such choices.
    """

    def __init__(self, pools: Mapping[str, Pool], kept: Mapping[str, Volume]) -> None:
        self._pools = pools
        self._kept = kept  # by claim: the free volume that is pre-bound to it
        self.jobs: Counter[str] = Counter()
        self._held: dict[str, list[Claim]] = {}  # by uid of the pod

    def choose(self, task: Task, node: Node) -> bool:
        """Choose volumes on a node for a pod's unbound claims. Return False if the pod has no unbound claim.

        Raises `Refused`.
        """
        waiting = [claim for claim in task.volume_claims if claim.requirement is not None]
        if not waiting:
            return False
        fresh = self.plan(task, node)
        for claim, volume in fresh:
            if volume is None and (claim.requirement is None or not claim.requirement.offer.is_made):
                raise Refused(f"no volume for claim {claim.key} is left on node {node.name}")
        for claim, volume in fresh:
            claim.choice = Choice(node.name, volume)
            if volume is not None:
                self._take(volume)
            _note_changed_choice(claim)
        for claim in waiting:
            assert claim.choice is not None
            claim.choice.holders.add(task.uid)
        self._held[task.uid] = waiting
        self.jobs[task.job_key] += 1
        return True

    def plan(self, task: Task, node: Node) -> list[tuple[Claim, Volume | None]]:
        """Return (claim, volume) for each claim of a pod that still needs a volume on this node, smallest claim first.

        The volume is None if a new one would be provisioned.
        """
        taken: list[Volume] = []
        found: list[tuple[Claim, Volume | None]] = []
        for claim in sorted(
            [c for c in task.volume_claims if c.requirement is not None and c.choice is None], key=_size
        ):
            volume = None if claim.selected_node else self._match(claim, node, taken)
            if volume is not None:
                taken.append(volume)
            found.append((claim, volume))
        return found

    def release(self, task: Task) -> None:
        """Release a pod's volume choices, because it is bound or lost its node. Choices that other pods share stay."""
        held = self._held.pop(task.uid, None)
        if held is None:
            return
        for claim in held:
            if claim.choice is not None:
                claim.choice.holders.discard(task.uid)
                if not claim.choice.holders:
                    self.drop(claim)
        self.jobs[task.job_key] -= 1
        if not self.jobs[task.job_key]:
            del self.jobs[task.job_key]

    def drop(self, claim: Claim) -> None:
        """Drop the volume choice of a claim, because the claim is now bound or the choice was given up."""
        choice, claim.choice = claim.choice, None
        if choice is not None and choice.volume is not None:
            choice.volume.is_chosen = False
            if choice.volume.is_free and not choice.volume.claim:
                self._pools[choice.volume.traits.class_name].put(choice.volume)
        _note_changed_choice(claim)

    def _match(self, claim: Claim, node: Node, taken: list[Volume]) -> Volume | None:
        assert claim.requirement is not None
        if claim.requirement.kept is not None:
            kept = self._kept.get(claim.key)
            return kept if claim.requirement.kept.includes(node.labels) else None
        pool = self._pools.get(claim.requirement.class_name)
        return pool.smallest(claim.requirement, node.row, taken) if pool is not None else None

    def _take(self, volume: Volume) -> None:
        volume.is_chosen = True
        if not volume.claim:  # a pre-bound volume is in no pool
            self._pools[volume.traits.class_name].take(volume)


def _size(claim: Claim) -> int:
    return claim.requirement.size if claim.requirement is not None else 0


def _note_changed_choice(claim: Claim) -> None:
    """Invalidate the shapes of the pods that share a claim, after the choice for it has changed."""
    if len(claim.users) > 1:
        claim.invalidate_shapes()
