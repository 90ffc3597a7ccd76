"""Arrays and elastic jobs reclaim up to their queue's share, as the same pods would as single jobs."""

import pytest

from tests.matrix.teams import HOUR, RECLAIMING, RECLAIMS, Teams


def filled(setup, queues: str = "ab", hours: float = 0) -> Teams:
    """Return a node for each queue. An array of queue `a` has all GPUs."""
    cluster = Teams(setup, len(queues), queues)
    cluster.started("first", list(range(len(queues))) * 8, hours, gpus=1, min_member=1)
    return cluster


def running(cluster: Teams, *names: str) -> list[int]:
    cluster.step(times=6)
    return [len(cluster.nodes_of(name)) for name in names]


@pytest.mark.slow
@RECLAIMING
def test_an_array_gets_its_share_and_keeps_it(setup):
    cluster = filled(setup)
    cluster.wants(1, pods=16, min_member=1)
    cluster.step()
    assert "8 of 8 pods are nominated" in cluster.why("new")
    cluster.restart()

    assert running(cluster, "first", "new") == [8, 8]
    cluster.step(HOUR, times=3)
    assert len(cluster.victims) == 8
    assert "borrowed" not in cluster.why("new")


@RECLAIMING
def test_an_elastic_job_that_runs_grows_to_its_share(setup):
    cluster = Teams(setup, 2)
    cluster.started("first", [0] * 4 + [1] * 2, hours=0, gpus=2, min_member=2)
    cluster.wants(2, pods=8, min_member=2, on=["n-1", "n-1"], phase="Running")

    assert (running(cluster, "first", "new"), len(cluster.victims)) == ([4, 4], 2)


@pytest.mark.slow
@RECLAIMING
def test_arrays_divide_what_the_other_jobs_of_their_queue_leave(setup):
    cluster = filled(setup, "abc")
    for name, queue in ("one", "b"), ("two", "b"), ("other", "c"):
        cluster.wants(1, pods=10, min_member=1, name=name, queue=queue)
    cluster.wants(2, name="single")

    assert (running(cluster, "one", "two", "single", "other"), len(cluster.victims)) == ([3, 3, 1, 8], 16)


@pytest.mark.slow
def test_an_array_goes_before_a_less_important_job():
    cluster = filled(RECLAIMS[0])
    cluster.wants(1, name="single")
    cluster.wants(1, pods=10, min_member=1, priority_class="high")

    assert running(cluster, "new", "single") == [8, 0]


@pytest.mark.slow
@RECLAIMING
def test_only_whole_sub_groups_within_the_share_reclaim(setup):
    cluster = filled(setup)
    cluster.wants(1, pods=12, min_member=3)
    policy = {"name": "replica", "subGroupSize": 3, "matchLabelKeys": ["replica"]}
    cluster.get("PodGroup", "new")["spec"]["subGroupPolicy"] = [policy]
    for number, pod in enumerate(cluster.pods_of("new")):
        pod["metadata"]["labels"]["replica"] = str(number // 3)

    assert (running(cluster, "new"), len(cluster.victims)) == ([6], 6)


@pytest.mark.slow
@RECLAIMING
def test_further_pods_are_patient_and_say_so(setup):
    cluster = Teams(setup, 2)
    cluster.started("first", [0, 0, 1], hours=30, gpus=4, min_member=1)
    cluster.ends_a_job()
    cluster.wants(4, pods=4, min_member=1)

    assert running(cluster, "new") == [1]
    assert "borrowed: 4 by queue a; evicting pods of other queues would lose 120" in cluster.why("new")
    cluster.step(24 * HOUR)
    assert running(cluster, "new") == [2]


@pytest.mark.slow
def test_an_array_whose_tasks_crash_does_not_evict_for_each_retry():
    cluster = filled(RECLAIMS[0])
    cluster.wants(4, pods=2, min_member=1)
    crashed = cluster.get("Pod", "new-1")
    crashed["metadata"]["ownerReferences"] = [{"apiVersion": "batch/v1", "kind": "Job", "name": "new", "uid": "new"}]
    assert running(cluster, "new") == [2]
    crashed["status"]["phase"] = "Failed"
    cluster.update(crashed)
    assert running(cluster, "first") == [12]

    cluster.replace_pod(crashed, "r")

    assert running(cluster, "new") == [1]
    assert "one of its pods failed after a reclaim" in cluster.why("new")
    cluster.step(HOUR)
    assert running(cluster, "new") == [2]


def test_further_pods_break_no_gang_where_that_is_forbidden():
    cluster = Teams(("gangreclaim", "capacity"), 2, allowWholeBundle=False)
    cluster.started("first", [0] * 4 + [1] * 4, hours=0, gpus=2, min_member=6)
    cluster.wants(2, pods=4, min_member=1)

    assert running(cluster, "first", "new") == [6, 2]


def test_further_pods_do_not_preempt():
    cluster = filled(("preempt", "proportion"))
    cluster.wants(1, pods=4, min_member=1)

    assert running(cluster, "new") == [1]
