"""A vcjob's task with `dependsOn` is a later stage. The objects are those that the controller builds."""

import gzip

import pytest
import yaml

from tests.cache.stages.spark_holds import HOLDS, NO_HOLD
from tests.support.controller_objects import job, pod_spec, task
from tests.support.workloads.operators import pod, template
from tests.support.workloads.owned_jobs import planned
from tests.support.workloads.staged import add_cpus, end, placed
from tests.support.workloads.world import WorkloadWorld
from vcsched.answers.questions.podgroup import podgroup
from vcsched.answers.recorder import Recorder
from vcsched.cache.stages.placeholders import NOT_HELD
from vcsched.controllers.job import manifests
from vcsched.controllers.job.spec import read_job
from vcsched.kube import keys

ONE_CPU = pod_spec({"cpu": "1"})


@pytest.fixture(params=[("groups", "owners"), ()], ids=["gangs-from", "plain"], autouse=True)
def _gangs_from(request, monkeypatch):
    monkeypatch.setattr(WorkloadWorld, "gangs_from", request.param)


def after(name, other, replicas=1, spec=ONE_CPU, **fields):
    return task(name, replicas, spec, dependsOn={"name": [other]}, **fields)


def vcjob(*later, **spec):
    """Return a vcjob with two workers and later tasks, its PodGroup, and the pods of each task from the last."""
    obj = job(*(later or [after("master", "worker")]), task("worker", 2, ONE_CPU), **spec)
    obj["metadata"] |= {"namespace": "default", "uid": "u"}
    read = read_job(obj, "volcano")

    def stored(version, kind, built):
        built["metadata"]["uid"] = built["metadata"]["name"]
        return {"apiVersion": version, "kind": kind, "status": {"phase": "Pending"}, **built}

    pods = [
        [stored("v1", "Pod", manifests.pod(read, each, index, "j-u", {}, ())) for index in range(each.replicas)]
        for each in reversed(read.spec.tasks)
    ]
    return obj, stored(keys.SCHEDULING_API, "PodGroup", manifests.pod_group(read, len)), *pods


@pytest.mark.slow
@pytest.mark.parametrize("restarts", [False, True])
def test_the_workers_start_if_the_master_fits_too_and_its_node_is_held(world, restarts):
    obj, group, workers, master = vcjob(plugins={"mpi": []})
    world.nodes(2, cpu=1.5)
    world.session()
    assert not planned(world, yaml.safe_dump(obj))[0]["starts"]
    world.create(group)
    assert world.create(*workers) == 0
    assert "creates later" in world.reason()

    add_cpus(world, 1, "more")
    assert world.create() == 2
    if restarts:
        world.restart()
    assert world.create(pod("other", template())) == 2
    assert "has yet to create 1 pod" in podgroup(world.cache, world.scheduler, {"key": "default/j-u"}).why.sentence
    world.create(*master)
    assert placed(master) == 1


@pytest.mark.slow
@HOLDS
@pytest.mark.parametrize("ends", [False, True])
@pytest.mark.parametrize(
    ("later", "spec"),
    [
        ([after("c", "b"), after("b", "worker", 2)], {}),
        ([after("b", "worker", 4)], {"minAvailable": 4}),
        ([after("b", "worker", 4, minAvailable=1)], {"minAvailable": 5}),
        ([after("b", "worker", 4, partitionPolicy={"totalPartitions": 2, "partitionSize": 2, "minPartitions": 2})], {}),
    ],
    ids=["chain", "below-task-minima", "above-task-minima", "partitions"],
)
def test_each_stage_follows_the_one_before(conf, ends, later, spec):
    world = WorkloadWorld(conf)
    obj, group, *stages = vcjob(*later, **spec)
    add_cpus(world, 6)
    world.session()
    assert planned(world, yaml.safe_dump(obj))[0]["starts"]
    world.create(group)
    for stage in stages:
        assert placed(stage) == 0
        for each in stage:
            world.create(each)
        assert placed(stage) == len(stage)
        if ends:
            end(world, stage)


def test_without_a_hold_a_stage_still_starts_whole():
    world = WorkloadWorld(NO_HOLD)
    _, group, workers, later = vcjob(after("b", "worker", 2))
    world.nodes(3, cpu=1.5)

    assert [world.create(each) for each in (group, *workers, *later)] == [0, 0, 2, 2, 2]


def test_a_minimum_without_the_later_task_is_followed_as_written(world):
    _, group, workers, _ = vcjob(minAvailable=2)
    add_cpus(world, 2)

    assert keys.TASK_STAGES not in group["metadata"]["annotations"]
    assert world.create(group, *workers) == 2


@pytest.mark.parametrize("how", ["deleted", "scaled down", "late"])
def test_nothing_stays_held_for_a_master_that_does_not_come(world, how):
    _, group, workers, _ = vcjob()
    add_cpus(world, 3)
    world.create(*workers, group)
    assert world.create(pod("other", template())) == 2
    if how == "deleted":
        world.delete(group)
    elif how == "scaled down":
        world.create(vcjob(after("master", "worker", 0))[1])
    else:
        world.now += 16 * 60

    assert world.create() == 3


def test_the_workers_start_with_a_warning_if_the_templates_are_too_long(world):
    _, group, workers, master = vcjob(
        after("master", "worker", spec=ONE_CPU | {"dnsConfig": {"searches": ["a"] * 20_000}})
    )
    add_cpus(world, 3)

    assert (world.create(group, *workers), world.create(*master)) == (2, 3)
    assert "exceed 64 KiB" in world.events(NOT_HELD)[0].message


def test_a_podgroup_with_unreadable_stages_is_followed_as_written(world):
    _, group, workers, master = vcjob()
    group["metadata"]["annotations"][keys.TASK_STAGES] = "[1"
    add_cpus(world, 3)

    assert (world.create(group, *workers), world.create(*master)) == (0, 3)
    assert "cannot be read" in world.events(NOT_HELD)[0].message


def test_a_recording_does_not_have_the_templates(world, tmp_path):
    _, group, workers, _ = vcjob()
    world.create(group, *workers)
    path = Recorder(str(tmp_path)).begin(world.cache, world.scheduler, {"seconds": 0})
    world.cache.drain()

    with gzip.open(path, "rt") as file:
        assert keys.TASK_STAGES not in file.read()


def test_the_podgroup_does_not_repeat_commands_and_environment():
    container = {"name": "main", "args": ["s3cret"], "env": [{"name": "TOKEN", "value": "s3cret"}]}

    assert "s3cret" not in str(vcjob(after("master", "worker", spec={"containers": [container]}))[1])
