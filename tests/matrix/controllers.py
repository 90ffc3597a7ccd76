"""Stand-ins for what acts on the cluster beside the scheduler: job controllers, kubelets, claim controller and agents.

Each acts once in a step, before the session, and sees nothing but the store.
"""

from datetime import datetime

from tests.matrix.objects import (
    annotation,
    consumers,
    has_ended,
    is_terminating,
    name_of,
    node_of,
    occupies_node,
    pinned_cpus,
    uid_of,
)
from tests.matrix.store import Store
from vcsched.kube import keys
from vcsched.simulator.fragments import RUN_SECONDS, Obj


class Kubelets:
    """Ends terminating pods `shutdown_s` after their deletion was requested.

    Such a pod gets the phase Failed and keeps its conditions, so a victim has `DisruptionTarget`. It is deleted
    `cleanup_s` later. With 0 the scheduler gets both events between two sessions.
    """

    def __init__(self, store: Store) -> None:
        self.shutdown_s = 3.0
        self.cleanup_s = 0.0
        self._store = store
        self._stopped_at: dict[str, float] = {}  # by uid

    def run(self) -> None:
        store = self._store
        for pod in filter(is_terminating, store.of("Pod")):
            meta = pod["metadata"]
            requested_at = _seconds(meta["deletionTimestamp"]) - meta["deletionGracePeriodSeconds"]
            if occupies_node(pod):
                if store.now < requested_at + self.shutdown_s:
                    continue
                pod["status"]["phase"] = "Failed"
                store.update(pod)
            if self._stopped_at.setdefault(uid_of(pod), store.now) + self.cleanup_s <= store.now:
                store.delete(pod)


class Jobs:
    """The controllers that own the gangs. They replace terminating pods, and end jobs after their `run_seconds`.

    A pod is created again under its name once it is gone, as for a vcjob. With `replaces_at_once` it gets a replacement
    while it terminates, as for a Job or a ReplicaSet. With `ends_by_deletion` a job is deleted while its pods still
    run, as a notebook or a Ray cluster is.
    """

    def __init__(self, store: Store) -> None:
        self.replaces_at_once = False
        self.ends_by_deletion = False
        self._store = store
        self._seen_terminating: set[str] = set()  # uids
        self._to_replace: list[Obj] = []
        self._succeeded: list[str] = []

    def finish(self, gang: str) -> None:
        """Let the pods of a gang succeed. The gang is deleted after the next session."""
        for pod in self._store.pods_of(gang):
            pod["status"]["phase"] = "Succeeded"
            self._store.update(pod)
        self._succeeded.append(gang)

    def delete(self, gang: str) -> None:
        """Delete the pods and the PodGroup of a gang at once."""
        for pod in self._store.pods_of(gang):
            self._store.delete(pod)
        if (group := self._store.find("PodGroup", gang)) is not None:
            self._store.delete(group)

    def notice_terminating_pods(self) -> None:
        for pod in filter(is_terminating, self._store.of("Pod")):
            if uid_of(pod) in self._seen_terminating:
                continue
            self._seen_terminating.add(uid_of(pod))
            if self.replaces_at_once:
                self._store.replace_pod(pod, suffix="r")
            else:
                self._to_replace.append(pod)

    def replace_deleted_pods(self) -> None:
        waiting, self._to_replace = self._to_replace, []
        for pod in waiting:
            if self._store.find("Pod", name_of(pod)) is not None:
                self._to_replace.append(pod)
            elif self._store.find("PodGroup", annotation(pod, keys.GROUP_NAME)) is not None:
                self._store.replace_pod(pod)

    def end_due_jobs(self) -> None:
        due = [annotation(pod, keys.GROUP_NAME) for pod in self._store.of("Pod") if self._is_due(pod)]
        for gang in dict.fromkeys(due):
            if self.ends_by_deletion:
                self.delete(gang)
            else:
                self.finish(gang)

    def delete_succeeded_jobs(self) -> None:
        while self._succeeded:
            self.delete(self._succeeded.pop())

    def _is_due(self, pod: Obj) -> bool:
        run_s = annotation(pod, RUN_SECONDS)
        if not run_s or not occupies_node(pod):
            return False
        return _seconds(pod["status"]["startTime"]) + float(run_s) <= self._store.now


def release_claims(store: Store) -> None:
    """Act as the resource claim controller: deallocate the claims of ended pods, and delete those that they own."""
    active = {uid_of(pod) for pod in store.of("Pod") if not has_ended(pod)}
    for claim in store.of("ResourceClaim"):
        remaining = [consumer for consumer in consumers(claim) if consumer["uid"] in active]
        if remaining != consumers(claim):
            claim["status"] = {**claim["status"], "reservedFor": remaining} if remaining else {}
            store.update(claim)
        if any(owner["uid"] not in active for owner in claim["metadata"].get("ownerReferences", ())):
            store.delete(claim)


def report_pinned_cpus(store: Store) -> None:
    """Act as the NUMA agents: list the pinned CPUs of each pod, and the free ones, in the node's Numatopology."""
    for report in store.of("Numatopology"):
        free, allocations = {int(cpu) for cpu in report["spec"]["cpuDetail"]}, []
        for pod in store.of("Pod"):
            if node_of(pod) == name_of(report) and occupies_node(pod) and (cpus := pinned_cpus(pod)):
                free -= cpus
                reference = {field: pod["metadata"][field] for field in ("uid", "name", "namespace")}
                allocations.append(reference | {"containerAllocations": [{"allocations": {"cpu": _cpu_list(cpus)}}]})
        if allocations != report["spec"]["podAllocations"]:
            report["spec"]["podAllocations"] = allocations
            report["spec"]["numares"]["cpu"]["allocatable"] = _cpu_list(free)
            store.update(report)


def _cpu_list(cpus: set[int]) -> str:
    return ",".join(str(cpu) for cpu in sorted(cpus))


def _seconds(stamp: str) -> float:
    return datetime.fromisoformat(stamp).timestamp()
