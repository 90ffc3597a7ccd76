"""Warnings about a job on a cluster with a node autoscaler."""

from __future__ import annotations

from typing import TYPE_CHECKING

from vcsched.cache.autoscaling.autoscaler import removal_warning
from vcsched.model.status import EVICTABLE

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job

MOST_VALUES = 10


def scaling_warnings(cache: SchedulerCache, job: Job) -> list[str]:
    """Return which of a job's nodes are leaving, and the label for which it may have been refused."""
    names = {task.node_name for task in job.tasks.values() if task.status in EVICTABLE and not task.is_placeholder}
    found = [removal_warning(name) for name in sorted(names.intersection(cache.autoscaler.leaving))]
    state = job.scale_up
    if state is not None and state.cause and not state.has_pool and (doubt := unknown_label(cache, job)):
        found.append(doubt)
    return found


def unknown_label(cache: SchedulerCache, job: Job) -> str:
    """Return that a job depends on an autoscaler for a label that no node or pool is known to have, or ""."""
    tasks = job.pending.values() if cache.autoscaler.is_on else ()
    for key, value in sorted({pair for task in tasks for pair in task.pod.spec.node_selector.items()}):
        known = {node.labels[key] for node in cache.cluster_state.nodes_by_name.values() if key in node.labels}
        known.update(cache.autoscaler.found.labels.get(key, ()))
        if value not in known:
            others = f"; the known values are {', '.join(sorted(known)[:MOST_VALUES])}" if known else ""
            return f"the job starts only if the autoscaler adds nodes with {key}={value}{others}"
    return ""
