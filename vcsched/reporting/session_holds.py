"""Records as holds the resources that a session keeps for pods that are not bound yet.

These are pipelined pods and the rest of their gangs, replacements of lost pods, pods of a later stage, and pods whose
binds wait for volumes or devices.
"""

from functools import partial
from math import inf
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.columns.journal import ALLOCATE, OPEN, PIPELINE, UNDONE
from vcsched.model import podflags
from vcsched.model.node import Node
from vcsched.model.status import RELEASING
from vcsched.model.task import Task
from vcsched.model.waiting.hold import Hold

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.framework.session import Session
    from vcsched.model.job import Job


class _Place(NamedTuple):
    task: Task
    node: Node
    is_pipelined: bool


def report_placements(cache: SchedulerCache, ssn: Session) -> list[Task]:
    """Record a session's unbound placements as holds, and return their tasks. Call this after the actions have run, and
    before the open statements are undone."""
    places = [
        _Place(op.task, op.node, op.kind == PIPELINE)
        for op in ssn.journal
        if op.node is not None
        and ((op.kind == ALLOCATE and op.state == OPEN) or (op.kind == PIPELINE and op.state != UNDONE))
    ]
    binds = cache.binder.held_binds.tasks() + cache.placeholders.held()
    places += [_Place(task, task.node, False) for task in binds if task.node is not None]
    by_job: dict[Job, list[_Place]] = {}
    for place in places:
        if place.task.job is not None:
            by_job.setdefault(place.task.job, []).append(place)
    cache.withheld.report(partial(_holds, cache, by_job, set(cache.successors.expected)))
    return [place.task for place in places]


def _holds(cache: SchedulerCache, by_job: dict[Job, list[_Place]], replacing: set[Job]) -> list[Hold]:
    """Return a `Hold` on the idle resources that each job's unbound pods take. `by_job` has these pods with their
    nodes.

    For a pipelined pod, the resources that terminating pods will free are not idle yet, and are left out. `replacing`
    has the jobs that wait for replacement pods.
    """
    holds, releasing = [], cache.cluster_state.nodes.releasing.copy()
    for job, places in by_job.items():
        amounts = np.zeros((len(places), len(releasing)))
        for index, (task, node, is_pipelined) in enumerate(places):
            for column, amount in task.request.items:
                freed = min(amount, float(releasing[column, node.row])) if is_pipelined else 0.0
                releasing[column, node.row] -= freed
                amounts[index, column] = amount - freed
        with cache.cluster_state.object_faults.isolate(job):
            awaited, until = _awaited(cache, job, places, is_replacing=job in replacing)
            rows = tuple([each.node.row for each in places])
            holds.append(Hold(job, f"which waits for {awaited}", until, rows, amounts, awaited=awaited))
    return holds


def _awaited(cache: SchedulerCache, job: Job, places: list[_Place], *, is_replacing: bool) -> tuple[str, float]:
    """Return what a job waits for while nodes are held for it, and the unix time at which the wait should end."""
    now, steady = cache.clock(), cache.steady()
    if is_replacing:
        return "replacement pods", now + cache.cluster_state.replacing.get(job, inf) - steady
    if (deadline := cache.binder.held_binds.deadline(job.key)) is not None:
        kinds = ["volumes"] if any(place.task.volume_claims for place in places) else []
        kinds += ["devices"] if not kinds or any(place.task.devices is not None for place in places) else []
        return " or ".join(kinds), now + deadline - steady
    if all(place.task.is_placeholder and not place.is_pipelined for place in places):
        return "its operator to create more pods", cache.placeholders.awaited(job)[1]
    nodes = {place.node for place in places if place.is_pipelined}
    leaving = [task for node in nodes for task in node.tasks.values() if task.status == RELEASING and not task.lingers]
    return "pods to terminate", now + max([podflags.ends_in_s(task.pod, now) for task in leaving], default=inf)
