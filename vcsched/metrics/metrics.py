"""The scheduler's metrics: Volcano's, with the same names, labels and buckets, and a few of vcsched's own (spec 02
§20).

The daemon creates one `Metrics` object and passes it on. There are no module globals, so that tests and several
schedulers in one process do not share metrics. Methods take durations in seconds, and the metrics expose them in
milliseconds, as their names say. A negative duration, which clock skew can cause, counts as 0. The metrics of jobs and
queues have classes of their own, which remove the series of a deleted job or queue.
"""

import time
from collections.abc import Mapping
from itertools import chain
from typing import Literal

import prometheus_client
from prometheus_client import CollectorRegistry, Counter, Gauge

from vcsched.metrics.cards import CardMetrics
from vcsched.metrics.histograms import Histogram, buckets
from vcsched.metrics.jobs import JobMetrics
from vcsched.metrics.kinds import Family, PlainCounter, exposition
from vcsched.metrics.memory import MemoryCollector
from vcsched.metrics.namespaces import NamespaceMetrics
from vcsched.metrics.queues import QueueMetrics
from vcsched.metrics.requests import RequestMetrics
from vcsched.metrics.waiting import WaitingGangs

PluginStage = Literal["OnSessionOpen", "OnSessionClose"]
TaskStage = Literal["Watched", "Assumed", "PreBound", "Bound"]
WorkStage = Literal["Predicate", "Scoring", "PreBind", "Bind"]
Result = Literal["scheduled", "unschedulable", "error"]

_EVICTING = ("preempt", "reclaim", "gangpreempt", "gangreclaim")
_PLAIN = ("volcano_total_preemption_attempts",)


class Metrics:
    """The daemon's metrics. Cheap enough to be called for every task."""

    def __init__(self) -> None:
        prometheus_client.disable_created_metrics()  # type: ignore[no-untyped-call]
        self.registry = CollectorRegistry(auto_describe=False)
        prometheus_client.ProcessCollector(registry=self.registry)
        prometheus_client.GCCollector(registry=self.registry)
        prometheus_client.PlatformCollector(registry=self.registry)
        self.memory = MemoryCollector()
        self.registry.register(self.memory)
        self._sessions()
        self._attempts()
        self._own()
        self.jobs = JobMetrics(self.registry)
        self.queues = QueueMetrics(self.registry)
        self.namespaces = NamespaceMetrics()
        self.cards = CardMetrics()
        self.requests = RequestMetrics()
        self.waiting = WaitingGangs()

    def exposition(self) -> bytes:
        """Return the response to `/metrics`, in the Prometheus text format."""
        self.queues.refresh()
        ours = [self.queues.evictions.text(), self.waiting.text(time.time()), self.requests.text()]
        ours += [self.queues.tasks.text(), self.namespaces.text(), self.cards.text()]
        return exposition(self.registry, _PLAIN, chain(self.jobs.texts(), ours))

    # -- declarations

    def _histogram(self, name: str, help_: str, bounds: tuple[float, float, int], *labels: str) -> Histogram:
        histogram = Histogram(f"volcano_{name}", help_, buckets(*bounds), *labels)
        self.registry.register(histogram)
        return histogram

    def _sessions(self) -> None:
        self._cycle = self._histogram(
            "e2e_scheduling_latency_milliseconds", "Duration of a session", (1, 5000, 20)
        ).at()
        self._open = self._histogram(
            "open_session_duration_milliseconds", "Time to open a session and its plugins", (1, 5000, 20)
        ).at()
        self._plugin = self._histogram(
            "plugin_scheduling_latency_milliseconds",
            "Time of a plugin in a session",
            (0.1, 100, 15),
            "plugin",
            "OnSession",
        )
        self._action = self._histogram(
            "action_scheduling_latency_milliseconds", "Duration of one action", (1, 2000, 20), "action"
        )
        self._task = self._histogram(
            "task_scheduling_latency_milliseconds",
            "Time from the creation of a pod to a stage of its scheduling",
            (50, 60000, 30),
            "stage",
        )
        self._stage = self._histogram(
            "scheduling_stage_duration_milliseconds", "Duration of one scheduling stage", (0.1, 500, 20), "stage"
        )

    def _attempts(self) -> None:
        self._tries = Family(
            Counter(
                "volcano_schedule_attempts_total",
                "Attempts to schedule a pod: scheduled, unschedulable, or error if the bind was refused",
                ("result",),
                registry=self.registry,
            )
        )
        self._victims = Gauge(
            "volcano_pod_preemption_victims",
            "Victims that the plugins allow on the node examined last",
            registry=self.registry,
        )
        self._preemptions = PlainCounter(
            "volcano_total_preemption_attempts", "Nodes tried for preemption", registry=self.registry
        )
        self._evictions = Family(
            Counter(
                "volcano_eviction_transactions_total",
                "Commits with at least one eviction",
                ("action",),
                registry=self.registry,
            )
        )

    def _own(self) -> None:
        self._file_valid = self._plugins_work = True
        self._gangs = Family(
            Counter(
                "vcsched_gangs_evicted_total",
                "Gangs evicted as a whole because they fell below their minimum",
                ("action",),
                registry=self.registry,
            )
        )
        self._valid = Gauge(
            "vcsched_configuration_valid",
            "0 while the configuration is invalid or a plugin is left out",
            registry=self.registry,
        )
        self._valid.set(1)
        self._plugin_errors = Family(
            Counter("vcsched_plugin_errors_total", "Errors that plugins raised", ("plugin",), registry=self.registry)
        )
        self._failing = Gauge(
            "vcsched_sessions_failing", "1 on the leader while its sessions keep failing", registry=self.registry
        )
        self._paused = Gauge(
            "vcsched_evictions_paused", "1 on the leader while all evictions are paused", registry=self.registry
        )
        self._set_aside = Gauge(
            "vcsched_nodes_set_aside", "Bad nodes that get no pods at present", registry=self.registry
        )
        self._tried_last = Gauge(
            "vcsched_nodes_tried_last", "Bad nodes that get only the pods that fit nowhere else", registry=self.registry
        )
        self._refused = Family(
            Gauge(
                "vcsched_refused_objects",
                "Objects of the API server that cannot be read or used",
                ("kind",),
                registry=self.registry,
            )
        )

    # -- sessions

    def observe_cycle(self, seconds: float) -> None:
        """Record the duration of a whole session, including queueing its status writes for the I/O process."""
        self._cycle.observe(seconds)

    def observe_open(self, seconds: float) -> None:
        """Record how long it took to open a session and all its plugins."""
        self._open.observe(seconds)

    def observe_plugin(self, plugin: str, stage: PluginStage, seconds: float) -> None:
        """Record the duration of a plugin's hook for opening or closing a session."""
        self._plugin.at(plugin, stage).observe(seconds)

    def observe_action(self, action: str, seconds: float) -> None:
        """Record the duration of an action."""
        self._action.at(action).observe(seconds)

    def observe_stage(self, stage: WorkStage, seconds: float) -> None:
        """Record the duration of one scheduling stage: filtering or scoring for a task, a pre-bind or a bind."""
        self._stage.at(stage).observe(seconds)

    def observe_task(self, stage: TaskStage, seconds: float, tasks: int = 1) -> None:
        """Record that `tasks` tasks reached a stage `seconds` after their pods were created."""
        self._task.at(stage).observe(seconds, tasks)

    def observe_tasks(self, stage: TaskStage, created_s: Mapping[float, int], now_s: float) -> None:
        """Record that tasks reached a stage at `now_s`. `created_s` counts the tasks by the creation time of their
        pods.
        """
        if created_s:
            self._task.at(stage).observe_waits(created_s, now_s)

    # -- attempts and evictions

    def tried(self, result: Result, pods: int) -> None:
        """Count `pods` scheduling attempts with this result."""
        if pods:
            self._tries.at(result).inc(pods)

    def preemption_tried(self, victims: int) -> None:
        """Count a node that was examined for preemption, and record how many victims the plugins allow there."""
        self._victims.set(victims)
        self._preemptions.inc()

    def eviction_committed(self, action: str) -> None:
        """Count a committed statement with evictions. Only preempt, reclaim, gangpreempt and gangreclaim are
        counted.
        """
        if action in _EVICTING:
            self._evictions.at(action).inc()

    # -- ours

    def gang_evicted(self, action: str) -> None:
        """Count a gang that was evicted as a whole."""
        self._gangs.at(action).inc()

    def set_configuration_valid(self, valid: bool) -> None:
        """Record whether the configuration file is valid. If it is not, an earlier configuration is still in force."""
        self._file_valid = valid
        self._valid.set(valid and self._plugins_work)

    def set_plugins_work(self, work: bool) -> None:
        """Record whether every configured plugin ran in the last session.

        If a plugin did not run, its rules were not applied, so the metric reports the configuration as invalid.
        """
        if work != self._plugins_work:
            self._plugins_work = work
            self._valid.set(work and self._file_valid)

    def plugin_failed(self, plugin: str, times: int) -> None:
        self._plugin_errors.at(plugin).inc(times)

    def set_sessions_failing(self, are_failing: bool) -> None:
        self._failing.set(are_failing)

    def set_refused_objects(self, kind: str, count: int) -> None:
        """Set how many objects of a kind currently cannot be read or used."""
        self._refused.at(kind).set(count)

    def set_evictions_paused(self, is_paused: bool) -> None:
        self._paused.set(is_paused)

    def set_bad_nodes(self, set_aside: int, tried_last: int) -> None:
        self._set_aside.set(set_aside)
        self._tried_last.set(tried_last)
