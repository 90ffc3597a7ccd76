"""GPU types on a real API server, with vcjobs, whose pods exist only after admission."""

import json

import pytest

from tests.support.e2e.evicting import RECLAIM, evicted, start
from tests.support.mixed_gpus import GPU, H100
from vcsched.kube import keys

pytestmark = pytest.mark.controlplane


def test_a_vcjob_reclaims_an_h100_although_its_team_has_all_t4s(cluster, daemon, kubectl, tmp_path):
    for queue, gpu_type in ("a", "h100"), ("b", "t4"):
        labels = {keys.GPU_PRODUCT: gpu_type}
        cluster.nodes(2, prefix=gpu_type, cpu=8, resources={GPU: 8}, labels=labels)
        cluster.queue(queue, capability={H100: 16, "pods": 3})
        for number in range(2):
            cluster.gang(f"{queue}{number}", queue=queue, cpu=1, requests={GPU: 8}, node_selector=labels)
    owner = start(cluster, daemon, RECLAIM, "a0", "a1", "b0", "b1")
    container = {"name": "main", "image": "busybox", "resources": {"limits": {GPU: 8}}}
    pod = {"nodeSelector": {keys.GPU_PRODUCT: "h100"}, "restartPolicy": "Never", "containers": [container]}
    spec = {"queue": "b", "tasks": [{"name": "w", "replicas": 1, "template": {"spec": pod}}]}
    job = {"apiVersion": "batch.volcano.sh/v1alpha1", "kind": "Job", "metadata": {"name": "fast"}, "spec": spec}
    (manifest := tmp_path / "job.json").write_text(json.dumps(job))
    namespace = f"--namespace={cluster.default_namespace}"

    kubectl("create", namespace, "-f", str(manifest))

    try:
        node = "-ojsonpath={.spec.nodeName}"
        owner.wait(lambda: "h100-" in kubectl("get", namespace, "pod", "fast-w-0", node, ok=False).stdout)
        owner.wait(lambda: evicted(cluster))
        assert [name[0] for name in evicted(cluster)] == ["a"]
    finally:
        kubectl("delete", namespace, "-f", str(manifest))
