"""Plans: a job that is not there yet, other rules, other shares."""

import pytest

from tests.support.answers.plans import ask
from tests.support.harness import SessionWorld
from vcsched.answers.trials.branch import UnusableError

pytestmark = pytest.mark.slow

JOB = """
apiVersion: batch/v1
kind: Job
metadata: {name: solver}
spec:
  parallelism: 2
  template:
    spec:
      schedulerName: volcano
      containers: [{name: main, image: solver, resources: {requests: {cpu: "%s"}}}]
"""
GANG = """
apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: ring, namespace: research}
spec:
  minAvailable: 3
  tasks:
  - name: worker
    replicas: 3
    template: {spec: {containers: [{name: main, resources: {requests: {cpu: 1}}}]}}
"""
REPLICAS = """
apiVersion: apps/v1
kind: %s
metadata: {name: web}
spec:
  replicas: 2
  template:
    metadata: {annotations: {scheduling.volcano.sh/group-min-member: "%s"}}
    spec:
      schedulerName: volcano
      containers: [{name: main, resources: {requests: {cpu: 1}}}]
"""
NO_REQUESTS = "{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {schedulerName: volcano, containers: [{}]}}"
NO_NAME = "{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {schedulerName: volcano, containers: [{name: 3}]}}"


def test_where_a_job_would_go(world: SessionWorld) -> None:
    world.nodes(2, cpu=2)
    world.session()

    (solver,) = ask(world, manifest=JOB % 2)
    (ring,) = ask(world, manifest=GANG)

    assert (solver["job"], solver["nodes"]) == ("default/solver", [["n-0", 1], ["n-1", 1]])
    assert (ring["job"], ring["starts"], sum(pods for _, pods in ring["nodes"])) == ("research/ring", True, 3)
    assert not world.cache.cluster_state.jobs


@pytest.mark.parametrize("manifest", [REPLICAS % ("Deployment", 2), JOB % 1], ids=["Deployment", "Job"])
def test_plain_pods_must_be_admitted_where_a_controller_groups_them(world: SessionWorld, manifest: str) -> None:
    world.nodes(1, cpu=4)
    world.gang("lacks-pods", pods=1, cpu=1, min_member=4, min_resources={"cpu": 4})
    world.session()

    (alone,), (grouped,) = ask(world, manifest=manifest), ask(world, manifest=manifest, has_podgroup_controller=True)

    assert (alone["starts"], grouped["starts"], grouped["job"]) == (True, False, alone["job"])
    assert "lacks-pods" in grouped["why"]["sentence"]


@pytest.mark.parametrize(("kind", "pods", "starts"), [("Deployment", 2, True), ("StatefulSet", 1, False)])
def test_that_controller_lowers_a_minimum_to_the_replicas(
    world: SessionWorld, kind: str, pods: int, starts: bool
) -> None:
    world.nodes(1, cpu=4)
    world.session()

    (web,) = ask(world, manifest=REPLICAS % (kind, 3), has_podgroup_controller=True)

    assert (web["pods"], web["starts"]) == (pods, starts)


@pytest.mark.parametrize(("minimum", "used", "starts"), [(2, "2", True), (2, "3", False), (1, "3", True)])
def test_a_gang_does_not_start_if_a_quota_refuses_its_pods(world, minimum, used, starts):
    world.nodes(1, cpu=4)
    world.quota("q", {"cpu": 4})["status"] = {"hard": {"cpu": "4"}, "used": {"cpu": used}}
    world.session()

    (web,) = ask(world, manifest=REPLICAS % ("Deployment", minimum), has_podgroup_controller=True)

    assert web["starts"] == starts
    assert starts or web["why"] == {
        "stage": "quota",
        "sentence": "ResourceQuota q has too little cpu left for its pods",
    }


def test_a_pod_without_requests_waits_where_no_node_takes_it(world: SessionWorld) -> None:
    world.nodes(2, cpu=2, taints=["dedicated=infer:NoSchedule"])
    world.session()

    (pod,) = ask(world, manifest=NO_REQUESTS)

    assert not pod["starts"]
    assert "have the taint dedicated=infer" in pod["why"]["sentence"]


def test_what_there_is_no_time_for_is_told_as_far_as_it_got(
    world: SessionWorld, monkeypatch: pytest.MonkeyPatch
) -> None:
    world.nodes(1, cpu=4000)
    world.session()
    monkeypatch.setattr("vcsched.answers.trials.plan.TRIAL_S", 0.01)

    solver, ring = ask(world, manifest=f"{JOB % 1}\n---\n{GANG}".replace("parallelism: 2", "parallelism: 3000"))

    assert (solver["starts"], solver["stopped"], solver["pods"]) == (False, True, 3000)
    assert "of 3,000 pods have a place" in solver["why"]["sentence"]
    assert ring["stopped"]


def test_why_it_would_wait(world: SessionWorld) -> None:
    world.nodes(2, cpu=2)
    world.session()

    (solver,) = ask(world, manifest=JOB % 3)

    assert not solver["starts"]
    assert "can never start as it is" in solver["why"]["sentence"]


@pytest.mark.parametrize(
    ("manifest", "part"),
    [
        ("kind: [", "expected"),
        ("just text", "it has no kind"),
        ("{apiVersion: v1, kind: ConfigMap, metadata: {name: c}}", "it makes no pods"),
        ("{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {containers: [{}]}}", "schedulerName is default-sch"),
        ("{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {schedulerName: volcano}}", "containers is missing"),
        (NO_NAME, "Pod p: Expected `str`, got `int` - at `$.spec.containers[0].name`"),
    ],
)
def test_what_the_api_server_would_refuse_is_one_line(world: SessionWorld, manifest: str, part: str) -> None:
    with pytest.raises(UnusableError) as refused:
        ask(world, manifest=manifest)
    assert part in str(refused.value)
    assert "\n" not in str(refused.value)


@pytest.mark.limit(parent=False)
def test_what_a_larger_share_would_change(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    world.queue("small", capability={"cpu": 1})
    world.gang("first", pods=1, cpu=1, queue="small")
    world.gang("second", pods=1, cpu=1, queue="small")
    world.session()

    told = ask(world, share="small.capability.cpu=2")

    assert (told["starts"], told["placed"]) == (["default/second"], [0, 1])
    assert told["queues"]["small"] == [{"cpu": "1"}, {"cpu": "2"}]
    assert ask(world, share="small.capability.cpu=1")["queues"] == {}


def test_what_other_rules_would_change(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    world.gang("low", pods=4, cpu=1, min_member=1)
    world.session()
    world.confirm()
    world.priority_class("high", 1000)
    world.gang("high", pods=1, cpu=1, priority_class="high")
    world.session()
    rules = 'actions: "enqueue, allocate, preempt"\ntiers: [{plugins: [{name: priority}, {name: predicates}]}]'

    told = ask(world, configuration=rules)

    assert told["evicted"] == [0, 1]
    assert told["starts"] == ["default/high"]


@pytest.mark.parametrize(
    ("args", "part"),
    [
        ({"share": "nobody.weight=1"}, "there is no queue nobody"),
        ({"share": "default.size=1"}, "a queue has no size"),
        ({"share": "default.deserved.cpu=much"}, "much is no amount of cpu"),
        ({"configuration": "actions: 7\ntiers: ["}, ""),
    ],
)
def test_what_cannot_be_tried_is_one_line(world: SessionWorld, args: dict[str, str], part: str) -> None:
    world.session()
    with pytest.raises(UnusableError) as refused:
        ask(world, **args)
    assert part in str(refused.value)
    assert "\n" not in str(refused.value)


@pytest.mark.parametrize(
    ("place", "key", "said"),
    [
        ("{name: solver", "topology-required", "without --gangs-from=owners; put it on the pod template"),
        ("{name: solver", "topology-require", "did you mean topology-required"),
        ("{labels: {}", "segmentsize", "did you mean segment-size"),
    ],
)
def test_a_topology_annotation_that_would_not_be_read_is_refused(world: SessionWorld, place, key, said) -> None:
    world.nodes(2, cpu=2, labels={"rack": ["a", "b"]})
    world.session()
    job = (JOB % 2).replace("  template:\n", "  template:\n    metadata: {labels: {}}\n")

    with pytest.raises(UnusableError, match=said):
        ask(world, manifest=job.replace(place, f"{place}, annotations: {{vcsched.io/{key}: rack}}"))


@pytest.mark.parametrize("used", ["0", "4"])
def test_a_forbidden_queue_is_a_lasting_obstacle_also_under_a_full_quota(world, used):
    world.nodes(1, cpu=4)
    world.get("Queue", "default")["spec"]["allowedNamespaces"] = ["speech"]
    world.quota("q", {"cpu": 4})["status"] = {"hard": {"cpu": "4"}, "used": {"cpu": used}}
    world.session()

    (web,) = ask(world, manifest=REPLICAS % ("Deployment", 2), has_podgroup_controller=True)

    assert "may not use queue default" in web["never"]
    assert web["why"]["stage"] != "quota"
