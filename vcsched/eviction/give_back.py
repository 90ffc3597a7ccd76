"""The reprieve of a whole job's victims, before its evictions are committed.

The search for one task evicts no unnecessary pod. But a later task of the job may evict a gang or a large pod, and so
free resources where pods were evicted for an earlier task. Each eviction is therefore undone, to see whether all
pipelined tasks still fit: first on their nodes, and then on others.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.columns.journal import EVICT, PIPELINE
from vcsched.eviction.cost import priorities_of
from vcsched.model.status import PIPELINED
from vcsched.placement.fit import WithoutLeaving, fit_test, free_node
from vcsched.search.slots import slots_in
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.columns.table import IntArray
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.node import Node
    from vcsched.model.task import Task


class _Pipelined(NamedTuple):
    task: Task
    node: Node
    after_eviction: bool


def give_back_needless(ssn: Session, statement: Statement, action: str) -> bool:
    """Undo the evictions that no pipelined task needs: gangs first, then the pods with the highest priority.

    Returns False if a task has lost its node on the way, and the statement must be rolled back. A ledger chooses
    devices again each time a task is pipelined, and is not certain to find its earlier choice.
    """
    if sum(op.kind == EVICT for op in statement.ops) < 2:
        return True
    return _spare_in_place(ssn, statement, action) and _spare_by_moving(ssn, statement, action)


def _spare_in_place(ssn: Session, statement: Statement, action: str) -> bool:
    units, pipelined = _units(statement, action), _pipelined(statement)
    nodes = {placement.node.name for placement in pipelined}
    units, size = [unit for unit in units if _is_room_left(ssn, unit, nodes)], 1
    while units:  # each check pipelines all tasks again, so the batches grow while they succeed
        batch = [victim for unit in units[:size] for victim in unit]
        is_spared = _is_room_left(ssn, batch, nodes)
        if is_spared:
            for task, _ in batch:
                statement.spare(task)
            if displaced := _first_displaced(ssn, statement, pipelined):
                is_spared = False
                for task, reason in batch:
                    statement.evict(task, reason)
                if not all(_pipeline(statement, placement) for placement in displaced):
                    return False
        if is_spared or size == 1:
            del units[:size]
        size = 2 * size if is_spared else 1
    return True


def _spare_by_moving(ssn: Session, statement: Statement, action: str) -> bool:
    """Undo the evictions whose pipelined tasks also fit what is left on other nodes. The tasks of a job with a topology
    stay where the gang placer has put them."""
    units, pipelined = _units(statement, action), _pipelined(statement)
    job = pipelined[0].task.job if pipelined else None
    if len(units) < 2 or job is None or ssn.topology.layout(job) is not None:
        return True
    rows = _rows_with_slots(ssn, pipelined)
    for unit in units:
        if not len(rows):
            break
        nodes = {task.node for task, _ in unit}
        moving = [each for each in pipelined if each.node in nodes]
        if not moving:
            continue
        for placement in reversed(moving):
            statement.withdraw(placement.task)
        for task, _ in unit:
            statement.spare(task)
        if _move(ssn, statement, moving, rows) and not _first_displaced(ssn, statement, _pipelined(statement)):
            pipelined = _pipelined(statement)
            rows = _rows_with_slots(ssn, pipelined)
            continue
        for placement in moving:
            if placement.task.status == PIPELINED:
                statement.withdraw(placement.task)
        for task, reason in unit:
            statement.evict(task, reason)
        if not all(each.task.status == PIPELINED or _pipeline(statement, each) for each in pipelined):
            return False
    return True


def _rows_with_slots(ssn: Session, pipelined: list[_Pipelined]) -> IntArray:
    """Return the rows whose future idle resources would hold one of these tasks."""
    table = ssn.node_table
    has_slot = np.zeros(table.n, dtype=np.bool_)
    for task in {each.task.form: each.task for each in pipelined}.values():
        fits = slots_in(table.future[:, : table.n], task.form.request.items) > 0
        if fits.any():
            rows = ssn.search.openable(ssn.search.ask(task))
            has_slot[rows] |= fits[rows]
    return has_slot.nonzero()[0]


def _move(ssn: Session, statement: Statement, withdrawn: list[_Pipelined], rows: IntArray) -> bool:
    """Pipeline tasks on these rows or their former nodes. Returns False at the first one that finds no node."""
    rows = np.union1d(rows, [each.node.row for each in withdrawn])
    for placement in withdrawn:
        node = free_node(ssn, ssn.search.ask(placement.task), rows)
        if node is None or statement.pipeline(placement.task, node, after_eviction=True):
            return False
    return True


def _pipelined(statement: Statement) -> list[_Pipelined]:
    return [_Pipelined(op.task, op.node, op.after_eviction) for op in statement.ops if op.kind == PIPELINE]


def _units(statement: Statement, action: str) -> list[list[tuple[Task, str]]]:
    """Return the evicted pods with their reasons, grouped so that a gang that goes as a whole is one unit."""
    evictions = [op for op in statement.ops if op.kind == EVICT]
    whole = {op.task.job_key for op in evictions if op.reason != action}
    units: dict[str, list[tuple[Task, str]]] = {}
    for op in evictions:
        task = op.task
        units.setdefault(task.job_key if task.job_key in whole else task.uid, []).append((task, op.reason))
    return sorted(units.values(), key=lambda unit: (-len(unit), -priorities_of(unit[0][0])[0]))


def _is_room_left(ssn: Session, unit: list[tuple[Task, str]], nodes: set[str]) -> bool:
    """Return whether the nodes with pipelined tasks would also have the resources for these pods."""
    future = ssn.node_table.cells.future
    asked: dict[tuple[int, int], float] = {}
    for task, _ in unit:
        if task.node is not None and task.node.name in nodes:
            for column, amount in task.request.items:
                at = (column, task.node.row)
                asked[at] = asked.get(at, 0.0) + amount
    return all(future[column][row] > amount - EPSILON for (column, row), amount in asked.items())


def _first_displaced(ssn: Session, statement: Statement, pipelined: list[_Pipelined]) -> list[_Pipelined]:
    """Pipeline the tasks again, one after the other, until one no longer fits its node or its queue's limit. Returns
    the tasks that are left withdrawn. Those that may share a claim are withdrawn together, or each would keep its
    devices or volumes for the others."""
    tied = [each for each in pipelined if any(kind.ties(each.task) for kind in each.task.held)]
    for group in [tied, *[[each] for each in pipelined if not tied or each not in tied]]:
        for placement in reversed(group):
            statement.withdraw(placement.task)
        for number, placement in enumerate(group):
            ask = ssn.search.ask(placement.task)
            assert ask.queue is not None
            with WithoutLeaving(ssn, placement.node, ask):
                fits = fit_test(ssn, ask, placement.node, ask.queue)()
            if not (fits and _pipeline(statement, placement)):
                return group[number:]
    return []


def _pipeline(statement: Statement, placement: _Pipelined) -> bool:
    return not statement.pipeline(placement.task, placement.node, after_eviction=placement.after_eviction)
