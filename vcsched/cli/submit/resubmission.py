"""Keeps a job that is submitted again from running beside the pods of its predecessor, which write to the same paths.

A job with `--name` succeeds the deleted job of that name. A job without `--name` gets a random name, so its predecessor
is found by a *fingerprint*: a hash of the program and its inputs, stored in a label of the Job and its pods. Identical
jobs may also run side by side on purpose. Therefore only one unfinished Job has a given fingerprint, and further
identical jobs get none.

If the API server still has a pod of the predecessor, `submit` waits for that pod to stop. If the pod was force-deleted,
the launcher's fence stops it (see `fence`).
"""

import copy
import gzip
import hashlib
import json

import click

from vcsched.cli.client.cluster import Cluster
from vcsched.cli.client.polling import poll
from vcsched.cli.logs.progress import say
from vcsched.cli.submit import launcher
from vcsched.cli.submit.checks import if_permitted
from vcsched.cli.workloads.finding import Found, end_of
from vcsched.kube import keys
from vcsched.kube.objects import KINDS, Pod
from vcsched.kube.workloads.kinds import JOB
from vcsched.kube.workloads.outline import Obj, at, items, mapping

STOP_S = 45.0
"""How long `submit` waits for the pods of a job's predecessor to stop.

It is somewhat more than the default grace period.
"""
_JOBS = JOB.resource("v1")
_INPUTS = ("image", "script", "command", "volumes", "secrets", "workdir", "log_dir", "array", "labels")


def inputs_of(wanted: Obj, env: dict[str, str]) -> bytes:
    """Return the options that decide what a job writes, for its fingerprint. `env` has the user's own variables.

    The queue, resources and times are left out, because users often change those when they submit a job again.
    """
    options = json.dumps([env, *(wanted[name] for name in _INPUTS)], sort_keys=True)
    return options.encode() + gzip.decompress(wanted["archive"])  # gzip's header has the time of packing


def succeed_predecessor(cluster: Cluster, job: Obj, wanted: Obj) -> Obj:
    """Wait until the pods of the new job's predecessor have stopped, and return the manifest to create.

    The manifest is `job`, with a fingerprint if the job has no `--name` and no identical job is unfinished. Raises
    `click.ClickException`.
    """
    name, namespace = wanted["name"], wanted["namespace"]
    with if_permitted():
        if not wanted.get("inputs"):
            selector = f"{keys.BATCH_JOB_NAME}={name}"
            # If a Job still has the name, the API server refuses the new one.
            if _live_pods(cluster, namespace, selector) and not cluster.find(_JOBS.path(namespace, name)):
                _await_pods(cluster, wanted, selector)
            return job
        # Two clusters may share a volume, and neither sees the other's jobs.
        fingerprint = hashlib.sha256(cluster.client.login.server.encode() + wanted["inputs"]).hexdigest()[:20]
        if not _unfinished_jobs(cluster, namespace, fingerprint):
            if _live_pods(cluster, namespace, selector := f"{keys.FINGERPRINT}={fingerprint}"):
                _await_pods(cluster, wanted, selector)
            return _with_fingerprint(job, fingerprint)
    return job


def has_rival(cluster: Cluster, job: Obj) -> bool:
    """Return whether another Job has taken the same fingerprint as `job`, which was just created.

    That happens when identical jobs are submitted at the same moment. The fences of the two jobs would stop each
    other's pods.
    """
    fingerprint = mapping(job, "metadata.labels").get(keys.FINGERPRINT)
    if not (fingerprint and launcher.is_fenced(job)):
        return False
    return bool(_unfinished_jobs(cluster, job["metadata"]["namespace"], fingerprint) - {job["metadata"]["name"]})


def _with_fingerprint(job: Obj, fingerprint: str) -> Obj:
    job = copy.deepcopy(job)
    for meta in job["metadata"], job["spec"]["template"]["metadata"]:
        meta["labels"] = mapping(meta, "labels") | {keys.FINGERPRINT: fingerprint}
    if launcher.is_fenced(job):
        # With the name's random suffix, the fence can tell a renamed copy of this manifest from the original.
        value = f"{fingerprint}-{job['metadata']['name'].rpartition('-')[2]}"
        job["spec"]["template"]["spec"]["containers"][0]["env"].append({"name": "VCSCHED_FINGERPRINT", "value": value})
    return job


def _unfinished_jobs(cluster: Cluster, namespace: str, fingerprint: str) -> set[str]:
    """Return the names of the Jobs with this fingerprint that have neither ended nor been deleted."""
    jobs = cluster.request("GET", _JOBS.path(namespace), query={"labelSelector": f"{keys.FINGERPRINT}={fingerprint}"})
    return {
        job["metadata"]["name"]
        for job in items(jobs, "items")
        if not (at(job, "metadata.deletionTimestamp") or end_of(Found(JOB, _JOBS, job)))
    }


def _live_pods(cluster: Cluster, namespace: str, selector: str) -> list[Obj]:
    """Return the selected pods that are on a node and have not ended."""
    pods = items(cluster.request("GET", KINDS[Pod].path(namespace), query={"labelSelector": selector}), "items")
    return [pod for pod in pods if at(pod, "spec.nodeName") and at(pod, "status.phase") not in ("Succeeded", "Failed")]


def _await_pods(cluster: Cluster, wanted: Obj, selector: str) -> None:
    """Wait for the selected pods to stop.

    Raises `click.ClickException` if a pod remains after `STOP_S`, unless the user accepts two copies with
    `force_delete`.
    """
    say("waiting for the pods of this job's earlier run to stop")
    pods = poll(lambda: _live_pods(cluster, wanted["namespace"], selector), STOP_S, 0.5, until=lambda pods: not pods)
    if not pods:
        return
    pod, node = at(pods[0], "metadata.name"), at(pods[0], "spec.nodeName")
    said = f"pod {pod} of this job's earlier run may still run on node {node}"
    if not wanted.get("force_delete"):
        raise click.ClickException(
            f"{said}, and write over this job's files; submit again once it is gone, give a new --name and other "
            "output paths, or accept two copies with --force-delete"
        )
    say(f"Warning: {said}")
