"""Whether a queue's limits would accept a gang after running pods have ended, found by a trial."""

from __future__ import annotations

from typing import TYPE_CHECKING

from vcsched.model.lengths import never_ends
from vcsched.model.status import ALLOCATED, BINDING, BOUND, PIPELINED, RUNNING
from vcsched.model.task import Request
from vcsched.placement.trial import Trial

if TYPE_CHECKING:
    from collections.abc import Sequence

    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task

_CHARGED = frozenset({ALLOCATED, BINDING, BOUND, PIPELINED, RUNNING})  # also where the pod's node has been deleted


def total_request(tasks: Sequence[Task]) -> dict[int, float]:
    """Return the sum of the tasks' requests, by resource column."""
    total: dict[int, float] = {}
    for task in tasks:
        for column, amount in task.request.items:
            total[column] = total.get(column, 0.0) + amount
    return total


def queue_would_allow(ssn: Session, queue: Queue, tasks: Sequence[Task]) -> bool:
    """Return whether the queue's limits would allow these pending tasks of one gang after the pods of other jobs have
    ended. Pods that never end stay charged."""
    total, capability = total_request(tasks), ssn.queue_table.cells.capability
    probe, request = tasks[0], Request(tuple(total.items()), {}, False, 0.0, 0.0)
    is_over = any(amount > capability[column][queue.row] for column, amount in total.items())
    if is_over and (ssn.diagnoser.capabilities.are_enforced or ssn.limited):
        # Over the capability, draining cannot help. Whether it is enforced is for the plugins to say.
        return _allows(ssn, queue, probe, request)
    trial = Trial(ssn)
    try:
        drained: set[Queue] = set()
        sources = [queue]
        while sources:
            for source in sources:
                drained.add(source)
                for job in source.jobs.values():
                    if job is probe.job or job.is_all_pending():
                        continue
                    if _allows(ssn, queue, probe, request):
                        return True
                    for task in job.tasks.values():
                        if task.status in _CHARGED and not never_ends(task):
                            trial.remove(task)
            sources = [other for other in _limiting_queues(ssn, queue, probe, request) if other not in drained]
        return _allows(ssn, queue, probe, request)
    finally:
        trial.close()


def pods_to_evict(
    ssn: Session, queue: Queue, tasks: Sequence[Task], needed: list[Task], others: list[Task]
) -> list[Task]:
    """Return `needed` and as few of `others` as must end with them for the queue's limits to allow these pending tasks
    of one gang. Returns nothing if even all of them are not enough."""
    probe, request = tasks[0], Request(tuple(total_request(tasks).items()), {}, False, 0.0, 0.0)
    victims = list(needed)
    trial = Trial(ssn)
    try:
        for task in needed:
            trial.remove(task)
        for task in others:
            if _allows(ssn, queue, probe, request):
                break
            if task.job is not None and task.job.queue is queue:
                trial.remove(task)
                victims.append(task)
        return victims if _allows(ssn, queue, probe, request) else []
    finally:
        trial.close()


def _allows(ssn: Session, queue: Queue, probe: Task, request: Request) -> bool:
    """Return whether the queue could hold the task `probe` if it had this request."""
    own, probe.request = probe.request, request
    try:
        return ssn.allocatable(queue, probe)
    finally:
        probe.request = own


def _limiting_queues(ssn: Session, queue: Queue, probe: Task, request: Request) -> list[Queue]:
    """Return the queues whose pods count against a limit that refuses this request, such as that of a parent queue."""
    own, probe.request = probe.request, request
    try:
        return list({other: None for limit in ssn.reclaimable.limits(queue, probe) for other in limit.queues})
    finally:
        probe.request = own
