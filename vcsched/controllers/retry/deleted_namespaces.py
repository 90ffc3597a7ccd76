"""Keeps Jobs with `backoffLimitPerIndex`, such as those from `submit`, from blocking the deletion of a namespace.

Kubernetes keeps a finalizer on such a Job's deleted pod until the pod is replaced or the Job is gone. Neither happens
in a terminating namespace: no pod can be created there, and the Job is deleted only after all pods. This module breaks
the deadlock by removing the finalizer.
"""

import logging
from collections.abc import Container

from vcsched.controllers import kinds
from vcsched.controllers.cluster import Cluster, encode
from vcsched.controllers.objects import at
from vcsched.controllers.pod_status import WatchedPod
from vcsched.controllers.pods import FAILED
from vcsched.controllers.workqueue import WorkQueue
from vcsched.kube import keys
from vcsched.kube.http.client import STRATEGIC_PATCH
from vcsched.kube.http.errors import ApiError

log = logging.getLogger(__name__)

LOOK_S = 30.0
"""How often a namespace is checked for deletion while a Job's finalizer holds one of its deleted pods."""


class DeletedNamespaces:
    """Removes the Job's finalizer from failed, deleted pods in a namespace that is being deleted."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._held: dict[str, dict[str, str]] = {}  # namespace -> pod name -> uid
        self._work = WorkQueue("deleted-namespaces", self._reconcile)

    async def run(self) -> None:
        await self._work.run(1)

    def pod_seen(self, pod: WatchedPod, exists: bool) -> None:
        meta = pod.metadata
        if exists and meta.deletion_timestamp and pod.status.phase == FAILED and keys.JOB_TRACKING in meta.finalizers:
            self._work.add(meta.namespace, LOOK_S if meta.namespace in self._held else 0.0)
            self._held.setdefault(meta.namespace, {})[meta.name] = meta.uid
        else:
            self._held.get(meta.namespace, {}).pop(meta.name, None)

    def pods_listed(self, listed: Container[str]) -> None:
        for namespace, pods in self._held.items():
            for name in [name for name in pods if f"{namespace}/{name}" not in listed]:
                del pods[name]

    async def _reconcile(self, namespace: str) -> None:
        pods = self._held.get(namespace)
        if not pods:
            self._held.pop(namespace, None)
            return
        if at(await self._cluster.get(kinds.NAMESPACE, namespace), "metadata", "deletionTimestamp"):
            for name, uid in list(pods.items()):
                await self._release(namespace, name, uid)
        self._work.add(namespace, LOOK_S)

    async def _release(self, namespace: str, name: str, uid: str) -> None:
        patch = {"metadata": {"uid": uid, "$deleteFromPrimitiveList/finalizers": [keys.JOB_TRACKING]}}
        try:
            await self._cluster.client.patch(kinds.POD.path(namespace, name), encode(patch), STRATEGIC_PATCH)
        except ApiError as error:
            if error.status != 404:
                raise
        else:
            log.info("pod %s/%s has lost its Job's finalizer, because its namespace is being deleted", namespace, name)
