"""Whether each eviction was needed, fair and useful."""

from dataclasses import replace

from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.judge.idle import reserved_nodes
from tests.system.week.judge.view import Amounts, View, gpus_by_team, occupied, released, without_nominated
from tests.system.week.objects import MODEL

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
        preemptors = list(dict.fromkeys(pod.job for pod in nominated if pod.job.pending))
        self._preempted_at |= dict.fromkeys(preemptors, view.now)
        free_soon = released(view.free, [pod for pod in view.bound if pod.is_terminating])
        earlier = [pod for job in view.waiting if job not in preemptors for pod in job.pending]
        free_soon = without_nominated(free_soon, earlier)
        held = view.held + gpus_by_team(evicted)
        reserved = reserved_nodes(cluster, [job for job in view.waiting if job not in preemptors])
        detail = f"for {', '.join(map(str, preemptors))}; GPUs held {dict(held)}"
        frozen, further = list(map(_frozen, preemptors)), _further_tasks(preemptors)
        vacated = {pod.node for pod in view.bound if pod.is_terminating}
        for victim in dict.fromkeys(pod.job for pod in evicted):
            free = occupied(free_soon, [pod for pod in evicted if pod.job is victim and pod in view.bound])
            need = view, victim, free, reserved, detail
            if further:
                cluster.clock.after(5 * MINUTE, self._judge_need_of_tasks, frozen, further, vacated, *need)
            else:
                self._judge_need(preemptors, *need)
            verdicts = {
                EVICTED: True,
                WITHIN_SHARE: victim.gpus and _is_within_shares(view, victim, evicted),
                IN_TURN: view.now - self._preempted_at.get(victim, 0) < HOUR,
                PARTIAL: victim.placed,
            }
            for kind in filter(verdicts.get, verdicts):
                self._findings.add("evictions", kind, 1, victim, detail)
            judge_usefulness(cluster.clock, self._findings, victim, preemptors, detail)

    def _judge_need_of_tasks(self, preemptors, further, vacated, view, *need):
        """Count a further task as a preemptor if it started within a minute on a node that pods were leaving."""
        started = [task for task in further if 0 < task.running_since <= view.now + MINUTE]
        self._judge_need(
            preemptors + [further[task] for task in started if task.placed[0].node in vacated], view, *need
        )

    def _judge_need(self, preemptors, view, victim, free, reserved, detail):
        if _all_fit(view, preemptors, free | dict.fromkeys(reserved, Amounts(0, 0, 0))):
            self._findings.add("evictions", NEEDLESS, 1, victim, detail)
        elif _all_fit(view, preemptors, free):
            self._findings.add("evictions", BESIDE_RESERVED, 1, victim, detail)


def judge_usefulness(clock, findings, victim, preemptors, detail):
    """Count an eviction as useless if one of its preemptors still waits five minutes from now."""
    starts = {job: job.starts for job in preemptors}

    def check():
        if any(job.starts == before and not job.state for job, before in starts.items()):
            findings.add("evictions", USELESS, 1, victim, detail)

    clock.after(5 * MINUTE, check)


def _further_tasks(preemptors):
    """Return the tasks of the preemptors' arrays that wait without a nomination, each with its frozen copy."""
    tasks = [task for job in preemptors for task in job.tasks if task.is_waiting and task not in preemptors]
    return {task: _frozen(task) for task in tasks if not task.pending[0].obj["status"].get("nominatedNodeName")}


def _frozen(job):
    """Return a copy of a job whose pods stay as they are now."""
    return replace(job, pods=[replace(pod) for pod in job.pods])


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
