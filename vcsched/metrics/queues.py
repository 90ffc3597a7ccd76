"""Metrics of queues. The series of a queue are removed when the queue is deleted (spec 02 §20).

Sessions do not set the gauges. A session only registers a function that sets them (`show`), and that function runs at
the next scrape, in the thread that serves the scrape.

Once a queue has had a series for a scalar resource, such as GPUs, an update without that resource sets the series to 0.
Dashboards would otherwise keep showing the last amount.
"""

from collections import deque
from collections.abc import Callable, Mapping
from threading import Lock
from typing import Literal, get_args

from prometheus_client import CollectorRegistry, Gauge

from vcsched.metrics.kinds import Family
from vcsched.metrics.series import PlainSeries

QueueFamily = Literal["allocated", "request", "deserved", "inqueue", "capacity", "real_capacity"]


class QueueMetrics:
    """The metrics of queues: what they use, request, deserve and may use at most. Cpu and scalar resources are in
    thousandths, and memory is in bytes.
    """

    def __init__(self, registry: CollectorRegistry) -> None:
        self._registry = registry
        self._queue_cpu, self._queue_memory, self._queue_scalar = (
            {
                family: Family(self._gauge(f"queue_{family}_{unit}", f"Queue {family}, {of}", *labels))
                for family in get_args(QueueFamily)
            }
            for unit, of, labels in (
                ("milli_cpu", "thousandths of a cpu", ("queue_name",)),
                ("memory_bytes", "bytes of memory", ("queue_name",)),
                ("scalar_resources", "other resources", ("queue_name", "resource")),
            )
        )
        self._queue_share = Family(self._gauge("queue_share", "Share of a queue", "queue_name"))
        self._queue_weight = Family(self._gauge("queue_weight", "Weight of a queue", "queue_name"))
        self._queue_overused = Family(self._gauge("queue_overused", "1 if the queue is overused", "queue_name"))
        self.evictions = PlainSeries(
            "vcsched_evictions_total",
            "Evictions requested, by the victim's queue, the preemptor's queue, action and outcome",
            "action",
            "for_queue",
            "outcome",
            "queue",
            kind="counter",
        )
        self.tasks = PlainSeries(
            "volcano_queue_task_count", "Pods of a queue's own jobs when the last session began", "queue_name", "status"
        )
        self._scalars: dict[str, set[str]] = {}  # queue -> scalar names that any family has shown
        self._scrape = Lock()
        self._latest: Callable[[], None] | None = None
        self._gone: deque[str] = deque()

    def _gauge(self, name: str, help_: str, *labels: str) -> Gauge:
        return Gauge(f"volcano_{name}", help_, labels, registry=self._registry)

    def show(self, write: Callable[[], None]) -> None:
        """Register `write` to set the gauges at the next scrape. It replaces a function that an earlier session has
        registered.
        """
        self._latest = write

    def refresh(self) -> None:
        """Bring the gauges up to date; called in the thread that serves a scrape."""
        with self._scrape:
            while self._gone:  # never a queue of `_latest`: a session has ended since it went
                self._drop(self._gone.popleft())
            write, self._latest = self._latest, None
            if write is not None:
                write()

    def set_amounts(
        self,
        family: QueueFamily,
        queue: str,
        milli_cpu: float,
        memory_bytes: float,
        scalars: Mapping[str, float],
    ) -> None:
        """Set one group of a queue's gauges, such as "allocated" or "deserved", for cpu, memory and the other
        resources.

        A resource that is missing from `scalars` is set to 0 if any group has ever had it for this queue.
        """
        self._queue_cpu[family].at(queue).set(milli_cpu)
        self._queue_memory[family].at(queue).set(memory_bytes)
        names = self._scalars.setdefault(queue, set())
        names.update(scalars)
        for name in names:
            self._queue_scalar[family].at(queue, name).set(scalars.get(name, 0.0))

    def set_share(self, queue: str, share: float) -> None:
        """Set a queue's share, as its plugin computes it."""
        self._queue_share.at(queue).set(share)

    def set_weight(self, queue: str, weight: float) -> None:
        """Set a queue's weight."""
        self._queue_weight.at(queue).set(weight)

    def set_overused(self, queue: str, overused: bool) -> None:
        """Set whether a queue is overused."""
        self._queue_overused.at(queue).set(overused)

    def evicted(self, queue: str, for_queue: str, action: str, deleted: bool) -> None:
        """Count the eviction of a pod of `queue`, made for a job of `for_queue` ("" if for no job).

        `deleted` is false if the API server has refused the eviction.
        """
        self.evictions.add(action, for_queue, "deleted" if deleted else "refused", queue)

    def gone(self, queue: str) -> None:
        """Remove the series of a deleted queue.

        Call this only after a further session has ended. Until then, the function registered with `show` may still set
        the queue's gauges, which would create the series again.
        """
        for label in ("queue", "for_queue"):
            self.evictions.drop_all(label, queue)
        self.tasks.drop_all("queue_name", queue)
        self._gone.append(queue)

    def _drop(self, queue: str) -> None:
        for kind in (self._queue_cpu, self._queue_memory, self._queue_scalar):
            for family in kind.values():
                family.drop_all(queue)
        for single in (self._queue_share, self._queue_weight, self._queue_overused):
            single.drop(queue)
        self._scalars.pop(queue, None)
