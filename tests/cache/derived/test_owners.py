"""Gangs that are derived from the owners of pods."""

import pytest
import yaml

from tests.support.workloads.operators import (
    EXAMPLES,
    QUEUE,
    everything,
    example,
    executor,
    indexed,
    job_set,
    made,
    operate,
    pod,
    samples,
    template,
)
from tests.support.workloads.owned_jobs import EVICTING, job, planned
from tests.support.workloads.world import WorkloadWorld
from vcsched.answers.questions.names import owned_by
from vcsched.answers.trials.branch import UnusableError
from vcsched.kube import keys
from vcsched.kube.link import Bind, Event, PodGroupStatus, PodStatus, QueueStatus
from vcsched.kube.workloads import kinds
from vcsched.model.job_names import called
from vcsched.model.waiting import codes
from vcsched.model.work import min_runtime_s


@pytest.mark.slow
@pytest.mark.parametrize("kind", samples())
@pytest.mark.parametrize("owners_first", [True, False])
def test_each_kind_is_one_gang_in_its_queue(world, kind, owners_first):
    obj, minimum = samples()[kind]
    world.queue("team")
    world.nodes(1, cpu=minimum - 0.5)
    world.sync()
    for each in everything(obj)[:: 1 if owners_first else -1]:
        world.upsert([each])

    assert world.create() == 0
    (gang,) = world.cache.cluster_state.jobs.values()
    assert (gang.min_available, gang.queue_name, len(gang.tasks)) == (minimum, "team", len(world.made))
    assert owned_by(world.cache.cluster_state, f"default/{kind.lower()}") is gang

    world.nodes(1, cpu=1, prefix="more")
    assert world.create() == minimum
    assert {type(each) for each in world.writes} <= {Bind, PodStatus, QueueStatus, Event}
    assert {each.about.kind for each in world.events()} <= {"Pod"}

    for each in list(world.made.values()):
        world.delete(each)
    world.session()
    assert not world.cache.cluster_state.jobs
    assert not world.cache.derived._readers


def test_every_kind_has_a_sample_and_a_right():
    rbac = list(yaml.safe_load_all((EXAMPLES.parents[1] / "deploy/rbac.yaml").read_text()))
    watched = {(r["apiGroups"][0], name) for r in rbac[1]["rules"] if "watch" in r["verbs"] for name in r["resources"]}

    assert {(each.group, each.plural) for each in kinds.SOURCES} <= watched
    assert {each.kind for each in kinds.SOURCES if each.family == kinds.OWNERS} == {*samples(), "Workflow"}


def test_without_the_setting_pods_stay_independent(monkeypatch):
    monkeypatch.setattr(WorkloadWorld, "gangs_from", ())
    world = WorkloadWorld()
    world.nodes(1, cpu=2)

    assert world.create(*everything(job(indexed(3)))) == 2


@pytest.mark.parametrize(
    ("spec", "annotations", "minimum"),
    [
        (indexed(3) | {"completions": 9}, {}, 1),
        (indexed(3) | {"completionMode": "NonIndexed"}, {}, 1),
        (indexed(3) | {"backoffLimitPerIndex": 1}, {}, 1),
        (indexed(3), {keys.GROUP_MIN_MEMBER: "2"}, 2),
        (indexed(3), {keys.KUEUE_MIN_PARALLELISM: "2"}, 2),
        (indexed(3) | {"completions": 9}, {keys.KAI_MIN_MEMBER: "7"}, 3),
        (indexed(3) | {"completionMode": "NonIndexed"}, {keys.TOPOLOGY_PREFERRED: "rack"}, 3),
    ],
)
def test_the_minimum_of_a_job(world, spec, annotations, minimum):
    world.create(*everything(job(spec, annotations=annotations)))

    assert world.gang_of().min_available == minimum


def test_a_gang_of_the_pod_annotation_stays_as_it_is(world):
    obj = job_set("set", ("workers", 2, 3))
    obj["spec"]["replicatedJobs"][0]["template"]["spec"]["template"]["metadata"] = {}
    objects = everything(obj)
    for each in objects:
        if each["kind"] == "Pod":
            each["metadata"]["annotations"][keys.GROUP_MIN_MEMBER] = "2"
    world.create(*objects)

    assert [(each.bare, each.min_available) for each in world.cache.cluster_state.jobs.values()] == [(True, 2)] * 2


def annotated_gang(of_job, of_pods):
    owner, *pods = everything(job(indexed(3), annotations=of_job))
    for each in pods:
        each["metadata"]["annotations"] |= {keys.GROUP_MIN_MEMBER: "2"} | of_pods
    return owner, *pods


@pytest.mark.parametrize(("of_pods", "queue"), [({}, "team"), ({QUEUE: "own"}, "own")])
def test_a_gang_of_the_pod_annotation_is_in_the_queue_of_its_pods_or_else_of_its_owner(world, of_pods, queue):
    world.create(*annotated_gang({QUEUE: "team"}, of_pods))

    assert [(each.queue_name, each.min_available) for each in world.cache.cluster_state.jobs.values()] == [(queue, 2)]


def test_a_running_gang_of_the_pod_annotation_follows_the_minimum_run_time_of_its_owner(world):
    world.nodes(1, cpu=9)
    owner, *pods = annotated_gang({}, {})
    assert world.create(owner, *pods) == 3

    for given, seconds in (({keys.MIN_RUNTIME: "1m"}, 60), ({keys.MIN_RUNTIME: "2m"}, 120), ({}, 0)):
        world.create(owner | {"metadata": owner["metadata"] | {"annotations": given}})
        [gang] = world.cache.cluster_state.jobs.values()
        assert [min_runtime_s(task, {}) for task in gang.tasks.values()] == [seconds] * 3


def test_topology_annotations_are_inherited_and_the_nearest_wins(world):
    obj = samples()["RayJob"][0]
    obj["metadata"]["annotations"] = {keys.TOPOLOGY_REQUIRED: "block", keys.KAI_TOPOLOGY_PREFERRED: "rack", "a": "b"}
    objects = everything(obj)
    objects[1]["metadata"]["annotations"] = {keys.TOPOLOGY_REQUIRED: "zone"}
    world.create(*objects)

    assert world.gang_of().obj.metadata.annotations == {
        keys.TOPOLOGY_REQUIRED: "zone",
        keys.KAI_TOPOLOGY_PREFERRED: "rack",
    }
    assert called(world.gang_of()) == "default/rayjob"


def test_subgroups_of_a_leader_worker_set_are_segments(world):
    obj = samples()["LeaderWorkerSet"][0]
    obj["spec"]["leaderWorkerTemplate"] |= {"size": 4, "subGroupPolicy": {"subGroupSize": 2}}
    obj["metadata"]["annotations"] = {keys.LWS_SUBGROUP_EXCLUSIVE: "rack"}
    world.create(*everything(obj))

    assert world.gang_of().obj.metadata.annotations == {keys.SEGMENT_SIZE: "2", keys.SEGMENT_TOPOLOGY_REQUIRED: "rack"}
    assert world.scheduler.diagnoser.diagnose(world.gang_of()).code == codes.UNFIT  # the cluster has no node


def test_a_later_stage_starts_after_the_pods_of_an_earlier_one_are_collected(world):
    world.nodes(1, cpu=3)
    obj = job_set("set", ("init", 1, 1), ("train", 1, 3))
    obj["spec"]["replicatedJobs"][1]["dependsOn"] = [{"name": "init", "status": "Complete"}]
    first, second = operate(obj)
    world.create(obj, *first)
    world.delete(first[-1])

    assert world.create(*second) == 3


def test_spark_scales_below_its_initial_executors_and_up_again(world):
    world.queue("team")
    world.nodes(1, cpu=9)
    obj = samples()["SparkApplication"][0]
    obj["spec"]["dynamicAllocation"] = {"enabled": True, "initialExecutors": 2}
    (driver,), executors = operate(obj)
    world.create(obj, driver, *executors)
    for each in executors:
        world.delete(each)

    assert world.create(executor(obj, driver, 3)) == 2


def test_an_elastic_job_starts_with_its_master_and_its_least_workers(world):
    obj = samples()["PyTorchJob"][0]
    obj["spec"] |= {"elasticPolicy": {"minReplicas": 2}, "runPolicy": {"schedulingPolicy": {"priorityClass": "high"}}}
    world.queue("team")
    world.priority_class("high", 7)
    world.nodes(1, cpu=2)

    assert world.create(*everything(obj)) == 2
    assert "default/pytorchjob-master-0" in world.binds()
    assert world.gang_of().priority == 7


def test_the_queue_is_that_of_the_pods_the_owner_or_the_namespace(world):
    objects = everything(job(indexed(2)))
    world.create(*objects, pod("alone", template()))
    world.upsert([made("v1", "Namespace", "default", {}, namespace="", annotations={QUEUE: "of-namespace"})])
    seen = [world.gang_of("alone").queue_name, world.gang_of("train-0").queue_name]
    for changed, queue in ((objects[:1], "of-owner"), (objects[1:], "of-pods")):
        for each in changed:
            each["metadata"]["annotations"] = {QUEUE: queue}
        world.create(*changed)
        seen.append(world.gang_of("train-0").queue_name)

    assert seen == ["of-namespace", "of-namespace", "of-owner", "of-pods"]


@pytest.mark.limit
def test_the_capability_of_a_queue_holds_for_a_derived_gang(world):
    world.queue("team", capability={"cpu": 4})
    world.nodes(1, cpu=9)

    assert world.create(*everything(samples()["JobSet"][0])) == 0
    assert "queue team" in world.reason()


@pytest.mark.parametrize(
    ("spec", "annotations", "said"),
    [({"parallelism": "x"}, {}, "parallelism is 'x'"), ({}, {keys.GROUP_MIN_MEMBER: "two"}, 'is "two"')],
)
def test_a_bad_owner_holds_back_its_own_pods_until_it_is_corrected(world, spec, annotations, said):
    world.nodes(1, cpu=9)
    good, *pods = everything(job(indexed(2)))
    bad = good | {"spec": good["spec"] | spec, "metadata": good["metadata"] | {"annotations": annotations}}

    assert world.create(pod("other", template()), bad, *pods) == 1
    assert said in world.reason()
    assert world.create(good) == 3


def test_the_pods_of_a_deleted_owner_do_not_start_one_by_one(world):
    world.nodes(1, cpu=2)
    objects = everything(job(indexed(3)))
    world.create(*objects)
    world.delete(objects[0])

    assert world.create() == 0


def test_a_generated_podgroup_does_not_dissolve_the_gang(world):
    world.nodes(1, cpu=2)
    obj, *pods = everything(job(indexed(3)))
    name = f"podgroup-{obj['metadata']['uid']}"
    for each in pods:
        each["metadata"]["annotations"][keys.GROUP_NAME] = name

    assert world.create(made(keys.SCHEDULING_API, "PodGroup", name, {"minMember": 1}), *pods, obj) == 0
    assert [each.min_available for each in world.cache.cluster_state.jobs.values()] == [3]


@pytest.mark.parametrize("is_group_first", [True, False])
def test_a_podgroup_that_is_generated_after_the_gang_was_derived_is_no_pending_job(world, is_group_first):
    world.nodes(1, cpu=2)
    obj, *pods = everything(job(indexed(3)))
    world.create(obj, *pods)
    name = f"podgroup-{obj['metadata']['uid']}"
    group = made(keys.SCHEDULING_API, "PodGroup", name, {"minMember": 1})
    for each in pods:
        each["metadata"]["annotations"][keys.GROUP_NAME] = name

    for objects in ([group], pods) if is_group_first else (pods, [group]):
        assert world.create(*objects) == 0

    assert [each.min_available for each in world.cache.cluster_state.pending_jobs().values()] == [3]


@pytest.mark.parametrize(("cpus", "written"), [(2, []), (3, [("Running", "False")])])
def test_a_generated_podgroup_that_has_waited_without_pods_runs_with_its_gang(world, cpus, written):
    world.nodes(1, cpu=cpus)
    obj, *pods = everything(job(indexed(3)))
    group = made(keys.SCHEDULING_API, "PodGroup", f"podgroup-{obj['metadata']['uid']}", {"minMember": 1})
    group["status"] = {"phase": "Pending", "conditions": [{"type": "Unschedulable", "status": "True"}]}
    for each in pods:
        each["metadata"]["annotations"][keys.GROUP_NAME] = group["metadata"]["name"]

    world.create(group, obj, *pods)

    assert [(each.status.phase, each.status.conditions[0].status) for each in world.of_type(PodGroupStatus)] == written


@pytest.mark.parametrize("left", [0, 1], ids=["deadline", "failed rank"])
@pytest.mark.parametrize(("condition", "phase"), [("Failed", "Completed"), ("Suspended", "Pending")])
def test_the_generated_podgroup_of_a_failed_job_does_not_wait_again(world, left, condition, phase):
    world.nodes(1, cpu=3)
    obj, *pods = everything(job(indexed(3)))
    group = made(keys.SCHEDULING_API, "PodGroup", f"podgroup-{obj['metadata']['uid']}", {"minMember": 1})
    group["metadata"]["ownerReferences"] = pods[0]["metadata"]["ownerReferences"]
    group["status"] = {"phase": "Running"}
    for each in pods:
        each["metadata"]["annotations"][keys.GROUP_NAME] = group["metadata"]["name"]
    assert world.create(group, obj, *pods) == 3

    pods[0]["status"]["phase"] = "Failed"
    for each in pods[left:]:
        world.delete(each)
    world.create(*pods[:left])
    world.reply()
    world.create(obj | {"status": {"conditions": [{"type": condition, "status": "True"}]}})

    assert world.of_type(PodGroupStatus)[-1].status.phase == phase


def test_plain_pods_of_kueue_are_a_gang(world):
    world.nodes(1, cpu=2)
    given = template() | {"metadata": {"annotations": {keys.KUEUE_GROUP_SIZE: "3"}}}

    assert world.create(*(pod(f"p{n}", given, labels={keys.KUEUE_GROUP: "g"}) for n in range(3))) == 0
    assert world.gang_of().min_available == 3


def test_a_stateful_set_passes_its_annotations_on(world):
    obj = made("apps/v1", "StatefulSet", "db", {}, annotations={QUEUE: "team", keys.GROUP_MIN_MEMBER: "2"})
    world.create(pod("db-0", template(), obj), obj)

    assert (world.gang_of().queue_name, world.gang_of().min_available) == ("team", 2)


def test_the_serving_example_takes_the_gpus_of_a_batch_job():
    world = WorkloadWorld(EVICTING)
    world.nodes(4, cpu=4, memory="32Gi", resources={keys.NVIDIA_GPU: 1})
    assert world.create(*everything(example("pytorch")[0])) == 4
    priority, obj = example("serving")
    obj["spec"]["leaderWorkerTemplate"]["workerTemplate"]["spec"]["priority"] = priority["value"]
    world.create(priority, *everything(obj))

    assert len(world.evicted()) == 4


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "pods"), [("pytorch", [4]), ("ray", [5]), ("spark", [4]), ("mpi", [4]), ("serving", [2, 2])]
)
def test_plan_tries_the_gang_that_the_scheduler_derives(world, name, pods):
    manifest = (EXAMPLES / f"{name}.yaml").read_text()
    world.nodes(1, cpu=4, memory="32Gi", resources={keys.NVIDIA_GPU: 1})
    world.session()
    assert not any(each["starts"] for each in planned(world, manifest))

    world.nodes(4, cpu=4, memory="32Gi", resources={keys.NVIDIA_GPU: 1}, prefix="more")
    world.session()
    assert [(each["starts"], each["pods"]) for each in planned(world, manifest)] == [(True, count) for count in pods]


@pytest.mark.slow
def test_plan_knows_a_job_set_that_exists(world):
    world.nodes(1, cpu=4)
    obj = job_set("set", ("workers", 2, 2))
    world.create(*everything(obj))

    assert planned(world, yaml.safe_dump(obj))[0]["why"]["stage"] == "exists"
    obj["spec"]["replicatedJobs"][0]["replicas"] = -1
    with pytest.raises(UnusableError, match="replicas is -1"):
        planned(world, yaml.safe_dump(obj))


@pytest.mark.slow
def test_plan_follows_the_topology_of_an_owner_unless_its_pods_name_a_podgroup(world):
    world.nodes(2, cpu=1, labels={"rack": ["a", "b"]})
    world.session()
    train = job(indexed(2), annotations={keys.TOPOLOGY_REQUIRED: "rack"})

    assert not planned(world, yaml.safe_dump(train))[0]["starts"]
    train["spec"]["template"]["metadata"] = {"annotations": {keys.GROUP_NAME: "own"}}
    with pytest.raises(UnusableError, match="would be ignored, as its pods name a PodGroup"):
        planned(world, yaml.safe_dump(train))
