"""When a waiting job will start: the cluster lives on in a branch, on a clock that jumps from end to end of its pods.

Pods that say how long they run are taken at their word, and so are like ones that have ended before. For all others
the lengths of jobs seen lately tell how likely they are to have ended by when: one course in which they end early, one
in the middle and one late give the estimate and its range. Jobs that nobody has submitted yet are not in it.
"""

from __future__ import annotations

import heapq
import time
from collections.abc import Iterator, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from vcsched.daemon.questions.names import called, owned_by
from vcsched.daemon.questions.schema import Estimate, Ground, Reason
from vcsched.daemon.questions.waiting import reason
from vcsched.daemon.trials.branch import Branch, TookTooLongError
from vcsched.daemon.trials.life import Life, upserts
from vcsched.framework import reasons
from vcsched.kube.objects import PodStatus
from vcsched.model.lengths import never_ends
from vcsched.model.status import ALLOCATED, BINDING, BOUND, RELEASING, RUNNING

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.framework.scheduler import Scheduler
    from vcsched.model.task import Task

CHANCES = (0.2, 0.5, 0.8)
COURSE_S = 10.0
"""One course is given up after this time."""
HORIZON_S = 30 * 86400.0
GRACE_S = 30.0
"""Pods that are being deleted are gone by then."""
GRAIN = 0.05
"""Pods that end within this part of the time that has passed end together."""
ON_NODES = frozenset((ALLOCATED, BINDING, BOUND, RUNNING, RELEASING))


def when(cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> Estimate | None:
    """In how many seconds the PodGroup or job `args["key"]` starts; None if there is none. To be asked in a branch."""
    job = cache.cluster_state.jobs.get(args["key"]) or owned_by(cache.cluster_state, args["key"])
    if job is None:
        return None
    if job.has_started():
        return Estimate(called(job), started=True)
    if not job.tasks:
        why = Reason("gang incomplete", "it has no pods yet, so nobody knows what it will ask")
        return Estimate(called(job), started=False, why=why)
    life = Life(cache, scheduler)
    courses = []
    for chance in CHANCES:
        try:
            courses.append(Branch(partial(_course, life, job.key, chance)).answer(COURSE_S))
        except TookTooLongError:
            courses.append({"seconds": None, "why": None, "ended": 0, "known": 0, "ahead": 0})
    low, middle, high = (course["seconds"] for course in courses)
    why = courses[1]["why"]
    return Estimate(
        called(job),
        started=False,
        seconds=middle,
        between=(low, high),
        why=Reason(**why) if why is not None else None,
        ground=Ground(*(courses[1][key] for key in ("ahead", "ended", "known"))),
        learned_from=cache.cluster_state.lengths.seen,
    )


def _course(life: Life, key: str, chance: float) -> dict[str, Any]:
    """Let pods end and sessions run until the job has started."""
    job = life.cache.cluster_state.jobs[key]
    before = [each for each in (job.queue.jobs.values() if job.queue is not None else ()) if not each.has_started()]
    until = time.monotonic() + COURSE_S
    ended = known = 0
    for passed, ended, known in live_on(life, chance):
        if job.has_started():
            ahead = max(0, sum(each.has_started() for each in before) - 1)
            return {"seconds": round(passed), "why": None, "ended": ended, "known": known, "ahead": ahead}
        if time.monotonic() > until:
            break
    why = reason(reasons.why(life.cache, life.scheduler.compat, job))
    return {"seconds": None, "why": why, "ended": ended, "known": known, "ahead": 0}


def live_on(life: Life, chance: float) -> Iterator[tuple[float, int, int]]:
    """Let pods end and sessions run, until no pod is left to end. After each session, yield the seconds that have
    passed, how many pods have ended, and of how many of these the end was known."""
    cache = life.cache
    cluster_state, lengths, began = cache.cluster_state, cache.cluster_state.lengths, cache.clock()
    steady = cache.steady()
    passed = 0.0
    cache.clock, cache.steady = lambda: began + passed, lambda: steady + passed
    known = ended = 0
    ends: list[tuple[float, str, bool]] = []

    def runs(task: Task) -> None:
        if task.status == RELEASING:
            heapq.heappush(ends, (passed + GRACE_S, task.uid, True))
            return
        end = lengths.known_end(task, began + passed, learned=True)
        if end is None and never_ends(task):  # every node has pods of DaemonSets
            return
        is_known = end is not None and end > began + passed
        left_s = end - began if end is not None and is_known else passed + lengths.left_s(task, began + passed, chance)
        heapq.heappush(ends, (left_s, task.uid, is_known))

    for task in cluster_state.tasks.values():
        if task.status in ON_NODES:
            runs(task)
    life.session()
    while True:
        for uid in life.placed:
            runs(cluster_state.tasks[uid])
        life.placed.clear()
        yield passed, ended, known
        if not ends or passed > HORIZON_S:
            return
        passed = max(passed, ends[0][0])
        over = []
        while ends and ends[0][0] <= passed * (1 + GRAIN):
            _, uid, is_known = heapq.heappop(ends)
            ending = cluster_state.tasks.get(uid)
            if ending is not None and ending.status in ON_NODES:
                over.append(replace(ending.pod, status=PodStatus(phase="Succeeded")))
                ended += 1
                known += is_known
        life.happen(upserts(over))
        life.session()
