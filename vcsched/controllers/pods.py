"""The pod watch. It keeps only a summary of each pod of a vcjob."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Mapping

import msgspec

from vcsched.controllers import kinds
from vcsched.controllers.objects import seconds
from vcsched.controllers.store import Tombstones
from vcsched.kube import keys
from vcsched.kube.objects import Pod
from vcsched.kube.objects.base import OwnerReference, Wire, part
from vcsched.kube.watch.known import Known, version_of
from vcsched.model.gotext import parse_int

PENDING, RUNNING, SUCCEEDED, FAILED, UNKNOWN = "Pending", "Running", "Succeeded", "Failed", "Unknown"
VOLCANO_LABEL = ("app", "volcano-controller")
"""The label that Volcano's chart gives the pods of its controllers."""


class JobPod(msgspec.Struct, gc=False):
    """What the job controller needs to know of a pod. Times are Unix seconds, 0 for unknown."""

    name: str
    task: str
    index: int
    uid: str = ""
    job_uid: str = ""
    job_version: int = 0
    phase: str = PENDING
    ready: bool = False
    exit_code: int = 0  # of the first container
    restarts: int = 0
    created_s: float = 0.0
    finished_s: float = 0.0
    departed_s: float = 0.0  # when the pod was seen to disappear
    deleting: bool = False
    interrupted: bool = False  # its deletion began before it had finished
    disrupted: bool = False  # Kubernetes ends it, as under node pressure or on a lost node
    marked: bool = False  # the controller itself deletes it
    replaces: str = ""  # the annotation `keys.REPLACES`
    version: int = 0
    watched: bool = True  # False while only the reply to its creation has shown it

    @property
    def finished(self) -> bool:
        return self.phase in (SUCCEEDED, FAILED)


class _Meta(Wire, frozen=True, kw_only=True):
    name: str = ""
    namespace: str = ""
    uid: str = ""
    resource_version: str = ""
    creation_timestamp: str | None = None
    deletion_timestamp: str | None = None
    deletion_grace_period_seconds: int | None = None
    labels: dict[str, str] | None = None
    annotations: dict[str, str] | None = None
    owner_references: tuple[OwnerReference, ...] = ()


class _Terminated(Wire, frozen=True, kw_only=True):
    exit_code: int = 0
    finished_at: str | None = None


class _State(Wire, frozen=True, kw_only=True):
    terminated: _Terminated | None = None


class _Container(Wire, frozen=True, kw_only=True):
    name: str = ""
    ready: bool = False
    restart_count: int = 0
    state: _State = part(_State)


class _Spec(Wire, frozen=True, kw_only=True):
    scheduler_name: str = ""
    containers: tuple[_Container, ...] = ()


class _Condition(Wire, frozen=True, kw_only=True):
    type: str = ""
    status: str = ""


class _Status(Wire, frozen=True, kw_only=True):
    phase: str = ""
    conditions: tuple[_Condition, ...] = ()
    container_statuses: tuple[_Container, ...] = ()
    init_container_statuses: tuple[_Container, ...] = ()


class _Pod(Wire, frozen=True, kw_only=True):
    metadata: _Meta = part(_Meta)
    spec: _Spec = part(_Spec)
    status: _Status = part(_Status)


_decode = msgspec.json.Decoder(_Pod).decode


class Pods(Known[Pod]):
    """The pods of vcjobs by job key, fed by a `Reflector` and by the replies to our own requests.

    The listeners are set by the controllers that need them:
    `on_change(job key, departed pod or None)`, `on_ungrouped(pod JSON)` for an unfinished pod of one of
    `scheduler_names` that names no PodGroup, and `on_volcano()` for a pod with `VOLCANO_LABEL`.
    """

    def __init__(self, scheduler_names: Iterable[str] = ()) -> None:
        super().__init__(Pod, lambda _: None)
        self.on_change: Callable[[str, JobPod | None], None] | None = None
        self.on_ungrouped: Callable[[bytes], None] | None = None
        self.on_volcano: Callable[[], None] = lambda: None
        self._scheduler_names = frozenset(scheduler_names)
        self._by_job: dict[str, dict[str, JobPod]] = {}
        self._deleted = Tombstones()

    def of(self, job_key: str) -> Mapping[str, JobPod]:
        """Return the pods that a job of this name controls, by name. Some may belong to an earlier job."""
        return self._by_job.get(job_key, {})

    def created(self, raw: bytes) -> bool:
        """Take a pod from a reply; returns whether it is the pod of a vcjob."""
        pod = _decode(raw)
        owner = _job_of(pod)
        if owner is not None:
            self._put_pod(pod, owner, watched=False)
        return owner is not None

    def deleted(self, job_key: str, pod: JobPod) -> None:
        """Note that the controller has deleted a pod, so that its disappearance is not taken for an eviction."""
        known = self.of(job_key).get(pod.name)
        if known is not None and known.uid == pod.uid:
            known.deleting = known.marked = True

    # ---------------------------------------------------------------- what the reflector calls

    def upsert(self, raw: msgspec.Raw | bytes) -> tuple[str, str]:
        pod = _decode(raw)
        meta = pod.metadata
        if meta.labels and meta.labels.get(VOLCANO_LABEL[0]) == VOLCANO_LABEL[1]:
            self.on_volcano()
        owner = _job_of(pod)
        if owner is not None:
            self._put_pod(pod, owner, watched=True)
        elif self.on_ungrouped is not None and self._is_ungrouped(pod):
            self.on_ungrouped(bytes(raw))
        if owner is None and meta.annotations and keys.JOB_NAME in meta.annotations:  # orphaned
            self._forget(f"{meta.namespace}/{meta.annotations[keys.JOB_NAME]}", meta.name, meta.uid)
        return f"{meta.namespace}/{meta.name}", meta.resource_version

    def remove(self, raw: msgspec.Raw | bytes) -> str:
        pod = _decode(raw)
        meta = pod.metadata
        if (owner := _job_of(pod)) is not None:
            self._put_pod(pod, owner, watched=True)  # its last state may be news
            self._deleted.add(meta.uid)
            self._forget(f"{meta.namespace}/{owner.name}", meta.name, meta.uid)
        return meta.resource_version

    def only(self, keys: Iterable[str]) -> None:
        listed = set(keys)
        for job_key, pods in list(self._by_job.items()):
            namespace = job_key.partition("/")[0]
            for pod in [pod for name, pod in pods.items() if f"{namespace}/{name}" not in listed]:
                self._forget(job_key, pod.name, pod.uid)

    def versions_restart(self) -> None:
        for pods in self._by_job.values():
            for pod in pods.values():
                pod.version = -1

    # ---------------------------------------------------------------- parts

    def _is_ungrouped(self, pod: _Pod) -> bool:
        return (
            pod.spec.scheduler_name in self._scheduler_names
            and not (pod.metadata.annotations or {}).get(keys.GROUP_NAME)
            and not pod.metadata.deletion_timestamp
            and pod.status.phase not in (SUCCEEDED, FAILED)
        )

    def _put_pod(self, pod: _Pod, owner: OwnerReference, *, watched: bool) -> None:
        meta = pod.metadata
        if self.on_change is None or meta.uid in self._deleted:
            return
        job_key = f"{meta.namespace}/{owner.name}"
        old = self.of(job_key).get(meta.name)
        version = version_of(meta.resource_version)
        if old is not None and version <= old.version:
            old.watched |= watched and old.uid == meta.uid
            return
        new = _summary(pod, owner)
        new.version, new.watched = version, watched
        if old is not None and old.uid != new.uid:
            self._forget(job_key, old.name, old.uid)
        elif old is not None:
            new.deleting |= old.deleting
            new.interrupted |= old.interrupted
            new.marked |= old.marked
            old.version, old.watched = version, watched
            if old == new:
                return
        self._by_job.setdefault(job_key, {})[meta.name] = new
        self.on_change(job_key, None)

    def _forget(self, job_key: str, name: str, uid: str) -> None:
        pod = self.of(job_key).get(name)
        if pod is None or pod.uid != uid or self.on_change is None:
            return
        del self._by_job[job_key][name]
        if not self._by_job[job_key]:
            del self._by_job[job_key]
        pod.departed_s = time.time()
        # A pod that the watch never showed may be missing from a list only because it is newer than the list.
        self.on_change(job_key, pod if pod.watched else None)


def _job_of(pod: _Pod) -> OwnerReference | None:
    for owner in pod.metadata.owner_references:
        if owner.controller and owner.kind == kinds.JOB.kind and owner.api_version == kinds.JOB.api_version:
            return owner if keys.TASK_SPEC in (pod.metadata.annotations or ()) else None
    return None


def _summary(pod: _Pod, owner: OwnerReference) -> JobPod:
    meta, statuses = pod.metadata, pod.status.container_statuses
    annotations = meta.annotations or {}
    ends = {status.name: status.state.terminated for status in statuses if status.state.terminated}
    first = ends.get(pod.spec.containers[0].name) if pod.spec.containers else None  # statuses are sorted by name
    index = parse_int(meta.name.rpartition("-")[2])
    # A finished pod is deleted without a grace period, so one that has a grace period was deleted before it finished.
    was_unfinished = pod.status.phase not in (SUCCEEDED, FAILED) or bool(meta.deletion_grace_period_seconds)
    return JobPod(
        name=meta.name,
        task=annotations[keys.TASK_SPEC],
        index=-1 if index is None else index,
        uid=meta.uid,
        job_uid=owner.uid,
        job_version=parse_int(annotations.get(keys.JOB_VERSION, "")) or 0,
        phase=pod.status.phase or PENDING,
        ready=all(status.ready for status in statuses),
        exit_code=first.exit_code if first else 0,
        restarts=sum(status.restart_count for status in (*statuses, *pod.status.init_container_statuses)),
        created_s=seconds(meta.creation_timestamp),
        finished_s=max((seconds(end.finished_at) for end in ends.values()), default=0.0),
        deleting=bool(meta.deletion_timestamp),
        interrupted=bool(meta.deletion_timestamp) and was_unfinished,
        disrupted=_Condition(type=keys.DISRUPTION_TARGET, status="True") in pod.status.conditions,
        marked=keys.OUT_OF_SYNC in annotations,
        replaces=annotations.get(keys.REPLACES, ""),
    )
