"""The nodes that `nodes/up.sh` starts, and a volume on them."""

import os

from tests.system.cluster.kubectl import ROOT, apply

STATE, TORCH = os.environ.get("VCSCHED_TEST_STATE"), os.environ.get("TORCH")
NODES = ROOT / "tests/system/cluster/nodes"


def volume(name, folder):
    """Create a claim for a folder of the machine, which all nodes share. Returns the option that mounts it there."""
    both, size = {"accessModes": ["ReadWriteMany"], "storageClassName": ""}, {"storage": "1Gi"}
    disk = both | {"capacity": size, "hostPath": {"path": str(folder)}}
    claim = both | {"resources": {"requests": size}, "volumeName": name}
    for kind, spec in ("PersistentVolume", disk), ("PersistentVolumeClaim", claim):
        apply({"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, "spec": spec})
    return f"--volume {name}:{folder}"
