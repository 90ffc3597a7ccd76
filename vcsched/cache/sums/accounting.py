"""Accounting: the only code that changes the sums and counts of nodes, jobs and queues, and the indexes of jobs.

What a task adds to the sums depends only on its request, its status, its node and `Task.hidden`. `place` subtracts the
old amounts and adds the new ones. A move is therefore undone by placing the task back, and moves can be undone in any
order (docs/design.md#undo-journal). `tests/support/verify` recomputes all sums from the objects.
"""

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING

from vcsched.cache.sums.contributions import CONTRIBUTIONS
from vcsched.cache.sums.deltas import Deltas, add
from vcsched.cache.sums.status_sums import COUNTS_IN, ON_NODE, SIGNS, status_on_node
from vcsched.model.object_faults import FAULTS
from vcsched.model.status import PENDING, RELEASING, STATUSES, SUCCEEDED

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.columns.table import Cells, Table
    from vcsched.model.job import Contribution, Job
    from vcsched.model.node import Node
    from vcsched.model.queue import Queue
    from vcsched.model.subjob import SubJob
    from vcsched.model.task import Request, Task


class Accounting:
    """Changes the status and node of tasks and the queue of jobs, and updates every sum that depends on them."""

    def __init__(self, cluster_state: ClusterState) -> None:
        self.cluster_state = cluster_state
        self.quiet = False  # set while a session's uncommitted moves are undone; jobs are not touched then
        self.tentative = False  # set while a session's moves may still be undone
        nodes, jobs, queues = cluster_state.nodes, cluster_state.job_table, cluster_state.queue_table
        self._on_node = [
            [Deltas(nodes, _seen(SIGNS[effect], hidden), counts_pods=not hidden) for effect in ON_NODE]
            for hidden in (False, True)
        ]
        """The deltas that a task adds to its node's sums, indexed by [hidden][status]."""
        first = [COUNTS_IN.index(counts) for counts in COUNTS_IN]  # statuses that count alike share their deltas
        changes = {(a, b): _change(jobs, queues, COUNTS_IN[a], COUNTS_IN[b]) for a in set(first) for b in set(first)}
        self._moves = [[changes[old, new] for new in first] for old in first]
        """The deltas that a status change adds to a job and its queue, indexed by [old][new]; None if nothing changes.
        """
        self._members = [
            [(Deltas(jobs, {**counts, "total": 1, "gated": gated}), Deltas(queues, counts)) for counts in COUNTS_IN]
            for gated in (0, 1)
        ]
        """The deltas that a task adds to its job and its queue, indexed by [has_foreign_gate][status]."""

    # ------------------------------------------------------------------ tasks

    def place(self, task: Task, status: int, node: Node | None, *, hidden: bool = False) -> None:
        """Set a task's status and node, and update all sums.

        `hidden` marks a task that was evicted in this session, so that filters no longer see it on the node.
        """
        old, old_node, job, was_hidden = task.status, task.node, task.job, task.hidden
        same_room = old_node is node and hidden == task.hidden and ON_NODE[old] == ON_NODE[status]
        if old_node is not None and not same_room:
            self._leave(task, old_node)
        if job is not None:
            if old == RELEASING and old_node is not None:
                job.releasing_placed -= 1
            if status == RELEASING and node is not None:
                job.releasing_placed += 1
            if old != status:
                self._recount(job, task, old, status)
        task.node = node
        task.hidden = hidden
        task.status = status
        if node is not old_node and task.request.types is not None:
            self._retype(task)
        if node is not None and not same_room:
            self._enter(task, node)
        for kind in task.held:
            try:
                kind.moved(task, old_node, was_hidden)
            except FAULTS:  # caught here, or a placement could not be undone
                with self.cluster_state.object_faults.isolate_pod(task):
                    raise

    def _retype(self, task: Task) -> None:
        """Charge a task for the GPU type of the node that it has just moved to.

        A task with DRA devices is only marked for a later recharge, because its devices are not chosen yet.
        """
        if task.devices is not None:
            self.cluster_state.held.outdated[task] = None
            return
        request, job = self.cluster_state.gpu_types.on_node(task, task.request, task.node), task.job
        for sign in (-1.0, 1.0) if request is not task.request else ():
            if job is not None:
                self._count(job, task, self._members[task.has_foreign_gate][task.status], sign)
            task.request = request

    def set_request(self, task: Task, request: Request) -> None:
        """Replace a task's request and update all sums, after its charge for a held resource has changed."""
        node, job = task.node, task.job
        for sign in (-1.0, 1.0):
            if node is not None:
                deltas = self._on_node[task.hidden][status_on_node(task)]
                add(self.cluster_state.nodes.block, node.row, deltas[task.request], sign)
            if job is not None:
                self._count(job, task, self._members[task.has_foreign_gate][task.status], sign)
            task.request = request
        if node is not None:
            self.cluster_state.room_log.rows.append(node.row)
            if not self.tentative:
                self.cluster_state.freed_log.rows.append(node.row)
        if job is not None:
            self.touch(job)

    def set_lingering(self, task: Task) -> None:
        """Stop expecting an overdue terminating task to free its resources.

        On its node it counts as a running task again.
        """
        node = task.node
        if node is not None:
            self._leave(task, node)
        task.lingers = True
        if node is not None:
            self._enter(task, node)

    def _leave(self, task: Task, node: Node) -> None:
        del node.tasks[task.uid]
        cluster_state, row = self.cluster_state, node.row
        add(cluster_state.nodes.block, row, self._on_node[task.hidden][status_on_node(task)][task.request], -1.0)
        cluster_state.room_log.rows.append(row)
        if not self.tentative:
            cluster_state.freed_log.rows.append(row)
        if not task.hidden:
            cluster_state.counters.removed(task, row)

    def _enter(self, task: Task, node: Node) -> None:
        node.tasks[task.uid] = task
        cluster_state, row = self.cluster_state, node.row
        add(cluster_state.nodes.block, row, self._on_node[task.hidden][status_on_node(task)][task.request], 1.0)
        cluster_state.room_log.rows.append(row)
        if not task.hidden:
            cluster_state.counters.placed(task, row)

    def _recount(self, job: Job, task: Task, old: int, new: int) -> None:
        """Update the counts, the job and queue sums and the index sets for a task whose status changes."""
        for tally in task.tallies:
            tally[old] = tally[old] - 1  # in the compiled extension -= would work on objects
            tally[new] = tally[new] + 1
        if old == PENDING:
            del job.pending[task.uid]
            self._pending(job, task, -1)
        elif new == PENDING:
            job.pending[task.uid] = task
            self._pending(job, task, 1)
        if (move := self._moves[old][new]) is not None:
            self._count(job, task, move, 1.0)
        self.touch(job)

    def _pending(self, job: Job, task: Task, sign: int) -> None:
        if task.best_effort:
            for tally in task.tallies:
                tally[STATUSES] += sign
            if job.counts[STATUSES] <= 1:
                _keep(self.cluster_state.best_effort, job, job.counts[STATUSES] > 0)
        elif not task.gated:
            job.placeable += sign
            if job.placeable <= 1:
                _keep(self.cluster_state.placeable, job, job.placeable > 0)

    def add_task(self, task: Task, status: int, node: Node | None) -> None:
        """Add a new task to all sums. Its job, if any, must be set; its previous `status` is ignored."""
        job = task.job
        task.status = status
        task.node = node
        if job is not None:
            job.tasks[task.uid] = task
            for tally in task.tallies:
                tally[status] += 1
            if task.subjob is not None:
                task.subjob.tasks[task.uid] = task
            self._job_sums(job, task, 1)
            if status == PENDING:
                job.pending[task.uid] = task
                self._pending(job, task, 1)
            elif status == RELEASING and node is not None:
                job.releasing_placed += 1
            self.touch(job)
        if node is not None:
            self._enter(task, node)

    def remove_task(self, task: Task) -> None:
        """Remove a task from its node, its job and all sums."""
        if task.node is not None:
            self._leave(task, task.node)
        job = task.job
        if job is not None:
            if task.status == PENDING:
                del job.pending[task.uid]
                self._pending(job, task, -1)
            elif task.status == RELEASING and task.node is not None:
                job.releasing_placed -= 1
            del job.tasks[task.uid]
            for tally in task.tallies:
                tally[task.status] -= 1
            if task.subjob is not None:
                del task.subjob.tasks[task.uid]
            self._job_sums(job, task, -1)
            job.fit_errors.pop(task.uid, None)
            self.touch(job)
        task.node = None

    def count_collected(self, job: Job, name: str, role: str, sub: SubJob | None = None) -> None:
        """Count a deleted pod as succeeded for its job, its role and its sub-group."""
        if name not in job.collected:
            if sub is not None and sub.policy:
                sub.collected += 1
                sub.counts[SUCCEEDED] += 1
            job.collected[name] = role
            job.counts[SUCCEEDED] += 1
            job.role_counts.setdefault(role, [0] * (STATUSES + 1))[SUCCEEDED] += 1
            self.touch(job)

    def move_collected(self, job: Job, name: str, role: str) -> None:
        """Change the role for which a deleted succeeded pod counts (see `count_collected`)."""
        if role != job.collected[name]:
            job.role_counts[job.collected[name]][SUCCEEDED] -= 1
            job.role_counts.setdefault(role, [0] * (STATUSES + 1))[SUCCEEDED] += 1
            job.collected[name] = role
            self.touch(job)

    def forget_collected(self, job: Job) -> None:
        """Undo every `count_collected` of a job."""
        for role in job.collected.values():
            job.counts[SUCCEEDED] -= 1
            job.role_counts[role][SUCCEEDED] -= 1
        for sub in job.subjobs.values():
            sub.counts[SUCCEEDED] -= sub.collected
            sub.collected = 0
        job.collected, job.restored = {}, 0
        self.touch(job)

    def _job_sums(self, job: Job, task: Task, sign: int) -> None:
        self._count(job, task, self._members[task.has_foreign_gate][task.status], float(sign))
        if task.gated:
            job.gated_count += sign

    def _count(self, job: Job, task: Task, deltas: tuple[Deltas, Deltas], sign: float) -> None:
        of_job, of_queue = deltas
        add(self.cluster_state.job_table.block, job.row, of_job[task.request], sign)
        if job.queue is not None:
            add(self.cluster_state.queue_table.block, job.queue.row, of_queue[task.request], sign)

    # ------------------------------------------------------------------ nodes

    def set_capacity(self, node: Node, alloc: dict[str, float], plain: dict[str, float]) -> None:
        """Write a node's allocatable amounts to the node table, and recompute its free amounts.

        `alloc` includes oversubscription, and `plain` does not.
        """
        nodes, index, row = self.cluster_state.nodes, self.cluster_state.space.index, node.row
        nodes.alloc[:, row] = nodes.view_alloc[:, row] = 0.0
        for name, amount in alloc.items():
            nodes.cells.alloc[index[name]][row] = amount
        for name, amount in plain.items():
            nodes.cells.view_alloc[index[name]][row] = amount
        nodes.idle[:, row] = nodes.alloc[:, row] - nodes.used[:, row]
        nodes.future[:, row] = nodes.idle[:, row] + nodes.releasing[:, row] - nodes.pipelined[:, row]
        nodes.alive[row] = True
        for log in (self.cluster_state.room_log, self.cluster_state.node_log, self.cluster_state.freed_log):
            log.rows.append(row)

    def touch_nodes(self, rows: Iterable[int]) -> None:
        """Mark the nodes in `rows` as changed, so that cached results for them are dropped.

        Use this if something about these nodes has changed that their Node objects do not show.
        """
        state = self.cluster_state
        for row in rows:
            state.changes += 1
            for log in (state.room_log, state.node_log, state.freed_log):
                log.rows.append(row)

    def drop_node(self, node: Node) -> None:
        """Mark the table row of a deleted node as dead. The node's tasks must have been removed first."""
        self.cluster_state.nodes.free(node.row)
        self.cluster_state.room_log.rows.append(node.row)
        self.cluster_state.node_log.rows.append(node.row)

    # ------------------------------------------------------------------ jobs and queues

    def touch(self, job: Job) -> None:
        """Mark a job as changed, so that the next session tries it again and recomputes its status and sums."""
        cluster_state = self.cluster_state
        cluster_state.job_log.latest[job] = None
        if job.queue is not None:
            cluster_state.queue_log.latest[job.queue] = None
        if self.quiet:
            return
        if not self.tentative:
            cluster_state.untried[job] = None
        if job.key in cluster_state.stale_contributions and job.key in cluster_state.touched:
            return
        cluster_state.touched[job.key] = job
        cluster_state.stale_contributions[job.key] = job
        if job.queue is not None:
            cluster_state.touched_queues[job.queue.name] = job.queue

    def index(self, job: Job) -> None:
        """Update whether a job is listed in `waiting_admission`, `placeable`, `best_effort` and `passed_over`."""
        cluster_state = self.cluster_state
        _keep(cluster_state.waiting_admission, job, job.pending_phase)
        _keep(cluster_state.placeable, job, job.placeable > 0)
        _keep(cluster_state.best_effort, job, job.counts[STATUSES] > 0)
        if job.phase != "Inqueue" or job.queue is None:
            cluster_state.passed_over.discard(job)

    def pass_over(self, job: Job) -> None:
        """Stop reserving the minimum of an admitted job that cannot start now, until its phase changes."""
        self.cluster_state.passed_over.add(job)
        self.touch(job)

    def keep_minimum(self, job: Job) -> None:
        """Undo `pass_over`, so that the job's minimum is reserved again."""
        self.cluster_state.passed_over.discard(job)
        self.touch(job)

    def set_phase(self, job: Job, phase: str) -> None:
        """Set a job's PodGroup phase in the cluster state. Nothing is written to the API server."""
        if phase != job.phase:
            job.phase, waited = phase, job.pending_phase
            self.cluster_state.passed_over.discard(job)
            self.touch(job)
            if job.pending_phase != waited:
                _keep(self.cluster_state.waiting_admission, job, job.pending_phase)
                self.cluster_state.untried[job] = None

    def attach(self, job: Job, queue: Queue) -> None:
        """Add a job to a queue, so that it takes part in scheduling and is charged there."""
        job.queue = queue
        queue.jobs[job.key] = job
        self.cluster_state.attached[job.key] = job
        self._queue_sums(job, queue, 1.0)
        self.cluster_state.touched_queues[queue.name] = queue
        self.index(job)
        self.touch(job)

    def detach(self, job: Job) -> None:
        """Take a job out of its queue, if it has one, and out of scheduling."""
        if (queue := job.queue) is None:
            return
        self.touch(job)
        self.cluster_state.departed[job.key] = job
        self.cluster_state.touched_queues[queue.name] = queue
        self._queue_sums(job, queue, -1.0)
        self.set_contribution(job, None)
        del queue.jobs[job.key]
        queue.departures += 1
        job.queue, job.fit_errors, job.refusal, job.invalid = None, {}, None, None  # reasons were of its old queue
        del self.cluster_state.attached[job.key]
        self.index(job)

    def _queue_sums(self, job: Job, queue: Queue, sign: float) -> None:
        jobs, queues = self.cluster_state.job_table, self.cluster_state.queue_table
        if job.tasks:
            queues.alloc[:, queue.row] += sign * jobs.alloc[:, job.row]
            queues.charged[:, queue.row] += sign * jobs.charged[:, job.row]
            queues.requested[:, queue.row] += sign * jobs.requested[:, job.row]
        queues.cells.jobs[queue.row] += int(sign)
        self.cluster_state.priorities.count(job, int(sign))

    def set_contribution(self, job: Job, contribution: Contribution | None) -> None:
        """Replace what a job adds to its queue's sums in `CONTRIBUTIONS`, such as the minimum that it has reserved.

        None removes the job from these sums. The sums of `ClusterState.passed_over` are updated too.
        """
        self.cluster_state.passed_over.changed(job)
        if contribution == job.contribution or (queue := job.queue) is None:
            return
        self.cluster_state.queue_log.latest[queue] = None
        self._contribute(queue.row, job.contribution or (), -1.0)
        self._contribute(queue.row, contribution or (), 1.0)
        job.contribution = contribution

    def _contribute(self, row: int, contribution: Contribution, sign: float) -> None:
        cells = self.cluster_state.queue_table.cells
        for kind, column, amount in contribution:
            sums: Cells = getattr(cells, CONTRIBUTIONS[kind])
            sums[column][row] = sums[column][row] + sign * amount


def _keep(index: dict[str, Job], job: Job, belongs: bool) -> None:
    """Add a job to an index if it `belongs` there and has a queue; otherwise remove it."""
    if belongs and job.queue is not None:
        index[job.key] = job
    else:
        index.pop(job.key, None)


def _seen(signs: Mapping[str, int], hidden: bool) -> Mapping[str, int]:
    return signs if hidden else {**signs, "view_used": 1}


def _change(jobs: Table, queues: Table, old: Mapping[str, int], new: Mapping[str, int]) -> tuple[Deltas, Deltas] | None:
    signs = {name: new[name] - old[name] for name in new if new[name] != old[name]}
    return (Deltas(jobs, signs), Deltas(queues, signs)) if signs else None
