"""Whether each preemption and each reclaim in a tree of queues was fair and useful."""

from tests.system.week.clock import HOUR
from tests.system.week.judge.evictions import IN_TURN, USELESS, judge_usefulness
from tests.system.week.judge.manifests import quantities
from tests.system.week.judge.snapshot import Snapshot
from tests.system.week.objects import EVICTED_FOR, GPU, MODEL

PREEMPTED, RECLAIMED, RELEASED = "jobs preempted", "jobs reclaimed", "broken gangs released"
NOT_OUTRANKED = "preempted for no higher priority"
WITHIN_DESERVED = "reclaimed within its deserved amounts"
SERVICE = "it was a server or a notebook"
FLAWS = NOT_OUTRANKED, WITHIN_DESERVED, SERVICE, USELESS, IN_TURN

_BY_ACTION = {
    "preempt": PREEMPTED,
    "gangpreempt": PREEMPTED,
    "reclaim": RECLAIMED,
    "gangreclaim": RECLAIMED,
    "gang": RELEASED,
}


class Evictions:
    def __init__(self, cluster, findings):
        self._cluster, self._findings = cluster, findings
        self._preempted_at = {}
        self._ended_runs = set()  # (job, its number of starts); a gang's pods may be evicted in several sessions

    def judge(self, evicted, nominated):
        """Judge the pods that one session has evicted. The preemptors are the jobs whose pods it has nominated."""
        clock = self._cluster.clock
        snapshot, preemptors = Snapshot(self._cluster.api, clock.now), dict.fromkeys(pod.job for pod in nominated)
        for pod in evicted:  # the snapshot shows the queues as they were before
            snapshot.add(snapshot.needs_of(pod.obj), pod.node)
        detail = f"for {', '.join(map(str, preemptors))}"
        for victim, pod in {pod.job: pod for pod in evicted}.items():
            if (victim, victim.starts) in self._ended_runs:
                continue
            self._ended_runs.add((victim, victim.starts))
            kind = _BY_ACTION[pod.condition(EVICTED_FOR)["reason"]]
            priorities = [_priority(each) for each in nominated if each.job.team == victim.team]
            verdicts = {
                kind: True,
                NOT_OUTRANKED: kind == PREEMPTED and not any(each > _priority(pod) for each in priorities),
                WITHIN_DESERVED: kind == RECLAIMED and _is_within_deserved(snapshot, pod),
                SERVICE: victim.kind in ("ReplicaSet", "StatefulSet"),
                IN_TURN: clock.now - self._preempted_at.get(victim, 0) < HOUR,
            }
            for found in filter(verdicts.get, verdicts):
                self._findings.add("evictions", found, 1, victim, detail)
            judge_usefulness(clock, self._findings, victim, preemptors, detail)
        self._preempted_at |= dict.fromkeys(preemptors, clock.now)


def _priority(pod):
    return pod.obj["spec"]["priority"]


def _is_within_deserved(snapshot, pod):
    """Return whether the queue of a pod with GPUs holds at most what it deserves of their type, and of all GPUs."""
    deserved, held = quantities(snapshot.queues[pod.job.team]["spec"]["deserved"]), snapshot.held[pod.job.team]
    model = snapshot.nodes[pod.node]["metadata"]["labels"].get(MODEL)
    return bool(pod.job.gpus) and all(held[name] <= deserved.get(name, 0) for name in (GPU, f"{GPU}:{model}"))
