"""What the history makes of a node that dies under a gang."""

import msgspec
import pytest

from tests.history.timelines import run_job, timeline, true
from tests.support.history.served import HOUR
from tests.support.history.world import HistoryWorld
from vcsched.cli.usage import _lines
from vcsched.kube import keys
from vcsched.simulator.storage.registry import stamp_of

pytestmark = pytest.mark.slow


@pytest.fixture
def world(engine):
    return HistoryWorld(engine)


@pytest.fixture
def gang(world):
    """A Job, its pod on a dead node, and its other pod, which has failed a minute before that node was marked."""
    nodes = {node["metadata"]["name"]: node for node in world.nodes(2, cpu=1)}
    job, lost, peer = run_job(world)
    world.exit(peer, 1, "Error")
    world.now += 60
    unknown = {"type": "Ready", "status": "Unknown", "lastTransitionTime": stamp_of(world.now)}
    world.set_status(nodes[lost["spec"]["nodeName"]], conditions=[unknown])
    return job, lost, peer


def test_the_timeline_names_the_node_and_the_remedies_at_once_and_only_once(world, gang):
    said = f"node {gang[1]['spec']['nodeName']} is not ready", keys.SAFE_TO_FORCE_DELETE, keys.TAINT_OUT_OF_SERVICE
    assert [timeline(world).count(each) for each in said] == [1, 1, 1]

    world.restart_history()

    assert timeline(world).count(said[0]) == 1


@pytest.mark.parametrize("is_deleted", [True, False])
def test_a_pod_on_a_dead_node_stops_counting_at_the_end_of_its_job(world, gang, is_deleted):
    job, lost, _ = gang
    lost["metadata"] |= {"deletionTimestamp": stamp_of(world.now + 30), "deletionGracePeriodSeconds": 30}
    world.upsert([lost])
    if is_deleted:
        world.delete(job)
    else:
        world.set_status(job, conditions=true("FailureTarget"))
    at_the_end = world.only_job()

    world.now += HOUR
    world.restart_history()

    assert (at_the_end.state, at_the_end.ended) == ("Cancelled" if is_deleted else "Failed", world.now - HOUR)
    assert world.only_job() == at_the_end


def test_the_work_of_the_whole_gang_since_its_checkpoint_is_lost_to_hardware(world, gang):
    _, lost, peer = gang
    lost["metadata"]["annotations"][keys.LAST_CHECKPOINT] = stamp_of(world.now - 60 - HOUR / 4)
    world.delete(peer)
    assert world.ask("usage").rows[0].lost_cpu_hours == 0

    world.set_status(lost, conditions=true(keys.DISRUPTION_TARGET, "DeletionByTaintManager"))
    world.delete(lost)

    (row,) = (usage := world.ask("usage")).rows
    assert [row.hardware_lost_cpu_hours, row.lost_cpu_hours] == pytest.approx([2 / 4 + 1 / 60] * 2)
    assert [line.split()[-1] for line in _lines(msgspec.to_builtins(usage), False)[1:]] == ["HW-LOST-CPU-H", "0.52"]


def test_the_error_of_a_dead_nodes_peer_is_no_failure(world, gang):
    assert f"disrupted  pod {gang[2]['metadata']['name']} on " in timeline(world)
    assert "failure" not in timeline(world)


@pytest.mark.parametrize(
    ("after_s", "reason", "what"),
    [(0, "Error", "disrupted"), (600, "Error", "disrupted"), (-5, "Error", "failure"), (HOUR, "Error", "failure"),
     (5, "OOMKilled", "failure")],
)  # fmt: skip
def test_a_drain_explains_only_the_plain_errors_that_follow_it(world, after_s, reason, what):
    world.nodes(2, cpu=1)
    _, drained, peer = run_job(world)
    if after_s < 0:
        world.exit(peer, 1, reason)
        world.now -= after_s
    world.set_status(drained, conditions=true(keys.DISRUPTION_TARGET, "EvictionByEvictionAPI"))
    world.delete(drained)
    if after_s >= 0:
        world.now += after_s
        world.exit(peer, 1, reason)

    entries = world.ask("job", namespace="default", name="train").entries

    assert [entry.what for entry in entries if entry.reason == reason] == [what]


@pytest.mark.parametrize("cause", [keys.REASON_NODE_LOST, "DeletionByPodGC"])
@pytest.mark.parametrize("has_finalizer", [True, False])
def test_the_timeline_says_that_a_force_deleted_pod_may_still_run(world, gang, cause, has_finalizer):
    _, lost, _ = gang
    world.now += 60
    world.set_status(lost, conditions=true(keys.DISRUPTION_TARGET, cause), containerStatuses=[{"state": {}}])
    if has_finalizer:
        world.set_status(lost, phase="Failed")
    world.delete(lost)

    assert "may still run" in eviction(world)
    assert "ended" not in eviction(world)


def test_the_timeline_says_that_a_pod_has_ended_if_the_kubelet_of_a_failing_node_reports_that(world, gang):
    _, lost, _ = gang
    world.now += 60

    world.exit(lost, 137, "Error", conditions=true(keys.DISRUPTION_TARGET, "DeletionByTaintManager"))

    assert "ended 60 s later" in eviction(world)
    assert "may still run" not in eviction(world)


@pytest.mark.parametrize("annotation", [keys.SAFE_TO_FORCE_DELETE, keys.KUEUE_SAFE_TO_FORCE_DELETE, "other"])
def test_the_timeline_advises_to_delete_a_pod_that_tolerates_the_outage(world, annotation):
    nodes = {node["metadata"]["name"]: node for node in world.nodes(2, cpu=1)}
    _, pod, _ = run_job(world)
    pod["metadata"]["annotations"][annotation] = "true"
    pod["spec"]["tolerations"] = [{"operator": "Exists"}]
    world.upsert([pod])

    world.set_status(nodes[pod["spec"]["nodeName"]], conditions=[{"type": "Ready", "status": "Unknown"}])

    assert "delete the pod" in timeline(world)
    assert ("annotate" in timeline(world)) == (annotation == "other")


def eviction(world):
    (entry,) = (each for each in world.ask("job", namespace="default", name="train").entries if each.what == "evicted")
    return entry.message
