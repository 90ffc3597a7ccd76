"""Tracks the accuracy of start-time estimates.

Whenever `when` is asked, earlier estimates are compared with the real start times.
"""

from collections import deque
from collections.abc import Mapping
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec.structs import replace

from vcsched.answers.trials.branch import Branch
from vcsched.answers.trials.when import has_sound_basis, when
from vcsched.model import readiness

if TYPE_CHECKING:
    from vcsched.answers.questions.schema import Estimate
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.scheduler import Scheduler

REMEMBERED = 100
ENOUGH, WELL = 5, 0.8
"""`WELL` is the fraction of earlier estimates that must have been right for a new estimate to count as reliable.

The rule applies once `ENOUGH` estimates have been checked.
"""
SLACK_S = 60.0


class _Estimate(NamedTuple):
    uid: str
    earliest: float
    latest: float
    last_start: float  # of the job's pods at the time of the estimate, or 0.0
    missing: int  # how many more pods must start


class Estimates:
    """Answers the question `when` in the session thread, and tracks how many earlier estimates were right."""

    def __init__(self) -> None:
        self._open: dict[str, _Estimate] = {}  # by job key
        self._held: deque[bool] = deque(maxlen=REMEMBERED)

    def ask(self, cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> Branch:
        """Start an estimate in a forked process. Its answer also says how many earlier estimates were right."""
        self._compare(cache)
        held = sum(self._held), len(self._held)
        return Branch(partial(_with_record, held, cache, scheduler, args))

    def note(self, cache: SchedulerCache, _: Scheduler, args: Mapping[str, Any]) -> None:
        """Store the estimate in `args`, to compare it later with the job's real start."""
        cluster_state, between = cache.cluster_state, args.get("between")
        job = cluster_state.jobs.get(args["podGroup"])
        if job is not None and between is not None and None not in between:
            now = cache.clock()
            earliest, latest = now + between[0] - SLACK_S, now + between[1] + SLACK_S
            missing = max(1, job.min_available - readiness.ready(job.counts))
            self._open[job.key] = _Estimate(job.uid, earliest, latest, max(_start_times(job), default=0.0), missing)

    def _compare(self, cache: SchedulerCache) -> None:
        """Count earlier estimates as right or wrong.

        An estimate is judged once the job has started, or once the latest predicted start time has passed.
        """
        now = cache.clock()
        for key, estimate in list(self._open.items()):
            job = cache.cluster_state.jobs.get(key)
            if job is None or job.uid != estimate.uid:
                del self._open[key]  # whether it has started nobody knows
            elif (started := _started(job, estimate)) or now > estimate.latest:
                started = started or now
                self._held.append(estimate.earliest <= started <= estimate.latest)
                del self._open[key]


def _started(job: Job, estimate: _Estimate) -> float:
    """Return the unix time at which a job started, or 0.0 if that is unknown.

    This is the start of the last pod that the job lacked when the estimate was made.
    """
    if not job.has_started():
        return 0.0
    later = sorted(time for time in _start_times(job) if time > estimate.last_start)
    return max(later[: estimate.missing], default=0.0)


def _start_times(job: Job) -> list[float]:
    return [time.timestamp() for task in job.tasks.values() if (time := task.pod.status.start_time) is not None]


def _with_record(
    held: tuple[int, int], cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]
) -> Estimate | None:
    answer = when(cache, scheduler, args)
    if answer is None or answer.started:
        return answer
    has_held = held[1] < ENOUGH or held[0] >= WELL * held[1]
    return replace(answer, held=held, reliable=has_sound_basis(answer.ground, answer.learned_from) and has_held)
