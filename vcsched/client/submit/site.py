"""What the cluster says about the jobs of a namespace: its defaults, and the image that has the runner."""

from dataclasses import replace
from typing import NamedTuple

from vcsched.client.access.cluster import Cluster
from vcsched.client.access.connection import current
from vcsched.client.submit.spec import JobSpec
from vcsched.kube.http.errors import ApiError
from vcsched.kube.workloads.outline import Obj, items, text

RUNNER_TEMPLATE = "vcsched-runner"
"""The PodTemplate in the scheduler's namespace that names the runner's image, and the Secret for pulling it."""
UNKNOWN_IMAGE = "vcsched"
"""Stands for the runner's image in a manifest, if the cluster does not name one."""


class RunnerImage(NamedTuple):
    image: str = ""
    pull_secrets: tuple[str, ...] = ()


def readable(cluster: Cluster | None, path: str) -> Obj:
    """Return an object, or an empty one if it does not exist or the user may not read it."""
    try:
        return (cluster and cluster.find(path)) or {}
    except ApiError as error:
        if error.status != 403:
            raise
    return {}


def runner_image(cluster: Cluster | None) -> RunnerImage:
    template = readable(cluster, f"/api/v1/namespaces/{current().home}/podtemplates/{RUNNER_TEMPLATE}")
    images = [text(each, "image") for each in items(template, "template.spec.containers")]
    return RunnerImage(next(iter(images), ""), _names(template, "template.spec.imagePullSecrets"))


def with_images(spec: JobSpec, cluster: Cluster | None, *, needs_runner: bool) -> JobSpec:
    """Return a job with the runner's image, and with all Secrets for pulling its images.

    Kubernetes gives a pod the pull secrets of its ServiceAccount only if the pod names none, so they are repeated.
    """
    own = runner_image(cluster) if needs_runner and not spec.runner_image else RunnerImage(spec.runner_image)
    secrets = (*spec.pull_secrets, *own.pull_secrets)
    if secrets:
        account = readable(cluster, f"/api/v1/namespaces/{spec.namespace}/serviceaccounts/default")
        secrets = (*_names(account, "imagePullSecrets"), *secrets) if account or spec.pull_secrets else ()
    return replace(spec, runner_image=own.image, pull_secrets=tuple(dict.fromkeys(secrets)))


def _names(obj: Obj, path: str) -> tuple[str, ...]:
    return tuple(text(each, "name") for each in items(obj, path))
