"""Enforces `spec.allowedNamespaces` of Queues for jobs. Volcano reads it only for NamespaceQueues (spec 12).

A job that is denied its queue is detached, like one whose queue does not exist, so no action or plugin sees it. If some
of its pods have started, it stays attached, so that they are still charged and can be reclaimed; `Session.valid` then
keeps its other pods from starting. Jobs are judged when a session begins, so the order of events does not matter.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from vcsched.model.queue import ROOT

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue

Restrictions = dict[str, dict[str, frozenset[str]]]
"""For each restricted queue, the lists that apply to it, by the name of the queue that has the list."""


class QueueAccess:
    """Sets `Job.denial`. It caches the restrictions by queue until `ClusterState.global_version` changes."""

    def __init__(self, cache: SchedulerCache) -> None:
        self._cache = cache
        self._is_enforced = True
        self._version = -1
        self._restrictions: Restrictions = {}

    def configure(self, is_enforced: bool) -> None:
        """Turn the lists on or off. Detached jobs are touched, so that new plugins learn of those that come back."""
        self._is_enforced, self._version = is_enforced, -1
        state = self._cache.cluster_state
        for name in self._restrictions:
            state.touched.update(state.jobs_without_queue.get(name, {}))

    def refresh(self) -> None:
        """Judge the jobs that have changed, or all jobs if the restrictions have."""
        state = self._cache.cluster_state
        jobs = state.touched if self._restrictions else {}
        if self._version != state.global_version:
            self._version = state.global_version
            restrictions = _restrictions(state.queues) if self._is_enforced else {}
            if restrictions != self._restrictions:
                self._restrictions, jobs = restrictions, state.jobs
        for job in list(jobs.values()):
            if job.obj is not None or job.bare:
                self._judge(job)

    def _judge(self, job: Job) -> None:
        denial, accounting = self._denial(job), self._cache.accounting
        if not denial and not job.denial:
            return
        job.denial = denial
        is_kept_out = bool(denial) and job.is_all_pending()
        self._cache.groups.place_in_queue(job, job.queue_name, is_kept_out=is_kept_out)
        if is_kept_out and job.phase != "Completed":
            accounting.set_phase(job, "Pending")
            job.whole_with = 0
        accounting.touch(job)

    def _denial(self, job: Job) -> str:
        for name, allowed in self._restrictions.get(job.queue_name, {}).items():
            if job.namespace not in allowed:
                return (
                    f"namespace {job.namespace} may not use queue {job.queue_name}; "
                    f"use another queue, or add the namespace to spec.allowedNamespaces of Queue {name}"
                )
        return ""


def _restrictions(queues: Mapping[str, Queue]) -> Restrictions:
    """Collect the lists of each queue and of its ancestors. One that is empty or has `*` restricts nothing. That
    of the root is not inherited: it may have been written for NamespaceQueues, and would close the whole cluster."""
    lists: dict[str, frozenset[str]] = {}
    for name, queue in queues.items():
        if (allowed := queue.obj.spec.allowed_namespaces) and "*" not in allowed:
            lists[name] = frozenset(allowed)
    found: Restrictions = {}
    if not lists:
        return found
    for name in queues:
        above = name
        seen: set[str] = set() if name == ROOT else {ROOT}
        while above in queues and above not in seen:
            seen.add(above)
            if above in lists:
                found.setdefault(name, {})[above] = lists[above]
            above = queues[above].obj.spec.parent
    return found
