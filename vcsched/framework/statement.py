"""Statements: operations that a session makes tentatively, and then commits or undoes (spec 03 §12).

Operations take effect in the cluster state at once. `commit` sends them to the cluster and `rollback` undoes them; a
statement may also stay open and hold its resources until the session ends. An undo restores one task's previous state,
so several open statements can be undone in any order.
"""

from typing import TYPE_CHECKING, Any, NamedTuple

from vcsched.cache.gangs.successors import Successors
from vcsched.cache.stages.placeholders import Placeholders
from vcsched.cache.writes.evictor import Evictor
from vcsched.cache.writes.nominations import nominated_node_name
from vcsched.columns.journal import ALLOCATE, COMMITTED, EVICT, OPEN, PIPELINE, UNDONE, Op, Refused
from vcsched.model.object_faults import FAULTS
from vcsched.model.status import ALLOCATED, PIPELINED, RELEASING
from vcsched.model.task import Attempt
from vcsched.model.work import hours_lost, hours_text

if TYPE_CHECKING:
    from vcsched.framework.plugin import Ledger, Plugin
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task


class PlannedOp(NamedTuple):
    """One placement or eviction of a `Plan`, stored so that `Statement.replay` can repeat it.

    `decisions` has what each ledger chose for it, such as the devices for a pod, so that the replay chooses the same.
    """

    kind: str
    task: Task
    node: Node | None
    after_eviction: bool
    reason: str
    hypernode: str
    decisions: tuple[Any, ...]  # one per ledger that took part, in their order


Plan = tuple[PlannedOp, ...]


class Ledgers:
    """Plugin state that takes part in statements, in the order of registration."""

    def __init__(self) -> None:
        self.active: list[Ledger] = []

    def add(self, plugin: Plugin, ledger: Ledger) -> None:
        """Register a ledger, which is then told of every operation and undo in this session."""
        self.active.append(ledger)


class Statement:
    """A list of tentative placements and evictions that are committed or undone together.

    Set `is_dry_run` for a dry run. A rollback then does not record in `Task.attempt` where each pod would have fitted.
    """

    def __init__(self, ssn: Session, *, is_dry_run: bool = False) -> None:
        self._ssn = ssn
        self._is_dry_run = is_dry_run
        self.ops: list[Op] = []
        self.beneficiary = ""  # key of the job that evictions are made for

    def __bool__(self) -> bool:
        return bool(self.ops)

    @property
    def has_evictions(self) -> bool:
        return any(op.kind == EVICT for op in self.ops)

    # ------------------------------------------------------------------ doing

    def allocate(self, task: Task, node: Node) -> str:
        """Tentatively place a pending task on a node's idle resources.

        Return "" on success. If a ledger refuses, change nothing and return the ledger's reason.

        The task is pipelined instead if it fits a queue limit only thanks to evictions that the API server has not
        accepted yet, since these may still fail.
        """
        ssn = self._ssn
        if ssn.part(Evictor).unanswered and ssn.unaccepted_victims.delay(task, node):
            return self.pipeline(task, node, after_eviction=nominated_node_name(task) == node.name)
        return self._do(Op(ALLOCATE, task, node), ALLOCATED)

    def pipeline(self, task: Task, node: Node, *, after_eviction: bool = False) -> str:
        """Tentatively give a pending task resources that terminating pods are freeing on a node.

        Return "", or the reason why a ledger refused. `after_eviction` means that these pods were evicted for the task.
        """
        return self._do(Op(PIPELINE, task, node, after_eviction=after_eviction), PIPELINED)

    def evict(self, task: Task, reason: str) -> None:
        """Tentatively evict a running or bound task. Filters do not see it on its node until the session ends."""
        self._do(Op(EVICT, task, task.node, reason=reason), RELEASING)

    def spare(self, task: Task) -> None:
        """Undo the eviction of one task of this statement; the other operations stay."""
        self._take_back(task, EVICT)

    def withdraw(self, task: Task) -> None:
        """Undo the pipelining of one task of this statement; the other operations stay."""
        self._take_back(task, PIPELINE)

    def _take_back(self, task: Task, kind: str) -> None:
        op = next(op for op in reversed(self.ops) if op.task is task and op.kind == kind)
        self.ops.remove(op)
        undo(self._ssn, op)

    def _do(self, op: Op, status: int, decisions: tuple[Any, ...] = ()) -> str:
        ssn = self._ssn
        task: Task = op.task
        ssn.accounting.place(task, status, op.node, hidden=op.kind == EVICT)
        task.after_eviction = op.after_eviction
        task.op = op
        if ssn.ledgers.active:
            try:
                refusal = self._enter_ledgers(op, decisions)
            except BaseException:
                undo(ssn, op)
                raise
            if refusal:
                undo(self._ssn, op)
                return refusal
        self.ops.append(op)
        ssn.journal.append(op)
        if task.held:
            ssn.cluster_state.held.recharge(ssn.ledgers.active)
        if task.job is not None and task.job.fault and op.kind != EVICT:  # stopped in this session, or just now
            undo(ssn, self.ops.pop())
            return task.job.fault
        return ""

    def _enter_ledgers(self, op: Op, decisions: tuple[Any, ...]) -> str:
        entered = op.ledgers = []
        for number, ledger in enumerate(self._ssn.ledgers.active):
            again = decisions[number] if number < len(decisions) else None
            try:
                entered.append((ledger, ledger.apply(op, again)))
            except Refused as refusal:
                return str(refusal) or f"{type(ledger).__name__} refused"
        return ""

    # ------------------------------------------------------------------ undoing

    def mark(self) -> int:
        """Return the current position in the statement, to pass to `rollback` or `plan` later."""
        return len(self.ops)

    def rollback(self, mark: int = 0) -> None:
        """Undo the operations after `mark`, last first; by default all of them.

        Unless the statement is a dry run, each undone placement is recorded in `Task.attempt`, to report where the pod
        would have fitted.
        """
        while len(self.ops) > mark:
            op = self.ops.pop()
            if op.kind != EVICT and not self._is_dry_run:
                task: Task = op.task
                task.attempt = Attempt(task.status, task.node, task.after_eviction)
            undo(self._ssn, op)

    # ------------------------------------------------------------------ composing

    def absorb(self, other: Statement) -> None:
        """Take over the operations of another statement, which remain in effect."""
        self.ops.extend(other.ops)
        other.ops = []

    def plan(self, mark: int = 0) -> Plan:
        """Undo the operations after `mark`, and return them as a `Plan` that `replay` can apply again."""
        plan = tuple(
            PlannedOp(
                op.kind,
                op.task,
                op.node,
                op.after_eviction,
                op.reason,
                op.task.hypernode,
                tuple(ledger.decision(token) for ledger, token in op.ledgers),
            )  # fmt: skip
            for op in self.ops[mark:]
        )
        self.rollback(mark)
        return plan

    def replay(self, plan: Plan) -> str:
        """Apply all operations of a plan, or none if a ledger refuses one. Return "", or the ledger's reason."""
        mark = self.mark()
        status = {ALLOCATE: ALLOCATED, PIPELINE: PIPELINED, EVICT: RELEASING}
        for planned in plan:
            node = planned.node if planned.node is not None else planned.task.node
            op = Op(planned.kind, planned.task, node, after_eviction=planned.after_eviction, reason=planned.reason)
            refusal = self._do(op, status[planned.kind], planned.decisions)
            if refusal:
                self.rollback(mark)
                return refusal
            planned.task.hypernode = planned.hypernode
        return ""

    # ------------------------------------------------------------------ keeping

    def commit(self) -> None:
        """Send the binds and evictions. Pipelined tasks hold their resources only until the session ends.

        While evictions are paused, a statement that contains an eviction is undone instead, because its placements may
        depend on the eviction.
        """
        ssn = self._ssn
        if ssn.part(Evictor).pause and self.has_evictions:
            self.rollback()
        lost: dict[str, str] | None = None
        is_lasting = False
        for op in self.ops:
            task: Task = op.task
            is_lasting = is_lasting or op.kind != PIPELINE
            task.attempt = None
            op.state = COMMITTED
            if op.kind == ALLOCATE:
                task.op = None
                ssn.bind(task)
            elif op.kind == PIPELINE:
                if task.job is not None:
                    ssn.blocked_jobs.lift(task.job)  # so that it is placed on its nominated nodes
            elif op.kind == EVICT:
                lost = self._work_lost() if lost is None else lost
                if task.is_placeholder:
                    ssn.part(Placeholders).evict(task)
                else:
                    ssn.part(Evictor).evict(task, op.reason, self.beneficiary, lost.get(task.job_key, ""))
                if op.node is not None:
                    ssn.cluster_state.freed_log.rows.append(op.node.row)
        if is_lasting:  # otherwise every session repeats it, and would retry all that failed
            ssn.committed([op.task for op in self.ops if op.kind == ALLOCATE])
        self.ops = []

    def _work_lost(self) -> dict[str, str]:
        """Return, by job key, a text that says how much work the victims of this statement lose."""
        victims: dict[str, list[Task]] = {}
        for op in self.ops if not self._ssn.compat.whole_texts else ():
            if op.kind == EVICT:
                victims.setdefault(op.task.job_key, []).append(op.task)
        return {key: hours_text(*hours_lost(tasks, self._ssn.now)) for key, tasks in victims.items()}


def undo(ssn: Session, op: Op) -> None:
    """Undo one operation: first the ledgers in reverse order, then the task."""
    _leave_ledgers(ssn, op)
    task: Task = op.task
    ssn.accounting.place(task, op.was_status, op.was_node, hidden=op.was_hidden)
    task.after_eviction = op.was_after_eviction
    task.op = op.was_op
    if op.kind != EVICT:
        task.hypernode = ""
    op.state = UNDONE
    if task.held:
        ssn.cluster_state.held.recharge(ssn.ledgers.active)


def _leave_ledgers(ssn: Session, op: Op) -> None:
    """Undo an operation in its ledgers. If a ledger raises an error, mark the task's job as faulty and continue."""
    for ledger, token in reversed(op.ledgers):
        try:
            ledger.undo(op, token)
        except FAULTS:
            with ssn.cluster_state.object_faults.isolate_pod(op.task):
                raise


def dismiss_expected(ssn: Session) -> None:
    """Remove the placeholders for the lost pods of gangs, and undo the placements that held resources for these gangs.

    Call this when a session closes. Jobs that were refused because of the placeholders are retried in the next session.
    """
    expected = ssn.part(Successors).expected
    if not expected:
        return
    for op in reversed(ssn.journal):
        if op.task.job in expected and is_undone_at_close(op):
            undo(ssn, op)
            if op.node is not None:
                ssn.cluster_state.freed_log.rows.append(op.node.row)
    for job in expected:
        ssn.placed.pop(job.key, None)
        ssn.blocked_jobs.lift(job)  # of what was refused to them
    ssn.cluster_state.changes += 1
    ssn.part(Successors).remove_placeholders()


def is_undone_at_close(op: Op) -> bool:
    """Return whether an operation is undone when the session closes.

    That applies to every uncommitted operation. It also applies to committed ones that pipeline a task.
    """
    return op.state == OPEN or (op.state == COMMITTED and op.kind == PIPELINE)


def settle(ssn: Session) -> None:
    """Clean up at the end of a session: undo every uncommitted operation, and return the pipelined tasks to pending.

    Evicted pods become visible to filters again, because they remain on their nodes until they have stopped.
    """
    accounting = ssn.accounting
    accounting.quiet, accounting.tentative = True, False
    try:
        for op in reversed(ssn.journal):
            task: Task = op.task
            if is_undone_at_close(op):
                _leave_ledgers(ssn, op)
                accounting.place(task, op.was_status, op.was_node, hidden=op.was_hidden)
                task.after_eviction = op.was_after_eviction
                task.attempt = None
                task.hypernode = ""
                op.state = UNDONE
                if task.held:
                    ssn.cluster_state.held.recharge(ssn.ledgers.active)
            elif op.state == COMMITTED and op.kind == EVICT:
                accounting.place(task, task.status, task.node, hidden=False)
            task.op = None
    finally:
        accounting.quiet = False
    for ledger in ssn.ledgers.active:
        if not ledger.lasting:
            ledger.reset()


def reopen_best_effort(ssn: Session) -> dict[str, Job]:
    """Return to pending the best-effort tasks that an earlier action pipelined, and return their jobs by key.

    A task for which pods were evicted stays pipelined (spec 04 §5.1).
    """
    reopened: dict[str, Job] = {}
    for op in ssn.journal:
        task = op.task
        if op.kind != PIPELINE or op.state == UNDONE or not task.best_effort or task.status != PIPELINED:
            continue
        if not (task.after_eviction and ssn.eviction_policy.keeps_nominations):
            undo(ssn, op)
            if task.job is not None:
                reopened[task.job.key] = task.job
    return reopened


def bind_allocated(ssn: Session, job: Job) -> None:
    """Commit and bind all of a job's tasks that this session has allocated and not committed (spec 03 §12.5).

    Call this once the job has reached its minimum.
    """
    if not job.counts[ALLOCATED]:
        return
    bound = []
    for op in ssn.journal:
        if op.task.job is job and op.state == OPEN and op.kind == ALLOCATE:
            op.state = COMMITTED
            op.task.attempt = None
            ssn.bind(op.task)
            bound.append(op.task)
    ssn.committed(bound)
