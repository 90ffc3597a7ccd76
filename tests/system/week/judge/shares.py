"""Jobs that wait for a part of their team's share that other teams have borrowed."""

from collections import defaultdict

from tests.system.week.judge.findings import SAMPLE_H, Episodes
from tests.system.week.judge.view import gpus_by_team, released


class BorrowedShares:
    """A job is `owed` if it is within its team's share, and fits once other teams return what exceeds theirs.

    Further jobs are `owed of type` if that holds when the GPUs of their type are divided by weight too.
    """

    def __init__(self, cluster, findings):
        self._cluster, self._findings = cluster, findings
        self._episodes = {topic: Episodes(findings.hours[topic]) for topic in ("owed", "owed of type")}

    def sample(self, view):
        owed, of_type = [], []
        for job in view.waiting:
            if not job.gpus or view.held[job.team] + job.pending_gpus > view.share(job.team):
                continue
            if _needs_borrowed(view, job, view.in_service):
                owed.append(job)
            elif job.model and _needs_borrowed(view, job, [node for node in view.nodes if view.allows(job, node)]):
                of_type.append(job)
        self._add("owed", view, owed)
        self._add("owed of type", view, of_type)

    def _add(self, topic, view, jobs):
        oldest = {job.team: job for job in reversed(self._episodes[topic].sample(jobs))}
        for job in oldest.values():
            reason = self._cluster.why(job)
            told = "patience" if "would lose" in reason else "borrowers" if "borrowed" in reason else ""
            kind = f"the reason names {told or 'neither borrowers nor patience'}"
            self._findings.add(topic, kind, SAMPLE_H, job, f"GPUs held {dict(view.held)}: {reason}")


def _needs_borrowed(view, job, pool):
    """Return whether a job fits only without jobs that exceed their team's share of the nodes in `pool`.

    Jobs are taken node by node, and each team keeps its share. This is greedy, so it misses some cases.
    """
    part = sum(view.size[node].gpus for node in pool) / view.gpus
    held = gpus_by_team(pod for pod in view.bound if pod.node in pool and not pod.is_terminating)
    surplus = {team: held[team] - view.share(team) * part for team in view.queues}
    if surplus[job.team] + job.pending_gpus > 0 or view.fit(job, view.free):
        return False
    borrowers = defaultdict(list)
    for pod in view.bound:
        if surplus[pod.job.team] > 0 and view.allows(job, pod.node):
            borrowers[pod.node].append(pod.job)
    free, taken = view.free, set()
    for node, others in borrowers.items():
        if free[node].gpus + sum(other.gpus for other in others) < job.gpus:
            continue
        for other in others:
            if other not in taken and (gpus := other.gpus * len(other.placed)) <= surplus[other.team]:
                free = released(free, other.placed)
                surplus[other.team] -= gpus
                taken.add(other)
    return bool(view.fit(job, free))
