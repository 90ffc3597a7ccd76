"""Asks an autoscaler for new nodes when a gang runs on nodes that are marked for removal.

The request is made before the gang loses its pods, so that their replacements need not wait for a node to boot.
"""

from typing import TYPE_CHECKING, Final, NamedTuple

from vcsched.autoscaling.shortfall import requests_in_place
from vcsched.cache.gangs.job_states import STOPPED, state_of
from vcsched.kube.keys import DO_NOT_DISRUPT, KARPENTER_POOL
from vcsched.model import readiness
from vcsched.model.status import HOLDING, RELEASING
from vcsched.policies.autoscaler.autoscaler import Autoscaler, removal_warning
from vcsched.policies.autoscaler.request_pods import NodeRequest

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task

_PURPOSE: Final = "replacement"


class _Rank(NamedTuple):
    request: NodeRequest
    until: float  # Karpenter may keep an expired node marked for days


class Replacements:
    """Keeps a request pod, which makes an autoscaler add a node, for each gang pod whose node is marked for removal.

    A request ends when the pod's replacement exists, or after `node_wait_s`.
    """

    def __init__(self) -> None:
        self._ranks: dict[Job, dict[str, _Rank]] = {}  # by uid

    def update(self, ssn: Session) -> None:
        endangered: dict[Job, dict[str, Task]] = {}
        for node in ssn.part(Autoscaler).leaving.values():
            for task in node.tasks.values():
                if task.job is not None and task.job.min_available > 1 and _needs_request(task, node):
                    endangered.setdefault(task.job, {})[task.uid] = task
        for job in dict.fromkeys([*self._ranks, *endangered]):
            ranks = self._current(ssn, job, self._ranks.pop(job, {}), endangered.get(job, {}))
            if ranks:
                self._ranks[job] = ranks
            wanted = [rank.request for rank in ranks.values() if rank.until > ssn.steady]
            ssn.part(Autoscaler).request_pods.want(job, wanted, _PURPOSE)

    def _current(self, ssn: Session, job: Job, known: dict[str, _Rank], there: dict[str, Task]) -> dict[str, _Rank]:
        if not (ssn.part(Autoscaler).is_on and job.attached) or state_of(ssn.cluster_state, job) in STOPPED:
            return {}
        if new := [task for uid, task in there.items() if uid not in known]:
            until = ssn.steady + ssn.options.node_wait_s
            for each in requests_in_place(ssn, job, new):
                known[each.task.uid] = _Rank(each, until)
            for node in sorted({task.node_name for task in new if task.uid in known}):
                ssn.event(job, "Warning", "NodeLeaving", f"{removal_warning(node)}. Another node is requested")
        running = {uid: rank for uid, rank in known.items() if uid in there and there[uid].status != RELEASING}
        lost = [(uid, rank) for uid, rank in known.items() if uid not in running]
        return running | dict(lost[: max(0, job.min_available - readiness.valid(job.counts))])


def _needs_request(task: Task, node: Node) -> bool:
    """Return whether vcsched must ask for a new node for a pod whose node is marked for removal.

    It need not if Karpenter will move the pod: Karpenter itself buys nodes for pods without its do-not-disrupt
    annotation.
    """
    is_moved = KARPENTER_POOL in node.labels and task.pod.metadata.annotations.get(DO_NOT_DISRUPT) != "true"
    return (task.status in HOLDING or task.status == RELEASING) and not (task.is_placeholder or is_moved)
