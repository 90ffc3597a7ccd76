"""Interprets an autoscaler's events about single pods (node ordered, or refused) for the pods' job."""

from __future__ import annotations

import re
from math import inf
from typing import TYPE_CHECKING, Final

from vcsched.autoscaling.competing_requests import could_use
from vcsched.autoscaling.node_pools import pools_for
from vcsched.kube.keys import KARPENTER_MISMATCHES
from vcsched.model.waiting import codes
from vcsched.queues.demand import dearest_resource

if TYPE_CHECKING:
    from vcsched.autoscaling.shortfall import Shortfall
    from vcsched.framework.session import Session
    from vcsched.kube.link import NodePool
    from vcsched.model.job import Job
    from vcsched.model.scale_up import ScaleUp
    from vcsched.model.task import Task

_AT_LIMIT: Final = codes.as_reason(codes.LIMIT)
_POOL: Final = re.compile(r"NodePool=([\w.-]+)")
_BACKS_OFF: Final = "in backoff after failed scale-up"  # the Cluster Autoscaler's refusal if machines did not come
SETTLE_S: Final = 3.0
"""The events of one decision come in any order, so a refusal counts only after this time."""


class Answers:
    """Summary of the autoscaler's new events about a job's pods. `refusal` is the text of a refusal that leaves the job
    too few nodes, or "". `refused_at` is the unix time of the first refusal, and `ordered_at` that of the last node
    order. `is_for_main` is set unless a refused pod has another request than `Shortfall.task`."""

    def __init__(self, ssn: Session, job: Job, state: ScaleUp, shortfall: Shortfall) -> None:
        autoscaler, main = ssn.cache.autoscaler, dearest_resource(shortfall.task)
        pods = {pod: task for pod, task in autoscaler.request_pods.of(job).items() if task.node is None}
        if not shortfall.is_steered:
            pods |= {(task.namespace, task.uid): task for task in job.pending.values() if _asks(task)}
        self.has_purchase, self.is_for_main = False, True
        self.refusal, self.refused_at, self.latest_at = "", inf, state.answered_at
        self.refused = 0  # pods
        self.ordered_at = -inf
        for pod, task in pods.items():
            answer = autoscaler.answers.get(pod)
            if answer is None or answer.at <= state.answered_at:
                continue
            self.latest_at = max(self.latest_at, answer.at)
            if answer.is_purchase:
                self.has_purchase = self.has_purchase or dearest_resource(task) == main
                self.ordered_at = max(self.ordered_at, answer.at)
            else:
                self.refused += 1
                self.refusal = self.refusal or _relevant(answer.text, task, state, autoscaler.found.pools) or "no"
                self.refused_at = min(self.refused_at, answer.at)
                self.is_for_main = self.is_for_main and task.request is shortfall.task.request
        if (self.has_purchase or state.is_confirmed) and len(pods) - self.refused >= len(shortfall.needed):
            self.refusal = ""  # only pods above its minimum get no node
        self.is_temporary = _BACKS_OFF in self.refusal


def has_silent_order(ssn: Session, state: ScaleUp) -> bool:
    """Return whether a suitable pool began to boot a node since a job asked again with `has_new_chance`. Such a node
    counts as ordered for the job, because Karpenter reports no second purchase for a pod within two minutes."""
    if not state.has_new_chance or state.task is None:
        return False
    booting = ssn.cache.autoscaler.pools_booting_since(state.asked_at)
    return bool(booting) and any(pool.name in booting for pool in pools_for(ssn.cache, state.task))


def _relevant(text: str, task: Task, state: ScaleUp, pools: tuple[NodePool, ...]) -> str:
    """Return the refusal `text` without the parts about NodePools that the pod cannot use; Karpenter names every full
    pool. If some pool is known to suit the pod, also drop the mismatch messages, which concern other pools."""
    others = {pool.name for pool in pools if not could_use(task, pool.labels)}
    causes = [cause for cause in text.split("; ") if others.isdisjoint(_POOL.findall(cause))]
    for mismatch in KARPENTER_MISMATCHES if state.has_pool else ():
        causes = [cause for cause in causes if not cause.startswith(mismatch)] or causes
    return "; ".join(causes) or text


def _asks(task: Task) -> bool:
    return not (task.is_placeholder or task.gated) and (task.marked is None or task.marked.reason != _AT_LIMIT)
