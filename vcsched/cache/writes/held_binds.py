"""Binds that wait for work at the API server, such as the provisioning of volumes or the allocation of devices.

That work is done between sessions, so a pod whose storage takes a minute delays no other job. No pod of a gang is bound
until the gang's whole minimum can be bound. If that turns out to be impossible, all pods of the gang become pending
again, with the reason (spec 06 §2.15, "PreBind"; spec 02 §14).
"""

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING

from vcsched.cache.writes.pre_bind import DONE, NOT_YET, TIMED_OUT, WRITING, PreBindFailure, PreBindStep
from vcsched.model import readiness
from vcsched.model.rules.node_affinity import rule_of
from vcsched.model.rules.taints import tolerates_unschedulable, untolerated
from vcsched.model.status import BINDING

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.cache.writes.outbox import Outbox
    from vcsched.cache.writes.status_writer import StatusWriter
    from vcsched.kube.link import Bind
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task


class HeldBind:
    """A pod's bind that waits for volumes or devices. `since` is the steady time at which the wait began."""

    __slots__ = ("is_nominated", "message", "node", "node_obj", "since", "task")

    def __init__(self, task: Task, node: Node, message: Bind, since: float) -> None:
        self.task = task
        self.node = node
        self.node_obj = node.obj  # the version that passed the filters
        self.is_nominated = False
        self.message = message
        self.since = since


class HeldBinds:
    """Delays the binds of a gang until work such as volume provisioning is done for enough pods to reach its minimum.

    Each kind of work is a `PreBindStep`.

    - `failed(task, failure)`: the callback that cancels a bind. `failure` is None if only other pods of the gang
      failed.

    Each waiting pod is nominated to its node. The bind is cancelled if the node stops being suitable.
    """

    def __init__(
        self,
        outbox: Outbox,
        cluster_state: ClusterState,
        status_writer: StatusWriter,
        steady: Callable[[], float],
        failed: Callable[[Task, PreBindFailure | None], None],
        send: Callable[[Task, Node, Bind], None],
    ) -> None:
        self._send = send
        self._outbox = outbox
        self._cluster_state = cluster_state
        self._status_writer = status_writer
        self._nodes_version = -1
        self._steady = steady
        self._failed = failed
        self._held: dict[str, dict[str, HeldBind]] = {}  # by key of the job and uid of the pod
        self.steps: list[PreBindStep] = []  # in the order in which they are reported
        self._moved: set[str] = set()  # jobs whose state may have changed
        self.times: list[tuple[float, float]] = []  # how long a bind waited, and when its pod was made, for the metrics

    def __bool__(self) -> bool:
        return bool(self._held)

    def takes(self, task: Task) -> bool:
        """Return whether a pod's bind must be held, because a pre-bind step has work for the pod or for its gang."""
        if task.job_key in self._held:
            return True
        for step in self.steps:  # noqa: SIM110 (asked for every bind: a loop costs half of any())
            if step.takes(task):
                return True
        return False

    @property
    def timeout_s(self) -> float:
        """How long a bind is held at most."""
        return max([step.timeout_s() for step in self.steps], default=0.0)

    def longest_wait_s(self, task: Task) -> float:
        """Return for how many seconds at most a pod's bind may wait for pre-bind steps, such as volume provisioning."""
        return max([step.timeout_s() for step in self.steps if step.takes(task)], default=0.0)

    def jobs(self) -> Iterable[str]:
        """Keys of the jobs whose binds are held."""
        return self._held

    def tasks(self) -> list[Task]:
        """Return the pods whose binds are held."""
        return [each.task for held in self._held.values() for each in held.values()]

    def deadline(self, job: str) -> float | None:
        """Return the steady time at which the first held bind of a job times out, or None if it has none."""
        held = self._held.get(job)
        return next(iter(held.values())).since + self.timeout_s if held else None

    def told(self, job: str) -> str:
        """Return a message for users about what a job's held binds wait for, or "". `job` is the job's key."""
        held = list(self._held.get(job, {}).values())
        for step in self.steps:
            if waiting := [(each, what) for each in held if (what := step.awaited(each.task))]:
                first, what = waiting[0]
                text = f"{len(held)} pods have their nodes; {len(waiting)} wait for {step.subject}"
                return f"{text}: {what} for node {first.node.name} since {round(self._steady() - first.since)} s"
        return ""

    def hold(self, task: Task, node: Node, message: Bind) -> None:
        """Delay a pod's bind, and begin all pre-bind steps for the pod."""
        self._held.setdefault(task.job_key, {})[task.uid] = HeldBind(task, node, message, self._steady())
        self._moved.add(task.job_key)
        for step in self.steps:
            step.begin(task, node)

    def moved(self, task: Task) -> None:
        """Note that a pre-bind step may have finished or failed for this pod, so that `advance` checks it."""
        if task.job_key in self._held:
            self._moved.add(task.job_key)

    def answered(self, task: Task, failure: PreBindFailure | None) -> None:
        """Note the result of a write that a pre-bind step sent for a pod. On a `failure`, cancel the pod's held bind at
        once.
        """
        held = self._held.get(task.job_key, {}).get(task.uid)
        if held is not None:
            self._moved.add(task.job_key)
            if failure is not None:
                self._fail(held, failure)

    def forget(self, task: Task, *, has_failed: bool = False) -> None:
        """Drop a pod's held bind and end its pre-bind steps, once it is bound, gone or no longer to be bound."""
        for step in self.steps:
            step.end(task, has_failed=has_failed)
        held = self._held.get(task.job_key)
        if held is not None and held.pop(task.uid, None) is not None:
            self._moved.add(task.job_key)
            if not held:
                del self._held[task.job_key]

    def apply_in_simulation(self) -> None:
        """Send all held binds as if their volumes existed.

        For trials and replays, where nothing provisions volumes. The volumes that were chosen for claims stay assigned
        to them.
        """
        held, self._held = self._held, {}
        for gang in held.values():
            for each in gang.values():
                self._outbox.send(each.message)

    # ------------------------------------------------------------------ progress

    def advance(self) -> None:
        """Send the held binds whose pre-bind steps are done, and cancel those that have failed or timed out."""
        for step in self.steps:
            self._moved.update(step.advance())
        if not self._held:
            self._moved.clear()
            return
        overdue = self._steady() - self.timeout_s
        if self._nodes_version != self._cluster_state.node_log.position:
            self._nodes_version = self._cluster_state.node_log.position
            self._moved.update(self._held)
        for key, held in list(self._held.items()):
            if next(iter(held.values())).since < overdue:
                self._moved.add(key)
        moved, self._moved = self._moved, set()
        for key in moved:
            if key in self._held:
                self._advance_or_fail(list(self._held[key].values()), overdue)

    def _advance_or_fail(self, gang: list[HeldBind], overdue: float) -> None:
        """Send or cancel a gang's held binds, as their pre-bind steps require.

        Binds held since before `overdue` time out. If that raises an exception, the job is stopped. Its remaining binds
        are then cancelled, so that it keeps no nodes.
        """
        faults, first = self._cluster_state.object_faults, gang[0].task
        with faults.isolate_pod(first):
            self._advance(gang, overdue)
            return
        for held in gang:
            with faults.isolate_pod(held.task):
                if held.task.status == BINDING:
                    self._fail(held, None)

    def _advance(self, gang: list[HeldBind], overdue: float) -> None:
        ready, waiting, is_slow = [], [], False
        for held in gang:
            state = self._node_change(held) or DONE
            awaited = self.steps[0]
            for step in self.steps:
                found = step.state(held.task, held.node) if state in (DONE, WRITING, NOT_YET) else DONE
                if found != DONE and not (found == WRITING and state == NOT_YET):
                    state, awaited = found, step
            is_slow = is_slow or state == NOT_YET
            if state in (WRITING, NOT_YET) and held.since < overdue:
                state = TIMED_OUT
            if state == DONE:
                ready.append(held)
            elif state in (WRITING, NOT_YET):
                waiting.append(held)
            else:
                self._fail(held, awaited.failure(state))
        job = gang[0].task.job
        if job is not None and not _is_whole(job, ()):
            for held in (*ready, *waiting):
                if held.task.status == BINDING:
                    self._fail(held, None)
        elif job is None or _is_whole(job, [held.task for held in waiting]):
            for held in ready:
                self.forget(held.task)
                self.times.append((self._steady() - held.since, held.task.created))
                self._send(held.task, held.node, held.message)
        still_held = self._held.get(gang[0].task.job_key, {}) if is_slow else {}
        for held in still_held.values():
            if not held.is_nominated:
                held.is_nominated = True
                self._status_writer.nominate(held.task, held.node.name)

    def _node_change(self, held: HeldBind) -> str:
        """Return why the node of a held bind is no longer suitable for its pod, or ""."""
        node, before, tolerations = held.node, held.node_obj, held.task.form.spec.tolerations
        if self._cluster_state.nodes_by_name.get(node.name) is not node:
            return f'node "{node.name}" was deleted'
        if node.health.is_set_aside:
            return f'node "{node.name}" was set aside'
        if node.health.is_due_by(self._cluster_state.health.runs_into(held.task)):
            return f'node "{node.name}" is due for maintenance before the pod would end'
        if node.obj is before:
            return ""
        if node.obj.spec.unschedulable and not before.spec.unschedulable and not tolerates_unschedulable(tolerations):
            return f'node "{node.name}" was cordoned'
        taint = untolerated([each for each in node.obj.spec.taints if each not in before.spec.taints], tolerations)
        if taint is not None:
            return f'node "{node.name}" got the taint {taint.key}'
        rule = rule_of(held.task.form)
        if rule.matches(before.metadata.labels, node.name) and not rule.matches(node.labels, node.name):
            return f'node "{node.name}" no longer matches the node affinity of the pod'
        return ""

    def _fail(self, held: HeldBind, failure: PreBindFailure | None) -> None:
        self.forget(held.task, has_failed=failure is not None)
        if held.is_nominated:
            self._status_writer.clear_nomination(held.task)
        self._failed(held.task, failure)


def _is_whole(job: Job, without: list[Task] | tuple[Task, ...]) -> bool:
    """Return whether a gang would still have its minimums if it lost the tasks in `without`.

    Every other task that holds resources counts.
    """
    if readiness.counted(job.counts) - len(without) < job.min_available:
        return False
    if job.role_minimum and job.roles_enforced:
        for role, minimum in job.role_minimum.items():
            if job.role_ready_count(role) - sum(task.role == role for task in without) < minimum:
                return False
    for sub in job.subjobs.values() if job.policies else ():
        lacking = sum(task.subjob is sub for task in without)
        if lacking and readiness.counted(sub.counts) - lacking < sub.min_available:
            return False
    return True
