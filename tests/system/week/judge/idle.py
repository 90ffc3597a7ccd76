"""GPUs that are idle beside jobs that fit the nodes and their queue's capability."""

from collections import Counter

from tests.system.week.judge.findings import SAMPLE_H

_HOLDERS = {"capability": "its capability stops", "fits": "fits"}


def reserved_nodes(cluster, jobs):
    """Return the job for which each node is reserved, according to `explain`."""
    reservations = {job: cluster.explain(job).reservation for job in jobs}
    return {node: job for job, reservation in reservations.items() if reservation for node in reservation.nodes}


class IdleGpus:
    """Counts what the jobs that fit at two samples in a row could take together. `explain` only labels the hours."""

    def __init__(self, cluster, findings):
        self._cluster, self._findings = cluster, findings
        self._fitted = []

    def sample(self, view):
        wanting = [job for job in view.waiting if job.gpus and not view.exceeds_protected_share(job)]
        fitting = [job for job in wanting if view.fit(job, view.free)]
        free, held, reserved = view.free, Counter(view.held), None
        for job in fitting:
            is_allowed = held[job.team] + job.pending_gpus <= view.capability(job.team)
            if job in self._fitted and is_allowed and (left := view.fit(job, free)):
                if reserved is None:
                    reserved = reserved_nodes(self._cluster, view.waiting)
                holders = [other for node, other in reserved.items() if left[node] != free[node] and other is not job]
                self._add(view, job, holders)
                free = left
                held[job.team] += job.pending_gpus
        self._fitted = fitting

    def _add(self, view, job, holders):
        detail = self._cluster.why(job)
        if "limit is held" in detail:
            kind = "capability reserved for another job"
        elif holders:
            kind = f"nodes reserved for a job that {_HOLDERS.get(view.causes(holders[0])[0], 'lacks resources')}"
            detail = f"reserved for {holders[0]}: {detail}"
        else:
            kind = "held for replacement or nominated pods" if "which waits for" in detail else "other"
        self._findings.add("idle", kind, job.pending_gpus * SAMPLE_H, job, detail)
