"""Spares the unnecessary victims of one or several jobs, before the evictions are committed.

The search for one task evicts no unnecessary pod. But a later task may evict a gang or a large pod, which frees enough
for an earlier task too. Each eviction is therefore undone in turn, and stays undone if all pipelined tasks still fit.
The tasks are first left on their nodes, and then also moved to other nodes.
"""

from itertools import combinations, islice
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np

from vcsched.actions.eviction.search.cost import priorities_of
from vcsched.actions.eviction.victims.gangs import partition_of, spare
from vcsched.actions.placement.fit import WithoutLeaving, fit_test, free_node, takes
from vcsched.columns.journal import EVICT, PIPELINE
from vcsched.columns.space import PODS
from vcsched.model.status import PIPELINED, RELEASING
from vcsched.search.slots import slots_in
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from collections.abc import Container

    from vcsched.columns.table import IntArray
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task

MOST_CORES: Final = 8
"""The most choices of pods that are tried, to let an elastic job keep its minimum instead of being evicted as a whole.
"""
MOST_REPACKED: Final = 16
"""The most pipelined tasks that are placed again from scratch in order to spare one victim."""


class _Pipelined(NamedTuple):
    task: Task
    node: Node
    after_eviction: bool


def reprieve_victims(ssn: Session, statement: Statement, action: str, entitled: Container[Job | None] = ()) -> bool:
    """Undo the evictions in `statement` that no pipelined task needs.

    Whole gangs are spared first, and then the pods with the highest priority. The jobs in `entitled` must also remain
    allowed to reclaim by their queues' shares.

    Return False if a pipelined task has lost its node in the process. The caller must then roll back the statement.
    That can happen because the task is pipelined again for each check, and its earlier choice of devices may not be
    found again.
    """
    while sum(op.kind == EVICT for op in statement.ops) > 1:
        if not _spare_in_place(ssn, statement, action, entitled):
            return False
        size = len(statement.ops)
        if not _spare_by_moving(ssn, statement, action, entitled):
            return False
        if len(statement.ops) == size:  # else a task may have left the node of a further victim
            break
    return True


def _spare_in_place(ssn: Session, statement: Statement, action: str, entitled: Container[Job | None]) -> bool:
    units, pipelined = _units(statement, action), _pipelined(statement)
    units, size = [unit for unit in units if _is_room_left(ssn, unit)], 1
    while units:  # each check pipelines all tasks again, so the batches grow while they succeed
        batch = [victim for unit in units[:size] for victim in unit]
        is_spared = _is_room_left(ssn, batch)
        if is_spared:
            for task, _ in batch:
                statement.spare(task)
            if displaced := _first_displaced(ssn, statement, pipelined, entitled):
                is_spared = False
                for task, reason in batch:
                    statement.evict(task, reason)
                if not all(_pipeline(statement, placement) for placement in displaced):
                    return False
        if is_spared or size == 1:
            del units[:size]
        size = 2 * size if is_spared else 1
    return True


def _spare_by_moving(ssn: Session, statement: Statement, action: str, entitled: Container[Job | None]) -> bool:
    """Spare more victims by moving pipelined tasks to other nodes. Tasks of a job with a topology are not moved.

    If an elastic job is evicted as a whole, also try to spare just enough of its pods for its minimum. Return False if
    a pipelined task has lost its node in the process.
    """
    units, pipelined = _units(statement, action), _pipelined(statement)
    cores = [core for unit in units if len(unit) > 1 for core in _minimums_to_spare(ssn, unit)]
    if len(units) < 2 and not cores:
        return True
    jobs = {each.task.job for each in pipelined}
    movable = {job for job in jobs if job is not None and ssn.topology.layout(job) is None}
    rows = _rows_with_slots(ssn, [each for each in pipelined if each.task.job in movable])
    for unit in units + cores if len(rows) else cores:
        nodes = {task.node for task, _ in unit} if len(rows) else set()
        moving = [each for each in pipelined if each.node in nodes and each.task.job in movable]
        if any(task.status != RELEASING for task, _ in unit):
            continue
        if not (moving or (unit in cores and _is_room_left(ssn, unit))):
            continue
        for attempt in [moving, *(_repackings(ssn, pipelined, movable) if moving else [])]:
            if _spare_with(ssn, statement, unit, attempt, rows, entitled):
                for op in statement.ops:
                    if op.kind == EVICT and op.task.job is unit[0][0].job:
                        op.reason = action  # its job no longer goes as a whole
                pipelined = _pipelined(statement)
                rows = _rows_with_slots(ssn, pipelined)
                break
            if not all(each.task.status == PIPELINED or _pipeline(statement, each) for each in pipelined):
                return False
    return True


def _repackings(ssn: Session, pipelined: list[_Pipelined], movable: set[Job]) -> list[list[_Pipelined]]:
    """Return a further set of pipelined tasks to move in order to spare a victim: all tasks of the `movable` jobs.

    The result is a list with that one set, sorted with the largest task first, because a small task may have taken the
    only node that fits a large one. Return [] if there are too many tasks, or if all have the same request.
    """
    tasks = [each for each in pipelined if each.task.job in movable]
    if len(tasks) > MOST_REPACKED or len({each.task.form.request for each in tasks}) < 2:
        return []
    total: list[float] = ssn.total.tolist()
    return [sorted(tasks, key=lambda each: -sum([n / (total[c] or 1.0) for c, n in each.task.form.request.items]))]


def _spare_with(
    ssn: Session,
    statement: Statement,
    unit: list[tuple[Task, str]],
    moving: list[_Pipelined],
    rows: IntArray,
    entitled: Container[Job | None],
) -> bool:
    """Try to spare the victims in `unit` by moving the pipelined tasks in `moving` to other nodes. Return whether that
    worked.

    `unit` has (victim, reason for its eviction) pairs, and `rows` the nodes that have room. On failure the victims stay
    evicted, and the caller must pipeline again the tasks that are no longer pipelined.
    """
    for placement in reversed(moving):
        statement.withdraw(placement.task)
    fits = _is_room_left(ssn, unit)
    for task, _ in unit:
        statement.spare(task)
    ssn.reservations.moved_jobs = {each.task.job for each in moving}
    try:
        has_moved = fits and _move(ssn, statement, moving, rows)
        if has_moved and not _first_displaced(ssn, statement, _pipelined(statement), entitled):
            return True
    finally:
        ssn.reservations.moved_jobs = set()
    for placement in moving:
        if placement.task.status == PIPELINED:
            statement.withdraw(placement.task)
    for task, reason in unit:
        statement.evict(task, reason)
    return False


def _minimums_to_spare(ssn: Session, gang: list[tuple[Task, str]]) -> list[list[tuple[Task, str]]]:
    """Return up to `MOST_CORES` choices of pods to spare from an elastic job that is evicted as a whole.

    Each choice has just enough pods for the job to keep its minimum. `gang` has (victim, reason for its eviction)
    pairs.
    """
    job = gang[0][0].job
    if job is None or job.is_indivisible() or job.role_minimum or job.policies or partition_of(ssn, gang[0][0]):
        return []
    missing = max(1, -spare(job))
    if missing >= len(gang):
        return []
    likeliest_first = sorted(gang, key=lambda victim: not _is_room_left(ssn, [victim]))
    return [list(core) for core in islice(combinations(likeliest_first, missing), MOST_CORES)]


def _rows_with_slots(ssn: Session, pipelined: list[_Pipelined]) -> IntArray:
    """Return the nodes to which one of these pipelined tasks could move, judged by the resources that will be idle
    there.
    """
    table = ssn.node_table
    has_slot = np.zeros(table.n, dtype=np.bool_)
    for task in {each.task.form: each.task for each in pipelined}.values():
        fits = slots_in(table.future[:, : table.n], task.form.request.items) > 0
        if fits.any():
            rows = ssn.search.openable(ssn.search.ask(task))
            has_slot[rows] |= fits[rows]
    return has_slot.nonzero()[0]


def _move(ssn: Session, statement: Statement, withdrawn: list[_Pipelined], rows: IntArray) -> bool:
    """Pipeline the `withdrawn` tasks again, on `rows` or on any node that one of them had. Return False if one finds no
    node.
    """
    rows = np.union1d(rows, [each.node.row for each in withdrawn])
    for placement in withdrawn:
        node = free_node(ssn, ssn.search.ask(placement.task), rows) or _beside_reserver(ssn, placement.task, withdrawn)
        if node is None or statement.pipeline(placement.task, node, after_eviction=True):
            return False
    return True


def _beside_reserver(ssn: Session, task: Task, moving: list[_Pipelined]) -> Node | None:
    """Return a node that fits the task, and is reserved for the job of another task in `moving`; or None.

    That reservation need not be respected, because its job gets all the nodes that it needs in the same statement.
    """
    for job in dict.fromkeys([each.task.job for each in moving]):
        if job is not None and job is not task.job and job.reserved is not None:
            for name in job.reserved.nodes:
                if (node := ssn.nodes.get(name)) is not None and takes(ssn, ssn.search.ask(task), node):
                    return node
    return None


def _pipelined(statement: Statement) -> list[_Pipelined]:
    return [_Pipelined(op.task, op.node, op.after_eviction) for op in statement.ops if op.kind == PIPELINE]


def _units(statement: Statement, action: str) -> list[list[tuple[Task, str]]]:
    """Return the victims of a statement as (pod, reason for its eviction) pairs, in groups that can only be spared
    together.

    A gang that is evicted as a whole is one group, and any other pod is a group by itself. The largest groups come
    first, and then the most important.
    """
    evictions = [op for op in statement.ops if op.kind == EVICT]
    whole = {op.task.job_key for op in evictions if op.reason != action}
    units: dict[str, list[tuple[Task, str]]] = {}
    for op in evictions:
        task = op.task
        units.setdefault(task.job_key if task.job_key in whole else task.uid, []).append((task, op.reason))
    return sorted(units.values(), key=lambda unit: (-len(unit), -priorities_of(unit[0][0])[0]))


def _is_room_left(ssn: Session, unit: list[tuple[Task, str]]) -> bool:
    """Return whether the victims in `unit` could stay without taking resources that pipelined tasks need."""
    cells = ssn.node_table.cells
    asked: dict[tuple[int, int], float] = {}
    for task, _ in unit:
        if task.node is not None and cells.pipelined[PODS][task.node.row] > 0:
            for column, amount in task.request.items:
                at = (column, task.node.row)
                asked[at] = asked.get(at, 0.0) + amount
    return all(cells.future[column][row] > amount - EPSILON for (column, row), amount in asked.items())


def _first_displaced(
    ssn: Session, statement: Statement, pipelined: list[_Pipelined], entitled: Container[Job | None]
) -> list[_Pipelined]:
    """Check that every pipelined task still fits its node and its queue, after victims have been spared.

    Each task is withdrawn from its node and pipelined again. Return [] if all tasks fit. Otherwise stop at the first
    task that does not fit, and return the tasks that are left withdrawn.
    """
    # Tasks that may share a claim are withdrawn together. Otherwise one of them would keep the claim's devices or
    # volumes allocated for the others.
    tied = [each for each in pipelined if any(kind.ties(each.task) for kind in each.task.held)]
    for group in [tied, *[[each] for each in pipelined if not tied or each not in tied]]:
        for placement in reversed(group):
            statement.withdraw(placement.task)
        for number, placement in enumerate(group):
            ask = ssn.search.ask(placement.task)
            assert ask.queue is not None
            with WithoutLeaving(ssn, placement.node, ask):
                fits = fit_test(ssn, ask, placement.node, ask.queue)()
            fits = fits and (ask.job not in entitled or ssn.preemptive(ask.queue, [ask.task]))
            if not (fits and _pipeline(statement, placement)):
                return group[number:]
    return []


def _pipeline(statement: Statement, placement: _Pipelined) -> bool:
    return not statement.pipeline(placement.task, placement.node, after_eviction=placement.after_eviction)
