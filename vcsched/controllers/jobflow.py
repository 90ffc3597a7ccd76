"""The JobFlow controller: creates each step's vcjob when the steps that it depends on are complete (spec 09 §11).

The status remembers finished jobs, so a step whose job was deleted afterwards, for example by its TTL, is not repeated.
"""

from collections.abc import Iterable
from typing import Any

from vcsched.controllers import kinds, metrics
from vcsched.controllers.cluster import Cluster
from vcsched.controllers.job.lifecycle import ABORTED, COMPLETED, FINISHED, TERMINATED, phase_of
from vcsched.controllers.job.validation import graph_flaw
from vcsched.controllers.objects import (
    INVALID_SPEC,
    NORMAL,
    Note,
    Obj,
    at,
    author_of,
    is_deleting,
    is_owned_by,
    key_of,
    name_of,
    namespace_of,
    owned_meta,
    owner_key,
    uid_of,
    without_empty,
)
from vcsched.controllers.pods import FAILED, PENDING, RUNNING, Pods
from vcsched.controllers.settings import Settings
from vcsched.controllers.store import Index
from vcsched.controllers.workqueue import WorkQueue
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError

SUCCEED = "Succeed"
MOST_STEPS = 1_024
_LISTS = {
    PENDING: "pendingJobs",
    RUNNING: "runningJobs",
    FAILED: "failedJobs",
    COMPLETED: "completedJobs",
    TERMINATED: "terminatedJobs",
}
_LONGEST_HISTORY = 50


def flaw(flow: Obj) -> str:
    """Return why a JobFlow cannot run, or ""."""
    steps = _steps(flow)
    if len(steps) > MOST_STEPS:
        return f"spec.flows has {len(steps)} steps; a flow can have {MOST_STEPS} at most"
    graph = {step["name"]: _targets(step) for step in steps}
    if len(graph) != len(steps):
        return "spec.flows: two steps have the same name"
    for step in steps:
        if any((at(step, "dependsOn", "probe") or {}).values()):
            return f"spec.flows: dependsOn.probe of {step['name']} is not supported; remove it"
    why = graph_flaw(graph)
    return f"spec.flows: dependsOn {why}" if why else ""


def next_status(flow: Obj, jobs: Iterable[Obj]) -> Obj:
    """Return the status of a flow that owns these jobs."""
    old = flow.get("status") or {}
    conditions = {name: one for name, one in (old.get("conditions") or {}).items() if one.get("phase") in FINISHED}
    entries = {entry.get("name"): entry for entry in old.get("jobStatusList") or ()}
    for job in jobs:
        conditions[name_of(job)] = _condition(job)
        entries[name_of(job)] = _entry(job, entries.get(name_of(job)))
    status: Obj = {"conditions": conditions, "jobStatusList": [entries[n] for n in sorted(conditions) if n in entries]}
    for name in sorted(conditions):
        status.setdefault(_LISTS.get(conditions[name]["phase"], "unKnowJobs"), []).append(name)
    phase = phase_of(flow) or PENDING
    completed = set(status.get("completedJobs", ()))
    if phase in (PENDING, RUNNING) and not flaw(flow):
        if status.get("failedJobs") or status.get("terminatedJobs"):
            phase = FAILED
        elif all(job_name(flow, step["name"]) in completed for step in _steps(flow)):
            phase = SUCCEED
        elif completed or status.get("runningJobs"):
            phase = RUNNING
    return without_empty(status) | {"state": {"phase": phase}}


def startable(flow: Obj, status: Obj) -> list[Obj]:
    """Return the steps whose job is to be created now."""
    if status["state"]["phase"] not in (PENDING, RUNNING) or flaw(flow):
        return []
    completed = set(status.get("completedJobs", ()))
    return [
        step
        for step in _steps(flow)
        if job_name(flow, step["name"]) not in status.get("conditions", ())
        and all(job_name(flow, target) in completed for target in _targets(step))
    ]


def job_name(flow: Obj, step: str) -> str:
    return f"{name_of(flow)}-{step}"


def job_of(flow: Obj, step: Obj, template: Obj) -> Obj:
    """Return the job of a step."""
    namespace = namespace_of(flow)
    origin = {
        keys.CREATED_BY_TEMPLATE: f"{namespace}.{name_of(template)}",
        keys.CREATED_BY_FLOW: f"{namespace}.{name_of(flow)}",
    }
    labels = {name: value for name, value in origin.items() if len(value) <= 63}
    meta = owned_meta(kinds.JOB_FLOW, flow, job_name(flow, step["name"]))
    meta |= {"labels": labels, "annotations": origin | author_of(flow)}
    return {"metadata": meta, "spec": merged(template.get("spec") or {}, at(step, "patch", "jobSpec"))}


def merged(base: Any, patch: Any) -> Any:
    """Merge a patch into a value: maps by key, lists of named items by name. Null leaves the value as it is."""
    if isinstance(base, dict) and isinstance(patch, dict):
        return base | {name: merged(base.get(name), value) for name, value in patch.items()}
    if isinstance(base, list) and isinstance(patch, list) and all(isinstance(at(i, "name"), str) for i in base + patch):
        return list(merged({item["name"]: item for item in base}, {item["name"]: item for item in patch}).values())
    return base if patch is None else patch


def _steps(flow: Obj) -> list[Obj]:
    return at(flow, "spec", "flows") or []


def _targets(step: Obj) -> list[str]:
    return at(step, "dependsOn", "targets") or []


def _condition(job: Obj) -> Obj:
    details = {name: at(job, "status", name) for name in ("runningDuration", "taskStatusCount")}
    return without_empty(
        {"phase": phase_of(job) or PENDING, "createTime": job["metadata"]["creationTimestamp"], **details}
    )


def _entry(job: Obj, old: Obj | None) -> Obj:
    phase, created = phase_of(job) or PENDING, job["metadata"]["creationTimestamp"]
    since = at(job, "status", "state", "lastTransitionTime") or created
    history = list(at(old, "runningHistories") or ())
    if not history or history[-1].get("state") != phase:
        history[-1:] = [
            *(last | {"endTimestamp": since} for last in history[-1:]),
            {"state": phase, "startTimestamp": since},
        ]
    return without_empty(
        {
            "name": name_of(job),
            "state": phase,
            "startTimestamp": created,
            "endTimestamp": since if phase in FINISHED else None,
            "restartCount": at(job, "status", "retryCount"),
            "runningHistories": history[-_LONGEST_HISTORY:],
        }
    )


class JobFlowController:
    """Runs JobFlows."""

    def __init__(self, cluster: Cluster, pods: Pods, settings: Settings) -> None:
        self._cluster = cluster
        self._settings = settings
        self._flows = cluster.stores[kinds.JOB_FLOW]
        self._templates = cluster.stores[kinds.JOB_TEMPLATE]
        self._work = WorkQueue("jobflow", self._reconcile)
        self._jobs = Index(cluster.stores[kinds.JOB], lambda job: owner_key(job, kinds.JOB_FLOW), self._work.add)
        self._unfinished = Index(
            self._flows, lambda one: "" if phase_of(one) in (SUCCEED, FAILED) else namespace_of(one)
        )
        self._flows.subscribe(self._work.add_changed)
        self._templates.subscribe(self._template_changed)

    async def run(self) -> None:
        await self._work.run(self._settings.workers)

    def _template_changed(self, old: Obj | None, new: Obj | None) -> None:
        if new is not None and at(old, "spec") != at(new, "spec"):
            for flow in self._unfinished.get(namespace_of(new)):
                self._work.add(key_of(flow))

    async def _reconcile(self, key: str) -> None:
        flow = self._flows.get(key)
        if flow is None or is_deleting(flow):
            return
        jobs = [job for job in self._jobs.get(key) if is_owned_by(job, flow)]
        status = next_status(flow, jobs)
        await self._cluster.set_status(kinds.JOB_FLOW, flow, status)
        phase = status["state"]["phase"]
        if phase != phase_of(flow) and phase in metrics.FLOW_PHASES:
            metrics.FLOW_PHASES[phase].labels(namespace_of(flow)).inc()
        if why := flaw(flow):
            self._cluster.record(kinds.JOB_FLOW, flow, Note(INVALID_SPEC, why))
        for job in jobs if phase in (PENDING, RUNNING) else ():
            if phase_of(job) == ABORTED != at(flow, "status", "conditions", name_of(job), "phase"):
                text = f"job {name_of(job)} is aborted; the flow waits until it is resumed, terminated or deleted"
                self._cluster.record(kinds.JOB_FLOW, flow, Note("StepAborted", text))
        steps = startable(flow, status)
        # The jobs may be missing because they were deleted with the flow.
        live = await self._cluster.get(kinds.JOB_FLOW, key) if steps else None
        if live is not None and uid_of(live) == uid_of(flow) and not is_deleting(live):
            errors = [error for step in steps if (error := await self._start(flow, step))]
            if errors:
                raise errors[0]
        if phase == SUCCEED and at(flow, "spec", "jobRetainPolicy") == "delete":
            for job in jobs:
                if not is_deleting(job):
                    await self._cluster.delete(kinds.JOB, job)

    async def _start(self, flow: Obj, step: Obj) -> ApiError | None:
        """Create the vcjob of a JobFlow's step. Return the API error if that fails, so that the caller can retry."""
        template = self._templates.get(f"{namespace_of(flow)}/{step['name']}")
        if template is None:
            text = f"JobTemplate {step['name']} does not exist; the step waits for it"
            self._cluster.record(kinds.JOB_FLOW, flow, Note("TemplateNotFound", text))
            return None
        try:
            job, created = await self._cluster.ensure(kinds.JOB, job_of(flow, step, template))
            if not is_owned_by(job, flow):
                raise ApiError(422, "AlreadyExists", f"job {name_of(job)} exists and does not belong to this JobFlow")
        except ApiError as error:
            self._cluster.record(kinds.JOB_FLOW, flow, Note("FailedCreate", f"Error creating job: {error.message}"))
            return error
        if created:
            self._cluster.record(kinds.JOB_FLOW, flow, Note("Created", f"Created job {name_of(job)}", NORMAL))
        return None
