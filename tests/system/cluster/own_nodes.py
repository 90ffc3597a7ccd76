"""The nodes that `nodes/up.sh` starts, and volumes on them."""

import os
import tempfile
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.system.cluster.kubectl import ROOT, apply, kubectl

STATE, TORCH = os.environ.get("VCSCHED_TEST_STATE"), os.environ.get("TORCH")
NODES = ROOT / "tests/system/cluster/nodes"


def offer_disk():
    """Add an empty volume of the default StorageClass, as kind would provision it. It is a folder of the machine."""
    (folder := Path(tempfile.mkdtemp(prefix="disk-"))).chmod(0o777)
    meta = {"name": "disks", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}
    disks = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "kubernetes.io/no-provisioner"}
    spec = {"storageClassName": "disks", "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "10Gi"}}
    disk = {"apiVersion": "v1", "kind": "PersistentVolume", "spec": spec | {"hostPath": {"path": str(folder)}}}
    apply(disks | {"metadata": meta}, disk | {"metadata": {"name": f"disk-{folder.stat().st_ino}"}})


def volume(name, folder):
    """Create a claim for a folder of the machine, which all nodes share. Returns the option that mounts it there."""
    both, size = {"accessModes": ["ReadWriteMany"], "storageClassName": ""}, {"storage": "1Gi"}
    disk = both | {"capacity": size, "hostPath": {"path": str(folder)}}
    claim = both | {"resources": {"requests": size}, "volumeName": name}
    for kind, spec in ("PersistentVolume", disk), ("PersistentVolumeClaim", claim):
        apply({"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, "spec": spec})
    return f"--volume {name}:{folder}"


@contextmanager
def shared(name, folder):
    """Yield the options with which a job works in a folder of the machine."""
    if not STATE:
        pytest.skip("needs nodes of its own; see README.md here")
    folder.chmod(0o777)
    try:
        yield f"{volume(name, folder)} --workdir {folder}"
    finally:
        kubectl("delete", "pvc,pv", name, "--wait=false")
