"""The scheduler, which builds the plugins and actions of a configuration and runs sessions with them.

Plugin objects and search caches last as long as the configuration. `configure` replaces them between two sessions
(spec 02 §6.5). To run one complete pass in a test, call `cache.drain()` and then `Scheduler.run_once()`.
"""

import logging
import random
import time
import uuid
from math import inf
from typing import TYPE_CHECKING, Any, NamedTuple

from vcsched.actions._routed import RoutedPreemption
from vcsched.cache.writes.evictions import DELETED
from vcsched.conf.arguments import Arguments
from vcsched.conf.eviction_policy import EvictionPolicy
from vcsched.framework.blocked_jobs import BlockedJobs
from vcsched.framework.combining import Opening
from vcsched.framework.faults import Faults
from vcsched.framework.plugin import Plugin
from vcsched.framework.registry import Registry
from vcsched.framework.search_budget import SearchBudget
from vcsched.framework.session import Session
from vcsched.metrics.metrics import Metrics
from vcsched.model.object_faults import FAULTS
from vcsched.plugins._automatic.autoscaling import Autoscaling
from vcsched.plugins._automatic.health_rules import HealthRules
from vcsched.plugins._automatic.protected_share import ProtectedShare
from vcsched.plugins._automatic.queue_gates import QueueGates
from vcsched.plugins._automatic.queue_limits import QueueLimits
from vcsched.plugins._automatic.shard_rules import ShardRules
from vcsched.plugins._automatic.stopped_nodes import StoppedNodes
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.policies.node_health.tracker import NodeHealth
from vcsched.reporting.node_health import HealthReporter
from vcsched.reporting.notices import Reminders
from vcsched.reporting.object_faults import report_faults, retry_faults
from vcsched.reporting.queue_statuses import QueueStatuses
from vcsched.reporting.reasons import Diagnoser
from vcsched.reporting.reporter import Reporter
from vcsched.resources.gpu_types.charges import GpuTypes
from vcsched.resources.shared_gpus.ledger import SharedDevices
from vcsched.search.sampling import Sampling, SamplingFlags
from vcsched.search.search import NodeSearch
from vcsched.shares.admitted import AdmittedJobs
from vcsched.shares.type_filter import type_rules
from vcsched.shares.usable import Usable
from vcsched.topology.topology import Topology

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.forms import ShapeKey
    from vcsched.conf.compat import Compatibility
    from vcsched.conf.configuration import Configuration

log = logging.getLogger(__name__)


DEFAULT_SAMPLING = SamplingFlags()


def _always(switch: str) -> bool:
    """Return True for every plugin switch, such as `enableJobOrder`.

    The automatic plugins use this, because they have no entry in `scheduler.conf` that could set their switches.
    """
    return True


class Report(NamedTuple):
    """What one session did: its duration, and how many pods it bound and evicted.

    `error` is the type name of an exception that ended one of its actions early, or "".
    """

    seconds: float
    bound: int
    evicted: int
    error: str = ""


class Scheduler:
    """Runs sessions on a cache. `seed` makes random choices, and so decisions, repeatable."""

    def __init__(
        self,
        cache: SchedulerCache,
        configuration: Configuration,
        *,
        registry: Registry | None = None,
        metrics: Metrics | None = None,
        seed: int | None = None,
        sampling: SamplingFlags = DEFAULT_SAMPLING,
    ) -> None:
        self.cache = cache
        self.registry = registry or Registry()
        self.metrics = metrics or Metrics()
        self.rng = random.Random(seed)
        self._ids = random.Random(seed)  # separate, so that an extra idle session changes no later placement
        self.sampling = sampling
        self.reminders = Reminders()
        self.queue_statuses = QueueStatuses()
        self.search_budget = SearchBudget()
        self.blocked_jobs = BlockedJobs(cache.cluster_state)
        self.wake: float | None = None
        self._queue_gates = QueueGates(Arguments())
        self._protected_share = ProtectedShare(Arguments())
        self._pod_limit = QueueLimits(Arguments())
        self._autoscaling = Autoscaling(Arguments())
        self._health_reporter = HealthReporter(cache)
        self._stopped_nodes = StoppedNodes(Arguments())
        self._health_rules = Opening(HealthRules.name, -1, _always), HealthRules(Arguments())
        self.configure(configuration)

    def configure(self, configuration: Configuration) -> None:
        """Apply a configuration. A plugin that cannot be built is left out and logged."""
        plugins: list[tuple[Opening, Plugin]] = []
        self._all_built = True
        for number, tier in enumerate(configuration.tiers):
            for entry in tier.plugins:
                try:
                    plugin = self.registry.build_plugin(entry.name, entry.arguments)
                except KeyError:
                    log.error("Failed to get plugin %s.", entry.name)
                    continue
                except FAULTS:
                    log.exception("plugin %s could not be created; it is left out", entry.name)
                    self._all_built = False
                    continue
                plugins.append((Opening(entry.name, number, entry.is_enabled), plugin))
        if self.cache.options.sharding_mode != "none":
            plugins.insert(0, (Opening(ShardRules.name, -1, _always), ShardRules(Arguments(), self.cache)))
        if self.cache.options.gate_removals:
            plugins.append((Opening(QueueGates.name, len(configuration.tiers), _always), self._queue_gates))
        for job in self.cache.cluster_state.placeable.values():
            job.deferral = job.reserved = None
        faults = self.cache.cluster_state.object_faults
        faults.retry_at = dict.fromkeys(faults.retry_at, -inf)  # the cause may have been a plugin
        names = {opening.plugin for opening, _ in plugins}
        for name in self.cache.plugin_state.keys() - names:
            del self.cache.plugin_state[name]
        self.metrics.namespaces.show([])
        for opening, plugin in plugins if self.cache.options.is_live else []:
            try:
                plugin.prefetch_state(self.cache.config_maps, self.cache.plugin_state, self.cache.steady())
            except FAULTS:
                log.exception("plugin %s could not ask for its state", opening.plugin)
        limits = self.cache.cluster_state.limits
        limits.configure(configuration)
        self.cache.namespace_queues.has_tree = limits.is_hierarchical and "proportion" not in names
        self.configuration = configuration
        self._eviction_policy = EvictionPolicy.of(configuration.compatibility)
        self._usable = Usable(self.cache.cluster_state, configuration)
        self._admitted_jobs, self.diagnoser = AdmittedJobs(), Diagnoser(self.cache, configuration, self._usable)
        self._reporter = Reporter(self.cache, self.diagnoser, self.reminders, self.queue_statuses)
        self.plugins = plugins
        for name in names:
            self.metrics.plugin_failed(name, 0)  # a rate misses the first error of a series that begins with it
        self.faults = Faults((opening.plugin, plugin) for opening, plugin in plugins)
        faults.culprit = self.faults.culprit
        self.actions: list[Any] = [self.registry.build_action(name) for name in configuration.actions]
        self._routed = RoutedPreemption()
        self.cache.set_bare_pods(configuration.compatibility.bare_pods == "schedule")
        self.cache.cluster_state.counters.count_all_preferred(configuration.compatibility.preferred_terms == "all")
        self.cache.successors.are_awaited = not configuration.compatibility.loss_starts_anew
        self.cache.successors.follows_gangs = self.cache.successors.are_awaited and "gang" in names
        self.cache.groups.history.is_kept = not configuration.compatibility.forgets_succeeded
        self.cache.configure(configuration)
        self.cache.placeholders.configure(max([plugin.stage_hold_s for _, plugin in plugins], default=0.0))
        self.cache.forms.failed = self._key_failed
        self.cache.set_shape_keys(
            plugin.shape_key for _, plugin in plugins if type(plugin).shape_key is not Plugin.shape_key
        )
        self.metrics.cards.clear()
        self.cache.part(SharedDevices).configure(next((p.sharing for _, p in plugins if p.sharing is not None), None))
        self.cache.part(GpuTypes).configure(type_rules(configuration, self.cache.cluster_state.limits))
        self.cache.cluster_state.held.settle()
        self.cache.shapes.set_queue_keys(
            tuple(plugin.queue_key for _, plugin in plugins if type(plugin).queue_key is not Plugin.queue_key)
        )
        self._sampling = Sampling(self.sampling, adaptive=configuration.compatibility.node_sampling)
        self.search = self._new_search()
        self.cache.cluster_state.renew()

    def _new_search(self) -> NodeSearch:
        by_chance = self.configuration.compatibility.equal_nodes == "chance"
        return NodeSearch(self.cache.cluster_state, self.cache.shapes, self.rng, self._sampling, by_chance=by_chance)

    def _drop_caches(self) -> None:
        """Make the next session compute everything again, for tests that turn `ClusterState.uses_caches` off."""
        state = self.cache.cluster_state
        state.changes += 1
        state.global_version += 1
        state.job_log.invalidate()
        state.queue_log.invalidate()
        self.search = self._new_search()
        self.actions = [self.registry.build_action(name) for name in self.configuration.actions]
        self._routed = RoutedPreemption()

    def _key_failed(self, key: ShapeKey, error: BaseException) -> str:
        name = next((opening.plugin for opening, plugin in self.plugins if plugin.shape_key == key), "")
        return self.faults.caught(error, "the pods that its shape_key fails for wait", name)

    @property
    def compat(self) -> Compatibility:
        """The compatibility switches of the current configuration."""
        return self.configuration.compatibility

    def open_session(self) -> Session:
        """Return a new session with its plugins opened."""
        retry_faults(self.cache)
        health = self.cache.part(NodeHealth)
        self._health_reporter.report(self.metrics)
        plugins: list[tuple[Opening, Plugin]] = [self._health_rules] if health.is_active else []
        plugins += self.plugins
        last_tier = len(self.configuration.tiers)
        if self._protected_share.is_needed(self.cache.cluster_state, reclaims=self.configuration.reclaims):
            plugins.append((Opening(ProtectedShare.name, last_tier, _always), self._protected_share))
        if self.cache.cluster_state.limits.has_limits_beyond_shares():
            plugins.append((Opening(QueueLimits.name, last_tier, _always), self._pod_limit))
        if self.cache.part(Autoscaler).detect() or self._autoscaling.was_on:
            plugins.append((Opening(Autoscaling.name, last_tier, _always), self._autoscaling))
        plugins.append((Opening(StoppedNodes.name, last_tier, _always), self._stopped_nodes))
        ssn = Session(
            self.cache,
            self.configuration,
            plugins,
            self.search,
            self.metrics,
            self.rng,
            str(uuid.UUID(int=self._ids.getrandbits(128), version=4)),
            self.faults,
            self._eviction_policy,
            self.blocked_jobs,
            self.search_budget,
            self._usable,
            self._admitted_jobs,
            self._reporter,
            Topology,
        )
        ssn.open()
        self.metrics.set_plugins_work(self._all_built and not self.faults.left_out)
        return ssn

    def run_once(self) -> Report:
        """Run one session: open it, run the configured actions in order, and close it.

        An exception in an action is logged and ends only that action.
        """
        start = time.perf_counter()
        cache = self.cache
        bound, evicted = cache.binder.sent, cache.evictor.sent
        if self.wake is not None and self.wake <= cache.steady():
            cache.cluster_state.changes += 1
            cache.cluster_state.global_version += 1
            self.wake = None
        if not cache.cluster_state.uses_caches:
            self._drop_caches()
        ssn, failure = self.open_session(), ""
        try:
            for action in [*self.actions, self._routed.action] if self._routed.is_needed(ssn) else self.actions:
                began = time.perf_counter()
                try:
                    action.execute(ssn)
                except FAULTS as error:
                    self.faults.caught(error, f"action {action.name} ends here; what it left undone is taken back")
                    failure = type(error).__name__
                self.metrics.observe_action(action.name, time.perf_counter() - began)
        finally:
            ssn.close()
        report_faults(cache, self.faults)
        while self.faults.of_plugins:
            self.metrics.plugin_failed(*self.faults.of_plugins.popitem())
        cache.outbox.flush()
        # jobs that wait for a time are skipped until then, so an earlier session's time still applies
        self.wake = min((at for at in (self.wake, ssn.wake) if at is not None), default=None)
        self.metrics.tried("unschedulable", len(ssn.refusals.fits))
        ssn.let_go()
        for took_s in self.search.filtered_s:
            self.metrics.observe_stage("Predicate", took_s)
        for took_s in self.search.scored_s:
            self.metrics.observe_stage("Scoring", took_s)
        self.search.filtered_s.clear()
        self.search.scored_s.clear()
        for entry in cache.evictor.ledger.take_ended():
            self.metrics.queues.evicted(entry.queue, entry.to_queue, entry.action, entry.outcome == DELETED)
        seconds = time.perf_counter() - start
        self.metrics.observe_cycle(seconds)
        return Report(seconds, cache.binder.sent - bound, cache.evictor.sent - evicted, failure)
