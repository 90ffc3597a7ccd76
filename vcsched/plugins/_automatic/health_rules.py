"""The filter and score that keep pods off bad nodes, and off nodes whose maintenance starts before the pods end."""

from math import inf
from typing import TYPE_CHECKING, Any, Final, override

import numpy as np

from vcsched.framework.plugin import UNRESOLVABLE, Ask, Node, Nodes, Plugin, Verdict, shared_by
from vcsched.model.health import REJECTS_PODS, Health
from vcsched.model.node import name_of
from vcsched.model.status import PIPELINED
from vcsched.policies.node_health.tracker import NodeHealth
from vcsched.search.rules import no_part

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.kube.objects import Pod

SET_ASIDE: Final = "node(s) were set aside"
DUE_FOR_MAINTENANCE: Final = "node(s) had maintenance planned before the pod would end"
BARRED: Final = "node(s) had rejected the pods of this job twice"
ON_TRIAL: Final = "node(s) had rejected pods lately and take one job at a time"

_FAULT: Final = float(2**20)  # outweighs all scores but that of a NodeShard
_DUE: Final = 100.0  # a bonus, so that pods which end in time leave the other nodes to those which do not
_INTERRUPTS: Final = float(2**16)  # outweighs packing, since a pod that does not end in time would be drained


class HealthRules(Plugin):
    """Keeps pods off unhealthy nodes. It runs before the configured plugins while `NodeHealth.is_active` is true."""

    name = "node-health"

    @override
    def open(self, ssn: Session) -> None:
        health = ssn.part(NodeHealth)
        self._on_trial = [node for node in health.marked.values() if _is_on_trial(node.health)]
        ssn.predicate.add(self, vector=self.refuse, reads="node")
        if self._on_trial:
            ssn.predicate.add(self, vector=self.refuse_second_job, reads="job")
        ssn.node_order.add(self, vector=self.score, reads="node")

    @override
    def close(self, ssn: Session) -> None:
        """Schedule a session for the next time at which the node health filter may give different answers.

        That may happen when:

        - a maintenance ends, or a node that was set aside is due to be tried again;
        - a maintenance comes too near for a job to finish in time;
        - a namespace's run-time estimates are trusted again.
        """
        health = ssn.part(NodeHealth)
        if not health.starts:
            return
        reopens = ssn.now + health.reopens_in_s(ssn.now, ssn.steady)
        if (at := min(reopens, health.next_change, ssn.cluster.lengths.next_credit_at() or inf)) < inf:
            ssn.wake_at(at)

    @shared_by(no_part)
    def refuse(self, ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
        health, end = nodes.attribute(_health), ask.shape.exposure.runs_into
        verdict.fail(health.where(lambda each: each and each.is_set_aside), SET_ASIDE, UNRESOLVABLE)
        verdict.fail(health.where(lambda each: each and each.is_due_by(end)), DUE_FOR_MAINTENANCE, UNRESOLVABLE)
        if barred := ask.shape.exposure.barred_from:
            is_faulty = health.where(lambda each: each and each.fault)  # a blocked job still has its old shape
            verdict.fail(is_faulty & nodes.attribute(name_of).where(barred.__contains__), BARRED, UNRESOLVABLE)

    def refuse_second_job(self, ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
        """Allow only one job at a time to start pods on a node that has recently rejected pods.

        The node is filtered out while it has another job's pod that the kubelet has not yet admitted. So if the node is
        still broken, it fails only one job. A terminating pod counts too. Otherwise `preempt` would expect an eviction
        to open the node.
        """
        is_busy = np.zeros(nodes.table.n, dtype=np.bool_)
        for node in self._on_trial:
            others = [task for task in node.tasks.values() if task.job is not None and task.job is not ask.job]
            is_busy[node.row] = any(task.status != PIPELINED and not _is_admitted(task.pod) for task in others)
        verdict.fail(is_busy[nodes.rows], ON_TRIAL)

    @shared_by(no_part)
    def score(self, ask: Ask, nodes: Nodes) -> Any:
        exposure = ask.shape.exposure
        if_due = _INTERRUPTS if exposure.may_outlast else -_DUE

        def penalty(health: Health | None) -> float:
            if health is None:
                return 0.0
            return _FAULT * bool(health.fault) + if_due * bool(health.maintenance)

        total = nodes.attribute(_health).map(penalty)
        if exposure.failed_on:
            total = total + 2 * _FAULT * nodes.attribute(name_of).where(exposure.failed_on.__contains__)
        return -total


def _is_on_trial(health: Health) -> bool:
    return health.fault == REJECTS_PODS and not health.is_set_aside


def _is_admitted(pod: Pod) -> bool:
    return pod.status.start_time is not None or pod.status.phase == "Running"


def _health(node: Node) -> Health:
    return node.health
