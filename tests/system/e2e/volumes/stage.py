"""Puts a situation on a real API server and takes it away again, so that the next one is alone."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from tests.support.e2e.api import Api
from tests.system.e2e.volumes.situations import Situation

Obj = dict[str, Any]

KINDS = {
    "Node": "v1",
    "CSINode": "storage.k8s.io/v1",
    "CSIDriver": "storage.k8s.io/v1",
    "CSIStorageCapacity": "storage.k8s.io/v1",
    "StorageClass": "storage.k8s.io/v1",
    "VolumeAttachment": "storage.k8s.io/v1",
    "PersistentVolume": "v1",
    "PersistentVolumeClaim": "v1",
    "Pod": "v1",
}
ADMIN_ACCESS = {"resource.kubernetes.io/admin-access": "true"}  # for resource claims


@contextmanager
def staged(api: Api, situation: Situation, kinds: dict[str, str] = KINDS) -> Iterator[list[Obj]]:
    """The objects of the situation as the server returns them."""
    namespace = situation.pods[0]["metadata"]["namespace"]
    api.create([{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace, "labels": ADMIN_ACCESS}}])
    try:
        api.create(situation.objects)
        for doomed in situation.doomed:
            meta = doomed["metadata"]
            api.delete(doomed["kind"], meta["name"], meta.get("namespace", ""))
        yield [obj | {"kind": kind, "apiVersion": version} for kind, version in kinds.items() for obj in api.list(kind)]
    finally:
        api.remove(situation.objects)
