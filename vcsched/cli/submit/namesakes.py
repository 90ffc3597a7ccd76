"""Keeps a new job from running at the same time as the pods of a deleted job with the same name.

Both jobs would write to the same paths. This module handles the old pods that the API server still has. A force-deleted
pod is stopped by the launcher's fence instead (see `fence`).
"""

import click

from vcsched.cli.client.cluster import Cluster
from vcsched.cli.client.polling import poll
from vcsched.cli.logs.progress import say
from vcsched.cli.submit.checks import if_permitted
from vcsched.kube import keys
from vcsched.kube.objects import KINDS, Pod
from vcsched.kube.workloads.kinds import JOB
from vcsched.kube.workloads.outline import Obj, at, items

STOP_S = 45.0
"""How long `submit` waits for the pods of a deleted job with the same name to stop.

It is somewhat more than the default grace period.
"""


def await_end(cluster: Cluster, wanted: Obj) -> None:
    """Wait until no pod of a deleted job with the new job's name can still be running.

    Raises `click.ClickException` if such a pod remains after `STOP_S`, unless the user accepts two copies with
    `force_delete`.
    """
    name, namespace = wanted["name"], wanted["namespace"]
    query = {"labelSelector": f"{keys.BATCH_JOB_NAME}={name}"}

    def remaining() -> list[Obj]:
        pods = items(cluster.request("GET", KINDS[Pod].path(namespace), query=query), "items")
        return [
            pod for pod in pods if at(pod, "spec.nodeName") and at(pod, "status.phase") not in ("Succeeded", "Failed")
        ]

    with if_permitted():
        if not remaining() or cluster.find(JOB.resource("v1").path(namespace, name)):  # a taken name is refused later
            return
        say(f"waiting for the pods of the deleted job/{name} to stop")
        if not (pods := poll(remaining, STOP_S, 0.5, until=lambda pods: not pods)):
            return
        pod, node = at(pods[0], "metadata.name"), at(pods[0], "spec.nodeName")
        said = f"pod {pod} of the deleted job/{name} may still run on node {node}"
        if not wanted.get("force_delete"):
            raise click.ClickException(
                f"{said}, and write over this job's files; submit again once an administrator has removed it, give "
                "another --name and other output paths, or accept two copies with --force-delete"
            )
        say(f"Warning: {said}")
