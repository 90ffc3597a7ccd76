"""Changes immutable fields of a Job or vcjob by deleting it and creating a changed copy with the same name."""

import copy
import json
import tempfile
from contextlib import suppress
from pathlib import Path

from vcsched.cli.update.changes import annotate, templates
from vcsched.client.access.cluster import Cluster
from vcsched.client.errors import Error
from vcsched.client.logs.progress import Progress
from vcsched.client.notes import say
from vcsched.client.polling import poll
from vcsched.client.submit import creation, manifest
from vcsched.client.workloads.finding import VCJOB, Found
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import KINDS, Pod, PodGroup
from vcsched.kube.workloads import after
from vcsched.kube.workloads.kinds import JOB
from vcsched.kube.workloads.outline import FieldError, Obj, at, items, mapping, text

_COLLECTION_S = after.REPLACEMENT_S / 2  # the rest is for the creation
_GENERATED_LABELS = ("controller-uid", "job-name", keys.BATCH_CONTROLLER_UID, keys.BATCH_JOB_NAME)


def check_replaceable(job: Progress, *, is_allowed: bool) -> None:
    """Raise `Error` if deleting and recreating a job could lose something, such as finished work.

    A job that `submit` did not create may be recreated only if the user gave --replace (`is_allowed`).
    """
    if owners := items(job.obj, "metadata.ownerReferences"):
        raise Error(f"it belongs to {owners[0]['kind'].lower()}/{owners[0]['name']}; change that")
    if at(job.obj, "status.succeeded") or at(job.obj, "status.failed"):
        raise Error("some of its pods have ended, and would run again; cancel it, and submit the rest")
    if at(job.obj, "metadata.finalizers"):
        raise Error("it has a finalizer, so its name would stay taken; cancel it, and submit it again")
    if any(each.get("volumeClaim") for each in items(job.obj, "spec.volumes")):
        raise Error("its volume claims would be deleted with it; cancel it, and submit it again")
    if job.found.source is VCJOB and VCJOB.status_of(job.obj).state:
        raise Error("its replacement would not be suspended; resume it first")
    if not (is_allowed or job.is_submitted):
        raise Error(
            "Kubernetes cannot change that in place; --replace deletes the job with whatever it owns, and creates it "
            "again with the change"
        )


def as_submitted(found: Found) -> Obj:
    """Return the manifest of a job, without what the API server has generated."""
    stored = copy.deepcopy(found.obj)
    spec = mapping(stored, "spec")
    meta = {key: stored["metadata"].get(key, {}) for key in ("name", "namespace", "labels", "annotations")}
    if found.source is JOB and not spec.get("manualSelector"):
        spec.pop("selector", None)
        for each in meta, mapping(spec, "template.metadata"):
            each["labels"] = {k: v for k, v in mapping(each, "labels").items() if k not in _GENERATED_LABELS}
    return {"apiVersion": found.resource.api_version, "kind": found.resource.kind, "metadata": meta, "spec": spec}


def drop_met_dependencies(cluster: Cluster, job: Progress, submitted: Obj) -> None:
    """Remove the dependencies that are already met from `vcsched.io/after` in the job manifest `submitted`.

    The scheduler records met dependencies by job uid, so a recreated job would wait for them again.
    """
    places = [mapping(each, "metadata.annotations") for each in (submitted, *templates(submitted))]
    if not (places := [each for each in places if keys.AFTER in each]):
        return
    groups = items(cluster.find(KINDS[PodGroup].path(job.namespace)), "items")
    conditions = [each for pod in job.pods for each in items(pod, "status.conditions")]
    records = [mapping(each, "metadata.annotations").get(keys.AFTER_PROGRESS, "") for each in groups]
    records += [text(each, "message") for each in conditions if each["type"] == keys.AFTER_PROGRESS]
    known = after.Progress(job.obj["metadata"]["uid"])
    known.read(records)
    with suppress(FieldError):  # the scheduler's check names it
        for place in places:
            entries = [] if known.started else after.dependencies_in(place[keys.AFTER])
            place[keys.AFTER] = ",".join(each.text for each in entries if each.text not in known.met)


def replace(cluster: Cluster, job: Progress, old: Obj, new: Obj) -> None:
    """Delete a job, and create it again from the manifest `new`, or from `old` if `new` is refused.

    Until the job exists again, a temporary file holds the old manifest, so that the user can restore the job by hand.
    """
    found, uid = job.found, job.obj["metadata"]["uid"]
    has_service = job.is_submitted and at(old, "spec.template.spec.subdomain")
    services = [manifest.service(old["metadata"]["name"], job.namespace)] if has_service else []
    for each in old, new:  # the PodGroup of a vcjob has its annotations, and exists before its pods
        for carrier in templates(each) + [each] * (found.source is VCJOB):
            annotate(carrier, keys.REPLACED_JOB, uid)
    with tempfile.NamedTemporaryFile("w", prefix=f"{old['metadata']['name']}-", suffix=".json", delete=False) as file:
        json.dump({"apiVersion": "v1", "kind": "List", "items": [old, *services]}, file)
    failure = refusal = ""
    try:
        cluster.request("DELETE", found.path, {"propagationPolicy": "Background", "preconditions": {"uid": uid}})
        if found.source is JOB and not job.is_submitted:
            _await_collection(cluster, job)
        try:
            refusal = _post(cluster, found, [new, *services], force=False)
        except (ApiError, Error) as error:
            failure = error.message
            _post(cluster, found, [old, *services], force=True)
    except BaseException:
        say(f"if {found} is gone, `kubectl create -f {file.name}` submits it again")
        raise
    Path(file.name).unlink()
    if failure:
        raise Error(f"it was submitted again as before, since the change failed: {failure}")
    if refusal:
        say(f"Warning: {found} cannot run yet: {refusal}")


def _await_collection(cluster: Cluster, job: Progress) -> None:
    """Wait until the pods of a deleted Job are gone, before another Job takes its name.

    Otherwise the leftover pods would lose the gang and the dependencies that they had from the old Job.
    """
    selector = ",".join(map("=".join, mapping(job.obj, "spec.selector.matchLabels").items()))
    path, query = KINDS[Pod].path(job.namespace), {"labelSelector": selector, "limit": "1"}
    with suppress(ApiError):
        poll(lambda: not items(cluster.request("GET", path, query=query), "items"), _COLLECTION_S)


def _post(cluster: Cluster, found: Found, objects: list[Obj], *, force: bool) -> str:
    """Create a job's objects. Return why the API server refuses the job's pods for the time being, or ""."""
    if found.source is JOB:
        return creation.post(cluster, objects, force=force)[1]
    cluster.request("POST", found.resource.path(objects[0]["metadata"]["namespace"]), objects[0])
    return ""
