"""reservation: a gang that has waited too long keeps the nodes that will be free soonest."""

import pytest

from tests.support.harness import SessionWorld
from tests.support.plugins.asking import behind_its_limit
from tests.support.plugins.reserving import CONF, START, Stream, cluster, end
from vcsched.simulator.minting import owner_reference

HELD = "idle resources of node n-0 are held for default/large, which has a reservation"


@pytest.mark.slow
def test_half_of_a_full_cluster_is_freed_for_a_gang_that_has_waited_too_long() -> None:
    stream = Stream(", {name: reservation}")
    stream.world.gang("large", pods=2, cpu=4)

    stream.minutes(10)
    assert stream.world.bound("large") == 0
    stream.minutes(20)

    assert stream.world.bound("large") == 2


def test_the_nodes_that_are_free_soonest_are_kept_and_the_gang_is_told() -> None:
    world = cluster()

    assert world.job("large").reserved == (("n-0",), START + 600)
    assert world.why("large") == "1 node is reserved for it and expected to be free at 00:10 UTC"


def test_others_run_there_if_they_are_known_to_end_before() -> None:
    world = cluster()
    end(world, "short")
    world.gang("unknown", cpu=1, phase="Inqueue")
    world.gang("too-long", cpu=1, phase="Inqueue", annotations={"volcano.sh/running-estimate": "1h"})
    world.gang("in-time", cpu=1, phase="Inqueue", annotations={"volcano.sh/running-estimate": "5m"})
    world.gang("deadline", cpu=1, phase="Inqueue", spec={"activeDeadlineSeconds": 60})

    world.session()

    assert set(world.binds()) == {"default/in-time-0", "default/deadline-0"}
    assert world.why("unknown") == f"{HELD} and is expected to start at 00:10 UTC"


def test_a_refusal_is_explained_after_the_nodes_were_planned_anew() -> None:
    world = cluster()
    end(world, "short")
    world.now = START + 601
    world.gang("brief", cpu=1, phase="Inqueue", annotations={"volcano.sh/running-estimate": "1m"})

    world.session()

    assert world.why("brief") == f"{HELD} and is expected to start at 00:20 UTC (a guess)"
    assert world.why("large").endswith("expected to be free at 00:20 UTC (a guess)")


def test_a_vcjob_says_how_long_its_pods_run() -> None:
    world = cluster()
    end(world, "short")
    spec = {"runningEstimate": "5m0s"}
    owner = world.add(
        {
            "apiVersion": "batch.volcano.sh/v1alpha1",
            "kind": "Job",
            "metadata": {"name": "vcjob", "namespace": "default"},
            "spec": spec,
        }
    )
    gang = world.gang("in-time", cpu=1, phase="Inqueue")
    gang.group["metadata"]["ownerReferences"] = [owner_reference(owner)]

    world.session()

    assert world.bound("in-time") == 1


def test_what_like_pods_took_counts_as_known_if_asked_for() -> None:
    world = cluster(plugin="{name: reservation, arguments: {after: 1m, learn: true}}")
    end(world, "short")
    for number in range(5):
        gang = world.gang(f"before-{number}", cpu=1, phase="Running", on="n-1")
        gang.pods[0]["status"] |= {"phase": "Succeeded", "startTime": "2026-01-01T00:02:00Z"}
    world.session()
    world.gang("alike", cpu=1, phase="Inqueue")

    world.session()

    assert world.bound("alike") == 1


def test_a_gang_of_another_namespace_is_not_named() -> None:
    world = cluster()
    end(world, "short")
    world.queue("other")
    world.gang("same-queue", cpu=1, phase="Inqueue", namespace="sales")
    world.gang("other-queue", cpu=1, phase="Inqueue", namespace="sales", queue="other")

    world.session()

    assert "held for a job of queue default," in world.why("same-queue", "sales")
    assert "held for a job of queue default," in world.why("other-queue", "sales")
    assert not [event for event in world.events() if event.about.namespace == "sales" and "large" in event.message]


def test_other_queues_leave_the_nodes_alone() -> None:
    world = cluster()
    end(world, "short")
    world.queue("other")
    world.gang("of-another-queue", cpu=1, phase="Inqueue", queue="other")

    world.session()

    assert world.why("of-another-queue").startswith(HELD)
    for kind, name in (("Pod", "large-0"), ("PodGroup", "large")):
        world.delete(world.get(kind, name))
    world.session(2)
    assert world.bound("of-another-queue") == 1


def test_a_more_important_job_is_not_held_back() -> None:
    world = cluster()
    end(world, "short")
    world.gang("urgent", cpu=3, phase="Inqueue", priority_class="high")

    world.session()

    assert world.bound("urgent") == 1


def test_it_lapses_with_its_job() -> None:
    world = cluster()
    end(world, "short")
    world.gang("small", cpu=3, phase="Inqueue")
    world.session()
    assert world.bound("small") == 0

    for kind, name in (("Pod", "large-0"), ("PodGroup", "large")):
        world.delete(world.get(kind, name))
    world.session(2)

    assert world.bound("small") == 1


def test_it_lapses_when_its_node_is_gone() -> None:
    world = cluster()
    world.delete(world.get("Node", "n-0"))

    world.session()

    assert world.job("large").reserved != (("n-0",), START + 600)


def test_several_queues_keep_nodes_of_their_own() -> None:
    world = SessionWorld(CONF % ", {name: reservation, arguments: {after: 1m, starving-after: 1m}}", now=START + 180)
    for node in world.nodes(6, cpu=4):
        world.running(f"on-{node['metadata']['name']}", on=node["metadata"]["name"], cpu=4)
    world.gang("first", cpu=4, phase="Inqueue")
    world.session()
    for name in ("a", "b"):
        world.queue(name)
        world.gang(f"of-{name}", cpu=4, phase="Inqueue", queue=name)

    world.now += 180
    world.session()

    reserved = [world.job(name).reserved for name in ("first", "of-a", "of-b")]
    assert len({kept.nodes for kept in reserved if kept is not None}) == 3


def test_a_gang_that_no_node_could_take_is_passed_by() -> None:
    world = SessionWorld(CONF % ", {name: reservation, arguments: {after: 1m, starving-after: 1m}}", now=START + 180)
    world.node("n", cpu=4)
    world.running("runs", on="n", cpu=4)
    world.gang("huge", cpu=5, phase="Inqueue")
    world.gang("large", cpu=4, phase="Inqueue")

    world.session()
    world.now += 20
    world.session()

    assert world.job("huge").reserved is None
    assert world.job("large").reserved is not None


def test_a_gang_keeps_its_part_of_a_node_only() -> None:
    world = SessionWorld(CONF % ", {name: reservation, arguments: {after: 1m, starving-after: 1m}}", now=START + 60)
    world.node("n", cpu=8)
    world.running("runs", on="n", pods=6, cpu=1)
    world.gang("large", cpu=4, phase="Inqueue")
    world.now += 120
    world.session()
    world.gang("first", cpu=1, phase="Inqueue")
    world.gang("second", cpu=1, phase="Inqueue")
    world.gang("third", cpu=2, phase="Inqueue")

    world.session()

    assert world.job("large").reserved is not None
    assert len(world.binds()) == 2  # as the pods that run leave, six of the eight CPUs are theirs or free


def test_a_queue_at_its_limit_leaves_its_gang_its_share() -> None:
    world = SessionWorld(CONF % ", {name: reservation, arguments: {after: 1m, starving-after: 1m}}", now=START + 60)
    world.nodes(3, cpu=4)
    runs = behind_its_limit(world, on="n-0", pods=4)
    world.gang("small", cpu=1, phase="Inqueue", queue="limited")
    world.session()
    assert world.bound("small") == 0

    world.queue("other")
    world.now += 61
    world.session()
    world.gang("of-another-queue", pods=2, cpu=3, phase="Inqueue", queue="other")
    world.session()
    assert world.bound("of-another-queue") == 2  # nodes would not help the gang

    for pod in runs.pods:
        pod["status"]["phase"] = "Succeeded"
    world.upsert(runs.pods)
    world.session()

    assert (world.bound("large"), world.bound("small")) == (1, 1)


@pytest.mark.slow
def test_without_the_plugin_it_waits_as_long_as_small_jobs_come() -> None:
    stream = Stream()
    stream.world.gang("large", pods=2, cpu=4)

    stream.minutes(60)

    assert stream.world.bound("large") == 0


def test_a_gang_whose_pods_are_deleted_leaves_its_reserved_nodes_to_others() -> None:
    world = SessionWorld(CONF % ", {name: reservation}", now=START + 3600)
    world.nodes(4, cpu=4)
    world.gang("runs", pods=4, cpu=3)
    world.session()
    world.confirm()
    suspended = world.gang("suspended", pods=2, cpu=4, min_resources=None)
    world.now += 3600
    world.tick(60)
    world.session(2)
    assert world.job("suspended").reserved is not None

    for pod in suspended.pods:
        world.delete(pod)
    world.gang("small", pods=4, cpu=1)
    world.session()

    assert (world.bound("small"), world.job("suspended").reserved) == (4, None)
