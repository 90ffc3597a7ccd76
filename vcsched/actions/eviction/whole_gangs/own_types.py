"""Keeps a reclaiming job from evicting for a GPU type that the job would soon lose again.

A job that accepts several GPU types may reclaim up to its queue's share of all these types together. But once the job
runs, it counts against the queue's share of the one type that it got. If it exceeds that share, other queues can
reclaim from it in turn.
"""

from typing import TYPE_CHECKING

import numpy as np

from vcsched.actions.eviction.victims.shares import is_claimed_back
from vcsched.actions.eviction.whole_gangs.planner import GangPlanner
from vcsched.actions.eviction.whole_gangs.plans import undo_into_plan
from vcsched.columns.journal import EVICT
from vcsched.columns.node_set import NodeSet
from vcsched.framework.signatures import job_signature
from vcsched.queues.demand import next_tasks, total_of
from vcsched.search.summary import EPSILON
from vcsched.shares.type_filter import choices

if TYPE_CHECKING:
    from collections.abc import Hashable

    from vcsched.actions.eviction.search.rules import VictimRules
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task


class OwnTypes:
    """Revises the plans of one run of `reclaim`, so that a job gets a GPU type of which its queue has enough share
    left.
    """

    def __init__(self, rules: VictimRules) -> None:
        self._ssn, self._planner = rules.ssn, GangPlanner(rules)
        # The pending jobs that do not accept every type, by signature. They are read on demand.
        self._confined: dict[Hashable, list[Job]] | None = None

    def revise(self, job: Job, statement: Statement) -> None:
        """If `statement` takes the job's queue beyond its share of a GPU type, replace its operations with a better
        plan.

        The first choice is a plan for a type of which the queue has enough share left. The second is a plan that avoids
        the types which another waiting job would reclaim at once. If there is neither, the statement may be left empty.
        """
        if not self._borrowers(job, statement):
            return
        ssn, tasks = self._ssn, [op.task for op in statement.ops if op.kind != EVICT]
        places = [(task.node.row, total_of([task.request])) for task in tasks if task.node is not None]
        claimed = self._claimed(job, statement, {job.queue})
        # The claim of a victim's queue may arise only with the eviction, which it would then prevent for ever.
        is_tolerable = not claimed or not self._claimed(job, statement, {op.task.job.queue for op in statement.ops})
        first = undo_into_plan(ssn, statement)
        wanted = total_of([task.request for task in tasks])
        accepted = {column for task in tasks for column in choices(ssn, task)}
        for column in [] if job.partially_bound else sorted(accepted):  # a replacement stays with its gang's type
            base = ssn.type_columns.base_of(column)
            if wanted.get(base, 0.0) <= self._left(job, column):
                statement.absorb(self._plan(job, tasks, set(ssn.type_columns.members(base)) - {column}, []))
                if statement:
                    return
        avoided: set[int] = set()
        while not claimed <= avoided:
            avoided |= claimed
            covered = [row for column in avoided for row in _rows_within(places, column, self._left(job, column))]
            statement.absorb(self._plan(job, tasks, avoided, covered))
            if claimed := self._claimed(job, statement, {job.queue}):
                statement.rollback()
        if is_tolerable and not statement:
            statement.replay(first.ops)

    def _plan(self, job: Job, tasks: list[Task], avoided: set[int], exempt: list[int]) -> Statement:
        """Plan evictions for a job's `tasks` on the nodes that have none of the `avoided` GPU types, and return the
        statement.

        `avoided` has resource columns. The nodes in `exempt` may be used whatever their type.
        """
        table = self._ssn.node_table
        is_usable = table.alive[: table.n] & ~table.alloc[list(avoided), : table.n].any(axis=0)
        is_usable[exempt] = True
        return self._planner.plan(job, tasks, set(), NodeSet(np.flatnonzero(is_usable).tolist()))

    def _left(self, job: Job, column: int) -> float:
        """Return how much the job's queue has left of its own share of the GPU type in `column`. It is negative if the
        queue borrows.

        The own share leaves out what idle queues do not use, because these queues may become busy again.
        """
        ssn, queue, columns = self._ssn, job.queue, self._ssn.type_columns
        assert queue is not None
        share: list[float] = ssn.queue_shares.own()[:, queue.row].tolist()
        if not columns.has_types(share, columns.base_of(column)):
            share = ssn.queue_shares.current()[:, queue.row].tolist()
        return share[column] - ssn.queue_table.cells.charged[column][queue.row] + EPSILON

    def _borrowers(self, job: Job, statement: Statement) -> dict[int, Task]:
        """Return the GPU types of which the job's queue uses more than its share, with the placements in `statement`.

        The result maps each type's column to one pipelined pod that got the type.
        """
        columns, found = self._ssn.type_columns, {}
        for request, task in {op.task.request: op.task for op in statement.ops if op.kind != EVICT}.items():
            for column in total_of([request]).keys() - total_of([request.as_pending()]).keys():
                if column in columns.members(column) and self._left(job, column) < 0:
                    found[column] = task
        return found

    def _claimed(self, job: Job, statement: Statement, ignored: set[Queue | None]) -> set[int]:
        """Return the columns of the GPU types for which other waiting jobs could at once reclaim the pods that
        `statement` pipelines.

        Jobs of the `ignored` queues do not count.
        """
        borrowers = self._borrowers(job, statement)
        if not borrowers or job.queue is None or not job.queue.reclaimable:
            return set()
        if self._confined is None:
            self._confined = {}
            for each in self._ssn.cluster_state.pending_jobs().values():
                if any(_is_confined(task) for task in next_tasks(each)):
                    self._confined.setdefault(job_signature(self._ssn, each), []).append(each)
        waiting = [next((each for each in reversed(equal) if each.pending), None) for equal in self._confined.values()]
        rivals = [each for each in waiting if each is not None and each.queue not in ignored]
        return {c for c, task in borrowers.items() if any(self._would_take(rival, c, task) for rival in rivals)}

    def _would_take(self, rival: Job, column: int, borrower: Task) -> bool:
        """Return whether the waiting job `rival` could reclaim the pod `borrower` for the GPU type in `column`."""
        ssn, queue, pods = self._ssn, rival.queue, next_tasks(rival)
        task = next((pod for pod in pods if pod.request.types is not None and column in pod.request.types.scope), None)
        if queue is None or task is None or task.never_preempts or ssn.usable.is_unmet(queue, task):
            return False
        home = None if borrower.job is None else borrower.job.queue
        if home is None or not home.is_reclaimable_by(queue):
            return False
        return ssn.preemptive(queue, pods) and is_claimed_back(ssn, borrower, task)


def _rows_within(places: list[tuple[int, dict[int, float]]], column: int, left: float) -> list[int]:
    """Return the nodes on which a gang's pods can stay, if the gang may use only `left` of the GPU type in `column`.

    `places` has a node row and the requested amounts for each pod. The pods use up `left` in that order. A node is
    returned if `left` covers all its pods that have the type.
    """
    fits: dict[int, bool] = {}
    for row, amounts in places:
        if column in amounts:
            left -= amounts[column]
            fits[row] = left >= 0
    return [row for row in fits if fits[row]]


def _is_confined(task: Task) -> bool:
    types = task.request.types
    return types is not None and bool(types.amounts)
