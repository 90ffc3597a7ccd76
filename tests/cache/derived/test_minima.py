"""Which pods a derived gang cannot do without, and what its PodGroup carries."""

import msgspec
import pytest
import yaml

from tests.matrix.configuration import configuration
from tests.support.workloads.operators import QUEUE, everything, indexed, job_set, made, operate, pod, samples, template
from tests.support.workloads.owned_jobs import job, planned
from tests.support.workloads.staged import end, placed
from tests.support.workloads.world import WorkloadWorld
from vcsched.controllers.podgroup import pod_group
from vcsched.kube import keys
from vcsched.kube.objects import PodGroup
from vcsched.model.amounts.resources import amounts

ACTIONS = pytest.mark.parametrize("action", ["preempt", "gangpreempt"])


def sample(kind, **spec):
    obj = samples()[kind][0]
    obj["metadata"]["annotations"] = {}
    obj["spec"] |= spec
    return obj


def preempt(world, pods):
    world.priority_class("high", 100)
    world.create(*everything(job(indexed(pods, template(priority=100, priorityClassName="high")))))
    world.cache.finish()
    world.session()
    return sorted(key.removeprefix("default/") for key in world.evicted())


def ray(*, has_podgroup):
    """An elastic RayCluster with two replicas of two hosts. Its head is the youngest pod."""
    cluster, head, *workers = everything(sample("RayCluster"))
    head["metadata"]["name"] = "z-head"
    for number, each in enumerate(workers):
        each["metadata"]["labels"][keys.RAY_REPLICA] = f"a-{number % 2}"
    for meta in [each["metadata"] for each in (head, *workers)] if has_podgroup else ():
        meta["annotations"] = {keys.GROUP_NAME: "ray-pg", keys.TASK_SPEC: meta["labels"][keys.RAY_GROUP]}
    group = made(keys.SCHEDULING_API, "PodGroup", "ray-pg", {"minMember": 3}, cluster)
    return [cluster, group] if has_podgroup else [cluster], workers, head


@pytest.mark.parametrize("has_podgroup", [False, True])
@pytest.mark.parametrize("order", [1, -1])
def test_ray_starts_with_its_head_and_with_whole_replicas(world, has_podgroup, order):
    owners, workers, head = ray(has_podgroup=has_podgroup)
    world.nodes(4, cpu=1)
    for each in [*owners, *workers, head][::order]:
        world.upsert([each])
    world.create()

    assert (placed([head]), sorted([placed(workers[::2]), placed(workers[1::2])])) == (1, [0, 2])
    world.nodes(1, cpu=1, prefix="more")
    assert world.create() == 5


@ACTIONS
@pytest.mark.parametrize("has_podgroup", [False, True])
def test_ray_loses_pods_of_one_replica_and_keeps_its_head(action, has_podgroup):
    world = WorkloadWorld(configuration(evicts=action))
    owners, workers, head = ray(has_podgroup=has_podgroup)
    world.nodes(5, cpu=1)
    assert world.create(*owners, *workers, head) == 5

    assert [name[-1] for name in preempt(world, 2)] in (["0", "2"], ["1", "3"])


def elastic(obj=None):
    workers = {"Worker": {"replicas": 6, "template": template()}}
    obj, *pods = everything(obj or sample("PyTorchJob", pytorchReplicaSpecs=workers, elasticPolicy={"minReplicas": 2}))
    for index, each in enumerate(pods):
        each["metadata"]["labels"][keys.KUBEFLOW_REPLICA_INDEX] = str(index)
    return obj, *pods


@ACTIONS
def test_the_rendezvous_host_comes_back_and_is_no_spare_pod(action):
    world = WorkloadWorld(configuration(evicts=action))
    world.nodes(4, cpu=1)
    obj, host, *others = elastic()
    assert world.create(obj, *others) == 0
    assert world.create(host) == 4
    world.now += 3600
    world.delete(host)
    world.create()
    world.create(host := elastic(obj)[1])
    assert placed([host]) == 1

    (victim,) = preempt(world, 1)
    assert victim != host["metadata"]["name"]


def test_a_launcher_that_waits_for_its_workers_needs_all_of_them(world):
    policy = {"schedulingPolicy": {"minAvailable": 2}}
    obj = sample("MPIJob", launcherCreationPolicy="WaitForWorkersReady", runPolicy=policy)
    world.nodes(2, cpu=1)

    assert world.create(obj, *next(operate(obj))) == 0


@pytest.mark.parametrize("restarts", [False, True])
def test_a_finished_job_of_a_job_set_is_not_awaited_and_replaces_no_worker(world, restarts):
    obj, *objects = everything(job_set("set", ("prep", 1, 1), ("w", 1, 3)))
    world.nodes(1, cpu=4)
    world.create(obj, *objects)
    end(world, objects[:2])
    obj["status"] = {"replicatedJobsStatus": [{"name": "prep", "succeeded": 1}]}
    world.create(obj)
    world.delete(objects[1])
    if restarts:
        world.restart()
    for each in objects[-2:]:
        world.delete(each)
    again = [pod(f"again-{n}", template(), objects[2], {keys.JOBSET_ROLE: "w"}) for n in range(2)]

    assert [world.create(each) for each in again] == [1, 3]


def test_the_submitter_of_a_ray_job_is_in_the_queue_of_its_label(world):
    obj = sample("RayJob")
    obj["metadata"]["labels"] = {keys.JOB_QUEUE_NAME: "team"}
    world.create(obj, *everything(made("batch/v1", "Job", "submitter", {"template": template()}, obj)))

    assert world.gang_of().queue_name == "team"


@pytest.mark.slow
@pytest.mark.parametrize(("jobs", "pods", "racks"), [(1, 4, "b"), (2, 2, "ab"), (2, 3, ""), (3, 1, ""), (1, 5, "")])
def test_plan_gives_each_exclusive_job_a_rack_that_holds_it(world, jobs, pods, racks):
    for name, cpu in (("a0", 1), ("a1", 1), ("b0", 2), ("b1", 2)):
        world.node(name, cpu=cpu, labels={"rack": name[0]})
    world.session()
    obj = job_set("set", ("w", jobs, pods))
    obj["metadata"]["annotations"] = {keys.JOBSET_EXCLUSIVE: "rack"}

    (answer,) = planned(world, yaml.safe_dump(obj))

    assert {node[0] for node, _ in answer["nodes"]} == set(racks)


def test_a_derived_gang_has_every_field_of_a_generated_podgroup(world):
    both = {keys.PREEMPTABLE: "true", keys.COOLDOWN_TIME: "5m"}
    of_pod = {keys.REVOCABLE_ZONE: "*", keys.JDB_MAX_UNAVAILABLE: "1", QUEUE: "team", "other": "x"}
    of_pod |= {keys.TOPOLOGY_MODE: "hard", keys.TOPOLOGY_HIGHEST_TIER: "1"}
    given = template(2, priorityClassName="high") | {"metadata": {"annotations": both | of_pod, "labels": both}}
    of_job = {keys.GROUP_MIN_MEMBER: "3", keys.SLA_WAITING_TIME: "1h", "volcano.sh/anything": "x", "other": "x"}
    owner, *pods = everything(job(indexed(4, given), annotations=of_job))
    world.create(owner, *pods)

    def fields(group):
        meta, spec = group.metadata, msgspec.structs.asdict(group.spec)
        spec["min_resources"] = {name: amount for name, amount in amounts(spec["min_resources"]).items() if amount}
        return spec | {"labels": meta.labels, "annotations": meta.annotations, "owners": meta.owner_references}

    assert fields(world.gang_of().obj) == fields(msgspec.convert(pod_group(pods[0], owner), PodGroup))
    assert world.gang_of().topology.highest_tier_allowed == 1


@pytest.mark.slow
@pytest.mark.parametrize(("cpu", "is_scaled", "has_note"), [(3, False, True), (3.5, True, False), (5, False, False)])
def test_plan_says_when_kuberays_volcano_mode_would_need_more(world, cpu, is_scaled, has_note):
    world.nodes(1, cpu=cpu, memory="8Gi")
    world.session()

    (answer,) = planned(world, yaml.safe_dump(sample("RayCluster", enableInTreeAutoscaling=is_scaled)))

    assert (answer["starts"], "--batch-scheduler" in answer["note"]) == (True, has_note)


@ACTIONS
def test_a_head_that_comes_last_costs_no_further_victim(action):
    world = WorkloadWorld(configuration(evicts=action))
    world.priority_class("high", 100)
    world.nodes(5, cpu=1)
    world.create(*(pod(f"low{number}", template()) for number in range(5)))
    obj = sample("RayCluster")
    obj["spec"]["workerGroupSpecs"][0] |= {"numOfHosts": 1, "replicas": 4}
    obj, head, *workers = everything(obj)
    head["metadata"]["name"] = "ray-head-9"
    for each in (head, *workers):
        each["spec"] |= {"priority": 100, "priorityClassName": "high"}
    world.create(obj, *workers, head)

    assert len(world.evicted()) == 2
