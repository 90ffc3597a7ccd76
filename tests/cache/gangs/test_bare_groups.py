"""Pods without a PodGroup: those of one owner are a gang where their template says so."""

import pytest

from tests.support.harness import SessionWorld
from tests.support.verify import verify
from vcsched.conf.loader import BUILT_IN
from vcsched.conf.reader import parse
from vcsched.kube.keys import GROUP_MIN_MEMBER


def test_the_pods_of_one_owner_start_together_or_not_at_all(world: SessionWorld) -> None:
    world.nodes(4, cpu=2)
    world.replica_set("fits", 3, cpu=2, annotations={GROUP_MIN_MEMBER: "3"})
    world.session()
    world.replica_set("waits", 2, cpu=2, annotations={GROUP_MIN_MEMBER: "2"})
    world.replica_set("single", 1, cpu=2)
    world.session(2)

    assert sorted(world.binds()) == ["default/fits-0", "default/fits-1", "default/fits-2", "default/single-0"]


def test_a_gang_waits_for_pods_that_do_not_exist_yet(world: SessionWorld) -> None:
    world.nodes(4, cpu=2)
    owner = world.replica_set("web", 2, cpu=1, annotations={GROUP_MIN_MEMBER: "3"})
    world.session()
    assert world.binds() == {}
    key = f"podgroup-{owner['metadata']['uid']}"
    assert "2 of 3 pods of the gang exist" in world.why(key)

    world.pod("web-2", owner=owner, cpu=1, annotations={GROUP_MIN_MEMBER: "3"})
    world.session(2)
    assert len(world.binds()) == 3


def test_the_youngest_pod_says_how_many_there_must_be_and_how_important_they_are(world: SessionWorld) -> None:
    world.priority_class("high", 7)
    owner = world.replica_set("web", 2, annotations={GROUP_MIN_MEMBER: "2"})
    world.pod("young", owner=owner, annotations={GROUP_MIN_MEMBER: "4"}, priority_class="high")
    objects = world.objects(1)
    world.upsert([objects[-1], *objects[:-1]])

    job = world.job(f"podgroup-{owner['metadata']['uid']}")
    assert (job.min_available, job.priority) == (4, 7)


@pytest.mark.parametrize("said", ["-1", "many", "3000000000"])
def test_pods_wait_for_a_number_that_can_be_read(world: SessionWorld, said: str) -> None:
    world.nodes(1, cpu=1)
    owner = world.replica_set("web", 2, cpu=1, annotations={GROUP_MIN_MEMBER: said})
    world.session()

    assert world.binds() == {}
    assert f'is "{said}"; write a whole number' in world.why(f"podgroup-{owner['metadata']['uid']}")


def test_a_pod_without_an_owner_is_no_gang(world: SessionWorld) -> None:
    world.nodes(1, cpu=1)
    world.pod("solo", cpu=1, annotations={GROUP_MIN_MEMBER: "2"})
    world.session()
    assert list(world.binds()) == ["default/solo"]


def test_what_has_run_keeps_its_room_after_a_restart_though_pods_were_lost(world: SessionWorld) -> None:
    """No PodGroup tells that the gang was whole."""
    world.nodes(1, cpu=2)
    web = world.replica_set("web", 1, cpu=2, annotations={GROUP_MIN_MEMBER: "3"})
    runs = world.get("Pod", "web-0")
    runs["spec"]["nodeName"], runs["status"] = "n-0", {"phase": "Running"}
    world.sync()

    assert [job.name for job in world.cache.successors.find_partially_bound()] == [f"podgroup-{web['metadata']['uid']}"]
    for _ in range(3):
        world.now += 301
        world.session()

    assert world.evicted() == []


def test_a_pod_that_a_new_configuration_leaves_alone_keeps_its_room_until_its_bind_is_answered() -> None:
    world = SessionWorld()
    world.nodes(1, cpu=1)
    world.pod("bare", cpu=1)
    world.session()
    assert world.binds()
    world.scheduler.configure(parse(BUILT_IN + "compatibility: {barePods: ignore}"))
    assert world.task("bare").node is not None
    world.reply(ok=False, status=500)
    assert world.task("bare").node is None
    verify(world.cache)
