"""Whether each eviction was needed, fair and useful."""

from tests.week.clock import HOUR, MINUTE
from tests.week.judge.idle import reserved_nodes
from tests.week.judge.view import Amounts, View, gpus_by_team, occupied, released, without_nominated
from tests.week.objects import MODEL

EVICTED = "jobs evicted"
NEEDLESS = "needless: the preemptor fitted without it"
USELESS = "useless: the preemptor did not start in 5 minutes"
BESIDE_RESERVED = "the preemptor fitted on nodes reserved for others"
WITHIN_SHARE = "its team was within its GPU share"
IN_TURN = "it had evicted others within the hour"
PARTIAL = "a part of the gang was left"
FLAWS = NEEDLESS, USELESS, BESIDE_RESERVED, WITHIN_SHARE, IN_TURN, PARTIAL


class Evictions:
    def __init__(self, cluster, findings):
        self._cluster, self._findings = cluster, findings
        self._preempted_at = {}

    def judge(self, evicted, nominated):
        """Judge the pods that one session has evicted. The preemptors are the jobs whose pods it has nominated."""
        cluster, view = self._cluster, View(self._cluster)
        preemptors = {pod.job: pod.job.starts for pod in nominated if pod.job.pending}
        self._preempted_at |= dict.fromkeys(preemptors, view.now)
        free_soon = released(view.free, [pod for pod in view.bound if pod.is_terminating])
        earlier = [pod for job in view.waiting if job not in preemptors for pod in job.pending]
        free_soon = without_nominated(free_soon, earlier)
        held = view.held + gpus_by_team(evicted)
        reserved = reserved_nodes(cluster, [job for job in view.waiting if job not in preemptors])
        detail = f"for {', '.join(map(str, preemptors))}; GPUs held {dict(held)}"
        for victim in dict.fromkeys(pod.job for pod in evicted):
            free = occupied(free_soon, [pod for pod in evicted if pod.job is victim and pod in view.bound])
            is_needless = _all_fit(view, preemptors, free | dict.fromkeys(reserved, Amounts(0, 0, 0)))
            verdicts = {
                EVICTED: True,
                NEEDLESS: is_needless,
                BESIDE_RESERVED: not is_needless and _all_fit(view, preemptors, free),
                WITHIN_SHARE: victim.gpus and _is_within_shares(view, victim, evicted),
                IN_TURN: view.now - self._preempted_at.get(victim, 0) < HOUR,
                PARTIAL: victim.placed,
            }
            for kind in filter(verdicts.get, verdicts):
                self._findings.add("evictions", kind, 1, victim, detail)
            cluster.clock.after(5 * MINUTE, self._check_starts, victim, preemptors, detail)

    def _check_starts(self, victim, preemptors, detail):
        if any(job.starts == before and not job.state for job, before in preemptors.items()):
            self._findings.add("evictions", USELESS, 1, victim, detail)


def _is_within_shares(view, victim, evicted):
    """Return whether a victim's team was within its share of all GPUs, and of each type that the victim had."""
    model_of = {name: node["metadata"]["labels"].get(MODEL) for name, node in view.nodes.items()}
    pods = [pod for pod in view.bound if not pod.is_terminating] + evicted
    for models in set(model_of.values()), *({model_of[pod.node]} for pod in evicted if pod.job is victim):
        gpus = sum(view.size[node].gpus for node in view.in_service if model_of[node] in models)
        held = gpus_by_team(pod for pod in pods if model_of[pod.node] in models)[victim.team]
        if held > view.share(victim.team) * gpus / view.gpus:
            return False
    return True


def _all_fit(view, jobs, free):
    for job in jobs:
        barred = view.barred_nodes(job)
        if not (left := view.fit(job, {node: amounts for node, amounts in free.items() if node not in barred})):
            return False
        free = free | left
    return True
