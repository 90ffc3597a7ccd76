"""A gang that lacks pods is listed, and every answer gives the same cause."""

import dataclasses

import msgspec
import pytest

from tests.answers.questions.job_states import explained
from tests.answers.questions.lacking_gangs import ask
from tests.support.actions.situations import SHIPPED
from tests.support.answers.helps import helps
from tests.support.workloads.operators import everything, indexed, made
from tests.support.workloads.world import WorkloadWorld
from vcsched.answers.questions.explain import explain
from vcsched.answers.trials.listing import listing
from vcsched.answers.trials.when import when
from vcsched.cli.explain import node
from vcsched.cli.when import _lines
from vcsched.kube import keys
from vcsched.kube.generated_groups import generated_name
from vcsched.kube.link import Evict, Wrote
from vcsched.reporting.notices import NEW_REASON_DELAY_S
from vcsched.simulator.minting import owner_reference
from vcsched.simulator.storage.registry import stamp_of


@pytest.fixture
def world():
    world = WorkloadWorld(SHIPPED)
    world.nodes(2, cpu=1)
    return world


def submitted():
    """A Job with its own PodGroup, as `submit` creates them, and its two pods."""
    job, *pods = everything(made("batch/v1", "Job", "a", indexed(2)))
    group = made(keys.SCHEDULING_API, "PodGroup", "a", {"minMember": 2, "minResources": {"cpu": "2"}})
    group["metadata"]["ownerReferences"] = [owner_reference(job)]
    for rank, pod in enumerate(pods):
        pod["metadata"]["annotations"] |= {keys.GROUP_NAME: "a", keys.COMPLETION_INDEX: str(rank)}
    return job, group, *pods


def assert_all_say(world, sentence):
    (row,) = [job for job in ask(world, listing)["jobs"] if job["name"] == "a"]
    assert (row["state"], row["pods"], row["requests"], row["why"]["sentence"]) == ("Pending", 2, "2", sentence)
    assert f"why    {sentence}" in explained(world, "job")
    assert next(_lines(ask(world, when, key="default/a"), False)) == f"default/a: no estimate; {sentence}"


def delete(world, pod):
    pod["metadata"] |= {"deletionTimestamp": stamp_of(world.now + 30), "deletionGracePeriodSeconds": 30}


@pytest.mark.slow
def test_a_preempted_job_is_told_for_whom_until_its_pods_are_replaced(world):
    job, group, *pods = submitted()
    world.create(job, group, *pods)
    world.priority_class("high", 10)
    world.gang("urgent", pods=2, cpu=1, priority_class="high")
    world.session(3)
    for eviction in world.of_type(Evict):
        world.cache.link.put(Wrote(eviction.no, True, 200))

    for pod in pods:
        delete(world, pod)
        evicted = {"type": keys.DISRUPTION_TARGET, "status": "True", "reason": keys.REASON_PREEMPTION}
        pod["status"] = {"phase": "Failed", "conditions": [evicted]}
    world.create(*pods)

    assert_all_say(world, "it was evicted for urgent, and queues again when its controller has replaced its pods")
    for pod in pods:
        world.delete(pod)
    world.session(2)
    assert "it was evicted for urgent" in explained(world, "job")


def test_after_a_restart_the_victims_own_pods_name_the_preemptor(world):
    job, group, *pods = submitted()
    world.gang("urgent", pods=2, cpu=1)
    evicted = {"type": keys.DISRUPTION_TARGET, "status": "True", "reason": keys.REASON_PREEMPTION}
    winner = {"type": keys.EVICTED_FOR, "status": "True", "message": world.get("Pod", "urgent-0")["metadata"]["uid"]}
    for pod in pods:
        delete(world, pod)
        pod["status"] = {"phase": "Failed", "conditions": [evicted, winner]}

    world.create(job, group, *pods)
    world.session()

    assert "it was evicted for urgent" in explained(world, "job")


@pytest.mark.slow
def test_a_pod_on_a_dead_node_is_named_before_and_after_its_deletion(world):
    world.cache.options = dataclasses.replace(world.cache.options, force_delete="never")
    *others, pod = submitted()
    world.create(*others, pod)
    name, down = pod["metadata"]["name"], pod["spec"]["nodeName"]
    world.get("Node", down)["status"]["conditions"] = [{"type": "Ready", "status": "Unknown"}]
    pod["status"]["conditions"] = [{"type": "Ready", "status": "False"}]
    world.create(world.get("Node", down), pod)
    assert f"pod {name} is on node {down}, which is not ready" in explained(world, "job")
    lines = node.lines(msgspec.to_builtins(explain(world.cache, world.scheduler, {"kind": "node", "key": down})))
    assert (lines[1], lines[2].split()[0]) == ("takes  not every pod: not ready", "unused")

    delete(world, pod)
    world.create(pod)

    cure = "if the node is off, an administrator can taint it node.kubernetes.io/out-of-service:NoExecute"
    assert_all_say(world, f"pod {name} is on node {down}, which is not ready; {cure}")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("hard", "used", "said"),
    [
        ("1", "1", "ResourceQuota q allows only requests.cpu 1 in all, too little for the gang"),
        ("2", "2", "ResourceQuota q has too little requests.cpu left for another"),
        ("2", "1", "see the status and events of job/a"),
    ],
)
def test_a_quota_that_refuses_the_other_pods_is_named(world, hard, used, said):
    quota = world.quota("q", {"requests.cpu": hard})
    quota["status"] = {"hard": {"requests.cpu": hard}, "used": {"requests.cpu": used}}
    *first, last = submitted()

    world.create(*first)

    assert_all_say(world, f"1 of 2 pods of the gang exist; {said}")
    world.now += NEW_REASON_DELAY_S
    world.session()
    (task,) = world.job("a").tasks.values()
    assert (task.marked is not None) == ("ResourceQuota" in said)
    assert world.create(last) == 2


@pytest.mark.slow
def test_incomplete_gangs_that_hold_each_others_quota_are_told_so(world):
    world.quota("q", {"pods": "2"})["status"] = {"hard": {"pods": "2"}, "used": {"pods": "2"}}

    world.create(*submitted()[:-1], *everything(made("batch/v1", "Job", "b", indexed(2)))[:-1])

    assert_all_say(
        world,
        "1 of 2 pods of the gang exist; ResourceQuota q has too little pods left for another; it and job/b are both "
        "incomplete and hold each other's quota: `vcsched suspend` of one frees its part",
    )


@pytest.mark.slow
def test_a_job_behind_an_admitted_job_without_pods_is_expected_when_that_hold_ends(world):
    world.create(*submitted()[:2])
    world.gang("next", cpu=1)
    world.session()

    assert ask(world, when, key="default/next")["seconds"] == 301
    starts = {row["name"]: row["startsInSeconds"] for row in ask(world, listing, start="yes")["jobs"]}
    assert starts == {"a": None, "next": 301}


@pytest.mark.slow
def test_a_job_behind_two_admitted_jobs_without_pods_is_expected_when_the_first_hold_ends(world):
    for name in "ab":
        world.create(made(keys.SCHEDULING_API, "PodGroup", name, {"minMember": 1, "minResources": {"cpu": "1"}}))
        world.now += 100
    world.gang("next", cpu=1)
    world.session()

    assert ask(world, when, key="default/next")["seconds"] == 101


def test_the_age_of_a_job_does_not_start_again_with_its_first_pod(world):
    job, *pods = everything(made("batch/v1", "Job", "a", indexed(2)))
    job["metadata"]["creationTimestamp"] = stamp_of(world.now - 600)
    for pod in pods:
        pod["metadata"]["creationTimestamp"] = stamp_of(world.now)

    world.running("younger", on="n-0", cpu=0)
    world.get("PodGroup", "younger")["metadata"]["creationTimestamp"] = stamp_of(world.now - 60)

    world.create(job, *pods)

    assert [row["ageSeconds"] for row in ask(world, listing)["jobs"]] == [600, 60]


@pytest.mark.slow
def test_ranks_are_not_advised_to_start_without_each_other(world):
    world.running("runs", on="n-0", cpu=1)
    world.create(*submitted())

    assert helps(world, "a") == ["one more node like n-0"]


@pytest.mark.slow
def test_when_and_explain_both_name_the_closed_queue_of_an_incomplete_gang(world):
    job, group, pod, _ = submitted()
    world.queue("shut")["status"] = {"state": "Closed"}
    group["spec"]["queue"] = "shut"
    world.create(job, group, pod)

    sentence = next(_lines(ask(world, when, key="default/a"), False)).partition("unless something changes: ")[2]

    assert "queue shut" in sentence
    assert f"why    {sentence}" in explained(world, "job")


@pytest.mark.parametrize(
    ("labels", "until"), [({keys.KUEUE_QUEUE: "team"}, "Kueue admits it"), ({}, "`vcsched resume job/a`")]
)
def test_only_a_suspended_job_of_kueue_is_told_of_kueue(world, labels, until):
    job = made("batch/v1", "Job", "a", indexed(2) | {"suspend": True})
    job["metadata"]["labels"] = labels
    world.create(job)

    said = explained(world, "job")

    assert f"it is suspended until {until}" in said
    assert ("Kueue" in said) == bool(labels)


def test_a_generated_podgroup_that_comes_after_its_pod_gets_the_reason(world):
    job, pod = everything(made("batch/v1", "Job", "a", indexed(1)))
    pod["metadata"]["annotations"][keys.GROUP_MIN_MEMBER] = "1"
    world.running("full", pods=2, on=["n-0", "n-1"], cpu=1)
    world.create(job, pod)
    name = pod["metadata"]["annotations"][keys.GROUP_NAME] = f"podgroup-{job['metadata']['uid']}"

    world.create(made(keys.SCHEDULING_API, "PodGroup", name, {"minMember": 1, "minResources": {"cpu": "1"}}), pod)

    assert "no CPU is free" in world.statuses()[f"default/{name}"].status.conditions[0].message


def test_a_job_without_pods_is_told_the_minimum_of_its_gang_and_not_that_of_its_generated_group(world):
    job = made("batch/v1", "Job", "a", indexed(2))
    group = made(keys.SCHEDULING_API, "PodGroup", generated_name(job["metadata"]["uid"]), {"minMember": 1})
    group["metadata"]["ownerReferences"] = [owner_reference(job)]

    world.create(job, group)
    world.session(2)

    assert "0 of 2 pods" in explained(world, "job")
