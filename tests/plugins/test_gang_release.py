"""Which broken gangs release their nodes.

`tests/system/week` and `tests/matrix` follow a release to the start of a job.
"""

import json

import pytest

from tests.support.harness import SessionWorld
from tests.support.node_health.stranded_pods import (
    JOB,
    KUEUE,
    SAFE,
    VCJOB,
    deleted_after,
    owned_by,
    set_ready,
    tolerating,
)
from tests.support.plugins.broken_gangs import SHIPPED, SURVIVORS, add_broken, in_the_way
from tests.support.workloads.world import WorkloadWorld
from vcsched.answers.questions.podgroup import podgroup
from vcsched.controllers.retry.verdicts import CRASHED, RESTARTED, SURVIVOR
from vcsched.kube import keys
from vcsched.kube.link import Evict
from vcsched.kube.workloads import kinds

OWNER = {"namespace": "default", "name": "owner", "uid": "owner"}
RAY, STATEFUL_SET = "ray.io/v1 RayCluster", "apps/v1 StatefulSet"


def evicted_in_time(world):
    world.restart()
    for seconds in 0, 20, 279, 20:
        assert not world.evicted()
        world.now += seconds
        world.session()
    return world.evicted()


def explained(world):
    return podgroup(world.cache, world.scheduler, {"key": "default/train"}).why.sentence


@pytest.mark.parametrize(
    "options",
    [
        {},
        {"annotations": {keys.MIN_RUNTIME: "1m"}},
        {"owner": "kubeflow.org/v2beta1 MPIJob"},
        {"owner": STATEFUL_SET, "conditions": []},
        {"owner": STATEFUL_SET, "labels": {keys.LWS_WORKER_INDEX: "1"}},
        {"owner": RAY, "labels": {keys.RAY_GROUP: "workers"}},
        {"owner": STATEFUL_SET, "group_annotations": {keys.KEEP_BROKEN_GANG: "false"}},
    ],
)
def test_survivors_that_do_no_work_are_evicted_and_told_why(options):
    world = in_the_way(**options)

    assert evicted_in_time(world) == SURVIVORS
    assert "not replaced in time; this can start waits" in world.of_type(Evict)[0].message


@pytest.mark.parametrize(
    ("options", "cause"),
    [
        ({"annotations": {keys.KEEP_BROKEN_GANG: "true"}}, "it has the annotation"),
        ({"group_annotations": {keys.KEEP_BROKEN_GANG: "please"}}, "it has the annotation"),
        ({"annotations": {keys.PREEMPTABLE: "false"}}, "they are not preemptable"),
        ({"annotations": {keys.MIN_RUNTIME: "1h"}}, "they have not had their minimum run time"),
        ({"owner": "", "annotations": {keys.KEEP_BROKEN_GANG: "false"}}, "no controller would replace pod train-0"),
        ({"owner": "argoproj.io/v1alpha1 Workflow"}, "no controller would replace"),
        ({"labels": {keys.SPARK_ROLE: "driver"}}, "no controller would replace"),
        ({"owner": "apps/v1 ReplicaSet"}, "they are ready, and may still serve"),
        ({"owner": "example.com/v1 Database"}, "they are ready"),
        ({"owner": RAY, "labels": {keys.RAY_GROUP: "headgroup"}}, "they are ready"),
        ({"owner": JOB}, "evictions could fail Job owner, which the scheduler reads only with"),
        ({"owner": "kubeflow.org/v1 PyTorchJob"}, "evictions could fail PyTorchJob owner, which the scheduler reads"),
        ({"priority_class": "system-cluster-critical"}, "they are system pods"),
        ({"min_member": 4}, "nothing has replaced the pods that it lacks"),
    ],
)
def test_exempt_survivors_stay_and_explain_says_why(options, cause):
    world = in_the_way(**options)

    assert evicted_in_time(world) == []
    assert f"its other pods keep their nodes, because {cause}" in explained(world)


@pytest.mark.parametrize("options", [{"min_member": 2}, {"conf": SHIPPED + "compatibility: {piecesHoldRoom: true}"}])
def test_an_elastic_job_at_its_minimum_stays_and_so_does_any_under_the_switch(options):
    assert evicted_in_time(in_the_way(**options)) == []


def test_pods_that_finish_one_by_one_are_left_to_do_so():
    world = in_the_way(on=("n-0", "n-1", "n-1"))
    world.get("Pod", "train-2")["status"]["phase"] = "Succeeded"

    assert evicted_in_time(world) == []


def test_a_gang_whose_minimum_was_raised_has_lost_nothing():
    world = in_the_way(min_member=2)
    world.session()
    group = world.get("PodGroup", "train")
    group["spec"]["minMember"] = 3
    world.upsert([group])

    for _ in range(3):
        world.now += 300
        world.session()

    assert world.evicted() == []


def test_nothing_is_released_for_a_job_that_a_guarantee_keeps_out():
    world = in_the_way()
    world.queue("owner", guarantee={"cpu": 2})

    assert evicted_in_time(world) == []


@pytest.mark.parametrize("needed", [1, 2])
def test_only_as_many_gangs_are_released_as_a_job_needs(needed):
    world = SessionWorld(SHIPPED)
    for name in "abc":
        world.node(name, cpu=1, labels={"own": name})
        add_broken(world, name, [name], spec={"nodeSelector": {"own": name}})
    world.gang("waits", pods=needed, cpu=1)

    evicted_in_time(world)
    for _ in range(3):
        world.now += 15
        world.session()

    assert len(world.evicted()) == needed


def test_a_job_that_gets_its_pods_only_after_admission_is_admitted_first():
    world = SessionWorld(SHIPPED)
    world.nodes(2, cpu=1)
    add_broken(world)
    world.gang("waits", pods=0, min_member=1, min_resources={"cpu": 1})
    assert evicted_in_time(world) == []
    assert world.job("waits").phase == "Inqueue"

    world.pod("waits-0", cpu=1, annotations={keys.GROUP_NAME: "waits"})
    world.now += 15
    world.session()

    assert world.evicted() == SURVIVORS


def test_no_job_is_admitted_for_resources_that_only_a_cordoned_node_has_free():
    world = SessionWorld(SHIPPED.replace("- name: reservation", ""))  # it admits any job that has waited long
    world.nodes(3, cpu=1)[2]["spec"] = {"unschedulable": True}
    add_broken(world)
    world.gang("waits", pods=0, min_member=3, min_resources={"cpu": 3})

    assert evicted_in_time(world) == []
    assert world.job("waits").phase == "Pending"


def test_a_refused_release_is_not_repeated_before_the_time_is_up_again():
    world = in_the_way()
    assert evicted_in_time(world) == SURVIVORS

    world.reply(ok=False, status=403, reason="denied by policy")
    for _ in range(9):
        world.now += 30
        world.session()

    assert world.evicted() == SURVIVORS


def on_a_dead_node(**options):
    world = SessionWorld(SHIPPED)
    world.nodes(2, cpu=1)
    owned_by(world.gang("train", pods=2, cpu=1, on=["n-0", "n-1"], phase="Running", **options), VCJOB)
    world.gang("waits", cpu=1)
    world.session()
    set_ready(world, "Unknown", "n-1")
    return world


@pytest.mark.parametrize("spec", [{}, tolerating(None)])
def test_a_pod_that_tolerates_a_dead_node_for_ever_does_not_keep_its_gang_in_the_way(spec):
    world = on_a_dead_node(spec=spec)

    world.now += 360
    world.session()

    assert world.evicted() == SURVIVORS


@pytest.mark.parametrize("annotations", [SAFE, KUEUE])
def test_a_release_never_leads_to_the_force_deletion_of_a_pod_that_tolerates_the_outage(annotations):
    world = on_a_dead_node(annotations=annotations, spec=tolerating(None))

    assert deleted_after(world, 86_400) == world.evicted() == []
    assert "delete the pod" in str(podgroup(world.cache, world.scheduler, {"key": "default/train"}))
    assert "train-1 tolerates the outage" in world.job("train").release_note.sentence


def test_a_gang_whose_pod_allows_force_deletion_is_released_a_minute_after_its_toleration():
    world = on_a_dead_node(annotations=KUEUE, spec=tolerating(3600))
    assert deleted_after(world, 3659) == world.evicted() == []

    world.now += 1
    world.session()

    assert world.evicted() == SURVIVORS


@pytest.mark.parametrize(("verdict", "is_held"), [(SURVIVOR, True), (RESTARTED, True), (CRASHED, False)])
def test_a_gang_that_restarts_for_a_disrupted_peer_keeps_its_nodes_and_one_that_crashes_does_not(verdict, is_held):
    world = SessionWorld(SHIPPED)
    world.nodes(2, cpu=1)
    gang = owned_by(world.gang("train", pods=2, cpu=1, on=["n-0", "n-1"], phase="Running"), JOB)
    world.gang("waits", cpu=1)
    world.session()

    for pod in gang.pods:
        pod["status"] = {"phase": "Failed", "conditions": [{"type": keys.OWN_FAILURE, **verdict._asdict()}]}
    world.upsert(gang.pods)
    world.session(2)
    world.now += 10
    for name in "ab":
        world.pod(name, cpu=1, annotations={keys.GROUP_NAME: "train"})
    world.session()

    assert (world.bound("train"), world.bound("waits")) == ((2, 0) if is_held else (0, 1))


DISRUPTED = {"onPodConditions": [{"type": keys.DISRUPTION_TARGET}]}
IGNORE = {"action": "Ignore", **DISRUPTED}


@pytest.mark.parametrize(
    ("spec", "rules", "spare"),
    [
        ({}, [], 5),
        ({}, [IGNORE], None),
        ({}, [{"action": "FailJob", **DISRUPTED}], 0),
        ({}, [{"action": "FailJob", "onExitCodes": {"operator": "In", "values": [42]}}, IGNORE], None),
        ({}, [{"action": "FailJob", "onExitCodes": {"operator": "NotIn", "values": [42]}}, IGNORE], 0),
        ({}, [{"action": "Count", "onExitCodes": {"operator": "In", "values": [137]}}, IGNORE], 5),
        ({"backoffLimitPerIndex": 1, "backoffLimit": 100}, [], 0),
        ({"backoffLimitPerIndex": 2, "backoffLimit": 100}, [], 99),
    ],
)
def test_the_evictions_that_a_job_survives_follow_from_its_limits_and_rules(spec, rules, spare):
    job = {"metadata": {"name": "a"}, "spec": spec | {"podFailurePolicy": {"rules": rules}}, "status": {"failed": 1}}

    assert kinds.read(kinds.JOB, "batch/v1", json.dumps(job).encode()).spare_failures == spare


@pytest.mark.parametrize(
    ("kind", "policy", "is_released"),
    [
        ("PyTorchJob", None, True),
        ("PyTorchJob", "Never", False),
        ("PyTorchJob", "ExitCode", False),
        ("JAXJob", None, False),
        ("JAXJob", "OnFailure", True),
        ("TFJob", "OnFailure", False),
    ],
)
def test_a_kubeflow_job_is_released_only_if_its_operator_restarts_evicted_pods(kind, policy, is_released):
    world = in_the_way(world_type=WorkloadWorld, owner=f"kubeflow.org/v1 {kind}")
    roles = {f"{kind.removesuffix('Job').lower()}ReplicaSpecs": {"Worker": {"replicas": 3, "restartPolicy": policy}}}
    world.add({"apiVersion": "kubeflow.org/v1", "kind": kind, "metadata": OWNER, "spec": roles})

    assert evicted_in_time(world) == (SURVIVORS if is_released else [])
