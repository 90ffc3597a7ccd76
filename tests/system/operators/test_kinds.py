"""What holds for every kind of workload. The cluster has four nodes, and each pod fills one."""

import pytest

from tests.support.e2e.evicting import PREEMPT, RECLAIM
from tests.system.operators import manifests as m
from tests.system.operators.each_kind import for_kinds, kind, start
from tests.system.operators.kinds import KINDS, VARIANTS

__all__ = ["kind"]

pytestmark = pytest.mark.operators


@for_kinds(kinds=KINDS | VARIANTS)
def test_a_workload_that_fits_starts_as_one_job_in_its_queue(user, kind):
    user.apply(m.queue(user.namespace))

    start(user, kind, "a", 4, queue=user.namespace)

    assert [job["queue"] for job in user.jobs()] == [user.namespace]


@for_kinds()
def test_a_workload_that_does_not_fit_gets_no_node_until_it_fits(user, kind):
    user.occupy(n0=1)
    user.apply(*kind.manifests("a", 4))
    user.expect_waiting("a")

    user.finish("other")

    user.expect_running("a", 4)


@for_kinds(lambda kind: kind.first_stage)
def test_the_nodes_of_a_later_stage_are_held_until_its_pods_exist(user, kind):
    user.occupy(n0=8)
    user.environment.kubelet.run = False
    user.apply(*kind.manifests("a", 3))
    user.wait(lambda: user.bound("a") == kind.first_stage)

    user.apply(m.plain_pod("late"))

    user.expect_waiting("late")
    assert len(user.pods("a")) == kind.first_stage
    user.environment.kubelet.resume()
    user.expect_running("a", 3)


@for_kinds()
def test_of_two_workloads_that_compete_one_runs_and_then_the_other(user, kind):
    objects = {name: kind.manifests(name, 3) for name in "ab"}

    user.apply(*objects["a"], *objects["b"])

    user.wait(lambda: 3 in map(user.running, "ab"))
    second, first = sorted("ab", key=user.running)
    user.expect_waiting(second)
    user.delete(objects[first][-1])
    user.expect_running(second, 3)


@for_kinds(lambda kind: kind.scales)
def test_a_running_workload_scales_up_and_down(user, kind):
    workload = start(user, kind, "a", 2)

    for size in (4, 3):
        user.request("PATCH", workload, kind.manifests("a", size)[-1])
        user.expect_running("a", size)


@for_kinds()
def test_a_lost_pod_is_replaced_after_a_restart_of_the_scheduler(user, kind):
    start(user, kind, "a", 4)

    user.environment.start_scheduler()
    user.delete_pod(user.pods("a")[-1])

    user.expect_running("a", 4)


@for_kinds(lambda kind: kind.suspends)
def test_a_suspended_workload_frees_its_nodes_and_resumes_whole(user, kind):
    name = f"{start(user, kind, 'a', 4)['kind'].lower()}/a"

    assert user.vcsched("suspend", name).exit_code == 0
    user.wait(lambda: not user.pods("a"))
    user.apply(m.plain_pod("b"))
    user.expect_running("b", 1)

    assert user.vcsched("resume", name).exit_code == 0
    user.expect_waiting("a")
    user.finish("b")
    user.expect_running("a", 4)


@for_kinds()
def test_a_workload_of_higher_priority_preempts_another_whole(user, kind):
    user.environment.configure(PREEMPT)
    user.apply(m.priority_class("high"))
    start(user, kind, "low", 3)

    start(user, kind, "high", 2, priority_class="high")

    user.expect_running("low", 0)
    user.stays(lambda: (user.bound("low"), user.running("high")) == (0, 2))


@for_kinds()
def test_a_queue_reclaims_its_share_by_evicting_one_whole_workload(user, kind):
    user.environment.configure(RECLAIM)
    user.apply(m.queue(user.namespace))
    for name in "ab":
        start(user, kind, name, 2)

    start(user, kind, "c", 2, queue=user.namespace)

    user.stays(lambda: sorted(map(user.bound, "ab")) == [0, 2])


@for_kinds(lambda kind: kind.plans, KINDS | VARIANTS)
def test_plan_says_what_apply_does(user, kind):
    fits, too_large = kind.manifests("a", 3), kind.manifests("b", 2)

    assert len(user.plan(*fits)) == 3
    user.apply(*fits)
    user.expect_running("a", 3)

    assert user.plan(*too_large) == []
    user.apply(*too_large)
    user.expect_waiting("b")
