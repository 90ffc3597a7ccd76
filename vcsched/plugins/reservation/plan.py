"""Plans a reservation: the nodes on which a gang can start soonest, and the expected start time.

Each node has a timeline: its idle resources, and what each of its pods releases when the pod is expected to end. A
*slot* is a node and a time at which a task would fit there. The gang's tasks take the earliest slots, the largest tasks
first.

Every slot is confirmed in a dry run, which removes the pods that have to end and places the gang's earlier tasks. So
host ports, affinity, spread and volumes all count.

The choice is greedy: a task's node is not revised when a later task finds no node. But if pod affinity ties the gang to
one topology domain, further domains are tried. If that fails too, the gang placer tries to place all tasks at once,
with the candidate nodes drained.
"""

import heapq
import math
from collections import Counter
from collections.abc import Collection, Container, Iterable
from contextlib import closing
from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.actions.placement.backtracking import order_matters
from vcsched.actions.placement.dry_run import DryRun
from vcsched.columns.node_set import NodeSet
from vcsched.model.status import RELEASING
from vcsched.plugins.reservation.outlook import Outlook
from vcsched.queues.demand import total_with_pods
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.columns.table import IntArray
    from vcsched.framework.session import Session
    from vcsched.model.form import Form
    from vcsched.model.node import Node
    from vcsched.model.task import Request, Task


LOOKED_AT = 200
"""The number of candidate nodes for tasks of one form, or twice the number of tasks if that is more."""

ENOUGH_PODS = 1_000
"""Once the candidate nodes have this many pods that will end, more nodes are read only if the task fits none."""

SLOTS_IN_A_STEP = 8
"""Reading this many candidate nodes costs one step of the search budget."""

DOMAINS = 8
"""The most topology domains, such as zones, in which a gang with required pod affinity is tried."""

SOONEST_S = 60.0
"""The earliest start of any plan, in seconds from now, even if its nodes are free already."""


Slot = tuple[float, float, int]
"""The time at which a task can start on a node, a key for equal times, and the node's row."""


class NodePlan(NamedTuple):
    """The part of a reservation plan that concerns one node.

    - `tasks`: the gang's tasks on this node.
    - `amounts`: the requests of these tasks, by resource column.
    - `leaving`: the uids of the pods that are expected to have ended when the gang starts.
    - `awaited`: the pods that must end before the gang can start, including pods on other nodes.
    """

    tasks: tuple[Task, ...]
    amounts: dict[int, float]
    leaving: frozenset[str]
    awaited: tuple[Task, ...]


class Plan(NamedTuple):
    """A gang's reservation plan: the unix time `at` which the gang is expected to start, and on which nodes.

    `parts` has what is reserved on each node, by node name.
    """

    at: float
    parts: dict[str, NodePlan]
    awaited_in_queue: tuple[Task, ...] = ()  # pods that must end for the limits of its queue or pools to allow it
    ending_in_queue: tuple[Task, ...] = ()  # those under the queue's limits that are expected to end in time
    waits_for_queue: bool = False  # the nodes could be free sooner

    def awaited(self) -> list[Task]:
        """Return the pods that must end before the gang can start."""
        on_nodes = [task for part in self.parts.values() for task in part.awaited]
        return list(dict.fromkeys([*on_nodes, *self.awaited_in_queue]))

    def total(self) -> dict[int, float]:
        """Return the amounts of all nodes together, by resource column."""
        total: dict[int, float] = {}
        for part in self.parts.values():
            for column, amount in part.amounts.items():
                total[column] = total.get(column, 0.0) + amount
        return total

    def is_free(self) -> bool:
        """Return whether all pods that the gang still waits for, if any, are already terminating."""
        return all(task.status == RELEASING for task in self.awaited())


class _Timeline:
    """The resources that become free on one node over time, as its pods end.

    - `kept`: the amounts that the plan being built has reserved on the node so far, by column.
    - `until`: the time at which all of `kept` is free.
    - `blockers`: the pods on other nodes that must end too, for example because of anti-affinity.
    """

    def __init__(self, ssn: Session, node: Node, outlook: Outlook) -> None:
        idle = ssn.node_table.cells.idle
        self.node = node
        self._idle = [column[node.row] for column in idle]
        self._outlook = outlook
        self._ends: list[tuple[float, Task]] | None = None
        self._requests: dict[Task, Request] = {}
        self.kept: dict[int, float] = {}
        self.until = -math.inf
        self.blockers: list[Task] = []
        self._tasks: list[Task] = []

    def ends(self) -> list[tuple[float, Task]]:
        """Return (expected end time, pod) for each of the node's pods that will end, earliest first.

        The list is computed on the first call, which must come before a dry run changes the node.
        """
        if self._ends is None:
            self._ends, self._requests = self._outlook.ends_on(self.node)
        return self._ends

    def pods_read(self) -> int:
        """Return the number of pods that `ends` has listed, or 0 if `ends` has not been called yet."""
        return len(self._ends or ())

    def when(self, request: Request, now: float) -> float:
        """Return when the node will have enough free for `request`, on top of what is reserved; infinity if never."""
        short = {
            column: amount + self.kept.get(column, 0.0) - self._idle[column]
            for column, amount in request.items
            if amount + self.kept.get(column, 0.0) - self._idle[column] >= EPSILON
        }
        if not short:
            return now
        for end, task in self.ends():
            for column, amount in self._requests[task].items:
                if column in short:
                    short[column] -= amount
                    if short[column] < EPSILON:
                        del short[column]
            if not short:
                return end
        return math.inf

    def keep(self, task: Task, when: float) -> None:
        """Reserve resources for a task that the dry run has placed on this node, and that fits from the time `when`."""
        self.until = max(self.until, when)
        self._tasks.append(task)
        self.kept = total_with_pods(self._tasks)  # pods that share a claim divide its charge again

    def part(self, at: float) -> NodePlan:
        """Return what the plan reserves and waits for on this node, if the gang starts at the unix time `at`."""
        leaving = frozenset([task.uid for end, task in self.ends() if end <= at])
        awaited = tuple([task for end, task in self.ends() if end <= self.until] + self.blockers)
        return NodePlan(tuple(self._tasks), self.kept, leaving, awaited)


def make_plan(
    ssn: Session,
    tasks: Iterable[Task],
    taken: Collection[str],
    outlook: Outlook,
    among: list[int] | None,
    not_before: float,
) -> Plan | None:
    """Return the reservation plan with the earliest start for `tasks`, or None if even drained nodes would not do.

    - `taken`: the names of nodes that must not be used.
    - `outlook`: the expected end times of the running pods.
    - `among`: if given, the rows of the only nodes that may be used.
    - `not_before`: the gang cannot start before this time. Among the nodes that are free by then, the plan takes the
      nodes that become free last, because they idle least.
    """
    by_form: dict[Form, list[Task]] = {}
    for task in tasks:
        if ssn.pre_predicate(task) is not None:
            return None
        by_form.setdefault(task.form, []).append(task)
    groups = sorted(by_form.values(), key=lambda alike: _size(ssn, alike[0].request), reverse=True)
    closed = taken
    for _ in range(DOMAINS):
        with closing(DryRun(ssn)) as trial:
            planner = _Planner(ssn, trial, closed, outlook, among, not_before)
            if all(planner.place_all(alike) for alike in groups):
                return planner.plan()
        if not planner.domain:
            break
        domain = planner.domain.items()
        closed = {*closed, *[name for name, node in ssn.nodes.items() if domain <= node.labels.items()]}
    tasks = [task for alike in groups for task in alike]
    if len(tasks) < 2 or ssn.compat.first_choice_stands or not order_matters(ssn, tasks):
        return None
    with closing(DryRun(ssn)) as trial:
        planner = _Planner(ssn, trial, taken, outlook, among, not_before)
        return planner.plan() if planner.place_together(tasks) else None


def earliest_start(ssn: Session, tasks: list[Task], rows: list[int], outlook: Outlook) -> float:
    """Return a quick estimate of the earliest time at which `tasks` could start on the nodes in `rows`.

    It is a lower bound. Filters are ignored, and only the tasks with the most common request are counted.
    """
    request, count = Counter([task.request for task in tasks]).most_common(1)[0]
    outlook.refresh()
    timelines = [_Timeline(ssn, node, outlook) for row in rows if (node := ssn.cluster.node_at[row]) is not None]
    slots = sorted([(timeline.when(request, ssn.now), number) for number, timeline in enumerate(timelines)])
    for _ in range(count - 1):
        timeline = timelines[slots[0][1]]
        timeline.kept = {column: timeline.kept.get(column, 0.0) + amount for column, amount in request.items}
        heapq.heapreplace(slots, (timeline.when(request, ssn.now), slots[0][1]))
    return max(slots[0][0], ssn.now + SOONEST_S)


class _Planner:
    """Builds one reservation plan, by placing a gang's tasks in a dry run on the nodes that will be free soonest.

    `domain` has the topology labels of the first node that got a task with required pod affinity.
    """

    def __init__(
        self,
        ssn: Session,
        trial: DryRun,
        taken: Container[str],
        outlook: Outlook,
        among: list[int] | None,
        not_before: float,
    ) -> None:
        self._ssn = ssn
        self._trial = trial
        self._taken = taken
        self._outlook = outlook
        self._among = among
        self._timelines: dict[int, _Timeline] = {}
        self._not_before = not_before
        self._at = ssn.now + SOONEST_S
        self._has_more = False  # whether the last call of `_slots` left out candidates
        self.domain: dict[str, str] = {}

    def plan(self) -> Plan:
        """Return the plan for the tasks that have been placed."""
        used = [timeline for timeline in self._timelines.values() if timeline.kept]
        return Plan(self._at, {timeline.node.name: timeline.part(self._at) for timeline in used})

    def place_all(self, tasks: list[Task]) -> bool:
        """Place each of `tasks`, which have one form, on the node that will fit it soonest.

        Return False if a task finds no node.
        """
        search = self._ssn.search
        slots: list[Slot] = []
        shape: object = None
        for task in tasks:
            ask = search.ask(task)
            if ask.shape is not shape:  # pods of one form can differ in their volumes, and so in their nodes
                shape = ask.shape
                slots = self._slots(search.openable(ask), task.request, len(tasks), ENOUGH_PODS)
            while not self._take_slot(task, slots):
                if not self._has_more:
                    return False
                slots = self._slots(search.openable(ask), task.request, len(tasks))
        return True

    def _take_slot(self, task: Task, slots: list[Slot]) -> bool:
        if not task.form.spec.topology_spread_constraints:
            return self._place(task, slots, [], skips_refusing=False)
        # Spread constraints refuse whole domains for a while, and draining each of their nodes would be slow.
        for skips_refusing in (True, False):
            refused: list[Slot] = []
            is_placed = self._place(task, slots, refused, skips_refusing=skips_refusing)
            for slot in refused:
                heapq.heappush(slots, slot)
            if is_placed:
                return True
        return False

    def place_together(self, tasks: list[Task]) -> bool:
        """Place all tasks at once with the gang placer, assuming that the candidate nodes are drained.

        This is the fallback if placing them one by one has failed. Return whether every task found a node.
        """
        ssn, trial, job = self._ssn, self._trial, tasks[0].job
        assert job is not None
        for ask in {ask.shape: ask for ask in map(ssn.search.ask, tasks)}.values():
            self._slots(np.flatnonzero(~ssn.search.state(ask).node.refused), ask.request, len(tasks))
        candidates = list(self._timelines.values())
        ending = [task for timeline in candidates for _, task in timeline.ends()]
        for task in {task.shape: task for task in tasks}.values():
            blockers = {other for timeline in candidates for other in trial.blockers(task, timeline.node)}
            ending += [other for other in sorted(blockers, key=attrgetter("uid")) if self._end_of(other) < math.inf]
        for task in ending:
            trial.remove(task)
        places = trial.place_gang(job, tasks, NodeSet(sorted([timeline.node.row for timeline in candidates])))
        trial.rollback(0)
        return bool(places) and all(
            self._place(task, [self._slot(self._timelines[node.row], task.request)], [], skips_refusing=False)
            for task, node in places
        )

    def _slots(self, rows: IntArray, request: Request, tasks: int, pods: float = math.inf) -> list[Slot]:
        """Return a heap with a `Slot` for each candidate node in `rows`: the earliest time that `request` fits there.

        Nodes whose never-ending pods leave too little for the request are left out. `tasks` is the number of pods to
        place. The search stops early once enough nodes are free, or once it has read the end times of more than `pods`
        pods.
        """
        ssn, count = self._ssn, max(LOOKED_AT, 2 * tasks)
        if self._among is not None:
            rows = rows[np.isin(rows, self._among)]
        for column, amount in request.items:
            rows = rows[ssn.node_table.alloc[column, rows] > amount - EPSILON]
        slots: list[Slot] = []
        self._outlook.refresh()
        self._has_more = False
        stops_early = False
        if len(rows) > count or ssn.node_table.view_pods[rows].sum() > pods:
            rows, stops_early = _nearest_first(ssn, rows, request), pods < math.inf and not self._not_before
        for row in rows.tolist():
            node = ssn.cluster.node_at[row]
            if node is None or node.name in self._taken or not self._outlook.could_hold(node, request):
                continue
            are_enough_free = stops_early and len(slots) > tasks and slots[tasks - 1][0] <= ssn.now < slots[-1][0]
            if are_enough_free or (pods < 0 and len(slots) >= 2 * tasks):
                self._has_more = True
                break
            timeline = self._timeline_of(node)
            slots.append(self._slot(timeline, request))
            pods -= timeline.pods_read()
            if len(slots) == count:
                break
        ssn.search_budget.other_steps += len(slots) // SLOTS_IN_A_STEP
        heapq.heapify(slots)
        return slots

    def _slot(self, timeline: _Timeline, request: Request) -> Slot:
        when = timeline.when(request, self._ssn.now)
        return max(when, self._not_before), -when, timeline.node.row

    def _timeline_of(self, node: Node) -> _Timeline:
        if node.row not in self._timelines:
            self._timelines[node.row] = _Timeline(self._ssn, node, self._outlook)
        return self._timelines[node.row]

    def _end_of(self, task: Task) -> float:
        """Return a pod's expected end time; infinity if it never ends, or if this dry run has placed it."""
        assert task.node is not None
        return next((end for end, other in self._timeline_of(task.node).ends() if other is task), math.inf)

    def _place(self, task: Task, slots: list[Slot], refused: list[Slot], *, skips_refusing: bool) -> bool:
        """Place a task on the node that will fit it soonest and that the filters accept. Return False if there is none.

        `slots` is a heap of the candidate nodes, by the time at which the task's amounts would fit. The entries that
        the filters refuse are moved to `refused`.

        If a filter refuses a node because of other pods, the dry run normally removes more pods from the node and tries
        again. With `skips_refusing`, such a node is refused at once.
        """
        ssn, trial, request = self._ssn, self._trial, task.request
        while slots and slots[0][0] < math.inf:
            when, _, row = slot = heapq.heappop(slots)
            if skips_refusing and ssn.search.pods_refuse(ssn.search.ask(task), row):
                refused.append(slot)
                continue
            timeline, mark = self._timelines[row], trial.mark()
            blockers = trial.blockers(task, timeline.node)
            ready = max([when, *map(self._end_of, blockers)])
            if ready == when:
                ready = self._drain(timeline, task, when, blockers)
            if when < ready < math.inf:  # a filter needs more pods to end, so another node may be sooner
                heapq.heappush(slots, (ready, -ready, row))
            elif ready == math.inf or not trial.place(task, timeline.node):
                refused.append(slot)
            else:
                timeline.keep(task, when)
                timeline.blockers += blockers
                self.domain = self.domain or _affinity_domain(ssn, task, timeline.node)
                self._at = max(self._at, when)
                heapq.heappush(slots, self._slot(timeline, request))
                return True
            trial.rollback(mark)
        return False

    def _drain(self, timeline: _Timeline, task: Task, when: float, blockers: list[Task]) -> float:
        """Remove pods in the dry run until the task fits the node. Return the time at which it fits, or infinity.

        First the `blockers` are removed, and the node's pods that end by `when`. Further pods follow in the order of
        their end times.
        """
        trial, ends = self._trial, timeline.ends()
        for other in blockers:
            trial.remove(other)
        for end, other in ends:
            if end > when:
                if trial.fits(task, timeline.node):
                    return when
                when = end
            trial.remove(other)
        return when if trial.fits(task, timeline.node) else math.inf


def _affinity_domain(ssn: Session, task: Task, node: Node) -> dict[str, str]:
    """Return the node's labels for the topology keys of a task's required pod affinity."""
    keys = ssn.cluster.counters.relations(ssn.search.ask(task).shape.match).needs.together_keys
    return {key: node.labels[key] for key in keys if key in node.labels}


def _nearest_first(ssn: Session, rows: IntArray, request: Request) -> IntArray:
    """Sort nodes so that the nodes that lack the least of the request come first.

    On a tie, the node with fewer pods comes first, because one large pod tends to end sooner than the last of eight
    small pods.
    """
    future, lacking = ssn.node_table.future, np.zeros(len(rows))
    for column, amount in request.items:
        if amount > 0:
            lacking += np.clip(amount - future[column, rows], 0.0, None) / amount
    return rows[np.lexsort((ssn.node_table.view_pods[rows], lacking))]


def _size(ssn: Session, request: Request) -> float:
    """Return the largest fraction of the cluster's total that a request takes of any resource."""
    return max((amount / ssn.total[column] for column, amount in request.items if ssn.total[column]), default=0.0)
