"""A disruption is never a job's failure, and finished work stays finished."""

import time
from datetime import UTC, datetime

import pytest

from tests.support.controller_objects import job, obj, on, pod_spec, task
from tests.support.e2e.controllers import ACCOUNT, wait
from tests.system.e2e.controllers.disruptions import crash, disrupt, replaced
from vcsched.controllers import kinds
from vcsched.controllers.heartbeats import POLL_S
from vcsched.controllers.objects import timestamp
from vcsched.controllers.retry.verdicts import RESTARTED
from vcsched.kube import keys

pytestmark = pytest.mark.controlplane

RESTART = [{"events": ["PodFailed", "PodEvicted"], "action": "RestartJob"}]
LEASES = "apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"


def test_evictions_use_no_retry_and_keep_the_group_but_a_crash_then_counts(user):
    pods = user.start(job(task(replicas=2), policies=RESTART, maxRetry=1))
    group = user.group()["metadata"]["uid"]
    for reason in keys.REASON_PREEMPTION, keys.REASON_NODE_LOST, "EvictionByEvictionAPI":
        disrupt(user, "j-w-1", reason)
        user.delete(kinds.POD, "j-w-1")
        replaced(user, pods)
        pods = user.run()
    assert user.group()["metadata"]["uid"] == group

    crash(user, "j-w-0")

    assert user.until("Failed")["retryCount"] == 1


@pytest.mark.parametrize("action", ["RestartJob", "RestartTask", "RestartPod"])
@pytest.mark.parametrize("event", ["PodEvicted", "PodFailed"])
def test_a_preempted_pod_that_fails_before_its_deletion_restarts_in_the_last_run(user, event, action):
    pods = user.start(job(task(replicas=2), task("other"), policies=[on(event, action)], maxRetry=1))

    disrupt(user, "j-w-1", phase="Failed")

    replaced(user, pods, *{"RestartJob": pods, "RestartTask": ["j-w-0", "j-w-1"], "RestartPod": ["j-w-1"]}[action])
    user.run()
    assert "retryCount" not in user.status()


@pytest.mark.parametrize(("is_preempted", "retries"), [(True, None), (False, 1)])
def test_only_a_preemption_makes_the_loss_of_a_pod_that_has_not_started_free(user, is_preempted, retries):
    user.create(job(task(replicas=2), policies=RESTART))
    user.admit()
    wait(lambda: user.status().get("pending"), 2)
    pods = user.pods()

    if is_preempted:
        disrupt(user, "j-w-1")
    user.delete(kinds.POD, "j-w-1")

    wait(lambda: user.status().get("version"), 1)
    assert not user.run().items() & pods.items()
    assert user.status().get("retryCount") == retries


def test_a_policy_that_aborts_on_an_eviction_also_does_so_on_a_preemption(user):
    user.start(job(task(replicas=2), policies=[on("PodEvicted", "AbortJob")]))

    disrupt(user, "j-w-1")
    user.delete(kinds.POD, "j-w-1")

    assert "retryCount" not in user.until("Aborted")


def test_a_peer_that_fails_after_the_evicted_pod_was_replaced_uses_no_retry(user):
    pods = user.start(job(task(replicas=2), policies=[on("PodFailed", "RestartJob")], maxRetry=1))
    disrupt(user, "j-w-1")
    user.delete(kinds.POD, "j-w-1")
    replaced(user, pods, "j-w-1")

    crash(user, "j-w-0")

    replaced(user, pods)


@pytest.mark.parametrize("policies", [[], [on("PodFailed", "TerminateJob")]])
def test_a_pod_that_fails_with_its_node_is_replaced_without_a_policy_for_that(user, policies):
    pods = user.start(job(policies=policies))

    disrupt(user, "j-w-0", "TerminationByKubelet", phase="Failed")

    replaced(user, pods)


def test_a_pod_that_its_kubelet_evicts_is_replaced_although_it_exits_with_0(user):
    pods = user.start(job())

    disrupt(user, "j-w-0", keys.REASON_KUBELET, phase="Succeeded")

    replaced(user, pods)


@pytest.mark.parametrize("peer_fails_first", [True, False])
def test_without_a_policy_the_failed_peer_of_a_disrupted_pod_is_replaced_once(user, peer_fails_first):
    pods = user.start(job(task(replicas=2)))
    began = timestamp(time.time())
    time.sleep(1)  # timestamps are in seconds, and the replacements must be younger than the disruption
    if peer_fails_first:
        crash(user, "j-w-0")
    target = {"type": keys.DISRUPTION_TARGET, "status": "True", "lastTransitionTime": began}
    disrupt(user, "j-w-1", phase="Failed", conditions=[target])
    if not peer_fails_first:
        replaced(user, pods, "j-w-1")
        crash(user, "j-w-0")
    replaced(user, pods)

    for name in user.run():
        crash(user, name)

    assert user.until("Failed")["failed"] == 2


def test_a_failed_peer_that_the_minimum_does_not_need_stays_failed(user):
    pods = user.start(job(task(replicas=3), minAvailable=2))
    crash(user, "j-w-0")

    disrupt(user, "j-w-1", phase="Failed")

    replaced(user, pods, "j-w-1")
    assert user.pods()["j-w-0"] == pods["j-w-0"]


def test_a_job_that_exhausts_the_memory_of_its_node_uses_its_retries(user):
    user.start(job(policies=RESTART, maxRetry=1))

    disrupt(user, "j-w-0", "TerminationByKubelet", phase="Failed", message="The node was low on resource: memory. ")

    assert user.until("Failed")["state"]["reason"] == "RetryLimitReached"


@pytest.mark.parametrize("is_dead", [True, False])
def test_a_restart_waits_for_news_of_a_silent_node(user, is_dead):
    def renewed(in_s):
        return {"spec": {"renewTime": f"{datetime.fromtimestamp(time.time() + in_s, UTC):%FT%T.%fZ}"}}

    node = user.namespace
    user.create(obj(kinds.NODE, node))
    user.api.call(user.api.request("POST", LEASES, {"metadata": {"name": node}} | renewed(-30)))
    time.sleep(POLL_S)  # an earlier list of Leases expires
    user.start(job(task("a"), task("b", pod=pod_spec(nodeName=node)), policies=RESTART))
    crash(user, "j-a-0")
    time.sleep(0.3)
    assert "version" not in user.status()

    if is_dead:
        user.patch(kinds.NODE, node, {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}, "status")
    else:
        user.api.call(user.api.request("PATCH", f"{LEASES}/{node}", renewed(10)))

    assert user.until("Restarting").get("retryCount", 0) == (not is_dead)
    user.delete(kinds.NODE, node)


@pytest.mark.parametrize("policies", [[], RESTART])
def test_a_succeeded_pod_that_is_removed_stays_counted(user, policies):
    pods = user.start(job(task(replicas=2), policies=policies))
    user.set_pod("j-w-0", "Succeeded")

    user.delete(kinds.POD, "j-w-0")
    wait(lambda: user.status().get("succeeded"), 1)
    user.set_pod("j-w-1", "Succeeded")

    assert user.until("Completed")["succeeded"] == 2
    assert user.pods() == {"j-w-1": pods["j-w-1"]}


def test_a_restart_runs_a_removed_pod_again(user):
    pods = user.start(job(task(replicas=2), policies=RESTART))
    user.set_pod("j-w-0", "Succeeded")
    user.delete(kinds.POD, "j-w-0")
    wait(lambda: user.status().get("succeeded"), 1)

    disrupt(user, "j-w-1", phase="Failed")

    replaced(user, pods)


def test_the_peer_of_a_disrupted_pod_of_a_submitted_job_is_excused_and_loses_its_back_off(user):
    def verdict(name):
        pod = user.get(kinds.POD, name)
        said = [each["status"] for each in pod["status"].get("conditions", ()) if each["type"] == keys.OWN_FAILURE]
        return said, pod["metadata"]["annotations"][keys.INDEX_IGNORED_FAILURES]

    annotations = {keys.JUDGE_FAILURES: "true", keys.GROUP_MIN_MEMBER: "2", keys.GROUP_NAME: "g"}
    annotations |= {keys.INDEX_FAILURES: "0", keys.INDEX_IGNORED_FAILURES: "1"}
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "j", "uid": "u", "controller": True}
    meta = {"annotations": annotations, "ownerReferences": [owner], "finalizers": [keys.JOB_TRACKING]}
    for name in "ab":
        user.create(obj(kinds.POD, name, pod_spec(nodeName="n", schedulerName="volcano"), **meta))
    wait(lambda: list(map(verdict, "ab")), [(["Unknown"], "5")] * 2)

    disrupt(user, "a")
    crash(user, "b")  # before the disrupted pod has ended, which would restart the gang
    disrupt(user, "a", phase="Failed")

    wait(lambda: list(map(verdict, "ab")), [(["False"], "0")] * 2)
    assert "uses no retry" in user.event("PeerDisrupted")


def test_the_survivor_of_a_gang_that_restarts_is_deleted_only_after_a_pause_of_evictions(user, plane):
    def set_pause(note):
        user.patch(kinds.QUEUE, "root", {"metadata": {"annotations": {keys.EVICTIONS_PAUSED: note}}})

    def looks():
        return sum((one.verb, one.name) == ("get", "root") and ACCOUNT in one.user for one in plane.asked())

    annotations = {keys.JUDGE_FAILURES: "true", keys.GROUP_MIN_MEMBER: "2", keys.GROUP_NAME: "g"}
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "j", "uid": "u", "controller": True}
    meta = {"annotations": annotations | {keys.INDEX_FAILURES: "0"}, "ownerReferences": [owner]}
    spec = pod_spec(nodeName="n", schedulerName="volcano")
    user.create(obj(kinds.POD, "a", spec, finalizers=[keys.JOB_TRACKING], **meta))
    wait(lambda: user.field(kinds.POD, "a", "status", "conditions"))
    before = looks()
    set_pause("true")
    try:
        restarted = {"type": keys.OWN_FAILURE, **RESTARTED._asdict()}
        user.patch(kinds.POD, "a", {"status": {"conditions": [restarted]}}, "status")
        wait(lambda: looks() > before)
        assert not user.field(kinds.POD, "a", "metadata", "deletionTimestamp")
    finally:
        set_pause(None)
    wait(lambda: user.field(kinds.POD, "a", "metadata", "deletionTimestamp"))
