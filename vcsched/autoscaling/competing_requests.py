"""Decides which jobs compete for the same new nodes, and in which order the jobs get them."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from vcsched.model.rules.node_affinity import rule_of
from vcsched.model.rules.selectors import IN
from vcsched.queues.demand import dearest_resource

if TYPE_CHECKING:
    from collections.abc import Iterator

    from vcsched.model.job import Job
    from vcsched.model.scale_up import ScaleUp
    from vcsched.model.task import Task

_ABSENT: Final[tuple[str | None]] = (None,)


def keeps_arrivals(job: Job) -> bool:
    """Return whether a job is a gang below its minimum. Only such jobs have their new nodes held for them."""
    return job.min_available > 1 and job.missing_pods() > 0


def precedence(job: Job, state: ScaleUp) -> tuple[bool, int, float, float, str]:
    """Return the sort key by which jobs get the nodes that arrive."""
    return not job.partially_bound, -job.priority, state.since, job.created, job.key


def rivals_of(state: ScaleUp, states: dict[Job, ScaleUp]) -> Iterator[tuple[Job, ScaleUp]]:
    """Yield the other jobs that ask for nodes which the job with this `state` might use."""
    for other, theirs in states.items():
        if theirs is not state and (theirs.is_open or theirs.keeps_asking) and compete(state.task, theirs.task):
            yield other, theirs


def is_behind_arrivals(state: ScaleUp, gangs: list[tuple[Job, ScaleUp]]) -> bool:
    """Return whether a job has no node on order yet, while one of `gangs` holds nodes that the job might use."""
    return not state.is_confirmed and any(
        theirs.fitting > 0 and theirs.awaits and compete(state.task, theirs.task) for _, theirs in gangs
    )


def new_turns(states: dict[Job, ScaleUp], at_maximum: list[Task], steady: float) -> list[Job]:
    """Return the jobs to judge again, in order: those that a capability blocked and that might get nodes, then those
    that the autoscaler refused but still ask; [] if either group is empty. `at_maximum` has pods with full pools."""
    resting = [(job, state, state.task) for job, state in states.items() if state.task and not state.is_open]
    refused = {job: task.form for job, state, task in resting if state.keeps_asking}
    denied = {job: task for job, state, task in resting if state.is_denied and not state.pause.lasts(steady)}
    hopeless = set(refused.values())
    for form, task in {task.form: task for task in denied.values()}.items():
        if any(compete(task, full) and rule_of(full.form).matches(form.spec.node_selector, "") for full in at_maximum):
            hopeless.add(form)
    promising = [job for job, task in denied.items() if task.form not in hopeless]
    return [*promising, *refused] if promising and refused else []


def could_use(task: Task | None, labels: dict[str, list[str]]) -> bool:
    """Return whether a pod's node selector and affinity do not contradict the labels of a pool."""
    return task is None or any(
        all(any(map(part.accepts, labels[part.key] or _ABSENT)) for part in parts if part.key in labels)
        for parts in rule_of(task.form).alternatives
    )


def compete(one: Task | None, other: Task | None) -> bool:
    """Return whether two pods might use the same new nodes."""
    if one is None or other is None or dearest_resource(one) != dearest_resource(other):
        return False
    pools = [{p.key: list(p.values) for p in parts if p.operator == IN} for parts in rule_of(other.form).alternatives]
    if not any(could_use(one, labels) for labels in pools):
        return False
    ours, theirs = one.request.types, other.request.types
    return ours is None or theirs is None or not (ours.scope and theirs.scope and ours.scope.isdisjoint(theirs.scope))
