"""Unchanged kubectl works against the simulator."""

import subprocess
from pathlib import Path

import pytest

from tests.support.polling import eventually
from tests.support.programs import program
from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.world import World

pytestmark = pytest.mark.slow

DEPLOY = Path(__file__).parents[2] / "deploy"


class Kubectl:
    def __init__(self, kubeconfig: Path) -> None:
        self._base = [
            program("kubectl"),
            "--kubeconfig",
            str(kubeconfig),
            "--cache-dir",
            str(kubeconfig.parent / "cache"),
        ]

    def __call__(self, *words: str, stdin: str = "", fails: bool = False) -> str:
        done = subprocess.run([*self._base, *words], input=stdin, capture_output=True, text=True, timeout=120)
        assert (done.returncode != 0) is fails, done.stdout + done.stderr
        return done.stderr if fails else done.stdout


@pytest.fixture
def kubectl(kubeconfig: Path) -> Kubectl:
    return Kubectl(kubeconfig)


def columns(text: str) -> list[list[str]]:
    return [line.split() for line in text.splitlines()]


def test_get_sorts_by_whatever_an_object_has(server: ApiServer, kubectl: Kubectl) -> None:
    world = World()
    world.queue("b", weight=1)
    world.queue("a", weight=2)
    server.load(world.objects())

    assert [row[0] for row in columns(kubectl("get", "q", "--sort-by=.spec.weight"))] == ["NAME", "b", "a"]


GROUP = """
apiVersion: scheduling.volcano.sh/v1beta1
kind: PodGroup
metadata: {name: g}
spec: {minMember: %d}
"""


def test_get_prints_the_usual_columns(server: ApiServer, kubectl: Kubectl) -> None:
    world = World()
    world.nodes(1, cpu=4)
    world.queue("research", parent="root")
    gang = world.gang("llama", pods=1, cpu=1, queue="research", phase="Inqueue")
    gang.group["status"]["conditions"] = [{"type": "Unschedulable", "status": "True", "message": "no GPU"}]
    server.load(world.objects())

    heads, row = columns(kubectl("get", "pg", "-o", "wide"))
    assert heads == ["NAME", "STATUS", "MINMEMBER", "RUNNINGS", "AGE", "QUEUE", "REASON"]
    assert (row[:3], row[-3:]) == (["llama", "Inqueue", "1"], ["research", "no", "GPU"])
    assert [row[:2] for row in columns(kubectl("get", "q"))] == [["NAME", "PARENT"], ["research", "root"]]
    assert columns(kubectl("get", "nodes"))[1][:3] == ["n-0", "Ready", "<none>"]
    wide = kubectl("get", "pods", "-o", "wide").splitlines()[0]
    assert wide.split() == [
        "NAME",
        "READY",
        "STATUS",
        "RESTARTS",
        "AGE",
        "IP",
        "NODE",
        "NOMINATED",
        "NODE",
        "READINESS",
        "GATES",
    ]
    assert kubectl("get", "pods", "-o", "jsonpath={.items[*].metadata.name}") == "llama-0"


def test_apply_creates_then_leaves_then_changes(kubectl: Kubectl) -> None:
    name = "podgroup.scheduling.volcano.sh/g"
    assert kubectl("apply", "-f", "-", stdin=GROUP % 2) == f"{name} created\n"
    assert kubectl("apply", "-f", "-", stdin=GROUP % 2) == f"{name} unchanged\n"
    assert kubectl("apply", "-f", "-", stdin=GROUP % 3) == f"{name} configured\n"
    assert kubectl("get", "pg", "g", "-o", "jsonpath={.spec}") == '{"minMember":3,"queue":"default"}'


def test_a_world_is_created_from_its_yaml(kubectl: Kubectl) -> None:
    world = World(namespace="team")
    world.nodes(1)
    world.priority_class("high", 100)
    world.gang("llama", pods=2, cpu=1, priority_class="high")
    made = kubectl("create", "-f", "-", stdin=world.yaml())
    assert len(made.splitlines()) == len(world)
    assert kubectl("get", "pods", "-n", "team", "-o", "jsonpath={.items[*].spec.priority}") == "100 100"


def test_describe_shows_a_pod_with_its_events_and_a_node_with_its_pods(server: ApiServer, kubectl: Kubectl) -> None:
    world = World()
    world.nodes(1, cpu=4)
    pod = world.running("old", on="n-0", cpu=1).pods[0]
    meta = pod["metadata"]
    server.load(world.objects())
    about = {"kind": "Pod", "namespace": "default", "name": meta["name"], "uid": meta["uid"]}
    event = {
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": {"name": "e", "namespace": "default"},
        "involvedObject": about,
        "type": "Warning",
        "reason": "Evict",
        "message": "Pod is evicted, because of preempt",
    }
    server.create(event)

    assert "Pod is evicted, because of preempt" in kubectl("describe", "pod", "old-0")
    assert "old-0" in kubectl("describe", "node", "n-0")
    assert "Evict" in kubectl("events")
    assert "pod/old-0" in kubectl("get", "events")


def test_scale_label_taint_and_delete(server: ApiServer, kubectl: Kubectl) -> None:
    world = World()
    world.nodes(1)
    world.replica_set("web", 1, cpu=1)
    server.load(world.objects())
    kubectl("scale", "rs", "web", "--replicas=3")
    eventually(lambda: len(server.objects("Pod")), 3)
    kubectl("label", "pod", "web-0", "a=b")
    kubectl("taint", "node", "n-0", "gpu=only:NoSchedule")
    assert server.objects("Node")[0]["spec"]["taints"] == [{"effect": "NoSchedule", "key": "gpu", "value": "only"}]
    kubectl("delete", "rs", "web")
    eventually(lambda: server.objects("Pod"), [])


def test_typed_commands_and_errors(kubectl: Kubectl) -> None:
    assert kubectl("create", "namespace", "team") == "namespace/team created\n"
    kubectl("create", "priorityclass", "low", "--value=-5")
    assert kubectl("get", "priorityclass", "low", "-o", "jsonpath={.value}") == "-5"
    kubectl("create", "quota", "q", "--hard=requests.cpu=4,pods=2", "-n", "team")
    hard = kubectl("get", "quota", "q", "-n", "team", "-o", "jsonpath={.spec.hard}")
    assert hard == '{"pods":"2","requests.cpu":"4"}'
    assert "AlreadyExists" in kubectl("create", "namespace", "team", fails=True)
    assert 'pods "nobody" not found' in kubectl("get", "pod", "nobody", fails=True)
    assert kubectl("auth", "can-i", "delete", "pods") == "yes\n"


LIST = """
apiVersion: v1
kind: List
items:
- {apiVersion: batch/v1, kind: Job, metadata: {name: j}, spec: &one {template: {spec: {containers: [{name: c}]}}}}
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, spec: *one}
- {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: s}, spec: *one}
"""


def test_everyday_objects_are_applied_and_validated(kubectl: Kubectl) -> None:
    names = ["job.batch/j", "deployment.apps/d", "statefulset.apps/s"]
    assert kubectl("apply", "-f", "-", stdin=LIST).splitlines() == [f"{name} created" for name in names]
    assert kubectl("apply", "-f", "-", stdin=LIST).splitlines() == [f"{name} unchanged" for name in names]
    assert kubectl("create", "job", "k", "--image=i") == "job.batch/k created\n"
    assert kubectl("create", "deployment", "e", "--image=i", "--port=80") == "deployment.apps/e created\n"
    assert "job.batch/k" in kubectl("get", "all")


def test_the_scheduler_is_installed_as_in_any_cluster(kubectl: Kubectl) -> None:
    kubectl("apply", "-k", str(DEPLOY / "first"))
    assert "deployment.apps/vcsched-scheduler created" in kubectl("apply", "-k", str(DEPLOY))


def test_podgroups_and_queues_are_explained(kubectl: Kubectl) -> None:
    assert "pods must be placeable at the same time" in kubectl("explain", "podgroup.spec.minMember")
    assert "FIELDS" in kubectl("explain", "queue")


def test_a_watch_prints_each_change(server: ApiServer, kubectl: Kubectl) -> None:
    world = World()
    world.nodes(1)
    world.pod("p")
    server.load(world.objects())
    watch = subprocess.Popen([*kubectl._base, "get", "pods", "-w", "--no-headers"], stdout=subprocess.PIPE, text=True)
    try:
        assert watch.stdout is not None
        assert watch.stdout.readline().split()[2] == "Pending"
        server.call(lambda simulation: simulation.registry.bind("default", "p", {"target": {"name": "n-0"}}))
        assert watch.stdout.readline().split()[2] in ("ContainerCreating", "Running")
    finally:
        watch.kill()
        watch.wait()
