"""Tracks recent pod failures, by node and by the pods' owner. Nothing is persisted, so a new leader starts afresh.

Users can cause most failures themselves. They control their programs, and also most reasons for which a kubelet rejects
a pod, such as sysctls, AppArmor profiles and NUMA alignment. So a node counts as faulty for such failures only if
several different jobs fail on it. A node is *paused*, which means set aside for a while, only for rejections that the
node itself must have caused.
"""

from typing import TYPE_CHECKING, Final

from vcsched.model.job_names import called
from vcsched.model.waiting.pause import NO_PAUSE, BackOff

if TYPE_CHECKING:
    from vcsched.kube.objects import Pod
    from vcsched.model.task import Task

MEMORY_S: Final = 3600.0
"""How long failures are kept after the last failure or back-off. A cordon or outage also drops a node's record."""
REPEATED: Final = 3
_BACK_OFF: Final = BackOff(300.0, 3600.0)
_ATTEMPT_S: Final = 60.0
_MOST_AVOIDED: Final = 16  # nodes for one owner

_DEVICE_ERROR: Final = "UnexpectedAdmissionError"
_BAD_REQUEST: Final = "maximum request size for shared resources"  # NVIDIA's device plugin, about time-sliced GPUs
_OUT_OF: Final = "OutOf"  # once, it is a race with another scheduler

Owner = tuple[str, str]


class NodeFailures:
    """The recent pod failures on one node.

    - `failed`: the jobs whose pods have failed here since a pod last succeeded. At most `REPEATED` are kept.
    - `unfit`: how many pods the kubelet rejected for lack of resources.
    - `barred`: the owners, such as Jobs, whose pods the kubelet has rejected in two separate attempts to start. Their
      pods no longer use the node.
    - `expires`: when this record is dropped.
    """

    def __init__(self) -> None:
        self.failed: set[str] = set()
        self.unfit = 0
        self.pause = NO_PAUSE
        self.expires = 0.0
        self.barred: set[Owner] = set()
        self._first_rejected: dict[Owner, float] = {}  # unix times

    def rejected(self, task: Task, reason: str, now: float, steady: float) -> None:
        """Record that the kubelet rejected a pod because of a problem of the node, and set the node aside for a while.

        If a pod of the same owner was rejected in an earlier attempt to start, the owner is also barred from the node.
        Pods that are rejected together count as one attempt.
        """
        first = self._first_rejected.setdefault(_owner(task), now)
        if task.created > first or now - first >= _ATTEMPT_S:
            self.barred.add(_owner(task))
        if not self.pause.lasts(steady):
            self.pause = _BACK_OFF.after(self.pause, reason, steady)


class PodFailures:
    """Tracks recent pod failures.

    - `of_node`: the failures on each node, by node name.
    - `of_owner[owner][node name]`: the monotonic time until which the owner's pods avoid that node.
    """

    def __init__(self) -> None:
        self.of_node: dict[str, NodeFailures] = {}
        self.of_owner: dict[Owner, dict[str, float]] = {}

    def failed(self, task: Task, pod: Pod, now: float, steady: float) -> None:
        """Record a pod's failure against its node and its owner. `pod` is the failed version; `task.pod` is the
        previous one.
        """
        reason, job, name = pod.status.reason, task.job, pod.spec.node_name
        is_rejected = bool(reason) and task.pod.status.phase != "Running"
        if reason == "DeadlineExceeded" or (not is_rejected and job is not None and not job.is_ready()):
            return  # after one rank has gone, the others fail wherever they run
        avoided = self.of_owner.setdefault(_owner(task), {})
        avoided[name] = steady + MEMORY_S
        if len(avoided) > _MOST_AVOIDED:
            del avoided[next(iter(avoided))]
        record = self.of_node.setdefault(name, NodeFailures())
        if len(record.failed) < REPEATED:
            record.failed.add("/".join(_owner(task)) if job is None else called(job))
        if is_rejected and task.came_unbound:
            is_unfit = reason.startswith(_OUT_OF)
            record.unfit += is_unfit
            is_broken = reason == _DEVICE_ERROR and _BAD_REQUEST not in pod.status.message
            if is_broken or (is_unfit and record.unfit >= REPEATED):
                record.rejected(task, reason, now, steady)
        if record.pause.lasts(steady) or not record.pause.times:  # programs do not prolong the memory of a rejection
            record.expires = max(steady, record.pause.until) + MEMORY_S

    def succeeded(self, task: Task) -> bool:
        """Record that a pod has succeeded, and clear the failures of its node. Return whether the node had any.

        A node that is set aside for rejecting pods stays set aside, because this pod may not have needed the faulty
        device.
        """
        self.of_owner.get(_owner(task), {}).pop(task.node_name, None)
        record = self.of_node.get(task.node_name)
        if record is None or not record.failed:
            return False
        record.failed, record.unfit = set(), 0
        return True

    def avoided_by(self, task: Task) -> frozenset[str]:
        return frozenset(self.of_owner.get(_owner(task), ()) if self.of_owner else ())

    def barring(self, task: Task, avoided: frozenset[str]) -> frozenset[str]:
        """Return the nodes among `avoided` that a pod must not use at all.

        These are the nodes that have rejected pods of the same owner in two attempts.
        """
        return frozenset([name for name in avoided if self._bars(name, _owner(task))])

    def _bars(self, name: str, owner: Owner) -> bool:
        return name in self.of_node and owner in self.of_node[name].barred

    def expire(self, steady: float) -> None:
        self.of_node = {name: record for name, record in self.of_node.items() if record.expires > steady}
        self.of_owner = {
            owner: left
            for owner, avoided in self.of_owner.items()
            if (left := {name: until for name, until in avoided.items() if until > steady or self._bars(name, owner)})
        }


def _owner(task: Task) -> Owner:
    """Return a key that is the same for a pod and for its retries.

    The key has the owner's name and not its uid, because a JobSet restarts by recreating its Jobs.
    """
    owners = task.pod.metadata.owner_references
    return task.namespace, owners[0].name if owners else task.job_key
