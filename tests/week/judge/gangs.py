"""Broken gangs: those that hold GPUs and cannot work, because a rank is missing."""

from tests.week.judge.findings import SAMPLE_H, Episodes
from tests.week.objects import UNREACHABLE


class BrokenGangs:
    def __init__(self, cluster, findings):
        self._cluster, self._findings = cluster, findings
        self._episodes = Episodes(findings.hours["broken"])

    def sample(self, view):
        alive = {job: sum(UNREACHABLE not in view.taints[pod.node] for pod in job.placed) for job in view.jobs}
        broken = [job for job in view.jobs if 0 < alive[job] < job.size]
        self._episodes.sample(broken)
        for job in broken:
            gpu_hours = alive[job] * job.gpus * SAMPLE_H
            self._findings.add("broken", _cause(view, job), gpu_hours, job, self._cluster.why(job))


def _cause(view, job):
    if job.is_waiting:
        return f"the replacement waits: {view.causes(job)[0]}"
    if any(pod.node and UNREACHABLE in view.taints[pod.node] for pod in job.pods):
        return "a pod is on a dead node"
    return "the Job controller has not replaced a pod yet"
