"""The cloud's API server and kubelets: they carry out the scheduler's writes, and produce watch events."""

import json
from datetime import UTC, datetime

from benchmarks.cloud.jobs import OWNERS, Job
from benchmarks.stage import KIND_OF
from benchmarks.worlds.scenes import Obj
from vcsched.kube.link import Bind, Deleted, Evict, Outbound, PodGroupStatus, ReleaseClaim, ReserveClaim
from vcsched.kube.objects import Workload
from vcsched.simulator.minting import running_status
from vcsched.simulator.world import World

WatchEvent = tuple[str, bytes] | Deleted  # the kind and JSON of a new or changed object, or a deletion
GRACE_S = 30.0


class Server:
    """Holds the jobs' objects and the clock. `events` are those that the scheduler has not received yet."""

    def __init__(self, world: World, now: float) -> None:
        self.world, self.now = world, now
        self.jobs: dict[str, Job] = {}
        self.job_of: dict[str, Job] = {}  # by uid of a pod
        self.claims: dict[str, Obj] = {}  # by name
        self.terminating: dict[str, float] = {}  # by uid of a pod, until when
        self.events: list[WatchEvent] = []
        self._taken = 0

    def stamp(self, later_s: float = 0.0) -> str:
        return datetime.fromtimestamp(self.now + later_s, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")

    def publish(self, obj: Obj) -> None:
        self.events.append((obj["kind"], json.dumps(obj).encode()))

    def create_added(self, job: Job | None = None) -> None:
        """Create the objects that were added to the World since the last call, as parts of `job`."""
        new, stamp = self.world.objects(self._taken), self.stamp()
        self._taken += len(new)
        for obj in new:
            meta = obj["metadata"]
            meta["creationTimestamp"] = stamp
            if obj["kind"] == "ResourceClaim":
                self.claims[meta["name"]] = obj
            elif job is not None and obj["kind"] == "Pod":
                job.pods[meta["uid"]], self.job_of[meta["uid"]] = obj, job
            elif job is not None:
                job.heads.append(obj)
            if obj["kind"] in KIND_OF or obj["kind"] in OWNERS:  # templates are not watched
                self.publish(obj)

    def delete(self, obj: Obj) -> None:
        meta, kind = obj["metadata"], Workload if obj["kind"] in OWNERS else KIND_OF[obj["kind"]]
        self.events.append(Deleted(kind, f"{meta['namespace']}/{meta['name']}", meta["uid"]))

    def delete_pod(self, job: Job, uid: str) -> Obj:
        pod = job.pods.pop(uid)
        del self.job_of[uid]
        self.terminating.pop(uid, None)
        job.bound -= "nodeName" in pod["spec"]
        self.delete(pod)
        for status in pod["status"].get("resourceClaimStatuses", ()):
            self.delete(self.claims.pop(status["resourceClaimName"]))
        return pod

    def answer(self, write: Outbound) -> None:
        """Carry out a write. A bound pod runs at once, and an evicted one terminates for `GRACE_S`."""
        kind = type(write)
        if kind is Bind and (job := self.job_of.get(write.uid)):
            pod, job.bound = job.pods[write.uid], job.bound + 1
            pod["spec"]["nodeName"], pod["given"] = write.node, list(write.annotations or ())
            pod["metadata"]["annotations"] |= write.annotations or {}
            pod["status"] |= running_status(self.stamp())
            self.publish(pod)
            if job.bound == job.minimum:
                job.ends_at = self.now + job.left_s
        elif kind is Evict and (job := self.job_of.get(write.uid)) and write.uid not in self.terminating:
            self.terminating[write.uid], pod = self.now + GRACE_S, job.pods[write.uid]
            pod["metadata"]["deletionTimestamp"] = self.stamp(GRACE_S)
            self.publish(pod)
        elif kind in (ReserveClaim, ReleaseClaim) and (claim := self.claims.get(write.name)):
            consumers = [{"resource": "pods", "name": name, "uid": uid} for name, uid in write.pods]
            claim["status"] = {"allocation": write.allocation, "reservedFor": consumers} if kind is ReserveClaim else {}
            self.publish(claim)
        elif kind is PodGroupStatus and write.status.phase == "Inqueue" and (job := self.jobs.get(write.name)):
            make, job.once_admitted = job.once_admitted, None
            if make:
                make()
                self.create_added(job)
