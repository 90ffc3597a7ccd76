"""backfill: give nodes to pending best-effort tasks, which request no resources (spec 04 §5).

Queue shares do not apply to these tasks, but a limit on the number of pods does. A closed queue places none, unless
`backfillClosedQueues` is set. If a task's job does not reach its minimum, the task is not bound, and loses its node
when the session ends.
"""

from typing import TYPE_CHECKING, ClassVar

from vcsched.actions.placement.eligibility import may_be_placed
from vcsched.actions.placement.nominations import show_leaving
from vcsched.actions.placement.pod_run import rows_accepting_binds
from vcsched.cache.writes.refusing import RefusingNodes
from vcsched.framework import orders
from vcsched.framework.statement import Statement, bind_allocated, reopen_best_effort
from vcsched.model.waiting.fit_errors import everywhere

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task


class Backfill:
    """The backfill action."""

    name: ClassVar = "backfill"

    def execute(self, ssn: Session) -> None:
        """Place every best-effort task that passes the filters, and bind those whose job is ready."""
        show_leaving(ssn)
        open_statements: dict[str, Statement] = {}
        for task in self._tasks(ssn):
            assert task.job is not None
            with ssn.guard(task.job):
                self._place(ssn, task, open_statements)

    def _tasks(self, ssn: Session) -> list[Task]:
        """Return all tasks to place, in queue, job and task order. The order is fixed before any is placed."""
        waiting: dict[Job, list[Task]] = {}
        reopened = reopen_best_effort(ssn)
        for job in {**ssn.cluster_state.best_effort, **reopened}.values():
            queue = job.queue
            for task in job.pending.values():
                if task.best_effort:
                    job.fit_errors.pop(task.uid, None)
                    task.attempt = None
            if queue is None or not may_be_placed(ssn, job):
                continue
            if not ssn.compat.backfill_closed_queues and not queue.is_open():
                continue
            tasks = [t for t in job.pending.values() if t.best_effort and not t.gated]
            if not tasks:
                continue
            with ssn.guard(job):
                waiting[job] = orders.tasks_in_order(ssn, tasks)
        queues, jobs_of = orders.by_queue(ssn, waiting)
        ordered: list[Task] = []
        while queues:
            jobs = jobs_of[queues.pop().name]
            while jobs:
                ordered.extend(waiting[jobs.pop()])
        return ordered

    def _place(self, ssn: Session, task: Task, open_statements: dict[str, Statement]) -> None:
        """Allocate one task on its best node, and commit its job's statement if the job is then ready."""
        job = task.job
        assert job is not None
        if job.queue is not None and not ssn.within_limits(job.queue, task):
            ssn.refusals.by_share(job, task)
            return
        refused = ssn.pre_predicate(task)
        if refused is not None:
            ssn.refusals.of_task(task, ssn.refusals.before_nodes(refused))
            return
        ask = ssn.search.ask(task)
        allowed = ssn.topology.nodes_for(task).rows
        tried = rows_accepting_binds(ssn, job, allowed) if ssn.part(RefusingNodes) else allowed
        rows = ssn.search.feasible(ask, room=False, rows=tried)
        row = ssn.search.best(ask, rows) if len(rows) else None
        if row is None:
            ssn.refusals.of_task(task, ssn.search.failure(ask, room=False, rows=allowed))
            return
        node = ssn.cluster_state.node_at[row]
        assert node is not None
        statement = open_statements.setdefault(job.key, ssn.statement())
        refusal = statement.allocate(task, node)
        if refusal:
            ssn.refusals.of_task(task, everywhere(refusal, 1))
            return
        ssn.observe_placed(job)
        if ssn.job_ready(job):
            open_statements.pop(job.key).commit()
            bind_allocated(ssn, job)
