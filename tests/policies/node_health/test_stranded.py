"""Pods on a node that is not ready: what their jobs are told, and when they are force-deleted and when not."""

import msgspec
import pytest

from tests.support.node_health.stranded_pods import KUEUE, SAFE, VCJOB, deleted_after, running, set_ready, tolerating
from vcsched.actions.eviction.release.partial_gangs import recovers_in_s
from vcsched.answers.questions.capacity import capacity
from vcsched.answers.questions.waiting import waiting
from vcsched.answers.trials.branch import Branch
from vcsched.answers.trials.listing import listing
from vcsched.cli.explain.waiting import lines
from vcsched.kube import keys
from vcsched.model.waiting import recovery
from vcsched.policies.node_health.stranded import StrandedPods
from vcsched.simulator.storage.registry import stamp_of


def delete_gracefully(world):
    pod = world.get("Pod", "train-1")
    pod["metadata"] |= {"deletionTimestamp": stamp_of(world.now + 30), "deletionGracePeriodSeconds": 30}
    world.upsert([pod])


def warning(world):
    return world.events(keys.REASON_NODE_NOT_READY)[-1].message


@pytest.mark.parametrize(
    "options",
    [
        {"annotations": SAFE},
        {"group_annotations": SAFE},
        {"annotations": SAFE, "spec": tolerating(60)},
        {"annotations": SAFE, "spec": tolerating(-1)},
        {"annotations": SAFE, "spec": tolerating(60, None)},
        {"annotations": SAFE, "spec": tolerating(None, key=keys.TAINT_NOT_READY)},
        {"annotations": SAFE, "spec": tolerating(None, effect="NoSchedule")},
        {"mode": "batch"},
        {"mode": "batch", "owner": VCJOB},
        {"mode": "batch", "owner": "kubeflow.org/v1 PyTorchJob"},
    ],
)
def test_a_pod_that_allows_it_is_force_deleted_after_a_minute_with_an_event(options):
    world = running(**options)

    set_ready(world, "Unknown", "n-1")

    assert "pod train-1 is on node n-1, which is not ready; the scheduler force-deletes" in warning(world)
    assert deleted_after(world, 59) == []
    assert deleted_after(world, 1) == ["train-1"]
    world.reply(status=200)
    world.session()
    assert "because node n-1 is down" in world.events(keys.REASON_NODE_LOST)[0].message
    (logged,) = world.cache.evictor.ledger.latest
    assert (logged.pod, logged.action, logged.outcome) == ("default/train-1", "force-delete", "deleted")


def test_a_session_reports_a_force_deletion_as_an_eviction():
    world = running(annotations=SAFE)
    set_ready(world, "Unknown", "n-1")
    world.now += 60

    assert world.scheduler.run_once().evicted == 1


@pytest.mark.parametrize(
    "options",
    [
        {},
        {"annotations": SAFE, "mode": "never"},
        {"annotations": SAFE, "owner": "apps/v1 StatefulSet"},
        {"annotations": SAFE, "owner": "apps/v1 DaemonSet"},
        {"annotations": {keys.SAFE_TO_FORCE_DELETE: "false"}, "group_annotations": SAFE, "mode": "batch"},
        {"annotations": {keys.SAFE_TO_FORCE_DELETE: "maybe"}, "mode": "batch"},
        {"annotations": {keys.KUEUE_SAFE_TO_FORCE_DELETE: "false"}, "mode": "batch"},
        {"mode": "batch", "owner": "apps/v1 ReplicaSet"},
        {"mode": "batch", "owner": "example.com/v1 Database"},
    ],
)
def test_any_other_pod_stays_and_its_job_is_told_the_remedy_once(options):
    world = running(**options)

    set_ready(world, "Unknown", "n-1")

    assert deleted_after(world, 3600) == []
    assert "node.kubernetes.io/out-of-service" in warning(world)
    assert len(world.events(keys.REASON_NODE_NOT_READY)) == 1


def test_the_job_is_told_of_its_own_opt_out_and_the_lists_name_it_and_its_node():
    world = running(annotations={keys.SAFE_TO_FORCE_DELETE: "false"})
    set_ready(world, "Unknown", "n-1")

    def listed():
        return "\n".join(lines(msgspec.to_builtins(waiting(world.cache, world.scheduler, {}))))

    assert world.events(keys.REASON_NODE_NOT_READY)[0].about.kind == "Job"
    assert "node n-1, which is not ready; its job does not allow force deletion" in listed()
    assert not waiting(world.cache, world.scheduler, {"hidden": ["default"]}).stranded
    assert capacity(world.cache, world.scheduler, {}).marked == {"not ready": ["n-1"]}
    set_ready(world, "Unknown", "n-1", taints=[{"key": keys.TAINT_OUT_OF_SERVICE, "effect": "NoExecute"}])
    assert listed().endswith("so Kubernetes ends the pod")


def test_a_pod_of_another_scheduler_stays():
    world = running(annotations=SAFE, spec={"schedulerName": "other"})

    set_ready(world, "Unknown", "n-1")

    assert deleted_after(world, 3600) == []


def test_an_unreadable_annotation_is_reported():
    world = running(annotations={keys.SAFE_TO_FORCE_DELETE: "maybe"})

    assert "is 'maybe' and is read as false; use true or false" in world.events(keys.REASON_INVALID)[0].message


def test_the_advice_to_annotate_a_stuck_pod_ends_it():
    world = running()
    set_ready(world, "Unknown", "n-1")
    assert f"annotate the pod {keys.SAFE_TO_FORCE_DELETE}=true" in warning(world)
    assert deleted_after(world, 600) == []

    pod = world.get("Pod", "train-1")
    pod["metadata"]["annotations"] |= SAFE
    world.upsert([pod])

    assert deleted_after(world, 20) == ["train-1"]


@pytest.mark.parametrize("event", ["restart", "unseen return", "clock"])
def test_nothing_shortens_the_minute(event):
    world = running(annotations=SAFE)
    set_ready(world, "Unknown", "n-1")
    if event == "clock":
        world.clock_off_s += 3600
    elif event == "restart":
        world.now += 50
        world.restart()
    else:
        world.now += 50
        set_ready(world, "Unknown", "n-1")
    world.session()

    assert deleted_after(world, 59) == []
    assert deleted_after(world, 1) == ["train-1"]


def test_the_pod_of_a_node_that_returns_stays():
    world = running(annotations=SAFE)
    set_ready(world, "Unknown", "n-1")
    world.now += 59

    set_ready(world, "True", "n-1")

    assert deleted_after(world, 3600) == []


def test_nothing_is_ended_during_a_large_outage_nor_for_a_minute_after_it():
    world = running(VCJOB, annotations=SAFE)
    set_ready(world, "Unknown", "n-1", "n-2", "n-3")
    world.gang("waits", pods=7, cpu=1)
    assert deleted_after(world, 3600) == world.evicted() == []
    assert "while so many nodes are down" in warning(world)

    set_ready(world, "True", "n-3")

    assert deleted_after(world, 59) == []
    assert deleted_after(world, 1) == ["train-1"]


def test_cordoned_nodes_that_are_off_make_no_large_outage():
    world = running(annotations=SAFE)
    set_ready(world, "Unknown", "n-2", "n-3", "n-4", "n-5", unschedulable=True)

    set_ready(world, "Unknown", "n-1")

    assert deleted_after(world, 60) == ["train-1"]


def test_a_kubelet_that_still_reports_gets_its_chance_to_end_the_pod():
    world = running(annotations=SAFE)
    set_ready(world, "False", "n-1")
    assert deleted_after(world, 300) == []

    delete_gracefully(world)

    assert deleted_after(world, 120) == []
    assert deleted_after(world, 30) == ["train-1"]


@pytest.mark.parametrize("options", [{"annotations": SAFE}, {"mode": "batch"}, {"mode": "batch", "owner": VCJOB}])
def test_a_pod_is_force_deleted_when_its_toleration_ends_and_simulations_know_when(options):
    world = running(spec=tolerating(300), **options)
    set_ready(world, "Unknown", "n-1")

    assert warning(world).endswith(recovery.after_toleration(300))
    assert deleted_after(world, 299) == []
    assert recovers_in_s(world.cache.part(StrandedPods), {}, world.cache.steady()) == 1
    assert deleted_after(world, 1) == ["train-1"]


@pytest.mark.parametrize("spec", [tolerating(None), tolerating(None, 60), {"tolerations": [{"operator": "Exists"}]}])
@pytest.mark.parametrize("options", [{"annotations": SAFE}, {"annotations": KUEUE}, {"mode": "batch"}])
def test_a_pod_that_tolerates_the_outage_for_ever_stays_until_its_user_follows_the_advice(options, spec):
    world = running(spec=spec, **options)
    set_ready(world, "Unknown", "n-1")
    assert deleted_after(world, 86_400) == []
    assert "delete the pod" in warning(world)

    delete_gracefully(world)

    assert deleted_after(world, 90) == ["train-1"]


def test_a_tolerating_pod_without_the_annotation_is_told_to_get_one_and_to_be_deleted():
    world = running(spec=tolerating(3600))

    set_ready(world, "Unknown", "n-1")

    assert warning(world).endswith(recovery.with_deletion(recovery.ANNOTATE_POD, 3600))


def test_a_pod_that_tolerates_the_taint_out_of_service_is_not_said_to_end_until_it_is_deleted():
    world = running(spec={"tolerations": [{"operator": "Exists"}]})
    set_ready(world, "Unknown", "n-1", taints=[{"key": keys.TAINT_OUT_OF_SERVICE, "effect": "NoExecute"}])
    stranded = world.cache.part(StrandedPods)
    assert warning(world).endswith(recovery.TOLERATES_TAINT)

    delete_gracefully(world)

    assert stranded.why(stranded.of(world.job("train"))[0]).facts["remedy"] == recovery.IS_TAINTED


def test_kueues_annotation_ends_only_a_terminating_pod_a_minute_after_its_grace_period():
    world = running(annotations=KUEUE)
    set_ready(world, "Unknown", "n-1")
    assert deleted_after(world, 3600) == []

    delete_gracefully(world)

    assert deleted_after(world, 89) == []
    assert deleted_after(world, 1) == ["train-1"]


@pytest.mark.parametrize(
    ("options", "status"),
    [
        ({"group_annotations": KUEUE}, "Unknown"),
        ({"annotations": {keys.KUEUE_SAFE_TO_FORCE_DELETE: "True"}}, "Unknown"),
        ({"annotations": KUEUE | {keys.SAFE_TO_FORCE_DELETE: "false"}}, "Unknown"),
        ({"annotations": KUEUE}, "False"),
    ],
)
def test_kueues_annotation_counts_only_as_true_on_the_pod_of_an_unreachable_node(options, status):
    world = running(**options)
    set_ready(world, status, "n-1")

    delete_gracefully(world)

    assert deleted_after(world, 3600) == []


@pytest.mark.parametrize("status", ["Unknown", "True"])
def test_the_end_of_a_terminating_pod_is_not_listed_as_the_start_of_its_gang(status):
    world = running()
    world.get("Pod", "train-1")["metadata"]["finalizers"] = [keys.JOB_TRACKING]
    set_ready(world, status, "n-1")
    delete_gracefully(world)
    world.session()

    answer = Branch(lambda: listing(world.cache, world.scheduler, {"start": True})).answer(60.0)

    assert [(job["state"], job["startsInSeconds"]) for job in answer["jobs"]] == [("Pending", None)]
