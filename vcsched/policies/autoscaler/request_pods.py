"""Request pods: dummy pods that ask an autoscaler for nodes when a job's own pods cannot.

A request pod names a scheduler that does not exist, so it stays pending and never runs. Its name is computed from its
job and its spec. So a restarted scheduler recognises the request pods that are still wanted, and deletes the others.
The scheduler's pod owns all request pods, so uninstalling the scheduler removes them.
"""

import hashlib
import logging
from collections import Counter
from math import inf
from typing import TYPE_CHECKING, Any, Final, NamedTuple

import msgspec

from vcsched.kube.keys import NODE_REQUEST, NODE_REQUEST_FOR
from vcsched.kube.link import SetRequestPod, Wrote

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import Pod
    from vcsched.model.job import Job
    from vcsched.model.task import Task

log = logging.getLogger(__name__)

MOST: Final = 2_000
_RETRY_S: Final = 60.0
_FORBIDDEN_S: Final = 1_800.0
_NO_SIDECARS: Final = {"sidecar.istio.io/inject": "false", "linkerd.io/inject": "disabled"}


class NodeRequest(NamedTuple):
    """One wanted request pod: its `spec`, and the `task` for which it asks the autoscaler for a node."""

    task: Task
    spec: dict[str, Any]


def label_of(job: Job) -> str:
    """Return the value of the label that all request pods of a job have."""
    return _digest([job.key, job.uid])


def _digest(value: object) -> str:
    return hashlib.blake2b(msgspec.json.encode(value, order="sorted"), digest_size=8).hexdigest()


class RequestPods:
    """Creates and deletes request pods, which ask the autoscaler for nodes on behalf of jobs.

    `failures` says, by job, why its request pods could not be created.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        self._cache = cache
        self._wanted: dict[tuple[Job, str], dict[str, NodeRequest]] = {}  # by job and purpose, and then by name
        self._written: dict[str, Job] = {}  # by name
        self._uids: dict[str, str] = {}  # by name, as the watch shows them
        self._names: dict[str, str] = {}  # by uid
        self._due = inf  # the steady time of the next comparison
        self.failures: dict[Job, str] = {}

    def want(self, job: Job, requests: list[NodeRequest], purpose: str = "") -> None:
        """Set which request pods a job should have for one `purpose`, replacing those of earlier calls with that
        purpose.

        `purpose` is any text that lets a job have several independent sets of request pods. `advance` makes the
        changes.
        """
        named: dict[str, NodeRequest] = {}
        counts: Counter[str] = Counter()
        for request in requests[: MOST + 1]:
            kind = _digest([job.key, job.uid, purpose, request.spec])
            named[f"node-request-{kind}-{counts[kind]}"] = request
            counts[kind] += 1
        if named.keys() != self._wanted.get((job, purpose), {}).keys():
            self._due = -inf
            self.failures.pop(job, None)
        if named:
            self._wanted[job, purpose] = named
        else:
            self._wanted.pop((job, purpose), None)

    def of(self, job: Job) -> dict[tuple[str, str], Task]:
        """Return a map from each request pod of a pending job to the task that it stands for.

        The keys are the (namespace, uid) of the request pods.
        """
        namespace, wanted = self._cache.options.own_pod.namespace, self._wanted.get((job, ""), {})
        return {(namespace, self._uids.get(name, name)): request.task for name, request in wanted.items()}

    def job_of(self, uid: str) -> Job | None:
        return self._written.get(self._names.get(uid, ""))

    def seen(self, pod: Pod) -> None:
        """Record that the watch has shown a request pod. If no job wants that pod, the next `advance` deletes it."""
        meta = pod.metadata
        if meta.namespace == self._cache.options.own_pod.namespace and NODE_REQUEST in meta.labels:
            self._uids[meta.name], self._names[meta.uid] = meta.uid, meta.name
            if meta.name not in self._written and meta.deletion_timestamp is None:
                self._due = -inf

    def gone(self, uid: str) -> None:
        if (name := self._names.pop(uid, None)) is not None:
            self._uids.pop(name, None)
            if self._written.pop(name, None) is not None:
                self._due = -inf

    def advance(self) -> None:
        """Create the missing request pods and delete the unwanted ones.

        Call it at the end of a session, after `want`.
        """
        if self._due == inf or self._due > self._cache.steady():
            return
        self._due, granted = inf, self._granted()
        for name in [name for name in {**self._written, **self._uids} if name not in granted]:
            self._written.pop(name, None)
            self._uids.pop(name, None)
            self._send(name, None)
        for name, (job, request) in granted.items():
            if name not in self._written:
                self._written[name] = job
                self.failures.pop(job, None)
                self._send(name, self._manifest(name, job, request))

    def _granted(self) -> dict[str, tuple[Job, NodeRequest]]:
        """Return the request pods that should exist, by name: as many of the wanted ones as the limit `MOST` allows.

        A job gets all request pods that it wants for one purpose, or none. Queues take turns, so that one queue cannot
        use up the limit.
        """
        asked: Counter[str] = Counter()
        turns: dict[tuple[Job, str], int] = {}
        for (job, purpose), requests in self._wanted.items():
            asked[job.queue_name] += len(requests)
            turns[job, purpose] = asked[job.queue_name]
        granted: dict[str, tuple[Job, NodeRequest]] = {}
        for job, purpose in sorted(turns, key=turns.__getitem__):
            if len(granted) + len(requests := self._wanted[job, purpose]) <= MOST:
                granted |= {name: (job, request) for name, request in requests.items()}
            else:
                self._fail(job, f"all jobs together may have only {MOST:,} request pods")
        return granted

    def _manifest(self, name: str, job: Job, request: NodeRequest) -> dict[str, Any]:
        options, owner = self._cache.options, self._cache.options.own_pod
        meta = {
            "name": name,
            "namespace": owner.namespace,
            "labels": {NODE_REQUEST: label_of(job)},
            "annotations": {NODE_REQUEST_FOR: job.key, **_NO_SIDECARS},
            "ownerReferences": [{"apiVersion": "v1", "kind": "Pod", "name": owner.name, "uid": owner.uid}],
        }
        if not owner.uid:
            del meta["ownerReferences"]
        spec = request.spec | {"schedulerName": options.request_scheduler}
        return {"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": spec}

    def _send(self, name: str, manifest: dict[str, Any] | None) -> None:
        outbox = self._cache.outbox
        outbox.send(
            SetRequestPod(outbox.number(self._ended, name), self._cache.options.own_pod.namespace, name, manifest)
        )

    def _ended(self, name: str, wrote: Wrote) -> None:
        if wrote.ok:
            return
        self._due = min(self._due, self._cache.steady() + _RETRY_S)
        if (job := self._written.pop(name, None)) is None:
            self._uids.setdefault(name, "")  # it may exist
            return
        if wrote.status == 403 and job.scale_up is not None:
            job.scale_up.forbidden_until = self._cache.steady() + _FORBIDDEN_S
        self._fail(job, f"a request pod could not be created: {wrote.reason}")

    def _fail(self, job: Job, cause: str) -> None:
        if job not in self.failures:
            log.warning("job %s cannot ask for nodes: %s", job.key, cause)
            self.failures[job] = cause
            if job.scale_up is not None:
                job.scale_up.due = 0.0
