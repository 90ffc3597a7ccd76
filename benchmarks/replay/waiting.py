"""Queues on a cluster of GPUs: how many are in use while jobs wait, and who waits how long."""

from pathlib import Path
from statistics import fmean

from benchmarks.figures import Figure, Gate, amount
from benchmarks.replay.arrivals import LARGE, asked, gpus, trace
from vcsched.cli.replay.course import Course
from vcsched.conf.reader import parse

SHIPPED = Path(__file__).parents[2] / "deploy" / "volcano-scheduler.conf"
PERIOD_S = 30.0


def waiting() -> list[Figure]:
    """GPUs in use in the second half of the time in which jobs come, and mean waits by size, with the configuration in
    deploy/. Who still waits at the end has waited until then."""
    jobs = trace()
    last = jobs.arrivals[-1].at_s
    course = Course(jobs, parse(SHIPPED.read_text()), seed=1, period_s=PERIOD_S)
    for _ in course.run(last):
        pass
    used = 0.0
    waits: dict[int, list[float]] = {1: [], LARGE: []}
    for number, job in enumerate(jobs.arrivals):
        started, count = course.started_s.get(number, last), asked(job)
        used += count * max(0.0, min(last, started + job.runs_s) - max(last / 2, started))
        if count in waits:
            waits[count].append((started - job.at_s) / 60)
    one, large = fmean(waits[1]), fmean(waits[LARGE])
    in_use = 100 * used / (gpus() * last / 2)
    return [
        Figure("GPUs in use while jobs wait", "%", [in_use], more_is_better=True, gate=Gate(at_least=97)),
        amount("mean wait, jobs of 1 GPU", "minutes", [one]),
        amount(f"mean wait, jobs of {LARGE} GPUs", "minutes", [large]),
        amount("… times that of jobs of 1 GPU", "", [large / one]),
    ]
