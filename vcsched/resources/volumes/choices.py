"""Choices: the volumes that pods get, from when they are given a node until their claims are bound.

A free volume that was chosen is free for nobody else, and a claim that several pods share is decided once, for all of
them. Taking a choice back is the exact inverse, in whatever order (docs/design.md#undo-journal).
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
    """`jobs` counts, by key, the pods for whom something was chosen and has not come true."""

    def __init__(self, pools: Mapping[str, Pool], kept: Mapping[str, Volume]) -> None:
        self._pools = pools
        self._kept = kept  # by claim: volumes that are free for it alone
        self.jobs: Counter[str] = Counter()
        self._held: dict[str, list[Claim]] = {}  # by uid of the pod

    def choose(self, task: Task, node: Node) -> bool:
        """Decide for the claims of a pod that have no volume; False if there are none. Raises `Refused`."""
        waiting = [claim for claim in task.volume_claims if claim.wish is not None]
        if not waiting:
            return False
        fresh = self.plan(task, node)
        for claim, volume in fresh:
            if volume is None and (claim.wish is None or not claim.wish.offer.is_made):
                raise Refused(f"no volume for claim {claim.key} is left on node {node.name}")
        for claim, volume in fresh:
            claim.choice = Choice(node.name, volume)
            if volume is not None:
                self._take(volume)
            _tell(claim)
        for claim in waiting:
            assert claim.choice is not None
            claim.choice.holders.add(task.uid)
        self._held[task.uid] = waiting
        self.jobs[task.job_key] += 1
        return True

    def plan(self, task: Task, node: Node) -> list[tuple[Claim, Volume | None]]:
        """What each claim that is open would get on a node, smallest first; None: a new volume."""
        taken: list[Volume] = []
        found: list[tuple[Claim, Volume | None]] = []
        for claim in sorted([c for c in task.volume_claims if c.wish is not None and c.choice is None], key=_size):
            volume = None if claim.selected_node else self._match(claim, node, taken)
            if volume is not None:
                taken.append(volume)
            found.append((claim, volume))
        return found

    def release(self, task: Task) -> None:
        """The pod does not get its node, or has what it needs: what is held for it alone is open again."""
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
        """A choice came true, or is given up."""
        choice, claim.choice = claim.choice, None
        if choice is not None and choice.volume is not None:
            choice.volume.is_chosen = False
            if choice.volume.is_free and not choice.volume.claim:
                self._pools[choice.volume.traits.class_name].put(choice.volume)
        _tell(claim)

    def _match(self, claim: Claim, node: Node, taken: list[Volume]) -> Volume | None:
        assert claim.wish is not None
        if claim.wish.kept is not None:
            kept = self._kept.get(claim.key)
            return kept if claim.wish.kept.includes(node.labels) else None
        pool = self._pools.get(claim.wish.class_name)
        return pool.smallest(claim.wish, node.row, taken) if pool is not None else None

    def _take(self, volume: Volume) -> None:
        volume.is_chosen = True
        if not volume.claim:  # one that is kept for the claim lies in no pool
            self._pools[volume.traits.class_name].take(volume)


def _size(claim: Claim) -> int:
    return claim.wish.size if claim.wish is not None else 0


def _tell(claim: Claim) -> None:
    """Pods that share the claim need something else now."""
    if len(claim.users) > 1:
        for user in claim.users:
            user.match_version = -1
