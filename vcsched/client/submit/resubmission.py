"""Keeps a job that is submitted again from running beside the pods of its predecessors, which write to the same paths.

A job with `--name` succeeds the deleted job of that name. A job without `--name` gets a random name, so its
predecessors are found by a *fingerprint*: a hash of the program and its inputs, stored in a label of the Job and its
pods. Identical jobs may also run side by side on purpose. Therefore a job succeeds the others with its fingerprint only
if all of them have ended or been deleted. Otherwise it joins the unfinished ones, and has the same predecessors.

If the API server still has a pod of a predecessor, `submit` waits for that pod to stop. No Job is created meanwhile,
so every identical job waits too. If the pod was force-deleted, the fence stops it (`runner.fence`).
"""

import hashlib
import json
import time
from posixpath import normpath

from vcsched.client.access.cluster import Cluster
from vcsched.client.errors import RefusedError
from vcsched.client.notes import say
from vcsched.client.polling import poll
from vcsched.client.submit import files, runner
from vcsched.client.submit.checks import if_permitted
from vcsched.client.submit.spec import JobSpec
from vcsched.client.workloads.finding import Found, end_of
from vcsched.kube import keys
from vcsched.kube.objects import KINDS, Pod
from vcsched.kube.workloads.kinds import JOB
from vcsched.kube.workloads.outline import Obj, at, items, mapping, number_in, variable_of

STOP_S = 45.0
"""How long `submit` waits for the pods of a job's predecessor to stop.

It is somewhat more than the default grace period.
"""
_JOBS = JOB.resource("v1")
_PAGE = "50"  # a sweep may have thousands of identical jobs, and one unfinished job is enough


def inputs_of(spec: JobSpec, archive: bytes) -> str:
    """Return the options that decide what a job writes, for its fingerprint.

    The queue, resources and times are left out, because users often change those when they submit a job again.
    """
    script, array = spec.script, spec.array
    program = spec.image, script and script.text, spec.command, files.digest(archive)
    mounts = [(each.name, normpath(each.path)) for each in (*spec.volumes, *spec.secrets)]
    folders = [normpath(spec.workdir), normpath(spec.log_dir)]
    return json.dumps([program, spec.env, sorted(mounts), folders, array and array.text, spec.labels], sort_keys=True)


def succeed_predecessors(cluster: Cluster, job: Obj, spec: JobSpec, inputs: str) -> None:
    """Wait until the pods of a new job's predecessors have stopped.

    If the job has no `--name`, it has `inputs`: then also add its fingerprint to the manifest `job`. Raises `Error`.
    """
    name, namespace = spec.name, spec.namespace
    if not inputs:
        with if_permitted():
            selector = f"{keys.BATCH_JOB_NAME}={name}"
            # If a Job still has the name, the API server refuses the new one.
            if (pods := _live_pods(cluster, namespace, selector)) and not cluster.find(_JOBS.path(namespace, name)):
                _await_pods(cluster, spec, selector, pods)
        return
    fingerprint = hashlib.sha256(f"{_identity(cluster, namespace)} {inputs}".encode()).hexdigest()[:20]
    selector, now = f"{keys.FINGERPRINT}={fingerprint}", int(time.time())
    succeeds = 0  # all identical jobs that were submitted before this time are over
    with if_permitted():
        peer = _unfinished_job(cluster, namespace, selector)
        succeeds = min(now, _succeeded_by(peer)) if peer else now
        pods = [] if peer else _live_pods(cluster, namespace, selector)
        # The pods may be those of an identical job that was created just now.
        if pods and not _unfinished_job(cluster, namespace, selector):
            _await_pods(cluster, spec, selector, pods)
    for meta in job["metadata"], job["spec"]["template"]["metadata"]:
        meta["labels"] = mapping(meta, "labels") | {keys.FINGERPRINT: fingerprint}
    if runner.is_fenced(job):
        values = {"FINGERPRINT": fingerprint, "SUBMITTED": str(int(time.time())), "SUCCEEDS": str(succeeds)}
        variables = [{"name": f"VCSCHED_{each}", "value": value} for each, value in values.items()]
        job["spec"]["template"]["spec"]["containers"][0]["env"] += variables


def _identity(cluster: Cluster, namespace: str) -> str:
    """Return a text that differs between namespaces and between clusters, because those may share a volume."""
    with if_permitted():
        return str(at(cluster.find(f"/api/v1/namespaces/{namespace}"), "metadata.uid"))
    return f"{cluster.client.login.server} {namespace}"


def _unfinished_job(cluster: Cluster, namespace: str, selector: str) -> Obj | None:
    """Return one of the selected Jobs that has neither ended nor been deleted."""

    def is_unfinished(job: Obj) -> bool:
        return not (at(job, "metadata.deletionTimestamp") or end_of(Found(JOB, _JOBS, job)))

    job: Obj | None = cluster.first(_JOBS.path(namespace), is_unfinished, labelSelector=selector, limit=_PAGE)
    return job


def _succeeded_by(job: Obj) -> int:
    """Return the time before which a Job's predecessors were submitted, or 0 if the Job does not state it."""
    return number_in(variable_of(job, "VCSCHED_SUCCEEDS")) or 0


def _live_pods(cluster: Cluster, namespace: str, selector: str) -> list[Obj]:
    """Return the selected pods that are on a node and have not ended."""
    pods = items(cluster.request("GET", KINDS[Pod].path(namespace), query={"labelSelector": selector}), "items")
    return [pod for pod in pods if at(pod, "spec.nodeName") and at(pod, "status.phase") not in ("Succeeded", "Failed")]


def _await_pods(cluster: Cluster, spec: JobSpec, selector: str, pods: list[Obj]) -> None:
    """Wait for `pods` to stop. Pods that match `selector` only later belong to other new jobs, and are ignored.

    Raises `Error` if a pod remains after `STOP_S`, unless the user accepts two copies with
    `force_delete`.
    """
    uids = {at(pod, "metadata.uid") for pod in pods}

    def remaining() -> list[Obj]:
        return [pod for pod in _live_pods(cluster, spec.namespace, selector) if at(pod, "metadata.uid") in uids]

    say(f"waiting up to {STOP_S:.0f} seconds for pod {at(pods[0], 'metadata.name')} of this job's earlier run to stop")
    if not (pods := poll(remaining, STOP_S, 0.5, until=lambda pods: not pods)):
        return
    pod, node = at(pods[0], "metadata.name"), at(pods[0], "spec.nodeName")
    said = f"pod {pod} of this job's earlier run may still run on node {node}"
    if not spec.force_delete:
        raise RefusedError(
            f"{said}, and write over this job's results; submit again once it is gone, give a new --name and other "
            "output paths, or accept two copies with --force-delete"
        )
    say(f"Warning: {said}")
