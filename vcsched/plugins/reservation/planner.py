"""Plans a job's reservation: on which nodes it can start, and when those nodes and its queue's limits allow that."""

from collections import Counter
from contextlib import contextmanager
from functools import partial
from math import inf
from operator import attrgetter
from typing import TYPE_CHECKING

from vcsched.actions.placement.eligibility import may_be_placed
from vcsched.actions.placement.fit import nominated_node
from vcsched.autoscaling.node_pools import obstacle_of, session_ceilings
from vcsched.model import readiness
from vcsched.model.object_faults import FAULTS
from vcsched.model.status import RELEASING
from vcsched.plugins.reservation import budget
from vcsched.plugins.reservation.domains import plan_in_domains
from vcsched.plugins.reservation.kept import precedence
from vcsched.plugins.reservation.outlook import Outlook
from vcsched.plugins.reservation.plan import Plan, make_plan
from vcsched.plugins.reservation.queue_time import capability_ends, ceiling_ends, queue_would_allow, with_queue_time
from vcsched.plugins.reservation.rank import HORIZON_S, Rank, Ranking, outranks
from vcsched.queues.demand import amounts_to_start, tasks_to_start, total_with_pods
from vcsched.shares.type_filter import choices, unlimited_types

if TYPE_CHECKING:
    from collections.abc import Collection, Hashable, Iterator

    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.plugins.reservation.lending import Guests
    from vcsched.plugins.reservation.stalls import Stalls
    from vcsched.plugins.reservation.table import ReservationTable


class Planner:
    """Finds the nodes to reserve for a job, and the time at which the job can start on them.

    `is_planning` is True during the dry runs for this. The filter and queue limit that enforce reservations are then
    off.
    """

    _ssn: Session
    _shared_outlook: Outlook

    def __init__(self, table: ReservationTable, ranking: Ranking, guests: Guests, stalls: Stalls, learns: bool) -> None:
        self._table = table
        self._ranking = ranking
        self._guests = guests
        self._stalls = stalls
        self._learns = learns
        self.is_planning = False
        self._no_nodes: set[Hashable] = set()  # signatures of gangs without a plan, valid until anything changes
        self._no_nodes_at = -1  # `ClusterView.changes` at that time
        self._nominated: dict[str, Job] | None = None  # by node name, read once in a session

    def begin(self, ssn: Session) -> None:
        """Start a session."""
        self._ssn, self._shared_outlook = ssn, Outlook(ssn, self._ends_on_node)
        self.is_planning, self._nominated = False, None
        self._no_nodes.clear()

    def after_actions(self) -> None:
        """Drop the cached nominations, because the actions may have made new ones."""
        self._nominated = None

    @contextmanager
    def planning(self) -> Iterator[None]:
        """Return a context manager that turns off the filter and the queue limit which enforce reservations."""
        before, self.is_planning = self.is_planning, True
        try:
            yield
        finally:
            self.is_planning = before

    def rank_of(self, job: Job) -> Rank:
        """Return a job's current `Rank`, which decides whether it may take the nodes of other reservations."""
        return self._ranking.rank(job, amounts_to_start(self._ssn.space, job), self._table.in_queue(job.queue))

    def has_known_end(self, plan: Plan) -> bool:
        """Return whether every pod that a plan waits for is terminating or has a known end that is still to come."""
        now, lengths = self._ssn.now, self._ssn.cluster.lengths
        return all(
            task.status == RELEASING or (lengths.known_end(task, now, learned=self._learns) or now) > now
            for task in plan.awaited()
        )

    def plan(self, job: Job, among: list[int] | None = None, *, is_timed: bool = True) -> Plan | None:
        """Return a job's reservation plan, or None if the job could not start even after running pods have ended.

        The plan uses the node rows in `among` or, if that is None, all nodes that the job may reserve. With `is_timed`,
        the start is delayed until the queue's limits allow it too. An exception in a plugin gives None for this job,
        and does not affect other jobs.
        """
        ssn, queue, tasks = self._ssn, job.queue, tasks_to_start(job)
        if not tasks or queue is None or readiness.counted(job.counts) + len(tasks) < job.min_available:
            return None
        try:
            with self.planning():
                if not may_be_placed(ssn, job) or ssn.is_capped(job):
                    return None
                if self._will_buy_nodes(job):
                    return self._without_nodes(job, tasks)
                if not queue_would_allow(ssn, queue, tasks):
                    return None
                taken = self._freed_for_others(job)
                if among is None:
                    taken |= budget.closed_to(ssn, self._table, job, self.rank_of(job))
                plan = self._plan_nodes(job, tasks, taken, among, 0.0)
                if plan is None or not is_timed:
                    return plan
                timed = self._timed(job, tasks, plan, taken, among)
                return None if timed is None else self._with_joint_guess(job, timed)
        except FAULTS as error:
            ssn.faults.caught(error, "the job that it fails for gets no reservation")
        return None

    def _will_buy_nodes(self, job: Job) -> bool:
        """Return whether a job will get its nodes from an autoscaler, but must first wait for a limit to allow them.

        Such a job reserves only its queue's capability, and no nodes. Its nodes may not exist yet, and an autoscaler
        would count reserved nodes as free for other jobs.
        """
        ssn, own = self._ssn, self._table.all.get(job.key)
        if job.partially_bound or not ssn.scale_ups.could_grow_for(job):
            return False
        state = job.scale_up
        if (own is not None and not own.rows) or (state is not None and (state.is_capped or state.is_denied)):
            return True
        return bool(ssn.diagnoser.over_capabilities(job))

    def _without_nodes(self, job: Job, tasks: list[Task]) -> Plan | None:
        """Return a plan that reserves only queue capability and no nodes, for a job that an autoscaler will serve.

        The plan starts when enough pods have ended for the job to fit its capabilities and the limits of the NodePools.
        Return None if that will never be so, or if the job has no need to wait.

        If no existing node suits the job, a suitable node may never come. Such a job gets a plan only if the wait is at
        most `HORIZON_S`, or if the job has waited for `starving-after`.
        """
        ssn = self._ssn
        ends = capability_ends(ssn, job, self._with_those_ahead(job, total_with_pods(tasks)), self._outlook(job))
        if ends is None or not (ends or job.key in self._table.all):
            return None
        if (in_pools := self._ends_in_pools(job)) is None:
            return None
        awaited, pools = ends | in_pools, ssn.usable.pools()
        at = max(awaited.values(), default=ssn.now)
        is_proven = all(pools.reach(task.form, ssn.usable.groups_of(job)).slots for task in tasks)
        if not (is_proven or at <= ssn.now + HORIZON_S or self._ranking.is_starving(job)):
            return None
        return Plan(at, {}, tuple(awaited), tuple(ends), waits_for_queue=True)

    def _ends_in_pools(self, job: Job) -> dict[Task, float] | None:
        """Return the pods that must end before the limits of the NodePools allow a job, each with its end time.

        Return None if the limits never allow the job. A job that has waited for `starving-after` gets None only if that
        is certain. Otherwise such a job waits for no pod, and the result is empty. It is also empty for a job that may
        reclaim.
        """
        ssn = self._ssn
        ceilings = session_ceilings(ssn, job)
        if (obstacle := obstacle_of(ceilings)) is not None:
            return {} if self._ranking.is_starving(job) and not obstacle.is_certain else None
        if self._ranking.is_starving(job) or (ssn.configuration.reclaims and self.rank_of(job).is_owed):
            return {}
        return ceiling_ends(ssn, ceilings, self._outlook(job))

    def _timed(self, job: Job, tasks: list[Task], plan: Plan, taken: set[str], among: list[int] | None) -> Plan | None:
        """Return `plan` with its start delayed until the queue's limits allow the job, or None if they never will.

        The delay may come from a limit on one GPU type. So nodes with other GPU types are tried too, and the plan with
        the earliest start is returned.
        """
        ssn, wanted = self._ssn, self._with_those_ahead(job, plan.total())
        assert job.queue is not None
        timed = with_queue_time(ssn, job.queue, tasks[0], wanted, plan, self._outlook(job))
        if timed is not None and timed.at <= plan.at:
            return timed
        limited = {column for task in tasks for column in choices(ssn, task)}.difference(unlimited_types(ssn))
        found = []
        if avoided := _nodes_with(ssn, limited.intersection(wanted)) - taken:
            other = self._plan_nodes(job, tasks, taken | avoided, among, 0.0)
            if other is not None and (other := self._timed(job, tasks, other, taken | avoided, among)) is not None:
                found.append(other)
        if timed is not None:
            late = self._plan_nodes(job, tasks, taken | _nodes_with(ssn, limited.difference(wanted)), among, timed.at)
            found += [] if late is None else [timed._replace(at=late.at, parts=late.parts, waits_for_queue=True)]
        return min(found, key=attrgetter("at")) if found else None

    def _with_joint_guess(self, job: Job, plan: Plan) -> Plan:
        """Return `plan`, with a more cautious start time if it is a large plan of a gang that borrows.

        Normally the start is the latest of the guessed end times of the single nodes. But the more nodes a gang waits
        for, the likelier it is that one of them is late. So here the start is when all nodes together will probably be
        free. A smaller gang does not need this, because it can move from its slowest nodes to others.
        """
        is_borrowing_gang = len(plan.parts) > 1 and self._ranking.borrows(job, self.rank_of(job))
        if not (is_borrowing_gang and len(plan.parts) >= budget.many_nodes(self._ssn, job)):
            return plan
        awaited = [task for task in plan.awaited() if not self._guests.is_guest_of(job, task)]
        at = self._ssn.cluster.lengths.last_guessed_end(awaited, self._ssn.now, learned=self._learns)
        return plan._replace(at=max(plan.at, at))

    def _freed_for_others(self, job: Job) -> set[str]:
        """Return the names of the nodes to which other jobs are nominated, and which `job` therefore must not reserve.

        Nodes that `job` has reserved already are left out.
        """
        if self._nominated is None:
            self._nominated = {
                node.name: other
                for other in self._ssn.cluster.untried
                for task in other.pending.values()
                if (node := nominated_node(self._ssn, task)) is not None
            }
        own = () if job.reserved is None else job.reserved.nodes
        return {name for name, other in self._nominated.items() if other is not job and name not in own}

    def _with_those_ahead(self, job: Job, total: dict[int, float]) -> dict[int, float]:
        """Return `total`, a gang's needs, after adding the reservations that go before the gang in its queue.

        The queue's capability must cover all of these together. If no capability applies, `total` stays unchanged.
        """
        if not self._ssn.limits.over(job.queue_name):
            return total
        own, rank = self._table.all.get(job.key), self.rank_of(job)
        place = -job.priority, inf if own is None else own.number
        for kept in self._table.in_queue(job.queue):
            if precedence(kept) < place and kept is not own and (own is not None or not outranks(rank, kept)):
                for column in total:
                    total[column] += kept.request.get(column, 0.0)
        return total

    def _plan_nodes(
        self, job: Job, tasks: list[Task], taken: Collection[str], among: list[int] | None, not_before: float
    ) -> Plan | None:
        """Return a job's reservation plan without regard to queue limits, or None.

        The plan keeps to the job's topology constraints, and avoids the nodes whose maintenance would interrupt the
        job. The arguments are those of `make_plan`.
        """
        ssn, layout = self._ssn, self._ssn.topology.layout(job)
        while True:
            if layout is not None and not layout.is_implied:
                plan = plan_in_domains(ssn, layout.gang, tasks, taken, self._outlook(job), among, not_before)
            elif among is not None or not_before:
                plan = make_plan(ssn, tasks, taken, self._outlook(job), among, not_before)
            else:
                plan = self._plan_anywhere(job, tasks, taken)
            if plan is None or not (late := _too_late(ssn, plan)):
                return plan
            taken = {*taken, *late}

    def _plan_anywhere(self, job: Job, tasks: list[Task], taken: Collection[str]) -> Plan | None:
        """Return a job's reservation plan on any nodes except the `taken` ones, or None.

        Finding that no plan exists can take a pass over all pods, and a backlog has many equal gangs. So a failure is
        cached until the cluster changes or the session ends. The key has the job's priority, its pod shapes and
        `taken`. The key also has the queue and limits such as the user's cap, because filters may depend on them.
        """
        ssn = self._ssn
        if self._no_nodes_at != ssn.cluster.changes:
            self._no_nodes_at = ssn.cluster.changes
            self._no_nodes.clear()
        shapes = Counter([ssn.search.ask(task).shape for task in tasks])
        signature = job.queue, tuple(ssn.limits.narrow(job)), job.priority, frozenset(taken), frozenset(shapes.items())
        if signature in self._no_nodes:
            return None
        plan = make_plan(ssn, tasks, taken, self._outlook(job), None, 0.0)
        if plan is None:
            self._no_nodes.add(signature)
        return plan

    def _outlook(self, job: Job) -> Outlook:
        """Return the `Outlook`, the expected end times of pods, to use for planning this job.

        Most jobs share one `Outlook`. A job gets a separate one if some pods end at other times for this job:

        - Some pods of the job are placed. They do not end before the gang is complete.
        - The job has guests on its reserved nodes. It can evict them at once.
        - A reservation has recently stalled. The pods that outlasted it count as never ending (see `stalls`).
        """
        if job.is_all_pending() and not self._guests.has_any(job) and not self._stalls.is_paused(self._ssn.steady):
            return self._shared_outlook
        return Outlook(self._ssn, partial(self._expected_ends, job))

    def known_ends(self, job: Job, tasks: list[Task], now: float) -> dict[Task, float]:
        """Return the end time of each of `tasks` whose end is known rather than guessed. The job's guests end `now`."""
        ends = self._ssn.cluster.lengths.known_ends(tasks, now, learned=self._learns)
        if self._guests.has_any(job):
            ends.update({task: now for task in tasks if self._guests.is_guest_of(job, task)})
        return ends

    def _ends_on_node(self, tasks: list[Task]) -> list[float]:
        return self._ssn.cluster.lengths.expected_ends(tasks, self._ssn.now, learned=self._learns)

    def _expected_ends(self, job: Job, tasks: Collection[Task]) -> list[float]:
        ssn, guests = self._ssn, self._guests
        others = [task for task in tasks if not guests.is_guest_of(job, task)]
        ends = self._ends_on_node(others)
        known = self.known_ends(job, others, ssn.now)
        for place, task in enumerate(others) if job.key not in self._table.all else ():
            if self._stalls.has_outlasted(task, ssn.steady) and known.get(task, 0.0) <= ssn.now:
                ends[place] = inf
        for place, task in enumerate(others) if not job.is_all_pending() else ():
            if task.job is job and task.status != RELEASING:
                ends[place] = inf  # a gang's pods do not end before it is complete
        if len(others) == len(tasks):
            return ends
        of_others = dict(zip(others, ends, strict=True))
        return [of_others[task] if task in of_others else guests.end_of(task) for task in tasks]


def _nodes_with(ssn: Session, columns: set[int]) -> set[str]:
    alloc = ssn.node_table.cells.alloc
    return {name for column in columns for name, node in ssn.nodes.items() if alloc[column][node.row]}


def _too_late(ssn: Session, plan: Plan) -> list[str]:
    """Return the names of the nodes to avoid if a maintenance would interrupt a plan's pods, or else [].

    These are all nodes of the cluster whose maintenance starts before the pods would end.
    """
    health = ssn.cluster.health
    for name, part in plan.parts.items() if health.starts else ():
        end = plan.at + max([health.needed_s(task) for task in part.tasks])
        if ssn.nodes[name].health.is_due_by(end):
            return [other for other, node in health.marked.items() if node.health.is_due_by(end)]
    return []


def lacking(ssn: Session, plan: Plan) -> float:
    """Return a measure of how much of a plan's reserved resources is not free yet; 0 if all are free.

    It is the sum, over all resources, of the fraction that is still in use.
    """
    future = ssn.node_table.cells.future
    wanted: Counter[int] = Counter()
    missing: Counter[int] = Counter()
    for name, part in plan.parts.items():
        for column, amount in part.amounts.items():
            wanted[column] += int(amount)
            missing[column] += int(max(0.0, amount - max(0.0, future[column][ssn.nodes[name].row])))
    return sum([missing[column] / amount for column, amount in wanted.items() if amount])
