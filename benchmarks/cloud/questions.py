"""Whether `explain` and `when` have an answer in an aged cloud with reclaim. `BENCH_NODES` sets its size.

The limits on the duration of trials are applied to their CPU time, as on an idle core. So the counts do not depend on
what else the machine does. `BENCH_SAMPLES` sets for how many gangs, and how many other jobs, `explain` is asked.
"""

import os
import time
from contextlib import closing
from functools import partial
from types import SimpleNamespace
from typing import Any

import psutil

from benchmarks.cloud.play import AGEING_STEP_S, Play, configuration
from benchmarks.cloud.scene import Cloud
from benchmarks.figures import Figure, amount, ratio
from benchmarks.worlds.scenes import STEP_S
from vcsched.answers.trials import outcome
from vcsched.answers.trials.branch import Branch, TookTooLongError
from vcsched.answers.trials.simulated_cluster import SimulatedCluster
from vcsched.answers.trials.when import COURSE_S, Future
from vcsched.model.job import Job

NODES = int(os.environ.get("BENCH_NODES", "1000"))
SAMPLES = int(os.environ.get("BENCH_SAMPLES", "5"))
PATIENCE_S = 600.0


def with_reclaim() -> str:
    """Return the chart's configuration under `custom.scheduler_reclaim_enable`, with `deviceshare`."""
    text = configuration().replace("allocate,", "allocate, reclaim,")
    return text.replace("  - name: gang\n", "  - name: gang\n    enableReclaimable: false\n")


def questions() -> list[Figure]:
    """The advice of `explain` for some gangs and other jobs, and the expected start of every waiting gang."""
    with closing(Play(NODES, with_reclaim())) as play:
        for change in [(Cloud.nothing,)] * 3 + [(Cloud.step, AGEING_STEP_S)] * 8 + [(Cloud.step, STEP_S)] * 10:
            play.session(*change)
        return _figures(play)


def _figures(play: Play) -> list[Figure]:
    waiting = [job for job in play.cache.cluster_state.jobs.values() if job.pending and not job.has_started()]
    gangs = [job for job in waiting if job.min_available > 1]
    asked = _sample(gangs) + _sample([job for job in waiting if job.min_available <= 1])
    advice = [Branch(partial(_advice, play, job)).answer(PATIENCE_S) for job in asked]
    finished = sum(not helps["untried"] for helps, _ in advice)
    starts, copied_mb = Branch(partial(_starts, play, gangs)).answer(PATIENCE_S)
    return [
        amount("waiting", "jobs", [len(waiting)], note=f"{len(play.cache.cluster_state.tasks):,} pods in all"),
        ratio("explain: trials finish", [finished / len(asked)], at_least=0.9, note=f"{len(asked)} jobs"),
        amount("explain: has advice", "jobs", [sum(bool(helps["found"]) for helps, _ in advice)], more_is_better=True),
        amount("explain: CPU time", "s", [cpu_s for _, cpu_s in advice]),
        ratio("when: has an estimate", [len(starts) / max(1, len(gangs))], at_least=0.9, note=f"{len(gangs)} gangs"),
        amount("when: CPU time to the expected start", "s", starts or [COURSE_S]),
        amount("when: memory of its own", "MB", [copied_mb]),
    ]


def _sample(jobs: list[Job]) -> list[Job]:
    return jobs[:: max(1, len(jobs) // SAMPLES)][:SAMPLES]


def _advice(play: Play, job: Job) -> tuple[object, float]:
    """In a branch: return what helps a job, and the CPU time of all its trials."""
    vars(outcome).update(time=SimpleNamespace(monotonic=_cpu_s), Branch=_BranchByCpuTime)
    return outcome.what_helps(play.cache, play.scheduler, {"key": job.key}), _cpu_s()


def _cpu_s() -> float:
    """Return the CPU time of this process and of its children that have ended."""
    return sum(os.times()[:4])


class _BranchByCpuTime(Branch):
    """A branch whose answer is dropped if it took more CPU time than the limit."""

    def answer(self, limit_s: float, on_progress: Any = None) -> Any:
        until, found = _cpu_s() + limit_s, super().answer(PATIENCE_S, on_progress)
        if _cpu_s() > until:
            raise TookTooLongError
        return found


def _starts(play: Play, gangs: list[Job]) -> tuple[list[float], float]:
    """In a branch: return the CPU time after which the simulation has started each gang, and its unshared memory."""
    started: dict[Job, float] = {}
    for _ in Future(SimulatedCluster(play.cache, play.scheduler), 1.0, {}, merges_tasks=True).sessions():
        if (cpu_s := time.process_time()) > COURSE_S or len(started) == len(gangs):
            break
        started |= {job: cpu_s for job in gangs if job.has_started() and job not in started}
    return list(started.values()), psutil.Process().memory_full_info().uss / 1e6
