"""The writes of optional features on a real API server, under the role in deploy/."""

import json
from collections import Counter

import pytest

from tests.support.cache.node_shards import shard
from tests.support.controller_objects import job
from tests.support.e2e.api import ApiError
from tests.support.plugins.configuring import conf, entry
from tests.support.stub_server import serving
from vcsched.kube.keys import QUEUE_ALLOCATION_GATE as GATE
from vcsched.kube.keys import QUEUE_NAME

pytestmark = pytest.mark.controlplane


def test_gates_namespace_queues_loads_and_history_work_together(cluster, daemon):
    api, home = cluster.api, cluster.default_namespace
    cluster.node("hot", cpu=64)
    cluster.node("cool", cpu=4)
    cluster.queue("lab")["spec"]["allowedNamespaces"] = [home]
    meta, spec = {"name": "own", "namespace": home}, {"parent": "cluster/lab", "capability": {"cpu": "2"}}
    cluster.add(
        {"apiVersion": "scheduling.volcano.sh/v1beta1", "kind": "NamespaceQueue", "metadata": meta, "spec": spec}
    )
    cluster.submit()
    loads = [
        {"metric": {"instance": node, "resource": resource}, "value": [0, percent]}
        for node, percent in (("hot", "95"), ("cool", "5"))
        for resource in ("cpu", "memory")
    ]
    history = {"fairshare.persistState": "true", "fairshare.resourceKey": "cpu", "fairshare.flushIntervalSeconds": "1"}
    plugins = [entry("fairshare", history), "predicates", entry("capacity", enableHierarchy=True), "usage", "nodeorder"]

    def stored():
        try:
            return json.loads(api.get("ConfigMap", "fairshare-usage-state", "volcano-system")["data"]["state.json"])[
                "queues"
            ]
        except ApiError:
            return {}

    with serving(lambda *_: {"data": {"result": loads}}) as url:
        configuration = conf(["gang"], plugins, metrics={"type": "prometheus", "address": url})
        scheduler = daemon(
            "--feature-gates=SchedulingGatesQueueAdmission=true,NamespaceQueue=true", configuration=configuration
        )
        gated = {
            "gates": [GATE],
            "annotations": {GATE: "true"},
            "cpu": 1,
            "queue": "namespace/own",
            "min_resources": None,
        }
        cluster.gang("a-stuck", node_selector={"pool": "new"}, **gated)
        cluster.submit()
        cluster.wait(lambda: cluster.condition("a-stuck-0").get("reason") == "Unschedulable")
        cluster.gang("job", pods=2, min_member=1, **gated)
        cluster.submit()
        cluster.wait(
            lambda: cluster.bound("job") == 1 and cluster.condition("a-stuck-0").get("reason") == "Unschedulable"
        )
        cluster.wait(lambda: stored().get(f"{home}/own", {}).get(home, 0) > 1500)
        cluster.wait(lambda: api.get("NamespaceQueue", "own", home)["status"].get("allocated", {}).get("cpu") == "1")
    assert Counter(
        pod["spec"].get("nodeName") or len(pod["spec"].get("schedulingGates", ())) for pod in cluster.pods()
    ) == {"cool": 1, 0: 1, 1: 1}
    status = api.get("NamespaceQueue", "own", home)["status"]
    assert (status["state"], [each["status"] for each in status["conditions"]]) == ("Open", ["True", "True"])
    assert "failed" not in scheduler.log
    scheduler.terminate()
    api.delete("NamespaceQueue", "own", home)
    api.delete("ConfigMap", "fairshare-usage-state", "volcano-system")


def test_two_daemons_in_soft_mode_fill_a_cluster_and_overfill_no_node(cluster, daemon):
    nodes = [node["metadata"]["name"] for node in cluster.nodes(10, cpu=4)]
    for number, name in enumerate(("one", "two")):
        cluster.add(shard(name, nodes[number : number + 1]))
    cluster.submit()
    configuration = conf(["gang"], ["predicates", "nodeorder"])
    for name in ("one", "two"):
        flags = f"--scheduler-name={name}", f"--scheduler-sharding-name={name}", "--scheduler-sharding-mode=soft"
        daemon(*flags, "--leader-elect=false", configuration=configuration)  # the role allows only one lease
    for number in range(30):
        cluster.gang(f"job-{number}", pods=2, cpu=1, scheduler=("one", "two")[number % 2], min_resources=None)
    cluster.submit()
    cluster.wait(lambda: cluster.bound() >= 40)
    cluster.wait(lambda: cluster.api.get("NodeShard", "two").get("status", {}).get("nodesInUse") == nodes[1:2])
    assert (cluster.bound(), cluster.overfilled()) == (40, [])
    cluster.api.delete_all("NodeShard")


def test_a_vcjob_and_a_pod_start_in_their_namespaces_queue_once_its_parent_allows_them(cluster, daemon):
    api, home = cluster.api, cluster.default_namespace
    vcjobs = f"apis/batch.volcano.sh/v1alpha1/namespaces/{home}/jobs"
    cluster.nodes(1, cpu=4)
    cluster.queue("lab")["spec"]["allowedNamespaces"] = ["other"]
    cluster.queue("team", parent="lab")
    cluster.pod("plain", cpu=1)
    cluster.submit()
    api.merge("Namespace", home, {"metadata": {"annotations": {QUEUE_NAME: "team"}}})
    daemon()
    group = "j-" + api.call(api.request("POST", vcjobs, job()))["metadata"]["uid"]
    try:
        cluster.wait(lambda: any(each["metadata"]["name"] == group for each in api.list("PodGroup", home)))
        cluster.wait(lambda: "spec.allowedNamespaces of Queue lab" in cluster.why(group))
        cluster.wait(lambda: cluster.condition("plain").get("reason") == "QueueDenied")
        assert (cluster.phase(group), len(cluster.pods()), cluster.bound()) == ("Pending", 1, 0)

        api.merge("Queue", "lab", {"spec": {"allowedNamespaces": ["other", home]}})
        cluster.wait(lambda: cluster.bound() == 2)
    finally:
        api.call(api.request("DELETE", f"{vcjobs}/j"))
