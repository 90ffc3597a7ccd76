"""The daemon with the kinds of operators and of other Kubernetes releases, which the embedded server serves as CRDs."""

import json

import pytest

from tests.support.cli.asking import ask
from tests.support.e2e.installation import WITH_AND_WITHOUT_CONTROLLERS
from tests.support.e2e.operator_kinds import install, load
from tests.support.workloads.described_kinds import DOCUMENTED_KINDS, simulation
from tests.support.workloads.operators import (
    definition,
    example,
    group,
    job_set,
    made,
    members,
    operate,
    pod,
    samples,
    template,
)
from vcsched.kube import keys

pytestmark = pytest.mark.slow


def pods(server, prefix=""):
    return [each for each in server.objects("Pod") if each["metadata"]["name"].startswith(prefix)]


def bound(server, prefix=""):
    return sum("nodeName" in each["spec"] for each in pods(server, prefix))


def told(server, text, prefix=""):
    """Whether all pods of a prefix wait for a reason."""
    found = pods(server, prefix)
    return found and all(text in str(each["status"].get("conditions")) for each in found)


@WITH_AND_WITHOUT_CONTROLLERS
def test_one_object_of_each_kind_is_a_gang_in_its_queue(server, cluster, daemon, has_controllers):
    workloads = {kind.lower(): [obj, *next(operate(obj))] for kind, (obj, _) in samples().items()}
    install(server, [obj for objects in workloads.values() for obj in objects])
    cluster.nodes(1, cpu=100)
    cluster.queue("team", capability={"cpu": "500m"})
    cluster.submit()
    scheduler = daemon()
    for objects in workloads.values():
        load(server, objects)

    def minima():
        waiting = ask(scheduler.healthz, "", "/explain", {"kind": "waiting"})["first"]
        # Until a pod names it, a PodGroup that the controllers have generated is listed too, without a name.
        named = [(each.get("name", "").removeprefix("default/"), each["needs"]) for each in waiting]
        return sorted((name.partition("-")[0], needs) for name, needs in named)

    expected = {kind.lower(): minimum for kind, (_, minimum) in samples().items()}
    cluster.wait(lambda: minima() == sorted(expected.items()))
    cluster.wait(lambda: told(server, "queue team"))
    assert not bound(server)
    cluster.api.merge("Queue", "team", {"spec": {"capability": {"cpu": "100"}}})
    cluster.wait(lambda: bound(server) == len(pods(server)))
    written = {name.split()[1] for name in server.requests() if name.split()[0] not in ("get", "list", "watch")}
    ours = ("queues.", "leases.", *["podgroups.scheduling.volcano.sh"] * has_controllers)
    assert not [name for name in written if "." in name and not name.startswith(ours)]


@WITH_AND_WITHOUT_CONTROLLERS
def test_the_manifests_of_the_guides_run(server, cluster, daemon):
    counts = {"pytorch": 4, "ray": 5, "spark": 4, "mpi": 4, "argo": 5, "serving": 4}
    guides = {name: example(name) for name in counts}
    stages = {name: list(operate(objects[-1])) for name, objects in guides.items()}
    install(server, [obj for name in guides for stage in (guides[name], *stages[name]) for obj in stage])
    cluster.nodes(16, cpu=8, memory="64Gi", resources={keys.NVIDIA_GPU: 1})
    cluster.submit()
    daemon()

    expected = 0
    for name, objects in guides.items():
        server.load(objects)
        for stage in stages[name]:
            load(server, stage)
            expected += sum(obj["kind"] == "Pod" for obj in stage)
            cluster.wait(lambda expected=expected: bound(server) == expected)
    assert expected == sum(counts.values())


@WITH_AND_WITHOUT_CONTROLLERS
def test_absent_kinds_are_not_asked_for_and_later_ones_are_picked_up(server, cluster, daemon):
    cluster.nodes(1, cpu=1)
    cluster.submit()
    server.fault(verb="list", resource="cronjobs.batch", code=403, count=None)
    server.load([definition("batch/v1", "CronJob")])
    scheduler = daemon()
    assert not [name for name in server.requests() if "x-k8s.io" in name or "podgroups.scheduling.k8s" in name]

    late = job_set("late", ("workers", 2, 1))
    old = made(
        "scheduling.k8s.io/v1alpha1",
        "Workload",
        "w",
        {"podGroups": [{"name": "a", "policy": {"gang": {"minCount": 2}}}]},
    )
    root = group("v1alpha3", "root", 2, "CompositePodGroup")
    children = [group("v1beta1", name, 1, parentCompositePodGroupName="root") for name in ("left", "right")]
    children[0]["status"] = {"conditions": [{"type": "Foreign", "status": "True"}]}
    of_old = [pod(f"old-{index}", template(workloadRef={"name": "w", "podGroup": "a"})) for index in range(2)]
    install(server, [late, old, root, *children])
    load(server, [late, *next(operate(late)), old, root, *children, *of_old, *members("left", 1), *members("right", 1)])
    cluster.wait(lambda: len(pods(server)) == 6 and told(server, "Unschedulable"))
    assert not bound(server)

    cluster.nodes(1, cpu=5)
    cluster.submit()

    def conditions():
        left = server.objects("PodGroup", "scheduling.k8s.io/v1beta1")
        return {(each["type"], each["status"]) for obj in left for each in obj.get("status", {}).get("conditions", ())}

    cluster.wait(lambda: bound(server) == 6 and conditions() == {("Foreign", "True"), (keys.GROUP_SCHEDULED, "True")})
    assert scheduler.log.count("no right to list and watch cronjobs.batch") == 1


@WITH_AND_WITHOUT_CONTROLLERS
def test_a_described_kind_starts_whole(server, cluster, daemon):
    obj, coordinator, workers = simulation()
    install(server, [obj])
    cluster.nodes(1, cpu=2)
    cluster.submit()
    daemon(f"--workload-kinds={json.dumps(DOCUMENTED_KINDS)}")
    load(server, [obj, coordinator])
    cluster.wait(lambda: told(server, "with 2 pods that its operator creates later"))

    cluster.nodes(1, cpu=1, prefix="more")
    cluster.submit()
    cluster.wait(lambda: bound(server) == 1)
    load(server, workers)
    cluster.wait(lambda: bound(server) == 3)


def test_a_described_kind_that_is_not_served_is_reported(server, cluster, daemon):
    install(server, simulation()[:1])
    scheduler = daemon(f"--workload-kinds={json.dumps([DOCUMENTED_KINDS[0] | {'kind': 'simulation'}])}")

    cluster.wait(lambda: "the cluster does not serve simulation as simulations in example.com/v1" in scheduler.log)
