"""Metrics of jobs; the series of a job are removed when it is deleted (spec 02 §20).

Two families tell jobs apart by name only. The reference lets same-named jobs of two namespaces overwrite
each other there; here `unschedule_task_count` is their sum and `job_retry_counts` counts both.
"""

from __future__ import annotations

from dataclasses import dataclass

from prometheus_client import CollectorRegistry, Gauge

from vcsched.metrics.histograms import Histogram, buckets, milliseconds
from vcsched.metrics.series import PlainSeries

_JOB = ("job_name", "job_namespace", "queue")


@dataclass(slots=True)
class _Retries:
    """Of so many jobs with one name. It does not fall when one of them is deleted."""

    jobs: int = 0
    count: int = 0


@dataclass(slots=True)
class _Numbers:
    """Those of one job; None: there is no such series."""

    queue: str = ""
    created_s: float | None = None
    placed_s: float | None = None
    waited_ms: float = 0.0
    share: float | None = None
    lacking: int | None = None
    retries: _Retries | None = None


class JobMetrics:
    """Durations of jobs, and how many tasks gangs lack. Sessions note numbers by the key of a job; a scrape makes
    series of them."""

    def __init__(self, registry: CollectorRegistry) -> None:
        latency = Histogram(
            "volcano_e2e_job_scheduling_latency_milliseconds",
            "From the creation of a PodGroup to the placement of each task",
            buckets(100, 120000, 30),
        )
        registry.register(latency)
        self._job_latency = latency.at()
        self._unscheduled_jobs = Gauge("volcano_unschedule_job_count", "Gangs below their minimum", registry=registry)
        self._numbers: dict[str, _Numbers] = {}
        self._retries: dict[str, _Retries] = {}  # by name

    def seen(self, job: str, queue: str, created_s: float) -> None:
        """A PodGroup was added or changed; `created_s` is its creation in unix seconds."""
        self._in_queue(job, queue).created_s = created_s

    def placed(self, job: str, queue: str, created_s: float, now_s: float) -> None:
        """Tasks of this job were allocated or pipelined for good in a session."""
        numbers = self._in_queue(job, queue)
        numbers.waited_ms, numbers.placed_s = milliseconds(now_s - created_s), now_s
        self._job_latency.observe(now_s - created_s)

    def set_share(self, job: str, share: float) -> None:
        """The dominant share of a job."""
        self._of(job).share = share

    def set_unscheduled(self, job: str, count: int) -> None:
        """How many tasks the gang lacks; 0 when it is ready."""
        self._of(job).lacking = count

    def set_unscheduled_jobs(self, count: int) -> None:
        """How many gangs a session left below their minimum."""
        self._unscheduled_jobs.set(count)

    def retried(self, job: str) -> None:
        """A session left this gang below its minimum."""
        numbers = self._of(job)
        if numbers.retries is None:
            numbers.retries = self._retries.setdefault(job.partition("/")[2], _Retries())
            numbers.retries.jobs += 1
        numbers.retries.count += 1

    def gone(self, job: str) -> None:
        """Remove the series of a deleted job."""
        numbers = self._numbers.pop(job, None)
        if numbers is not None and numbers.retries is not None:
            numbers.retries.jobs -= 1
            if not numbers.retries.jobs:
                del self._retries[job.partition("/")[2]]

    def series(self) -> list[PlainSeries]:
        """What a scrape sees; called in the thread that serves it."""
        duration = _family("e2e_job_scheduling_duration", "The same, for the last task of a job, in ms", *_JOB)
        start = _family("e2e_job_scheduling_start_time", "Creation of the PodGroup, unix seconds", *_JOB)
        last = _family("e2e_job_scheduling_last_time", "Last placement of a task, unix seconds", *_JOB)
        share = _family("job_share", "Dominant share of a job", "job_id", "job_ns")
        lacking = _family("unschedule_task_count", "Tasks that a gang's minimum still lacks", "job_id")
        retries = _family("job_retry_counts", "Sessions that left a gang below its minimum", "job_id", kind="counter")
        for job, numbers in self._numbers.copy().items():
            namespace, _, name = job.partition("/")
            labels: tuple[str, ...] = name, namespace, numbers.queue
            if (created_s := numbers.created_s) is not None:
                start.set(labels, created_s)
            if (placed_s := numbers.placed_s) is not None:
                last.set(labels, placed_s)
                duration.set(labels, numbers.waited_ms)
            if numbers.share is not None:
                share.set((name, namespace), numbers.share)
            if numbers.lacking is not None:
                lacking.add(name, count=numbers.lacking)
        for name, counted in self._retries.copy().items():
            retries.set((name,), counted.count)
        return [duration, start, last, share, lacking, retries]

    def _of(self, job: str) -> _Numbers:
        numbers = self._numbers.get(job)
        if numbers is None:
            numbers = self._numbers[job] = _Numbers()
        return numbers

    def _in_queue(self, job: str, queue: str) -> _Numbers:
        """Its times are forgotten when the queue is another one."""
        numbers = self._of(job)
        if numbers.queue != queue:
            numbers.created_s, numbers.placed_s, numbers.queue = None, None, queue
        return numbers


def _family(name: str, help_: str, *labels: str, kind: str = "gauge") -> PlainSeries:
    return PlainSeries(f"volcano_{name}", help_, *labels, kind=kind)
