"""Which jobs want the same new nodes, and which of them gets those first."""

from __future__ import annotations

from typing import TYPE_CHECKING

from vcsched.cache.autoscaling.autoscaler import main_resource

if TYPE_CHECKING:
    from collections.abc import Iterator

    from vcsched.model.job import Job
    from vcsched.model.scale_up import ScaleUp
    from vcsched.model.task import Task


def precedence(job: Job, state: ScaleUp) -> tuple[bool, int, float, float, str]:
    """Return the sort key by which jobs get the nodes that arrive."""
    return not job.partially_bound, -job.priority, state.since, job.created, job.key


def rivals_of(state: ScaleUp, states: dict[Job, ScaleUp]) -> Iterator[tuple[Job, ScaleUp]]:
    """Yield the other jobs that ask for nodes which this one might use."""
    for other, theirs in states.items():
        if theirs is not state and (theirs.is_open or theirs.keeps_asking) and _compete(state.task, theirs.task):
            yield other, theirs


def may_inherit(state: ScaleUp, gangs: list[ScaleUp]) -> bool:
    """Return whether a job might use the nodes that were bought for one of these gangs."""
    return any(gang is not state and _compete(state.task, gang.task) for gang in gangs)


def could_use(task: Task | None, labels: dict[str, list[str]]) -> bool:
    """Return whether a pod's node selector does not contradict the labels of a pool."""
    selector = {} if task is None else task.form.spec.node_selector
    return all(value in labels.get(key, [value]) for key, value in selector.items())


def _compete(one: Task | None, other: Task | None) -> bool:
    if one is None or other is None or main_resource(one) != main_resource(other):
        return False
    if not could_use(one, {key: [value] for key, value in other.form.spec.node_selector.items()}):
        return False
    ours, theirs = one.request.types, other.request.types
    return ours is None or theirs is None or not (ours.scope and theirs.scope and ours.scope.isdisjoint(theirs.scope))
