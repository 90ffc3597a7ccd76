"""A second attempt for a gang of which only some pods found a node. It revises the nodes that those pods took.

The first attempt is greedy. Each pod takes its best node, which may be the only one that a later pod fits, or may tie
the gang to a zone that is too small. Two searches follow such a failure:

1. Greedy placement again, with the pods that fit the fewest nodes first. If pod affinity or a volume ties the other
   pods to the first pod's zone, this is repeated in each zone.
2. If the pods differ, a depth-first search over the nodes. It is exhaustive for small gangs on few free nodes.

Both stop when their budget of tentative placements is used up.
"""

from collections import Counter
from typing import TYPE_CHECKING, Final

import numpy as np

from vcsched.actions.placement.fit import may_hold
from vcsched.cache.writes.refusing import RefusingNodes
from vcsched.columns.node_set import ALL_NODES, NodeSet
from vcsched.search.slots import slots_in

if TYPE_CHECKING:
    from vcsched.actions.placement.pod_run import Mode
    from vcsched.columns.table import BoolArray, IntArray
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.form import Shape
    from vcsched.model.job import Job
    from vcsched.model.task import Task

SESSION_BUDGET: Final = 4_000
"""How many tentative placements one `Backtracking` may make for all its gangs, such as those of one run of `allocate`.

Once a gang's second attempt has begun, it may exceed the budget by three placements for each of its pods.
"""

SEARCH_BUDGET: Final = 400
"""The most tentative placements of one depth-first search. A gang with more pods than this gets no such search."""


def order_matters(ssn: Session, tasks: list[Task]) -> bool:
    """Return whether the order of placement could decide if these pods fit.

    Equal pods that do not depend on each other fit in any order, or in none.
    """
    if any(task.form.spec.affinity is not None or any(kind.ties(task) for kind in task.held) for task in tasks):
        return True
    return len({ssn.search.shapes.of(task) for task in tasks}) > 1


class Backtracking:
    """Makes second attempts, during one action, for gangs of which greedy placement fitted only some pods.

    If `mode.allocates` is set, pods get only idle resources. Otherwise they are pipelined, and may also get resources
    that evictions are freeing.
    """

    def __init__(self, ssn: Session, mode: Mode) -> None:
        self._ssn = ssn
        self._pipelines = not mode.allocates
        self._budget = SESSION_BUDGET
        self._nodes = ALL_NODES
        self._wanted = self._missing = 0

    def place(self, job: Job, tasks: list[Task], nodes: NodeSet, wanted: int) -> Statement | None:
        """Place the job's minimum on `nodes`, and return the statement.

        If `wanted` is not 0, place that many of the tasks instead. If no placement is found, change nothing and return
        None.
        """
        ssn = self._ssn
        if ssn.compat.first_choice_stands:
            return None
        if not self._pipelines and (ssn.part(RefusingNodes) or ssn.expects_pods(job)):
            return None
        self._nodes, self._wanted = nodes, wanted
        missing = wanted or job.missing_pods()
        tasks = [task for task in tasks if not task.gated and ssn.pre_predicate(task) is None]
        if self._budget <= 0 or not order_matters(ssn, tasks):
            return None
        pods = Counter([ssn.search.shapes.of(task) for task in tasks])
        slots: dict[Shape, float] = {}
        for task in tasks:
            if task.shape not in slots:
                slots[task.shape] = self._slots(task)
        if sum([min(count, slots[shape]) for shape, count in pods.items()]) < missing:
            return None
        first = {shape: number for number, shape in enumerate(slots)}
        tasks.sort(key=lambda task: (slots[task.shape], first[task.shape]))

        statement = ssn.dry_run()
        self._budget += 3 * len(tasks)
        self._missing = missing
        found = self._in_each_domain(job, tasks, statement)
        if not found and len(pods) > 1 and len(tasks) <= SEARCH_BUDGET:
            found = self._search(job, tasks, statement, 0, max(0, self._budget - SEARCH_BUDGET))
        self._budget -= 3 * len(tasks)
        if found and not self._pipelines:
            ssn.observe_placed(job)
        return statement if found else None

    def _is_done(self, job: Job, statement: Statement) -> bool:
        """Return whether `statement` has placed enough of the job's pods. Each sub-group that it touches must have its
        minimum.
        """
        ssn = self._ssn
        if self._wanted:
            return len(statement.ops) >= self._wanted
        if len(statement.ops) < self._missing or not (
            ssn.job_pipelined(job) if self._pipelines else ssn.job_ready(job)
        ):
            return False
        return not job.policies or all(ssn.sub_job_pipelined(op.task.subjob) for op in statement.ops)

    def _slots(self, task: Task) -> float:
        """Return an upper bound on how many pods like this task fit the nodes."""
        free = self._ssn.node_table.future if self._pipelines else self._ssn.node_table.idle
        return float(slots_in(free[:, self._rows(task)], task.request.items).sum())

    def _rows(self, task: Task, allowed: BoolArray | None = None) -> IntArray:
        """Return the rows on which the task could be placed now."""
        state = self._ssn.search.state(self._ssn.search.ask(task))
        fits = state.passing(room=True) if self._pipelines else state.passing(room=True) & state.idle_ok
        return self._nodes.among(np.flatnonzero(fits if allowed is None else fits & allowed))

    def _allocate(self, statement: Statement, task: Task, row: int | None) -> bool:
        node = self._ssn.cluster_state.node_at[row] if row is not None else None
        self._budget -= 1
        assert task.job is not None
        queue = task.job.queue
        if node is None or queue is None:
            return False
        if self._pipelines:
            return may_hold(self._ssn, queue, task) and not statement.pipeline(task, node)
        return self._ssn.allocatable(queue, task) and not statement.allocate(task, node)

    def _in_each_domain(self, job: Job, tasks: list[Task], statement: Statement) -> bool:
        """Place the tasks greedily. After a failure, start again with the first task in another area. Return whether
        enough were placed.

        An area is the nodes that the filters still allow to the other tasks once the first is placed, such as the first
        task's zone under pod affinity.
        """
        ssn, search = self._ssn, self._ssn.search
        untried = np.ones(ssn.node_table.n, dtype=np.bool_)
        others = list({task.shape: task for task in tasks[1:]}.values())
        while self._budget > 0 and len(rows := self._rows(tasks[0], untried)):
            row = search.best(search.ask(tasks[0]), rows)
            if row is None or not self._allocate(statement, tasks[0], row):
                break
            untried[row] = False
            for task in others:
                untried &= ~search.state(search.ask(task)).passing(room=False)
            full: set[Shape] = set()
            for task in tasks[1:]:
                if self._is_done(job, statement):
                    break
                choice = None if task.shape in full else search.choose(search.ask(task), self._nodes.rows)
                if (
                    choice is None
                    or not (choice.idle or self._pipelines)
                    or not self._allocate(statement, task, choice.row)
                ):
                    full.add(task.shape)
            if self._is_done(job, statement):
                return True
            statement.rollback()
        return False

    def _search(self, job: Job, tasks: list[Task], statement: Statement, first_row: int, until: int) -> bool:
        """Search depth-first for a placement of enough tasks, and return whether one was found.

        The first task is tried on each node from `first_row` on, and finally left unplaced. Equal tasks take ascending
        rows, so that no permutation is tried twice. The search stops when the budget of tentative placements is down to
        `until`.
        """
        if self._is_done(job, statement):
            return True
        if not tasks or len(statement.ops) + len(tasks) < self._missing:
            return False
        task, rest, mark = tasks[0], tasks[1:], statement.mark()
        is_equal = bool(rest) and rest[0].shape is task.shape
        for row in self._rows(task).tolist():
            if self._budget <= until:
                return False
            if row >= first_row and self._allocate(statement, task, row):
                if self._search(job, rest, statement, row if is_equal else 0, until):
                    return True
                statement.rollback(mark)
        unlike = [
            other for other in rest if (other.shape, other.role, other.subjob) != (task.shape, task.role, task.subjob)
        ]
        return self._search(job, unlike, statement, 0, until)
