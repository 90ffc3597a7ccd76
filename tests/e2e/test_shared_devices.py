"""vGPU on a real API server, under the role in deploy/: the device configuration, node locks and annotations."""

import pytest

from tests.plugins.deviceshare.test_vgpu import MIG
from tests.plugins.deviceshare.worlds import configuration, vgpu
from vcsched.kube import keys

pytestmark = pytest.mark.controlplane


def test_a_gang_gets_mig_slots_one_pod_after_the_other(cluster, daemon):
    api, meta = cluster.api, {"name": "volcano-vgpu-device-config", "namespace": "kube-system"}
    api.create([{"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta, "data": {"device-config.yaml": MIG % 0}}])
    cluster.vgpus(cluster.node("n"), memory=40960, mig=True)
    cluster.gang("serve", pods=2, cpu=1, requests=vgpu(8000))
    cluster.submit()

    scheduler = daemon(configuration=configuration("enqueue, allocate", VGPUEnable=True, NodeLockEnable=True))
    cluster.wait(lambda: cluster.bound("serve") == 1)
    assert "hamivgpu" in api.get("Node", "n")["metadata"]["annotations"]
    api.merge("Node", "n", {"metadata": {"annotations": {"hamivgpu": None}}})  # as the device plugin does
    cluster.wait(lambda: cluster.bound("serve") == 2)

    assert sorted(pod["metadata"]["annotations"][keys.VGPU_TO_ALLOCATE] for pod in cluster.pods()) == [
        f"GPU-n-0[group2-{slot}],NVIDIA,8000,0:" for slot in range(2)
    ]
    assert 'volcano_vgpu_device_allocated_memory{NodeName="n",devID="GPU-n-0"} 20480.0' in scheduler.metrics()
    assert "failed" not in scheduler.log
    scheduler.terminate()
    api.delete("ConfigMap", meta["name"], meta["namespace"])
