"""Rights: whether a task may preempt at all, and whom, before any plugin is asked (spec 04 §6)."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from vcsched.eviction.waiting.preemptors import pre_filters_have_seen
from vcsched.model import podflags
from vcsched.model.status import EVICTABLE, UNRESOLVABLE

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.search.rules import Ask

Right = Callable[["Task", "Task"], bool]
"""Whether a preemptor may take a victim."""


def may_preempt(ssn: Session, ask: Ask) -> bool:
    """Whether a task may preempt. In Volcano not while its nominated node would take it, whatever room
    there is, nor while victims of an earlier preemption are leaving there (§6.4); here such a node is simply
    found free. There no node takes a task that the pre-filters have not seen."""
    if ask.task.never_preempts:
        return False
    nominated = ask.task.nominated
    if not nominated or ssn.eviction_policy.preempt_spares:
        return True
    node = ssn.nodes.get(nominated)
    if node is None:
        return False
    reasons = ssn.search.reasons_at(ask, node.row, room=False)
    if not reasons and (not ssn.pre_predicate or pre_filters_have_seen(ssn, ask.task)):
        return False
    if any(code == UNRESOLVABLE for code, _ in reasons):
        return True
    mine = ask.task.pod.spec.priority or 0
    return not any((t.pod.spec.priority or 0) < mine and _is_leaving(t) for t in node.tasks.values())


def _may_go(preemptor: Task, victim: Task) -> bool:
    return victim.status in EVICTABLE and victim.preemptable and (victim.best_effort or not preemptor.best_effort)


def is_rival(preemptor: Task, victim: Task) -> bool:
    """Of another job in the same queue."""
    job, other = preemptor.job, victim.job
    if job is None or other is None or other is job or other.queue is not job.queue:
        return False
    return _may_go(preemptor, victim)


def is_sibling(preemptor: Task, victim: Task) -> bool:
    """Of the same job."""
    return victim.job is preemptor.job and _may_go(preemptor, victim)


def has_lower_sibling(preemptor: Task, job: Job) -> bool:
    """Whether its own job has a less important pod that may go."""
    return any(is_lower(task, preemptor) and is_sibling(preemptor, task) for task in job.tasks.values())


def _is_leaving(task: Task) -> bool:
    """Being deleted after a preemption."""
    return task.pod.metadata.deletion_timestamp is not None and podflags.makes_way(task.pod)


def is_lower(victim: Task, preemptor: Task) -> bool:
    """Whether a preemptor may ever take this one, whatever the tiers say: of its own job a lower task, of others
    tasks of lower jobs, unless the pod itself is of a higher class than its job."""
    job, other = preemptor.job, victim.job
    if job is None or other is None:
        return False
    if other is job:
        return victim.priority < preemptor.priority
    mine = max(job.priority, preemptor.pod.spec.priority or job.priority)
    return other.priority < job.priority and (victim.pod.spec.priority or other.priority) < mine
