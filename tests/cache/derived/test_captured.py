"""Faults that real operators have shown, replayed with the objects that they made.

`tests/system/operators/cases.py` has the workloads, and `capture.py` beside it records their stages in `captured/`. The
cluster has four nodes of 8 CPUs; n0 and n1 are one rack, n2 and n3 another.
"""

import pytest

from tests.support.e2e.evicting import PREEMPT
from tests.support.workloads.replay import Replay
from vcsched.simulator.storage.registry import stamp_of


def test_a_stateful_set_under_kueue_starts_pod_by_pod() -> None:
    replay = Replay("kueue-stateful-set")

    assert replay.play("applied") == 1
    assert replay.play("started") == 2


@pytest.mark.parametrize("name", ["jobset-in-one-rack", "lws-in-one-rack"])
def test_an_exclusive_leader_takes_the_rack_that_holds_its_group(name: str) -> None:
    replay = Replay(name, n0=8, n1=2)

    assert replay.play("applied") == 1
    replay.play("started")

    assert sorted(replay.bound().values()) == ["n2", "n2", "n3", "n3"]


@pytest.mark.parametrize("name", ["jobset-larger-than-racks", "mpi-with-too-many-workers"])
def test_a_first_stage_waits_if_the_rest_does_not_fit(name: str) -> None:
    assert Replay(name).play("applied") == 0


def test_an_mpijob_whose_launcher_waits_for_all_workers_needs_them_all() -> None:
    assert Replay("mpi-with-minimum", n0=7, n1=7).play("applied") == 0


def test_an_exclusive_jobset_is_evicted_whole() -> None:
    replay = Replay("jobset-in-both-racks", PREEMPT)
    assert replay.play("applied") == 2
    for follower in (obj for obj in replay.stages["started"] if obj["kind"] == "Pod"):
        (node,) = replay.bound(follower["metadata"]["labels"]["job-name"]).values()  # its leader may take either rack
        follower["spec"]["nodeSelector"]["rack"] = "r0" if node in ("n0", "n1") else "r1"
    assert replay.play("started") == 4

    assert replay.preempt_one_node() == 4


@pytest.mark.slow
def test_the_workers_of_an_evicted_mpijob_do_not_return_without_their_launcher() -> None:
    replay = Replay("mpi-on-all-nodes", PREEMPT)
    assert [replay.play(stage) for stage in ("applied", "started", "launched")] == [3, 4, 4]
    assert replay.preempt_one_node() == 4

    replay.delete("a")

    assert replay.play("replaced") == 0
    assert replay.world.bound("urgent") == 1


def test_lws_leaders_start_only_for_replicas_that_fit() -> None:
    replay = Replay("lws-of-three-replicas")

    assert replay.play("applied") == 1
    (leader,) = replay.bound()
    assert replay.play("started", leader) == 3


def test_the_drivers_of_two_jobsets_do_not_block_each_other() -> None:
    replay = Replay("jobsets-in-order")

    assert replay.play("applied") == 1
    assert replay.play("started", "a" if replay.bound("a") else "b") == 4


@pytest.mark.slow
def test_jobset_stages_in_sequence_count_by_the_largest() -> None:
    replay = Replay("jobset-in-sequence")
    assert replay.play("applied") == replay.play("started") == 1

    replay.finish("a-init")

    assert replay.play("finished") == 4


@pytest.mark.slow
def test_a_finished_job_of_a_jobset_is_not_awaited_after_a_restart() -> None:
    replay = Replay("jobset-with-short-job")
    assert replay.play("applied") == replay.play("started") == 3
    replay.finish("a-driver")
    replay.play("finished")
    replay.delete("a-driver")

    replay.restart()
    replay.delete("a-worker-0-0")

    assert replay.play("replaced") == 2


def test_the_rendezvous_host_of_an_elastic_pytorchjob_gets_its_node_back() -> None:
    replay = Replay("elastic-pytorch")
    assert replay.play("applied") == 4

    replay.delete("a-worker-0")
    replay.play("replaced")

    assert replay.bound("a-worker-0")


@pytest.mark.limit
def test_a_paddlejob_that_exceeds_its_queue_waits_whole() -> None:
    replay = Replay("paddle-of-team")
    replay.world.queue("team", capability={"cpu": 10})

    assert replay.play("applied") == 0
    assert replay.queues() == {"team"}


@pytest.mark.slow
def test_the_redis_cleanup_of_a_deleted_raycluster_runs_alone() -> None:
    replay = Replay("ray-with-redis")
    assert replay.play("applied") == 3

    replay.delete("a")

    assert replay.play("deleted") == 1


def test_the_head_of_a_raycluster_is_in_the_minimum_of_kuberays_podgroup() -> None:
    replay = Replay("ray-autoscaling", n0=8, n1=8)
    head = next(obj for obj in replay.stages["applied"] if obj["metadata"]["name"].startswith("a-head"))
    head["metadata"]["creationTimestamp"] = stamp_of(replay.world.now + 2)  # so that it is not first by chance

    assert replay.play("applied") == 2
    assert replay.bound("a-head")


def test_a_multi_host_replica_of_a_raycluster_starts_whole() -> None:
    replay = Replay("ray-multi-host")

    assert replay.play("applied") == 3
    workers = [pod for pod in replay.pods("a-w") if "nodeName" in pod["spec"]]
    assert len({pod["metadata"]["labels"]["ray.io/worker-group-replica-name"] for pod in workers}) == 1


def test_the_submitter_of_a_rayjob_is_in_the_queue_of_its_cluster() -> None:
    replay = Replay("ray-job-of-team")
    replay.world.queue("team")

    assert [replay.play("applied"), replay.play("started")] == [3, 4]
    assert replay.queues() == {"team"}


def test_an_exclusive_leader_waits_for_the_leaders_of_the_other_jobs() -> None:
    replay = Replay("jobset-in-both-racks")
    replay.stages["late"] = [replay.stages["applied"].pop()]

    assert [replay.play("applied"), replay.play("late")] == [0, 2]


@pytest.mark.slow
def test_an_lws_leader_shares_the_rack_of_its_subgroup() -> None:
    assert Replay("lws-in-subgroups", n0=8, n1=4).play("applied") == 0

    replay = Replay("lws-in-subgroups", n0=8)
    assert replay.play("applied") == 1
    assert [replay.play("started", f"a-0-{index}") for index in (3, 1, 2)] == [2, 3, 4]


def test_the_podgroup_of_a_suspended_raycluster_keeps_nobody_out() -> None:
    replay = Replay("ray-autoscaling")
    replay.play("applied")
    cluster = next(obj for obj in replay.stages["applied"] if obj["kind"] == "RayCluster")
    cluster["spec"]["suspend"] = True
    replay.world.create(cluster)
    replay.delete("a")

    replay.world.gang("other", pods=4, cpu=8)
    replay.world.session(2)

    assert replay.world.bound("other") == 4


def test_an_lws_leader_with_the_operators_podgroup_starts_only_if_its_workers_fit() -> None:
    assert Replay("lws-in-volcano-mode", n0=1, n1=1).play("applied") == 0

    replay = Replay("lws-in-volcano-mode")
    assert replay.play("applied") == 1
    assert replay.play("started", *replay.bound()) == 3


def test_an_mpijob_starts_although_the_operators_podgroup_counts_the_absent_launcher() -> None:
    replay = Replay("mpi-in-volcano-mode")

    assert [replay.play(stage) for stage in ("applied", "started")] == [3, 4]
