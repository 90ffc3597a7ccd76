"""A pod starts only in the queue that it names, unless it belongs to a PodGroup, which then decides."""

import pytest

from tests.support.workloads.operators import QUEUE, everything, indexed, made, pod, template
from tests.support.workloads.owned_jobs import EVICTING
from tests.support.workloads.world import WorkloadWorld
from vcsched.answers.questions.names import owned_by
from vcsched.answers.questions.podgroup import podgroup
from vcsched.kube import keys
from vcsched.model.job_names import kind_and_name
from vcsched.model.waiting import codes
from vcsched.simulator.fragments import Obj

OWNERS = [("flyte.lyft.com/v1alpha1", "FlyteWorkflow"), ("example.com/v1", "Pipeline")]


@pytest.fixture
def world() -> WorkloadWorld:
    return WorkloadWorld()


def naming(name: str, queue: str, owner: Obj | None = None, group: str = "", **spec: object) -> Obj:
    annotations = {key: value for key, value in ((QUEUE, queue), (keys.GROUP_NAME, group)) if value}
    return pod(name, template(**spec) | {"metadata": {"annotations": annotations}}, owner)


def pod_group(name: str, queue: str) -> Obj:
    return made(keys.SCHEDULING_API, "PodGroup", name, {"minMember": 1, "queue": queue})


def code(world: WorkloadWorld, name: str) -> str:
    return world.scheduler.diagnoser.diagnose(world.gang_of(name)).code


def warnings(world: WorkloadWorld) -> list[str]:
    return podgroup(world.cache, world.scheduler, {"key": "default/group"}).warnings


def started(world: WorkloadWorld) -> dict[str, str]:
    """The queue of each pod that has a node."""
    return {name: world.gang_of(name).queue_name for name, obj in world.made.items() if "nodeName" in obj["spec"]}


@pytest.fixture
def queues(world: WorkloadWorld) -> None:
    world.nodes(1, cpu=8)
    world.queue("prepare")
    world.queue("train", capability={"cpu": "2"})


@pytest.mark.usefixtures("queues")
@pytest.mark.parametrize("has_group", [False, True])
@pytest.mark.parametrize(("api_version", "kind"), OWNERS)
def test_each_step_is_limited_by_its_own_queue(world, api_version, kind, has_group):
    flow = made(api_version, kind, "flow", {})
    group = f"podgroup-{flow['metadata']['uid']}" if has_group else ""
    world.create(*[pod_group(group, "prepare")] * has_group, naming("first", "prepare", flow, group))

    world.create(naming("large", "train", flow, group, cpu=4))
    assert (started(world), code(world, "large")) == ({"first": "prepare"}, codes.LIMIT)
    assert kind_and_name(world.gang_of("large")) == (kind, "flow")
    assert owned_by(world.cache.cluster_state, "default/flow") is world.gang_of("large")

    world.delete(world.made["large"])
    world.create(naming("small", "train", flow, group))
    world.restart()
    assert started(world) == {"first": "prepare", "small": "train"}


@pytest.mark.usefixtures("queues")
def test_a_step_of_a_workflow_that_names_no_queue_does_not_take_that_of_another(world):
    flow = made(*OWNERS[0], "flow", {})

    world.create(naming("first", "prepare", flow), naming("second", "", flow))

    assert started(world) == {"first": "prepare", "second": "default"}


@pytest.mark.usefixtures("queues")
def test_equal_pods_of_an_unknown_owner_stay_one_job(world):
    owner = made(*OWNERS[1], "flow", {})

    world.create(naming("a", "train", owner), naming("b", "train", owner))

    assert world.gang_of("a") is world.gang_of("b")


@pytest.mark.parametrize(("api_version", "kind"), OWNERS)
def test_a_later_step_preempts_with_its_own_priority(api_version, kind):
    world = WorkloadWorld(EVICTING)
    world.nodes(1, cpu=4)
    world.priority_class("high", 100)
    flow = made(api_version, kind, "flow", {})
    world.create(naming("first", "", flow), naming("filler", "", cpu=3))

    world.create(naming("urgent", "", flow, cpu=3, priorityClassName="high", priority=100))

    assert world.evicted() == ["default/filler"]


@pytest.mark.usefixtures("queues")
@pytest.mark.parametrize("is_group_first", [True, False])
def test_a_podgroup_decides_for_its_pods_and_explain_warns_of_another_queue(world, is_group_first):
    group, stray = pod_group("group", "prepare"), naming("stray", "train", group="group")
    world.create(*[group, stray][:: 1 if is_group_first else -1])
    assert started(world) == {"stray": "prepare"}
    assert [QUEUE in each for each in warnings(world)] == [True]

    group["spec"]["queue"] = "train"
    world.create(group)
    assert started(world) == {"stray": "train"}
    assert warnings(world) == []


@pytest.mark.usefixtures("queues")
@pytest.mark.parametrize("gangs_from", [(), ("owners",)])
def test_a_late_pod_of_a_running_job_waits_until_it_names_the_same_queue(world, gangs_from):
    world.gangs_from = gangs_from
    world.restart()
    job, _ = everything(made("batch/v1", "Job", "job", indexed(1), annotations={keys.MIN_RUNTIME: "1m"}))
    world.create(job, naming("first", "prepare", job))

    world.create(late := naming("late", "train", job))
    assert (started(world), code(world, "late")) == ({"first": "prepare"}, codes.INVALID)

    late["metadata"]["annotations"] = {QUEUE: "prepare"}
    world.create(late)
    assert started(world) == {"first": "prepare", "late": "prepare"}


@pytest.mark.usefixtures("queues")
def test_a_lone_pod_follows_an_edit_of_its_queue(world):
    world.create(lone := naming("lone", "train", cpu=4))

    lone["metadata"]["annotations"] = {QUEUE: "prepare"}
    world.create(lone)

    assert started(world) == {"lone": "prepare"}


@pytest.mark.usefixtures("queues")
@pytest.mark.parametrize("annotations", [{}, {keys.MIN_RUNTIME: "1m"}])
def test_a_rolling_update_takes_a_stateful_set_to_another_queue(world, annotations):
    owner = made("apps/v1", "StatefulSet", "set", {"selector": {}}, annotations=annotations)
    old, new = naming("old", "prepare", owner), naming("new", "train", owner)
    old["metadata"]["creationTimestamp"] = "2026-01-01T00:00:00Z"
    new["metadata"]["creationTimestamp"] = "2026-01-02T00:00:00Z"
    world.create(owner, old)

    world.create(new)

    assert started(world)["new"] == "train"
