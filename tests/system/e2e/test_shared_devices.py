"""vGPU on a real API server, under the role in deploy/: the device configuration, node locks and annotations."""

import pytest

from tests.support.device_plugins.kubelet import admit
from tests.support.device_plugins.plugins import Share
from tests.support.plugins.deviceshare_worlds import configuration, vgpu
from tests.support.plugins.mig import MIG
from vcsched.kube import keys

pytestmark = pytest.mark.controlplane


def test_a_gang_gets_mig_slots_one_pod_after_the_other(cluster, daemon):
    api, meta = cluster.api, {"name": "volcano-vgpu-device-config", "namespace": "kube-system"}
    api.create([{"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta, "data": {"device-config.yaml": MIG % 0}}])
    cluster.vgpus(cluster.node("n"), memory=40960, mig=True)
    cluster.gang("serve", pods=2, cpu=1, requests=vgpu(8000))
    cluster.kubelet.run = False  # or the scheduler releases the lock of the started pod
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


def test_without_locks_a_pod_is_bound_when_the_kubelet_has_admitted_the_one_before(cluster, daemon):
    cluster.vgpus(cluster.node("n"), 2)
    cluster.gang("serve", pods=2, cpu=1, requests=vgpu(9000))
    cluster.kubelet.run = False
    cluster.submit()

    daemon(configuration=configuration("enqueue, allocate", VGPUEnable=True))
    given = []
    for count in (1, 2):
        cluster.wait(lambda count=count: cluster.bound("serve") >= count)
        (pod,) = [each for each in cluster.pods() if each["spec"].get("nodeName") and "startTime" not in each["status"]]
        given += admit(pod, cluster.api.get("Node", "n"), [pod])["main"]
        status = {"status": {"startTime": "2027-01-15T08:00:00Z"}}
        cluster.api.merge("Pod", f"{pod['metadata']['name']}/status", status, pod["metadata"]["namespace"])

    assert given == [Share("GPU-n-1", 9000), Share("GPU-n-0", 9000)]
