"""Behaviour that is particular to one operator. `tests/cache/derived/test_captured.py` repeats it in memory."""

import pytest

from tests.support.e2e.evicting import PREEMPT
from tests.system.operators import cases
from tests.system.operators import manifests as m

pytestmark = pytest.mark.operators


def test_a_stateful_set_under_kueue_starts_pod_by_pod(user):
    user.apply(cases.KUEUE_STATEFUL_SET)

    user.expect_running("a", 3)


@pytest.mark.parametrize("workload", [cases.JOBSET_IN_ONE_RACK, cases.LWS_IN_ONE_RACK], ids=["jobset", "lws"])
def test_an_exclusive_leader_takes_the_rack_that_holds_its_group(user, workload):
    user.occupy(n0=8, n1=2)
    planned = user.plan(workload)

    user.apply(workload)

    user.expect_running("a", 4)
    assert user.nodes("a") == planned == ["n2", "n2", "n3", "n3"]


@pytest.mark.parametrize(
    ("workload", "occupied"),
    [
        pytest.param(cases.JOBSET_LARGER_THAN_RACKS, {}, id="jobset-followers"),
        pytest.param(cases.MPI_WITH_TOO_MANY_WORKERS, {}, id="mpijob-launcher"),
        pytest.param(cases.MPI_WITH_MINIMUM, {"n0": 7, "n1": 7}, id="mpijob-last-worker"),
    ],
)
def test_a_first_stage_waits_if_the_rest_does_not_fit(user, workload, occupied):
    user.occupy(**occupied)
    planned = user.plan(workload)

    user.apply(workload)

    user.expect_waiting("a")
    assert planned == []


@pytest.mark.parametrize("workload", [cases.JOBSET_IN_BOTH_RACKS, cases.MPI_ON_ALL_NODES], ids=["jobset", "mpijob"])
def test_a_staged_gang_is_evicted_whole_and_does_not_return_in_part(user, workload):
    user.environment.configure(PREEMPT)
    user.apply(m.priority_class("high"), workload)
    user.expect_running("a", 4)

    user.apply(m.plain_pod("urgent", priorityClassName="high"))

    user.expect_running("urgent", 1)
    user.expect_running("a", 0)
    user.expect_waiting("a")


@pytest.mark.parametrize(
    ("workload", "pods"),
    [
        pytest.param(cases.in_subgroups(4), 4, id="staged"),
        pytest.param(cases.in_subgroups(4, "LeaderCreated"), 4, id="at-once"),
        pytest.param(cases.in_subgroups(5), 5, id="extra-leader"),
        pytest.param(cases.in_subgroups(5, policy="LeaderExcluded"), 5, id="excluded-leader"),
        pytest.param(cases.in_subgroups(6), 0, id="too-many"),
        pytest.param(cases.in_subgroups(7, policy="LeaderExcluded"), 0, id="too-many-without-leader"),
    ],
)
def test_lws_subgroups_get_a_rack_each_or_nothing_starts(user, workload, pods):
    user.occupy(n0=8)
    assert len(user.plan(workload)) == pods

    user.apply(workload)

    if pods:
        user.expect_running("a", pods)
    else:
        user.expect_waiting("a")


def test_lws_leaders_start_only_for_replicas_that_fit(user):
    planned = user.plan(cases.LWS_OF_THREE_REPLICAS)

    user.apply(cases.LWS_OF_THREE_REPLICAS)

    user.expect_waiting("a", bound=3)
    assert sorted(user.bound(f"a-{replica}") for replica in range(3)) == [0, 0, 3]
    assert len(planned) == 3


def test_lws_replicas_are_added_and_updated_whole(user):
    workload = m.leader_worker_set("a", 2, m.template())
    user.apply(workload)
    user.expect_running("a", 2)
    user.request("PATCH", workload, {"spec": {"replicas": 2}})
    user.expect_running("a", 4)

    user.request("PATCH", workload, m.leader_worker_set("a", 2, m.template(enableServiceLinks=False)))

    user.wait(lambda: not any(pod["spec"]["enableServiceLinks"] for pod in user.pods()))
    user.expect_running("a", 4)


def test_the_drivers_of_two_jobsets_do_not_block_each_other(user):
    user.environment.kubelet.run = False
    user.apply(cases.in_order_job_set("a"), cases.in_order_job_set("b"))
    user.expect_waiting("", bound=1)

    user.environment.kubelet.resume()

    user.wait(lambda: sorted(map(user.running, "ab")) == [0, 4])


def test_jobset_stages_in_sequence_count_by_the_largest(user):
    planned = user.plan(cases.JOBSET_IN_SEQUENCE)
    user.apply(cases.JOBSET_IN_SEQUENCE)
    user.expect_running("a-init", 1)

    user.finish("a-init")

    user.expect_running("a-worker", 4)
    assert planned


def test_a_finished_job_of_a_jobset_is_not_awaited_after_a_restart(user):
    user.apply(cases.JOBSET_WITH_SHORT_JOB)
    user.expect_running("a", 3)
    user.finish("a-driver")
    user.delete_pod(*user.pods("a-driver"))

    user.environment.start_scheduler()
    user.delete_pod(user.pods("a-worker")[0])

    user.expect_running("a-worker", 2)


def test_the_rendezvous_host_of_an_elastic_pytorchjob_gets_its_node_back(user):
    user.apply(cases.ELASTIC_PYTORCH)
    user.expect_waiting("a", bound=4)

    user.delete_pod(*user.pods("a-worker-0"))

    user.expect_running("a-worker-0", 1)


def test_a_paddlejob_that_exceeds_its_queue_waits_whole(user):
    user.apply(m.queue("team", capability={"cpu": "10"}), cases.PADDLE_OF_TEAM)

    user.expect_waiting("a")
    assert [job["queue"] for job in user.jobs()] == ["team"]


def test_the_redis_cleanup_of_a_deleted_raycluster_runs_alone(user):
    user.apply(cases.RAY_WITH_REDIS)
    user.expect_running("a", 3)

    user.delete(cases.RAY_WITH_REDIS)

    try:
        user.expect_running("a-redis-cleanup", 1)
    finally:
        user.finish("a-redis-cleanup")  # KubeRay keeps the cluster until then


def test_the_head_of_a_raycluster_is_in_the_minimum_of_kuberays_podgroup(user):
    user.use_volcano_mode("kuberay")
    user.occupy(n0=8, n1=8, n2=8)
    user.apply(cases.RAY_AUTOSCALING)
    user.wait(lambda: len(user.pods("a")) == 4)
    user.expect_waiting("a")
    user.delete_pod(*user.pods("a-head"))  # so that the head is the youngest pod
    user.expect_waiting("a-head")

    user.finish("other-n2")

    user.expect_running("a", 2)
    assert user.bound("a-head") == 1


def test_a_multi_host_replica_of_a_raycluster_starts_whole(user):
    user.apply(cases.RAY_MULTI_HOST)

    user.expect_waiting("a", bound=3)
    workers = [pod for pod in user.pods("a-w") if "nodeName" in pod["spec"]]
    assert len({pod["metadata"]["labels"]["ray.io/worker-group-replica-name"] for pod in workers}) == 1


def test_the_submitter_of_a_rayjob_is_in_the_queue_of_its_cluster(user):
    user.apply(m.queue("team"), cases.RAY_JOB_OF_TEAM)

    user.expect_running("a", 4)
    assert {job["queue"] for job in user.jobs()} == {"team"}


def test_the_charts_roles_suffice_where_owner_references_need_permission(user):
    user.apply(m.job_set("a", 2, m.template()))

    user.expect_running("a", 2)
    user.wait(lambda: user.environment.api.list("PodGroup", user.namespace))
    assert {
        (each.user, each.verb, each.resource) for each in user.environment.plane.asked() if each.code == 403
    } == set()
