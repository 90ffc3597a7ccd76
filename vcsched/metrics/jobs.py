"""Metrics of jobs. The series of a job are removed when the job is deleted (spec 02 §20).

Creating a labelled series with `prometheus_client` takes longer than placing a pod. So sessions only update one plain
record for each job, and a scrape formats the records as text.

Two metrics, `unschedule_task_count` and `job_retry_counts`, have no namespace label. In Volcano, jobs of the same name
in two namespaces overwrite each other's value. Here their values are added up.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from prometheus_client import CollectorRegistry, Gauge

from vcsched.metrics.histograms import Histogram, buckets, milliseconds
from vcsched.metrics.series import escaped, head, number


@dataclass(slots=True)
class _Retries:
    """One series of `job_retry_counts`. The metric has no namespace label, so all jobs with the same name share it.

    `count` is the value. `jobs` is the number of existing jobs that have added to it; the series is dropped with the
    last.
    """

    jobs: int = 0
    count: int = 0


@dataclass(slots=True)
class _Numbers:
    """The metric values of one job. None means that the job has no such series."""

    queue: str = ""
    created_s: float | None = None
    placed_s: float | None = None
    waited_ms: float | None = None
    share: float | None = None
    lacking: int | None = None
    retries: _Retries | None = None


class JobMetrics:
    """The metrics of jobs: scheduling times, shares, retries and missing tasks. Sessions record numbers by job key, and
    a scrape turns them into series.
    """

    def __init__(self, registry: CollectorRegistry) -> None:
        latency = Histogram(
            "volcano_e2e_job_scheduling_latency_milliseconds",
            "Time from the creation of a PodGroup to the placement of each task",
            buckets(100, 120000, 30),
        )
        registry.register(latency)
        self._job_latency = latency.at()
        self._unscheduled_jobs = Gauge("volcano_unschedule_job_count", "Gangs below their minimum", registry=registry)
        self._numbers: dict[str, _Numbers] = {}
        self._retries: dict[str, _Retries] = {}  # by name

    def seen(self, job: str, queue: str, created_s: float) -> None:
        """Record that a PodGroup was added or changed. `created_s` is its creation as a unix time."""
        self._in_queue(job, queue).created_s = created_s

    def placed(self, job: str, queue: str, created_s: float, now_s: float) -> None:
        """Record that a session has committed the allocation or pipelining of tasks of this job."""
        numbers = self._in_queue(job, queue)
        numbers.waited_ms, numbers.placed_s = milliseconds(now_s - created_s), now_s
        self._job_latency.observe(now_s - created_s)

    def set_share(self, job: str, share: float) -> None:
        """Set the dominant share of a job."""
        self._of(job).share = share

    def set_unscheduled(self, job: str, count: int) -> None:
        """Set how many tasks a gang lacks for its minimum; 0 when it is ready."""
        self._of(job).lacking = count

    def set_unscheduled_jobs(self, count: int) -> None:
        """Set how many gangs the last session left below their minimum."""
        self._unscheduled_jobs.set(count)

    def retried(self, job: str) -> None:
        """Count one more session that left this gang below its minimum."""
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

    def texts(self) -> Iterator[str]:
        """Yield each metric family in the Prometheus text format. Called in the thread that serves the scrape."""
        duration = _Lines("e2e_job_scheduling_duration", "From a PodGroup's creation to its last placement, in ms")
        start = _Lines("e2e_job_scheduling_start_time", "Creation of the PodGroup, unix seconds")
        last = _Lines("e2e_job_scheduling_last_time", "Last placement of a task, unix seconds")
        share = _Lines("job_share", "Dominant share of a job")
        lacking = _Lines("unschedule_task_count", "Tasks that a gang's minimum still lacks")
        retries = _Lines("job_retry_counts", "Sessions that left a gang below its minimum", kind="counter")
        lack_of: dict[str, int] = {}
        for job, numbers in self._numbers.copy().items():
            namespace, _, name = escaped(job).partition("/")
            labels = f'job_name="{name}",job_namespace="{namespace}",queue="{escaped(numbers.queue)}"'
            start.add(labels, numbers.created_s)
            last.add(labels, numbers.placed_s)
            duration.add(labels, numbers.waited_ms)
            share.add(f'job_id="{name}",job_ns="{namespace}"', numbers.share)
            if numbers.lacking is not None:
                lack_of[name] = lack_of.get(name, 0) + numbers.lacking
        for name, count in lack_of.items():
            lacking.add(f'job_id="{name}"', float(count))
        for name, counted in self._retries.copy().items():
            retries.add(f'job_id="{escaped(name)}"', float(counted.count))
        for family in (duration, start, last, share, lacking, retries):
            yield family.text()

    def _of(self, job: str) -> _Numbers:
        numbers = self._numbers.get(job)
        if numbers is None:
            numbers = self._numbers[job] = _Numbers()
        return numbers

    def _in_queue(self, job: str, queue: str) -> _Numbers:
        """Return a job's record. If the job has moved to another queue, its times are cleared."""
        numbers = self._of(job)
        if numbers.queue != queue:
            numbers.created_s, numbers.placed_s, numbers.waited_ms, numbers.queue = None, None, None, queue
        return numbers


class _Lines:
    """The text lines of one metric family in one scrape."""

    def __init__(self, name: str, help_: str, kind: str = "gauge") -> None:
        self._name = f"volcano_{name}"
        self._lines = [head(self._name, help_, kind)]

    def add(self, labels: str, value: float | None) -> None:
        if value is not None:
            self._lines.append(f"{self._name}{{{labels}}} {number(value)}\n")

    def text(self) -> str:
        lines, self._lines = self._lines, []
        return "".join(lines)
