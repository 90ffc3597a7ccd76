"""Decides which failures of a gang's pods use up a retry, and which are excused. Pure functions.

A *survivor* is a pod that was running when another pod of its gang was disrupted. The rules are:

- When one rank is replaced, all ranks restart, unless the gang is to be kept. Its survivors would wait for the old pod.
- If a survivor fails, the failure is excused.
- If a replacement pod fails after it has run alongside a survivor, the failure is excused too, since the survivor may
  have been stuck waiting for the old pod. The whole gang then restarts, which leaves no survivor, so the next failure
  counts.
- If one pod asks for a further run and the job has one left, the failures of all pods of that run are excused.
"""

import math
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from typing import NamedTuple

from vcsched.controllers.heartbeats import Liveness
from vcsched.controllers.pod_status import BLAMELESS, DISRUPTED, OUT_OF_MEMORY, REJECTED, TIME_LIMIT
from vcsched.kube.workloads.runs import REQUEUED
from vcsched.model.podflags import GANG_RESTARTED, PEER_DISRUPTED


class Verdict(NamedTuple):
    """The decision whether a pod's failure uses up a retry: the status and reason of the condition `keys.OWN_FAILURE`.

    The status is True if it does, False if it is excused, and Unknown while that is undecided.
    """

    status: str
    reason: str

    @property
    def is_final(self) -> bool:
        return self.status in ("True", "False")


NONE = Verdict("", "")
WATCHED, SURVIVOR = Verdict("Unknown", "Watched"), Verdict("Unknown", PEER_DISRUPTED)
EXCUSED, RESTARTED = Verdict("False", PEER_DISRUPTED), Verdict("False", GANG_RESTARTED)
CRASHED = Verdict("True", "Error")
FURTHER_RUN = Verdict("False", REQUEUED)


class Runs(NamedTuple):
    """How many runs a job has had before a pod's own, and how many of those have asked for a further one."""

    restarts: int = 0
    requeues: int = 0


@dataclass(slots=True)
class Rank:
    """What the retry controller knows about one pod of a Job.

    Only pods that have not succeeded are tracked. `cause` is from `pod_status.cause_of`.
    """

    name: str
    uid: str = ""
    node: str = ""
    verdict: Verdict = NONE
    cause: str = ""
    is_kept: bool = False  # the annotation `keys.KEEP_BROKEN_GANG`: a replacement may join the others
    failed: bool = False
    deleting: bool = False
    started_s: float = 0.0
    finished_s: float = 0.0
    counted_as: str = ""  # its key in `RunCounts`
    runs: Runs = Runs()  # noqa: RUF009
    max_runs: int = 1
    asks_for_run: bool = False
    limit_s: float = math.inf  # the unix time of its time limit, if it then asks for a further run
    ignored: int = 0  # the annotation `keys.INDEX_IGNORED_FAILURES`

    @property
    def awaits_verdict(self) -> bool:
        return self.failed and not self.verdict.is_final


def nodes_in_doubt(ranks: Collection[Rank]) -> set[str]:
    """Return the nodes that must be proven alive before a pod's unexplained failure may use up a retry.

    These are the nodes of the gang's other pods. If one of them is dead, the failure is excused. Return an empty set if
    no failure is unexplained.
    """
    if any(rank.awaits_verdict and not rank.cause and rank.verdict != SURVIVOR for rank in ranks):
        return {rank.node for rank in ranks if rank.node and not rank.failed}
    return set()


def next_verdicts(ranks: Collection[Rank], nodes: Liveness) -> list[tuple[Rank, Verdict]]:
    """Return the verdicts to write next on the pods of a gang. A verdict says whether a pod's failure uses up a retry.

    After a disruption, the gang's other pods are marked first. The disrupted pod gets its verdict in a later call. If
    the controller restarts in between, it still finds the undecided disrupted pod, and marks the remaining pods.
    """
    undecided = sorted((rank for rank in ranks if not rank.verdict.is_final), key=lambda rank: rank.finished_s)
    causes = {rank.cause for rank in undecided}
    unexcused = [rank for rank in undecided if rank.verdict != SURVIVOR and not rank.cause]
    running = [rank for rank in undecided if rank.node and not rank.failed]
    if causes.isdisjoint(BLAMELESS) and (requeued := _requeued(ranks, undecided)):
        if going_on := [rank for rank in requeued if not rank.failed]:
            return [(rank, FURTHER_RUN) for rank in going_on]
        # A replacement would start beside the pods that are still ending, ahead of the queue.
        is_ending = any(rank.verdict == FURTHER_RUN and not rank.failed for rank in ranks) and not nodes.lost
        return [] if is_ending else [(rank, FURTHER_RUN) for rank in requeued]
    has_lost_rank = any(rank.failed and rank.cause == DISRUPTED for rank in undecided)
    latest = max(rank.runs.restarts for rank in ranks)
    stranded = [rank for rank in running if has_lost_rank or rank.runs.restarts < latest]
    if stranded := [rank for rank in stranded if not (rank.cause or rank.is_kept)]:
        return [(rank, RESTARTED) for rank in stranded]
    if nodes.lost or not causes.isdisjoint(BLAMELESS):
        # A rejection can be seen before the other binds of its gang.
        survivors = [(rank, SURVIVOR) for rank in unexcused if rank.node or REJECTED in causes]
        if survivors:
            return survivors
    mixed_until_s = max(_ends_of_survivors(ranks), default=0.0)
    if confused := [rank for rank in unexcused if rank.failed and 0 < rank.started_s < mixed_until_s]:
        return [(rank, RESTARTED) for rank in running or confused]
    return [(rank, verdict) for rank in undecided if (verdict := _verdict(rank, nodes)) != rank.verdict]


def _requeued(ranks: Collection[Rank], undecided: list[Rank]) -> list[Rank]:
    """Return the undecided pods of a run that is followed by another.

    The pod that reaches its limit first may take longer to end than those that fail for lack of it.
    """
    limit_s = min((rank.limit_s for rank in undecided), default=math.inf)
    asking = [
        rank
        for rank in ranks
        if rank.verdict == FURTHER_RUN or (rank.awaits_verdict and (rank.asks_for_run or rank.finished_s >= limit_s))
    ]
    ended = {rank.runs.requeues for rank in asking if rank.runs.requeues + 1 < rank.max_runs}
    return [rank for rank in undecided if rank.node and rank.runs.requeues in ended]


def _ends_of_survivors(ranks: Collection[Rank]) -> Iterator[float]:
    for rank in ranks:
        if rank.failed and rank.verdict in (SURVIVOR, EXCUSED):
            yield rank.finished_s
        elif not (rank.failed or rank.deleting) and rank.verdict in (SURVIVOR, RESTARTED):
            yield math.inf


def _verdict(rank: Rank, nodes: Liveness) -> Verdict:
    if rank.failed:
        if rank.cause:
            return Verdict(str(rank.cause in (TIME_LIMIT, OUT_OF_MEMORY)), rank.cause)
        if rank.verdict == SURVIVOR:
            return EXCUSED
        if rank.finished_s <= nodes.until_s:
            return CRASHED
    return WATCHED if rank.verdict == NONE else rank.verdict
