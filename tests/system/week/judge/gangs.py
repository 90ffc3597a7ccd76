"""Broken gangs: those that hold GPUs and cannot work, because a rank is missing."""

from collections import Counter

from tests.system.week.clock import MINUTE
from tests.system.week.judge.findings import SAMPLE_H, Episodes
from tests.system.week.judge.view import View
from tests.system.week.objects import UNREACHABLE

RELEASED = "released"
USELESS = "useless: neither it nor another job started in 11 minutes"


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


class Releases:
    """Evictions for no preemptor, which only a broken gang may suffer. Its Job may delay new pods by ten minutes."""

    def __init__(self, cluster, findings):
        self._cluster, self._findings = cluster, findings

    def judge(self, evicted):
        """Judge the releases among the pods that one session has ended, and return the other pods."""
        if not evicted:
            return []
        view = View(self._cluster)
        alive = [pod for pod in evicted if not (pod.job.force_delete and UNREACHABLE in view.taints[pod.node])]
        marked = [pod for pod in alive if pod.condition("vcsched.io/EvictedFor").get("reason") == "gang"]
        pods = Counter(pod.job for pod in marked if UNREACHABLE not in view.taints[pod.node])
        released = [job for job in pods if pods[job] < job.size and not job.placed]
        starts = {job: job.starts for job in view.jobs}
        for job in released:
            self._findings.add("releases", RELEASED, 1, job)
            freed = {pod.node: set(view.taints[pod.node]) for pod in marked if pod.job is job}
            self._cluster.clock.after(MINUTE, self._check_nodes, job, starts, freed)
        return [pod for pod in alive if pod.job not in released]

    def _check_nodes(self, released, starts, freed):
        """Expect a start, unless a freed node was lost during the handover, which no scheduler can foresee."""
        taints = View(self._cluster).taints
        if all(node in taints and before.issuperset(taints[node]) for node, before in freed.items()):
            self._cluster.clock.after(10 * MINUTE, self._check_starts, released, starts)

    def _check_starts(self, released, starts):
        if all(job.starts == before for job, before in starts.items()):
            self._findings.add("releases", USELESS, 1, released)


def _cause(view, job):
    if job.is_waiting:
        return f"the replacement waits: {view.causes(job)[0]}"
    if any(pod.node and UNREACHABLE in view.taints[pod.node] for pod in job.pods):
        return "a pod is on a dead node"
    return "the Job controller has not replaced a pod yet"
