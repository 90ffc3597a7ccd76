"""Binds that wait for volumes: the claims are written first, and the pod is bound when its volumes are there.

All of it happens between sessions, as the watch tells of claims and volumes, so a pod whose storage takes a minute
holds up nobody. A gang is held as a gang: no pod of it is bound before its minimum can be, and if it cannot, all of
them wait again, with the reason. A volume that was made or kept stays with its claim, so the next try, also after a
restart of the daemon, starts from there (spec 06 §2.15, "PreBind"; spec 02 §14).
"""

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, NamedTuple

from vcsched.cache.writes.pre_bind import DONE, NOT_YET, WRITING, PreBindStep
from vcsched.kube.link import KeepVolume, SelectNode, Wrote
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
    from vcsched.model.rules.volumes.objects import Choice, Claim
    from vcsched.model.task import Task

TIMED_OUT = "timed out waiting for the condition"


class HeldBind:
    """The bind of one pod, and since when it waits."""

    __slots__ = ("is_nominated", "message", "node", "node_obj", "since", "task")

    def __init__(self, task: Task, node: Node, message: Bind, since: float) -> None:
        self.task = task
        self.node = node
        self.node_obj = node.obj  # as it was when the filters took it
        self.is_nominated = False
        self.message = message
        self.since = since


class PreBindFailure(NamedTuple):
    """Why a held bind is taken back. `subject` is what it waited for. With `is_of_node`, the same node would fail
    again. With `is_stall`, its volumes did not come in time."""

    subject: str
    error: str
    is_of_node: bool = False
    is_stall: bool = False


class VolumeBinds:
    """`failed(task, failure)` takes back a bind; without a failure the pod only follows its gang. With `are_checked`, a
    pod that waits is nominated for its node, and its bind is taken back when the node no longer takes it."""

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
        self._storage = cluster_state.storage
        self._status_writer = status_writer
        self._nodes_version = -1
        self.are_checked = True
        self._steady = steady
        self._failed = failed
        self._held: dict[str, dict[str, HeldBind]] = {}  # by key of the job and uid of the pod
        self.steps: list[PreBindStep] = []  # what binds wait for besides volumes
        self._moved: set[str] = set()  # jobs about whose storage something came
        self.times: list[tuple[float, float]] = []  # how long a bind waited, and when its pod was made, for the metrics

    def __bool__(self) -> bool:
        return bool(self._held)

    def takes(self, task: Task) -> bool:
        """Whether the bind has to wait: for volumes of the pod, or with its gang."""
        if task.job_key in self._storage.choices.jobs or task.job_key in self._held:
            return True
        for step in self.steps:  # noqa: SIM110 (asked for every bind: a loop costs half of any())
            if step.takes(task):
                return True
        return False

    def jobs(self) -> Iterable[str]:
        """Keys of the jobs whose binds are held."""
        return self._held

    def tasks(self) -> list[Task]:
        """Return the pods whose binds are held."""
        return [each.task for held in self._held.values() for each in held.values()]

    def deadline(self, job: str) -> float | None:
        """Return the steady time at which the first held bind of a job times out, or None if it has none."""
        held = self._held.get(job)
        return next(iter(held.values())).since + self._storage.patience_s if held else None

    def told(self, job: str) -> str:
        """What a job waits for that has its nodes; "" if it does not."""
        held = list(self._held.get(job, {}).values())
        lacking = [(each, claim) for each in held for claim in each.task.volume_claims if not claim.is_bound]
        if not held or not lacking:
            return self._told_by_steps(held)
        first, claim = lacking[0]
        pods = len({each.task.uid for each, _ in lacking})
        since = round(self._steady() - first.since)
        text = f"{len(held)} pods have their nodes; {pods} wait for volumes"
        return f"{text}: claim {claim.name} for node {first.node.name} since {since} s"

    def _told_by_steps(self, held: list[HeldBind]) -> str:
        for step in self.steps:
            if waiting := [(each, what) for each in held if (what := step.awaited(each.task))]:
                first, what = waiting[0]
                text = f"{len(held)} pods have their nodes; {len(waiting)} wait for {step.subject}"
                return f"{text}: {what} for node {first.node.name} since {round(self._steady() - first.since)} s"
        return ""

    def hold(self, task: Task, node: Node, message: Bind) -> None:
        """Write the claims of a pod that was given a node."""
        self._held.setdefault(task.job_key, {})[task.uid] = HeldBind(task, node, message, self._steady())
        self._moved.add(task.job_key)
        for claim in task.volume_claims:
            if claim.choice is not None and not (claim.is_bound or claim.choice.is_sent):
                self._write(claim, claim.choice)
        for step in self.steps:
            step.begin(task, node)

    def _write(self, claim: Claim, choice: Choice) -> None:
        choice.is_sent = True
        volume, namespace = choice.volume, claim.key.partition("/")[0]
        if volume is not None:
            choice.is_written = (volume.claim, volume.claim_uid) == (claim.key, claim.uid)
        else:
            choice.is_written = claim.selected_node == choice.node
        if choice.is_written:
            return
        number = self._outbox.number(self._wrote, (claim, choice))
        if volume is not None:
            self._outbox.send(KeepVolume(number, volume.name, volume.uid, namespace, claim.name, claim.uid))
        else:
            self._outbox.send(SelectNode(number, namespace, claim.name, claim.uid, choice.node))

    def _wrote(self, about: tuple[Claim, Choice], wrote: Wrote) -> None:
        claim, choice = about
        choice.is_written = wrote.ok
        for user in claim.users if claim.choice is choice else ():
            held = self._held.get(user.job_key, {}).get(user.uid)
            if held is not None:
                self._moved.add(user.job_key)
                if not wrote.ok:
                    self._fail(held, PreBindFailure("volumes", wrote.reason))

    def moved(self, task: Task) -> None:
        """Something came about the storage of a pod."""
        if task.job_key in self._held:
            self._moved.add(task.job_key)

    def forget(self, task: Task, *, has_failed: bool = False) -> None:
        """The pod is gone, or is no longer to be bound."""
        self._storage.choices.release(task)
        for step in self.steps:
            step.end(task, has_failed=has_failed)
        held = self._held.get(task.job_key)
        if held is not None and held.pop(task.uid, None) is not None:
            self._moved.add(task.job_key)
            if not held:
                del self._held[task.job_key]

    def come_true(self) -> None:
        """Bind all that wait, as if their volumes were there, for trials and replays, where nobody makes them. What was
        chosen stays chosen: a claim that is bound stays where it is."""
        held, self._held = self._held, {}
        for gang in held.values():
            for each in gang.values():
                self._outbox.send(each.message)

    # ------------------------------------------------------------------ going on

    def advance(self) -> None:
        """Bind whose volumes are there, and take back what has failed."""
        for step in self.steps:
            self._moved.update(step.advance())
        if not self._held:
            self._moved.clear()
            return
        overdue = self._steady() - self._storage.patience_s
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
        """After an error, take back the binds that are still held, so that the stopped job keeps no nodes."""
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
            state = (self._node_flaw(held) if self.are_checked else "") or self._state(held)
            subject = "volumes"
            for step in self.steps:
                found = step.state(held.task, held.node) if state in (DONE, WRITING, NOT_YET) else DONE
                if found != DONE and not (found == WRITING and state == NOT_YET):
                    state, subject = found, step.subject
            is_slow = is_slow or state == NOT_YET
            if state in (WRITING, NOT_YET) and held.since < overdue:
                state = TIMED_OUT
            if state == DONE:
                ready.append(held)
            elif state in (WRITING, NOT_YET):
                waiting.append(held)
            else:
                is_stall = (subject, state) == ("volumes", TIMED_OUT)
                self._fail(held, PreBindFailure(subject, state, state.startswith(_PROVISIONING), is_stall))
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
        still_held = self._held.get(gang[0].task.job_key, {}) if self.are_checked and is_slow else {}
        for held in still_held.values():
            if not held.is_nominated:
                held.is_nominated = True
                self._status_writer.nominate(held.task, held.node.name)

    def _node_flaw(self, held: HeldBind) -> str:
        """Return what has happened to a pod's node so that it no longer takes the pod, or ""."""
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

    def _state(self, held: HeldBind) -> str:
        """DONE, NOT_YET, or why the volumes of a pod will not come."""
        state = DONE
        for claim in held.task.volume_claims:
            if not claim.exists or claim.is_leaving:
                return f'persistentvolumeclaim "{claim.name}" was deleted'
            volume = self._storage.volumes.get(claim.volume_name)
            if volume is not None and not volume.reach.includes(held.node.labels):
                return f'pv "{volume.name}" node affinity doesn\'t match node "{held.node.name}"'
            if claim.is_bound and volume is not None:
                continue
            state = NOT_YET
            if claim.is_bound or claim.choice is None or not claim.choice.is_written:
                continue
            chosen = claim.choice.volume
            if chosen is None and claim.selected_node != claim.choice.node:
                return f'{_PROVISIONING} PVC "{claim.name}"'
            if chosen is not None and (chosen.claim != claim.key or chosen.name not in self._storage.volumes):
                return f'ClaimRef got reset for pv "{chosen.name}"'
        return state

    def _fail(self, held: HeldBind, failure: PreBindFailure | None) -> None:
        self.forget(held.task, has_failed=failure is not None)
        if held.is_nominated:
            self._status_writer.clear_nomination(held.task)
        self._failed(held.task, failure)


_PROVISIONING = "provisioning failed for"


def _is_whole(job: Job, without: list[Task] | tuple[Task, ...]) -> bool:
    """Whether the gang has its minimum without these tasks; all that hold room count."""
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
