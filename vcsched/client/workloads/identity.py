"""Identifies a job across the cluster and the history, so that it is not confused with another of the same name."""

from dataclasses import dataclass
from typing import Any, override

from vcsched.client.access.asking import ask
from vcsched.client.errors import NotFoundError
from vcsched.client.explain.timeline import find_timeline
from vcsched.client.workloads.finding import VCJOB, Found, is_replacement
from vcsched.client.workloads.targets import Target
from vcsched.kube.workloads import kinds

_RECORDED_BY_UID = (kinds.JOB.name, VCJOB.name)
"""The kinds whose jobs can be looked up in the history by the object's UID.

For other kinds, the history may use another identifier, so their jobs are looked up by name.
"""


@dataclass(frozen=True, slots=True)
class Job:
    """Identifies a job.

    If `uid` is set, a later job that reuses the name does not match. An empty `kind` matches any kind.
    """

    namespace: str
    kind: str
    name: str
    uid: str = ""

    @override
    def __str__(self) -> str:
        return f"{self.kind}/{self.name}" if self.kind else self.name


def job_of(found: Found) -> Job:
    """Return the `Job` that identifies a workload which was found in the cluster."""
    meta = found.obj["metadata"]
    kind, _, name = str(found).partition("/")
    return Job(meta["namespace"], kind, name, meta["uid"] if kind in _RECORDED_BY_UID else "")


def same_job(job: Job, found: Found) -> Found:
    """Return `found` if it is the object of `job`, or a replacement that `vcsched update` created.

    Raises `NotFoundError` if another job has taken the name.
    """
    if job.uid not in ("", found.obj["metadata"]["uid"]) and not is_replacement(found.source, found.obj):
        raise NotFoundError(f"{job} was deleted from namespace {job.namespace}, and another job has its name")
    return found


def timeline_of(job: Job) -> Any:
    """Return the history's timeline of a job.

    If `job` has no uid, use the latest job with that name. Raises `Error`.
    """
    if job.uid:
        return ask("/history/job", {"namespace": job.namespace, "uid": job.uid})
    return find_timeline(target_of(job), job.namespace)


def target_of(job: Job) -> Target:
    """Convert a job to the `Target` by which the scheduler is asked about it."""
    key = f"{job.namespace}/{job.name}"
    return Target(job.kind, key) if job.kind in ("", "podgroup", "pod") else Target("job", key, job.kind)


def recorded_job(record: dict[str, Any]) -> Job:
    """Return the identity of a job in an answer of the scheduler or the history."""
    kind = record["kind"].lower()
    return Job(record["namespace"], kind, record["name"], record.get("uid", "") if kind in _RECORDED_BY_UID else "")
