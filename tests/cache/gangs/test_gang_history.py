"""A gang's history outlives its pod objects, and lost pods are waited for as long as their controller takes."""

import pytest

from tests.support.actions.playing import LiveWorld
from tests.support.situations.loading import conf_of, load
from vcsched.simulator.world import role

CASE = "last-pod-of-a-job"


def batch_job(uid="job"):
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "job", "uid": uid}}


def succeed_and_collect(world, *pods):
    world.play(2)
    for step in (world.finish, world.vanish):
        for pod in pods:
            step(pod)
        world.play()


@pytest.mark.parametrize(("compatibility", "placed"), [("", 1), ("forgetsSucceeded: true", 0)])
def test_the_last_pod_of_a_job_starts_after_the_others_were_collected(compatibility, placed):
    world = load(CASE, compatibility=compatibility)
    succeed_and_collect(world, "work-0", "work-1")

    world.pod("work-2", gang="work", cpu=1)
    world.play(2)

    assert world.placed("work") == placed


def test_so_it_does_after_a_restart():
    world = load(CASE)
    succeed_and_collect(world, "work-0", "work-1")
    world.restart()
    world.play()

    world.pod("work-2", gang="work", cpu=1)
    world.play(2)

    assert world.placed("work") == 1


def test_so_it_does_in_a_gang_made_by_annotation():
    world = LiveWorld(conf_of(CASE))
    world.nodes(1, cpu=2)
    options = {"owner": batch_job(), "cpu": 1, "annotations": {"scheduling.volcano.sh/group-min-member": "2"}}
    world.pod("a", **options)
    world.pod("b", **options)
    succeed_and_collect(world, "a", "b")

    world.pod("c", **options)
    world.play(2)

    assert "default/c" in world.binds()


@pytest.mark.parametrize(("name", "owner"), [("work-0", None), ("again", batch_job("another"))])
def test_a_new_run_of_the_group_starts_whole_again(name, owner):
    world = load(CASE)
    succeed_and_collect(world, "work-0", "work-1")

    world.pod(name, gang="work", cpu=1, owner=owner)
    world.play(2)

    assert world.placed("work") == 0


def test_a_stopped_gang_that_finalizers_keep_is_pending_and_not_completed():
    world = load(CASE, leave_after=None)
    world.play(2)
    for name in ("work-0", "work-1"):
        world.stop(name)
        world.finish(name)
        pod = world.get("Pod", name)
        pod["metadata"]["deletionGracePeriodSeconds"] = 0  # the kubelet's final delete
        world.show(pod)

    world.play()

    assert world.get("PodGroup", "work")["status"]["phase"] == "Pending"


def test_a_gang_that_lost_its_pods_one_by_one_goes_back_to_pending_once():
    world = load(CASE)
    world.play(2)
    phases = []
    for name in ("work-0", "work-1", None, None):
        if name:
            world.vanish(name)
        world.play()
        phases.append(world.get("PodGroup", "work")["status"]["phase"])

    assert phases == ["Unknown", "Pending", "Inqueue", "Inqueue"]


@pytest.mark.parametrize(("failed", "pause_s"), [(1, 10), (3, 40), (6, 320)])
def test_resources_are_held_until_the_job_controller_creates_the_replacements(failed, pause_s):
    world = LiveWorld(conf_of(CASE))
    world.nodes(1, cpu=8)
    for pod in world.gang("train", pods=8, cpu=1).pods:
        owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "train", "uid": "train", "controller": True}
        pod["metadata"]["ownerReferences"] = [owner]
    world.play(2)
    world.gang("other", cpu=1, min_resources=None)
    for number in range(failed):
        world.finish(f"train-{number}", failed=True)

    world.now += pause_s
    world.play()
    assert world.placed("other") == 0

    world.now += 5
    world.play(2)
    assert world.placed("other") == 1


@pytest.mark.parametrize("restarts", [False, True])
def test_collected_pods_count_for_the_minima_of_sub_groups(restarts):
    world = LiveWorld(conf_of(CASE))
    world.nodes(1, cpu=4)
    gang = world.gang("work", pods=4, cpu=1)
    policy = {"name": "pair", "subGroupSize": 2, "minSubGroups": 2, "matchLabelKeys": ["pair"]}
    gang.group["spec"]["subGroupPolicy"] = [policy]
    for number, pod in enumerate(gang.pods):
        pod["metadata"]["labels"] = {"pair": str(number // 2)}
    succeed_and_collect(world, "work-0", "work-1", "work-2")
    world.finish("work-3", failed=True)
    if restarts:
        world.restart()
    world.play()

    world.pod("work-again", gang="work", cpu=1, labels={"pair": "1"})
    world.play(2)

    assert "default/work-again" in world.binds()


def add_member(world, name, of_role):
    world.pod(name, gang="work", cpu=1, annotations={"volcano.sh/task-spec": of_role})


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize(("done", "lost"), [("master", "worker"), ("worker", "master")])
def test_collected_pods_count_for_the_minima_of_roles(done, lost, restarts):
    world = LiveWorld(conf_of(CASE))
    world.nodes(1, cpu=3)
    world.gang("work", roles={done: role(1, min_member=1, cpu=1), lost: role(2, min_member=2, cpu=1)})
    succeed_and_collect(world, f"work-{done}-0")
    world.vanish(f"work-{lost}-0")
    if restarts:
        world.restart()
    world.play()

    add_member(world, "again", lost)
    world.play(2)

    assert "default/again" in world.binds()


@pytest.mark.parametrize("restarts", [False, True])
def test_collected_pods_do_not_count_for_a_role_that_has_its_pods(restarts):
    world = LiveWorld(conf_of(CASE))
    world.nodes(1, cpu=5)
    roles = {"a": role(3, min_member=1, cpu=1), "b": role(2, min_member=2, cpu=1)}
    world.gang("work", min_member=3, min_resources=None, roles=roles)
    succeed_and_collect(world, "work-a-0", "work-a-1", "work-a-2")
    for name in ("work-b-0", "work-b-1"):
        world.vanish(name)
        add_member(world, f"{name}-again", "b")
    world.pod("foreign", cpu=4, node=world.binds()["default/work-a-0"], scheduler="other")
    if restarts:
        world.restart()

    world.play(2)
    assert world.placed("work") == 0

    world.vanish("foreign")
    world.play(2)
    assert world.placed("work") == 2


@pytest.mark.parametrize("restarts", [False, True])
def test_a_pending_minimum_is_no_new_run_while_a_pod_runs(restarts):
    world = LiveWorld(conf_of(CASE))
    world.nodes(1, cpu=3)
    world.gang("work", pods=3, cpu=1)
    succeed_and_collect(world, "work-0", "work-1")
    for number in range(3):
        world.pod(f"next-{number}", gang="work", cpu=2)
    if restarts:
        world.restart()

    world.play(2)

    assert world.placed("work") == 2
