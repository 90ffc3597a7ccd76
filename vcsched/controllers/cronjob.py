"""The CronJob controller: creates vcjobs on a schedule, and deletes old ones (spec 09 §10)."""

import time
from dataclasses import dataclass, field
from datetime import datetime

from vcsched.controllers import kinds
from vcsched.controllers.cluster import Cluster
from vcsched.controllers.job.lifecycle import COMPLETED, phase_of
from vcsched.controllers.objects import (
    INVALID_SPEC,
    NORMAL,
    Note,
    Obj,
    annotations_of,
    at,
    author_of,
    created_s,
    is_deleting,
    is_owned_by,
    labels_of,
    name_of,
    namespace_of,
    owned_meta,
    owner_key,
    seconds,
    timestamp,
    uid_of,
    without_empty,
)
from vcsched.controllers.pods import Pods
from vcsched.controllers.schedule import MOST_MISSED, InvalidSchedule, Schedule
from vcsched.controllers.settings import Settings
from vcsched.controllers.store import Index, oldest_first
from vcsched.controllers.workqueue import WorkQueue
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.workloads.status import vcjob

_LONGEST_NAME = 52  # leaves 11 characters for the minute


@dataclass(slots=True)
class Plan:
    """The next actions for a CronJob: its new status, the vcjobs to delete and to create, and the events to record.

    `wake_s` is the unix time at which to reconcile the CronJob again.
    """

    status: Obj
    delete: list[Obj] = field(default_factory=list)
    create: Obj | None = None
    notes: list[Note] = field(default_factory=list)
    wake_s: float | None = None


def schedule_of(cron: Obj) -> Schedule:
    """Check a CronJob and return its schedule. Raises `InvalidSchedule`."""
    if len(name_of(cron)) > _LONGEST_NAME:
        raise InvalidSchedule(INVALID_SPEC, f"metadata.name must be no more than {_LONGEST_NAME} characters")
    return Schedule(at(cron, "spec", "schedule") or "", at(cron, "spec", "timeZone"))


def plan(cron: Obj, jobs: list[Obj], now: float) -> Plan:
    """Return the next step for a CronJob that owns these jobs."""
    jobs = oldest_first(job for job in jobs if not is_deleting(job))
    active = [job for job in jobs if not vcjob(job).has_ended]
    step = _bookkeeping(cron, jobs, active)
    spec = cron.get("spec") or {}
    if spec.get("suspend"):
        return step
    try:
        schedule = schedule_of(cron)
    except InvalidSchedule as error:
        step.notes.append(Note(error.reason, str(error)))
        return step
    last = seconds(step.status.get("lastScheduleTime")) or created_s(cron)
    deadline_s = spec.get("startingDeadlineSeconds")
    missed = schedule.missed(now, last, 0 if deadline_s is None else int(now) - deadline_s)
    step.wake_s = schedule.next_after(now, last) + 0.1
    if not missed:
        return step
    if len(missed) > MOST_MISSED:
        step.notes.append(Note("TooManyMissedTimes", "too many missed start times; set startingDeadlineSeconds"))
    job = _job(cron, datetime.fromtimestamp(missed[0], schedule.zone))
    exists = name_of(job) in map(name_of, jobs)
    if active and not exists and spec.get("concurrencyPolicy") == "Forbid":
        step.notes.append(Note("ForbidConcurrent", f"{name_of(job)} waits, because {name_of(active[0])} is active"))
        return step  # the point stays due, and the end of the active job wakes the CronJob
    step.status["lastScheduleTime"] = timestamp(missed[0])
    if exists:
        return step
    if spec.get("concurrencyPolicy") == "Replace":
        step.delete += active
        step.status.pop("active", None)
    step.create = job
    return step


def reference(job: Obj) -> Obj:
    """Return the object reference that stands for a vcjob in its CronJob's `status.active`."""
    place = {"namespace": namespace_of(job), "name": name_of(job), "uid": uid_of(job)}
    return {"apiVersion": kinds.JOB.api_version, "kind": kinds.JOB.kind, **place}


def _bookkeeping(cron: Obj, jobs: list[Obj], active: list[Obj]) -> Plan:
    old = cron.get("status") or {}
    ends = [at(job, "status", "state", "lastTransitionTime") or "" for job in jobs if phase_of(job) == COMPLETED]
    success = max([old.get("lastSuccessfulTime") or "", *ends])
    step = Plan(without_empty(old | {"active": list(map(reference, active)), "lastSuccessfulTime": success}))
    listed = {entry.get("uid"): entry.get("name") for entry in old.get("active") or ()}
    ended = {uid_of(job): job for job in jobs if vcjob(job).has_ended}
    phases = {uid_of(job): phase_of(job) for job in jobs}
    for uid, name in listed.items():
        if uid not in phases:
            step.notes.append(Note("StaleReference", f"active job {name} no longer exists"))
        elif uid in ended:
            step.notes.append(Note("SawCompletedJob", f"Saw completed job: {name}, status: {phases[uid]}", NORMAL))
    unlisted = [name_of(job) for job in active if uid_of(job) not in listed]
    step.notes += [Note("OrphanedJob", f"job {name} was not listed as active, and is now") for name in unlisted]
    for is_success, name, default in ((True, "successfulJobsHistoryLimit", 3), (False, "failedJobsHistoryLimit", 1)):
        history = [job for job in ended.values() if (phase_of(job) == COMPLETED) == is_success]
        step.delete += history[: max(len(history) - (cron.get("spec") or {}).get(name, default), 0)]
    return step


def _job(cron: Obj, due: datetime) -> Obj:
    template = at(cron, "spec", "jobTemplate") or {}
    meta = owned_meta(kinds.CRON_JOB, cron, f"{name_of(cron)}-{int(due.timestamp()) // 60}")
    annotations = annotations_of(template) | {keys.CRON_SCHEDULED: due.isoformat().replace("+00:00", "Z")}
    annotations |= author_of(template) or author_of(cron)
    meta |= {"labels": labels_of(template), "annotations": annotations}
    return {"metadata": meta, "spec": template.get("spec") or {}}


class CronJobController:
    """Creates the vcjobs of Volcano's CronJobs.

    A vcjob's name contains its scheduled time, so a repeated reconciliation cannot create the same vcjob twice.
    """

    def __init__(self, cluster: Cluster, pods: Pods, settings: Settings) -> None:
        self._cluster = cluster
        self._settings = settings
        self._crons = cluster.stores[kinds.CRON_JOB]
        self._work = WorkQueue("cronjob", self._reconcile)
        self._jobs = Index(cluster.stores[kinds.JOB], lambda job: owner_key(job, kinds.CRON_JOB), self._work.add)
        self._crons.subscribe(self._work.add_changed)

    async def run(self) -> None:
        await self._work.run(self._settings.workers)

    async def _reconcile(self, key: str) -> None:
        cron = self._crons.get(key)
        if cron is None or is_deleting(cron):
            return
        step = plan(cron, [job for job in self._jobs.get(key) if is_owned_by(job, cron)], time.time())
        for job in step.delete:
            await self._cluster.delete(kinds.JOB, job)
            step.notes.append(Note("SuccessfulDelete", f"Deleted job {name_of(job)}", NORMAL))
        if step.create is not None:
            await self._create(cron, step, step.create)
        await self._cluster.set_status(kinds.CRON_JOB, cron, step.status)
        for note in step.notes:
            self._cluster.record(kinds.CRON_JOB, cron, note)
        if step.wake_s is not None:
            self._work.add(key, step.wake_s - time.time())

    async def _create(self, cron: Obj, step: Plan, wanted: Obj) -> None:
        try:
            job, _ = await self._cluster.ensure(kinds.JOB, wanted)
        except ApiError as error:
            reason = "NamespaceTerminating" if "being terminated" in error.message else "FailedCreate"
            self._cluster.record(kinds.CRON_JOB, cron, Note(reason, f"Error creating job: {error.message}"))
            raise
        if is_owned_by(job, cron):
            step.status["active"] = [*step.status.get("active", ()), reference(job)]
            self._cluster.record(kinds.CRON_JOB, cron, Note("SuccessfulCreate", f"Created job {name_of(job)}", NORMAL))
        else:
            step.notes.append(Note("ForeignJob", f"job {name_of(job)} exists and does not belong to this CronJob"))
