"""A session: one pass of the actions over the cluster state, with the plugins' functions registered.

Nothing in this module loops over all jobs or nodes. Opening a session calls each plugin's `open`, and closing it
handles only what changed. No events are applied during a session, so it needs no snapshot of the cluster state
(docs/design.md#one-owner).
"""

import random
import time
from collections.abc import Callable, Iterable, Mapping
from math import inf
from typing import TYPE_CHECKING

import numpy as np
from mypy_extensions import mypyc_attr

from vcsched.cache.writes.status_writer import reference_of
from vcsched.columns.journal import Op
from vcsched.columns.node_set import ALL_NODES, NodeSet
from vcsched.framework import orders
from vcsched.framework.combining import Opening
from vcsched.framework.conditions import Conditions
from vcsched.framework.faults import Faults, Guard
from vcsched.framework.plugin import Plugin
from vcsched.framework.points import Points
from vcsched.framework.refusals import Refusals
from vcsched.framework.search_budget import SearchBudget
from vcsched.framework.services import NO_SCALING, NodeScaling, Reservations
from vcsched.framework.statement import Ledgers, Statement, dismiss_expected, settle
from vcsched.framework.unaccepted_victims import UnacceptedVictims
from vcsched.kube.link import Event
from vcsched.kube.printable import printable
from vcsched.model.amounts.reserve import admission_minimum
from vcsched.model.hypernode import ROOT
from vcsched.model.object_faults import FAULTS, Isolation
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.queues.shares import NoShares, Shares

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.cluster_view import ClusterView
    from vcsched.cache.sums.tables import JobSums, NodeSums
    from vcsched.columns.space import Space
    from vcsched.columns.table import FloatArray, IntArray
    from vcsched.conf.compat import Compatibility
    from vcsched.conf.configuration import Configuration
    from vcsched.conf.eviction_policy import EvictionPolicy
    from vcsched.framework.blocked_jobs import BlockedJobs
    from vcsched.metrics.metrics import Metrics
    from vcsched.model.amounts.type_columns import TypeColumns
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.queue import Queue
    from vcsched.model.subjob import SubJob
    from vcsched.model.task import Task
    from vcsched.model.waiting.blocked import RetryCondition, RetryHint
    from vcsched.model.waiting.hold import Hold
    from vcsched.queues.limits import Limits
    from vcsched.queues.table import QueueSums
    from vcsched.reporting.reporter import Reporter
    from vcsched.search.search import NodeSearch
    from vcsched.shares.admitted import AdmittedJobs
    from vcsched.shares.usable import Usable
    from vcsched.topology.topology import Topology


@mypyc_attr(native_class=False)
class Session(Points):
    """One scheduling pass: the extension points, and the state and operations that actions and plugins may use."""

    def __init__(
        self,
        cache: SchedulerCache,
        configuration: Configuration,
        plugins: list[tuple[Opening, Plugin]],
        search: NodeSearch,
        metrics: Metrics,
        rng: random.Random,
        uid: str,
        faults: Faults,
        eviction_policy: EvictionPolicy,
        blocked_jobs: BlockedJobs,
        search_budget: SearchBudget,
        usable: Usable,
        admitted_jobs: AdmittedJobs,
        reporter: Reporter,
        topology_of: Callable[[Session], Topology],
    ) -> None:
        compat: Compatibility = configuration.compatibility
        super().__init__(victim_restart=compat.victim_restart)
        self._cache = cache
        self.configuration = configuration
        self.options = cache.options
        self.compat = compat
        self.eviction_policy = eviction_policy
        self.metrics = metrics
        self.rng = rng
        self.search = search
        self.search_budget = search_budget
        self.uid = uid
        self.now = cache.clock()  # unix seconds, to compare with what objects say
        self.steady = cache.steady()  # seconds that only go forward, to measure waits

        cluster_state = self.cluster_state = cache.cluster_state
        self.cluster: ClusterView = cluster_state
        self.accounting = cache.accounting
        self.jobs: dict[str, Job] = cluster_state.attached
        self.queues: dict[str, Queue] = cluster_state.queues
        self.nodes: dict[str, Node] = cluster_state.nodes_by_name
        self.space: Space = cluster_state.space
        self.node_table: NodeSums = cluster_state.nodes
        self.job_table: JobSums = cluster_state.job_table
        self.queue_table: QueueSums = cluster_state.queue_table
        self.limits: Limits = cluster_state.limits
        self.queue_shares: Shares = NoShares(self.queue_table)  # a plugin that divides the cluster replaces them
        self.touched: dict[str, Job] = cluster_state.news()
        self.total: FloatArray = np.zeros(0)

        self.ledgers: Ledgers = Ledgers()
        self.journal: list[Op] = []
        self.conditions = Conditions(uid, self.now)
        self.placed: dict[str, Job] = {}
        self.pre_filtered: set[str] = set()  # uids of nominated pods whose pre-filters ran in a victim search
        self.assumed: dict[float, int] = {}  # the pods bound in this session, counted by creation time
        self.domain_decisions: dict[str, tuple[str, dict[str, str]]] = {}
        self.wake: float | None = None
        self._has_offered = False  # whether a job was passed over, which frees admission capacity
        self.faults = faults
        self.turn.faults = faults
        self.blocked_jobs = blocked_jobs
        self._conditions_of: dict[str, list[RetryCondition]] = {}  # by job, of its refusals in this session
        self.usable: Usable = usable
        self.admitted_jobs: AdmittedJobs = admitted_jobs
        self._reporter = reporter
        self.diagnoser = reporter.diagnoser
        self.reminders = reporter.reminders
        self.node_requests = reporter.node_requests
        self.review = reporter.review
        self.limited.over_capabilities = self.diagnoser.over_capabilities
        self.reservations: Reservations = Reservations()  # the plugin `reservation` replaces them
        self.scale_ups: NodeScaling = NO_SCALING  # replaced on a cluster with an autoscaler
        self.open_dry_runs = 0  # while a dry run is open, queue limits are checked separately from nodes
        self.config_maps = cache.config_maps
        self.plugin_state = cache.plugin_state
        self._plugins = plugins
        self.refusals = Refusals(self)
        self.unaccepted_victims = UnacceptedVictims(self)
        self.topology = topology_of(self)

    # ------------------------------------------------------------------ life

    def open(self) -> None:
        """Open the plugins in tier order. A plugin that fails is left out of this session, with a message."""
        start = time.perf_counter()
        self._cache.begin_session()
        self._cache.withheld.begin()
        self.total = self.cluster_state.total("alloc")
        news, left_out, self.faults.left_out = self.touched, self.faults.left_out, set()
        for opening, plugin in self._plugins:
            began = time.perf_counter()
            self.turn.opening = opening
            self.touched = {**self.jobs, **news} if opening.plugin in left_out else news
            try:
                plugin.open(self)
            except FAULTS as error:
                self.faults.caught(error, f"plugin {opening.plugin} takes no part in this session")
                self.faults.left_out.add(opening.plugin)
            self.metrics.observe_plugin(opening.plugin, "OnSessionOpen", time.perf_counter() - began)
        self.turn.opening = None
        self.touched = self.cluster_state.touched
        self.search.begin(self)
        self.search_budget.begin(self.steady)
        self.reminders.collect(self)
        self.blocked_jobs.begin(self.search, self.steady)
        self.accounting.tentative = True
        for entry in self.reserved_nodes.registered:
            try:
                entry.function()
            except FAULTS as error:
                self.faults.caught(error, f"plugin {entry.plugin} did not reserve nodes")
        self.metrics.observe_open(time.perf_counter() - start)

    def close(self) -> None:
        """Close the plugins in reverse order, write statuses, and undo everything that was not committed."""
        cache = self._cache
        for entry in self.after_actions.registered:
            try:
                entry.function(self)
            except FAULTS as error:
                self.faults.caught(error, f"plugin {entry.plugin} did not finish its work after the actions")
        unbound = self._reporter.report_holds(self)
        dismiss_expected(self)
        for opening, plugin in reversed(self._plugins):
            began = time.perf_counter()
            try:
                plugin.close(self)
            except FAULTS as error:
                self.faults.caught(error, f"plugin {opening.plugin} did not close")
            self.metrics.observe_plugin(opening.plugin, "OnSessionClose", time.perf_counter() - began)
        try:
            self._reporter.write(self, unbound)
            self.metrics.observe_tasks("Assumed", self.assumed, self.now)
            for job in self.placed.values():
                self.metrics.jobs.placed(job.key, job.queue_name, job.created, self.now)
        finally:
            settle(self)  # in any case, no tentative state remains after the session
            if self._has_offered:
                self.cluster_state.changes += 1
            self.cluster_state.end_session()
            self.cluster_state.departed.clear()
            self._cache.flush()
            self.search_budget.end(cache.steady())

    def let_go(self) -> None:
        """Drop all attributes of a closed session, so that its memory is freed without the garbage collector.

        A session has reference cycles, and plugins refer to it until the next session opens. By then it has moved to an
        old generation of the garbage collector. Without this call it would stay in memory until the next full
        collection.
        """
        vars(self).clear()

    # ------------------------------------------------------------------ for actions

    def admit(self, job: Job) -> None:
        """Admit a job: tell the plugins, which reserve its minimum, and set its phase to Inqueue."""
        self.job_enqueued(job)
        job.refusal = None
        if job.verdict is not None:
            job.verdict.at = -inf  # its PodGroup is written anyway, and gets current numbers
        self.blocked_jobs.lift(job)
        self.accounting.set_phase(job, "Inqueue")

    def guard(self, job: Job, action: str = "") -> Guard:
        """Return a context manager in which a plugin's error ends only the work on this job.

        If `action` is given, an error also blocks the job for that action until something changes.
        """
        self.cluster_state.job_in_turn = job.key
        return Guard(self, job, action)

    def isolate(self, subject: Job | Queue | Node | None) -> Isolation:
        """Return a context manager that confines an error to one job, queue or node.

        Use it in loops that place nothing, such as one in a plugin's `open`. After an error only `subject` is skipped;
        it gets an event and is tried again after a minute.
        """
        return self.cluster_state.object_faults.isolate(subject)

    def retry_on(self, job: Job, condition: RetryCondition | None) -> None:
        """Record a condition under which a job that was just refused should be tried again.

        None means that it is tried after any change in the cluster. The condition takes effect when the action calls
        `block`.
        """
        self._conditions_of.setdefault(job.key, []).append(condition or self.blocked_jobs.anything())

    def retry_on_hint(self, job: Job, hint: RetryHint | None) -> None:
        """Like `retry_on`, but make the condition from a plugin's retry hint.

        Jobs with equal hints share one condition.
        """
        self.retry_on(job, self.blocked_jobs.shared(hint) if hint is not None else None)

    def block(self, job: Job, action: str) -> None:
        """Make an action skip a job in later sessions, until one of the conditions that `retry_on` has recorded is met.

        If none was recorded, the job is skipped until anything in the cluster changes.
        """
        conditions = self._conditions_of.pop(job.key, None) or [self.blocked_jobs.anything()]
        luck = action == "allocate" and len({task.form for task in job.pending.values()}) > 1
        if luck and self.compat.equal_nodes == "chance":
            conditions.append(self.blocked_jobs.anything())  # Volcano tries it in each session
        elif luck:
            conditions.append(self.blocked_jobs.later())
        elif not self._cache.options.is_silent and any(task.attempt is not None for task in job.pending.values()):
            # Autoscalers are told which pods would fit, and any change may end that.
            conditions.append(self.blocked_jobs.shared(self.blocked_jobs.later_if_changed()))
        self.blocked_jobs.block(job, action, conditions, may_be_bad_luck=luck)
        if action == "allocate" and job.invalid is None:
            self.pass_over(job)

    def pass_over(self, job: Job) -> None:
        """Mark an admitted job as unable to start.

        The job keeps its phase. Its minimum is no longer reserved, so other jobs can be admitted in its place. The
        exception is a job for which a plugin's `keeps_minimum` returns True.
        """
        if job.phase != "Inqueue" or self.compat.stuck_holds_room:
            return
        is_passed_over = job.key in self.cluster_state.passed_over
        if self.keeps_minimum(job):
            if is_passed_over:
                self.accounting.keep_minimum(job)
        elif not is_passed_over:
            self.accounting.pass_over(job)
            self._has_offered = True

    def set_back(self, job: Job) -> None:
        """Return a job to the phase Inqueue after its pods have given up their nodes.

        Its minimum is not reserved again.
        """
        self.accounting.set_phase(job, "Inqueue")
        self.pass_over(job)

    def gradients_for_job(self, job: Job) -> Iterable[Iterable[str]]:
        """Return the names of the HyperNodes to try for a job, in groups.

        The best group is first; within a group, all are equal.
        """
        return self.gradient_for_job(job, ROOT, "allocate") if self.gradient_for_job else [[ROOT]]

    def gradients_for_sub_job(self, sub: SubJob, hypernode: str) -> Iterable[Iterable[str]]:
        """Return the names of the HyperNodes to try for a sub-job inside `hypernode`, in groups.

        The best group is first; within a group, all are equal.
        """
        return self.gradient_for_sub_job(sub, hypernode, "allocate") if self.gradient_for_sub_job else [[hypernode]]

    def hyper_node_scores(self, sub: SubJob, names: list[str]) -> dict[str, float]:
        """Return the score of each HyperNode for a sub-job, summed over the plugins."""
        scores = dict.fromkeys(names, 0.0)
        for given in self.hyper_node_order(sub, names):
            for name in names:
                scores[name] += float(given.get(name, 0.0))
        return scores

    def nodes_of(self, hypernode: str) -> NodeSet:
        """Return the nodes of a HyperNode, or all nodes for the root or an unknown name."""
        domain = self.topology.tree.by_name.get(hypernode) if hypernode != ROOT else None
        return ALL_NODES if domain is None else domain.nodes

    def rows_of(self, hypernode: str) -> IntArray | None:
        """Return the rows of `nodes_of(hypernode)`. None means all nodes."""
        return self.nodes_of(hypernode).rows

    def observe_placed(self, job: Job) -> None:
        """Note that a task of the job got a node, for the latency metrics that are taken when the session closes."""
        self.placed[job.key] = job

    def statement(self) -> Statement:
        """Return an empty statement, in which placements and evictions are committed or undone together."""
        return Statement(self)

    def dry_run(self) -> Statement:
        """Return an empty statement for a dry run.

        An ordinary statement's rollback records in `Task.attempt` where each pod would have fitted. This one's does
        not.
        """
        return Statement(self, is_dry_run=True)

    def valid(self, job: Job) -> bool:
        """Return whether the `job_valid` plugins accept a job, and store their objection in `Job.invalid`."""
        if job.denial or job.fault or (job.queue is not None and (job.queue.fault or job.queue.unreadable)):
            return False
        try:
            job.invalid = self.job_valid(job)
        except FAULTS as error:
            self.refusals.by_fault(job, error)
            return False
        return job.invalid is None

    def awaits_nodes(self, job: Job) -> bool:
        """Return whether a job must wait for an autoscaler to add nodes, instead of evicting pods."""
        return not self.scale_ups.may_evict(job)

    def is_capped(self, job: Job) -> bool:
        """Return whether a per-user cap, or a similar limit on some jobs of a queue, keeps a job from starting.

        That is also so if the job would fit under the cap, but the room is reserved for an earlier job of the same
        user.
        """
        return self.limits.holds_back(job) or self.behind_cap(job)

    def expects_pods(self, job: Job | None) -> bool:
        """Return whether a job has placeholders for lost pods that its controller is about to recreate."""
        return job in self._cache.successors.expected

    def part[T](self, kind: type[T]) -> T:
        """Return the scheduler's one instance of the class `kind`, such as a policy or an allocator.

        See `ClusterState.part`.
        """
        return self.cluster_state.part(kind)

    def queue_less(self, a: Queue, b: Queue) -> bool:
        return orders.queue_less(self, a, b)

    def job_less(self, a: Job, b: Job) -> bool:
        return orders.job_less(self, a, b)

    def bind(self, task: Task) -> None:
        """Bind an allocated task to its node, with the annotations that plugins add.

        If a plugin fails to give its annotations, the bind still goes ahead, so that the gang is bound whole.
        """
        assert task.node is not None
        if task.is_placeholder:
            self._cache.placeholders.bind(task)
            return
        self._cache.binder.bind(task, task.node, self._annotations(task) if self.binding.registered else None)

    def _annotations(self, task: Task) -> dict[str, str] | None:
        annotations: dict[str, str] | None = None
        for entry in self.binding.registered:
            try:
                if given := entry.function(task):
                    annotations = {**(annotations or {}), **{str(key): str(value) for key, value in given.items()}}
            except FAULTS as error:
                self.faults.caught(error, f"nothing of plugin {entry.plugin} is added to the bind of pod {task.key}")
        return annotations

    def committed(self, bound: Iterable[Task] = ()) -> None:
        """Count a committed decision as a change of the cluster state.

        The jobs that are blocked until anything changes are then retried. `bound` has the tasks that the decision has
        bound, for the metrics.
        """
        self.cluster_state.changes += 1
        assumed = self.assumed
        for task in bound:
            assumed[task.created] = assumed.get(task.created, 0) + 1

    # ------------------------------------------------------------------ for plugins

    @property
    def type_columns(self) -> TypeColumns:
        """The resource columns of GPU types."""
        return self.cluster_state.gpu_types.columns

    @property
    def attainable(self) -> FloatArray:
        """The cluster's total resources by column, with infinity for the resources that an autoscaler can add."""
        return self._cache.part(Autoscaler).unbounded(self.total)

    @property
    def total_used(self) -> FloatArray:
        """The resources that pods use on all nodes together, by resource column."""
        return self.cluster_state.total("used")

    def admission_minimum(self, job: Job) -> Mapping[str, float]:
        """Return what is reserved for an admitted job: its minimum resources (spec 05 §1.2).

        The requests of its gated pods are subtracted.
        """
        return admission_minimum(job, self.job_table)

    def set_condition(self, job: Job, kind: object, status: object, reason: object, message: object) -> None:
        """Set a condition on the job's PodGroup. It is written when the session closes, if it has changed."""
        self.conditions.add(job, str(kind), str(status), str(reason), printable(str(message)))

    def event(self, job: Job, kind: object, reason: object, message: object) -> None:
        """Record an event on the job's PodGroup, or on a pod if it has none. The arguments are converted to text, so an
        exception can be the message."""
        self._cache.outbox.send(
            Event(about=reference_of(job), type=str(kind), reason=str(reason), message=printable(str(message)))
        )

    def report_holds(self, source: Callable[[], list[Hold]]) -> None:
        """Register a function that lists the idle resources that a plugin holds for jobs.

        The list explains why other jobs wait. `source` may be called after the session has closed.
        """
        self._cache.withheld.report(source)

    def reconsider(self, job: Job) -> None:
        """Unblock a job, and invalidate what is cached about it.

        A plugin calls this when its answers about the job have changed.
        """
        self.accounting.touch(job)
        self.blocked_jobs.lift(job)

    def reconsider_nodes(self, rows: Iterable[int]) -> None:
        """Invalidate the cached results of filters and scores with `reads="node"` for the nodes in `rows`.

        The jobs that might now fit there are tried again. A plugin calls this in `open` when its answers have changed
        although the Node objects have not.
        """
        self.accounting.touch_nodes(rows)

    def wake_at(self, when: float) -> None:
        """Try pending jobs again at the unix time `when`."""
        self.wake_in(when - self.now)

    def wake_in(self, wait_s: float) -> None:
        """Try pending jobs again after this many seconds, measured on the monotonic clock."""
        when = self.steady + wait_s
        self.wake = when if self.wake is None else min(self.wake, when)
