"""In a Queue with a protection limit, no protection keeps another queue from its share."""

from datetime import UTC, datetime

import pytest

from tests.support.actions.protected_teams import GPU, Teams
from vcsched.kube import keys
from vcsched.kube.link import Evict

UNPREEMPTABLE = {"annotations": {keys.PREEMPTABLE: "false"}}
STATED = {'preemptable: "false"': UNPREEMPTABLE, "system-node-critical": {"priority_class": "system-node-critical"}}
LASTING = STATED | {"PodDisruptionBudget": {"labels": {"app": "web"}}}
TIMED = {
    "minimum run time": {"annotations": {keys.MIN_RUNTIME: "87600h"}},
    "cooldown": {"annotations": {keys.COOLDOWN_TIME: "87600h"}},
}


@pytest.fixture(params=["proportion reclaim", "capacity reclaim", "proportion gangreclaim"])
def setup(request):
    return request.param.split()


@pytest.mark.parametrize("protection", STATED)
def test_a_protected_job_waits_for_its_own_share_although_the_other_team_has_had_no_job(setup, protection):
    world = Teams(*setup)
    world.submit("first", "a", 1, **STATED[protection])
    world.submit("second", "a", 2, **STATED[protection])

    assert (world.placed("first"), world.placed("second")) == (1, 0)
    assert f"{protection} it may run only within queue a's own share" in world.reason("second")
    assert "which is 4; protected pods use 2, and it needs 4" in world.reason("second")
    world.finish("first-0")
    world.wait()
    assert world.placed("second") == 2


def test_unprotected_jobs_take_nothing_of_the_share_for_protected_ones(setup):
    world = Teams(*setup)
    world.submit("plain", "a", 2)
    world.submit("protected", "a", 3, min_member=1, **UNPREEMPTABLE)
    world.submit("owner", "b", 2)

    assert [world.placed(name) for name in ("plain", "protected", "owner")] == [0, 2, 2]
    assert not world.events("ProtectionSuspended")


@pytest.mark.parametrize("running", [0, 1])
def test_a_protected_gang_beyond_the_share_keeps_no_nodes_from_the_owner(setup, running):
    world = Teams(*setup)
    if running:
        world.submit("first", "a", running, **UNPREEMPTABLE)
    world.submit("large", "a", 3 - running, **STATED["system-node-critical"])
    world.wait(minutes=30)
    world.submit("owner", "b", 2)

    assert (world.placed("large"), world.placed("owner")) == (0, 2)


@pytest.mark.slow
@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("protection", LASTING)
def test_a_protection_is_named_without_a_limit_and_covers_only_the_share_with_one(setup, protection, restarts):
    world = Teams(*setup, limit="")
    world.submit("old", "a", 2, **LASTING[protection])
    world.submit("new", "a", 2, **LASTING[protection])
    world.submit("owner", "b", 2)
    assert not world.victims()
    assert protection in world.reason("owner")

    if restarts:
        world.restart()
    world.annotate("Queue", "a", keys.PROTECTION_LIMIT, "1h")

    assert (world.placed("owner"), sorted(world.victims())) == (2, ["new-0", "new-1"])
    assert [protection in event.message for event in world.events("ProtectionSuspended")] == [True]


@pytest.mark.slow
@pytest.mark.parametrize("protection", TIMED)
def test_a_time_counts_up_to_the_limit(setup, protection):
    world = Teams(*setup)
    world.submit("borrower", "a", 4, **TIMED[protection])
    for pod in world.of("Pod"):
        at = pod["status"]["startTime"] = datetime.fromtimestamp(world.now, UTC).isoformat()
        pod["status"]["conditions"] = [{"type": "PodScheduled", "status": "True", "lastTransitionTime": at}]
        world.show(pod)
    world.submit("owner", "b", 2)
    world.wait(minutes=58)
    assert not world.victims()
    assert protection in world.reason("owner")

    world.wait(minutes=3)

    assert world.placed("owner") == 2


def test_a_protection_added_to_one_running_pod_saves_no_gang_at_the_cost_of_another(setup):
    world = Teams(*setup)
    world.submit("late", "a", 2)
    world.submit("protected", "a", 2, **UNPREEMPTABLE)
    world.annotate("Pod", "late-0", keys.PREEMPTABLE, "false")
    assert not world.victims()

    world.submit("owner", "b", 2)

    assert (world.placed("owner"), sorted(world.victims())) == (2, ["late-0", "late-1"])


def test_a_podgroup_that_is_not_preemptable_is_reclaimed_beyond_the_share(setup):
    world = Teams(*setup)
    world.submit("borrower", "a", 4)
    world.annotate("PodGroup", "borrower", keys.PREEMPTABLE, "false")
    world.submit("owner", "b", 2)

    assert world.placed("owner") == 2


def test_a_share_that_shrinks_covers_fewer_pods(setup):
    world = Teams(*setup)
    world.submit("array", "a", 4, min_member=1, **UNPREEMPTABLE)
    for name, weight in ("a", 1), ("b", 3):
        world.get("Queue", name)["spec"] |= {"weight": weight, "deserved": {GPU: str(2 * weight)}}
        world.show(world.get("Queue", name))
    world.submit("owner", "b", 3)

    assert (world.placed("owner"), world.placed("array"), len(world.victims())) == (3, 1, 1)


@pytest.mark.parametrize(("minimum", "placed"), [(1, 4), (2, 4), (3, 0)])
def test_one_protected_pod_counts_for_the_minimum_of_its_gang_and_not_for_the_rest(minimum, placed):
    world = Teams()
    world.gang("elastic", queue="a", pods=4, min_member=minimum, requests={GPU: 2})
    world.annotate("Pod", "elastic-0", keys.PREEMPTABLE, "false")

    assert world.placed("elastic") == placed


@pytest.mark.parametrize("protection", LASTING)
def test_a_protection_holds_within_its_queue_and_again_once_the_limit_is_gone(protection):
    world = Teams(limit="")
    world.priority_class("high", 1000)
    world.submit("borrower", "a", 4, **LASTING[protection])
    world.annotate("Queue", "b", keys.PROTECTION_LIMIT, "1h")
    world.annotate("Queue", "a", keys.PROTECTION_LIMIT, "1h")
    world.submit("colleague", "a", 1, priority_class="high")
    world.annotate("Queue", "a", keys.PROTECTION_LIMIT, None)
    world.submit("owner", "b", 2)

    assert world.events("ProtectionSuspended")
    assert not world.victims()


def test_pods_of_kube_system_are_not_limited():
    world = Teams()
    world.submit("agent", "a", 4, namespace="kube-system", **STATED["system-node-critical"])
    world.submit("owner", "b", 2)

    assert (world.placed("agent"), world.victims()) == (4, [])


def test_a_queue_has_the_limit_of_its_parent_until_that_is_removed():
    world = Teams()
    world.queue("child", parent="a")
    world.submit("borrower", "child", 4, **UNPREEMPTABLE)
    assert world.placed("borrower") == 0

    world.annotate("Queue", "a", keys.PROTECTION_LIMIT, None)

    assert world.placed("borrower") == 4


def test_an_unreadable_limit_is_reported():
    world = Teams(limit="a day")
    world.wait()

    assert any("protection-limit is 'a day'" in event.message for event in world.events())


@pytest.mark.parametrize(
    ("limit", "own_s", "queue", "cut_s"),
    [("1h", 10**8, "b", 3600), ("1s", 10**8, "b", 30), ("1h", 600, "b", None), ("", 10**8, "b", None),
     ("1h", 10**8, "a", None)],
)  # fmt: skip
def test_reclaim_cuts_a_grace_period_to_the_limit(limit, own_s, queue, cut_s):
    world = Teams(limit=limit)
    world.priority_class("high", 100)
    world.submit("slow", "a", 4, grace_s=own_s)

    world.submit("new", queue, 1, priority_class="high")

    evictions = {(each.grace_s, "grace period" in each.message) for each in world.writes if isinstance(each, Evict)}
    assert evictions == {(cut_s, cut_s is not None)}
