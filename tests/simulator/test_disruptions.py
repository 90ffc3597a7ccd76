"""Evicted and deleted pods end as under a real kubelet, and the stand-ins for the controllers count them alike."""

from collections.abc import Callable
from typing import Any

import pytest

from tests.simulator.pods import bind, delete, phases
from tests.simulator.workloads import bind_all, status, submit, template
from tests.support.polling import Http, Obj, eventually
from vcsched.simulator.cluster import ApiServer, Settings
from vcsched.simulator.workers.kubelet import Pace
from vcsched.simulator.world import World

PODS = "/api/v1/namespaces/default/pods"
JOB = "/apis/batch/v1/namespaces/default/jobs/x"
IGNORE_DISRUPTIONS = {"rules": [{"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget"}]}]}
Disrupt = Callable[[Http, str], None]


def drain(http: Http, name: str) -> None:
    http.post(f"{PODS}/{name}/eviction", {"metadata": {"name": name}})


def preempt(http: Http, name: str) -> None:
    mark = {
        "status": {"conditions": [{"type": "DisruptionTarget", "status": "True", "reason": "PreemptionByScheduler"}]}
    }
    http("PATCH", f"{PODS}/{name}/status", mark, "application/strategic-merge-patch+json")
    remove(http, name)


def remove(http: Http, name: str) -> None:
    assert http("DELETE", f"{PODS}/{name}")[0] == 200


def last_state(http: Http, disrupt: Disrupt, name: str) -> Obj:
    """Disrupt a pod; return the last status that a watch reports before the pod disappears."""
    since = http.get(PODS)["metadata"]["resourceVersion"]
    disrupt(http, name)
    last: Obj = {}
    for event in http.watch(f"{PODS}?watch=true&resourceVersion={since}"):
        if event["type"] == "DELETED":
            break
        last = event["object"]["status"]
    return last


def ends(state: Obj) -> list[tuple[int, str]]:
    found = [each["state"]["terminated"] for each in state["containerStatuses"]]
    return [(each["exitCode"], each["reason"]) for each in found]


def one_node() -> World:
    world = World()
    world.nodes(1)
    return world


def start(server: ApiServer, pods: int) -> list[str]:
    """Bind the pods of a workload as they come; return their names when that many run."""

    def running() -> int:
        bind_all(server)
        return list(phases(server).values()).count("Running")

    eventually(running, pods)
    return [name for name, phase in phases(server).items() if phase == "Running"]


def job(server: ApiServer) -> tuple[int, list[str]]:
    """The failures that the Job has counted, and the reasons of its conditions."""
    found = status(server, "Job", "batch/v1")
    return found["failed"], [each["reason"] for each in found.get("conditions", ())]


@pytest.mark.parametrize(
    ("disrupt", "reasons"), [(drain, ["EvictionByEvictionAPI"]), (preempt, ["PreemptionByScheduler"]), (remove, [])]
)
def test_a_pod_fails_before_it_disappears(server: ApiServer, http: Http, disrupt: Disrupt, reasons: list[str]) -> None:
    world = one_node()
    (pod,) = world.running("old", on="n-0").pods
    server.load(world.objects())

    state = last_state(http, disrupt, "old-0")

    assert (state["phase"], ends(state), state["startTime"]) == ("Failed", [(143, "Error")], pod["status"]["startTime"])
    assert [each["reason"] for each in state["conditions"] if each["type"] == "DisruptionTarget"] == reasons
    assert [each["status"] for each in state["conditions"] if each["type"] == "Ready"] == ["False"]


def test_an_eviction_of_another_uid_leaves_the_pod_unmarked(server: ApiServer, http: Http) -> None:
    world = one_node()
    world.running("old", on="n-0")
    server.load(world.objects())
    before = http.get(f"{PODS}/old-0")

    assert http("POST", f"{PODS}/old-0/eviction", {"deleteOptions": {"preconditions": {"uid": "other"}}})[0] == 409
    assert http.get(f"{PODS}/old-0") == before


def test_a_pod_that_waits_for_its_volume_has_a_start_time_and_fails_when_deleted(server: ApiServer, http: Http) -> None:
    world = one_node()
    world.pod("p", claims=["missing"])
    server.load(world.objects())
    bind(server, "p")

    eventually(lambda: "startTime" in server.objects("Pod")[0]["status"])
    assert phases(server) == {"p": "Pending"}
    state = last_state(http, remove, "p")
    assert (state["phase"], ends(state)) == ("Failed", [(137, "ContainerStatusUnknown")])


def test_a_pod_that_starts_slowly_or_was_loaded_without_a_start_time_gets_one() -> None:
    world = one_node()
    world.pod("slow")
    del world.pod("loaded", node="n-0")["status"]["startTime"]
    with ApiServer(world.objects(), Settings(pace=Pace(start_s=3600))) as server:
        bind(server, "slow")

        eventually(lambda: ["startTime" in pod["status"] for pod in server.objects("Pod")], [True, True])
        assert phases(server) == {"loaded": "Running", "slow": "Pending"}


@pytest.mark.parametrize("disrupt", [drain, preempt])
def test_a_job_that_ignores_disruptions_replaces_the_pod(server: ApiServer, http: Http, disrupt: Disrupt) -> None:
    submit(server, "Job", "batch/v1", backoffLimit=0, podFailurePolicy=IGNORE_DISRUPTIONS, template=template("x"))
    (victim,) = start(server, 1)

    disrupt(http, victim)

    eventually(lambda: list(phases(server).values()), ["Pending"])
    assert job(server) == (0, [])


@pytest.mark.parametrize(("disrupt", "policy"), [(preempt, None), (remove, None), (remove, IGNORE_DISRUPTIONS)])
def test_other_deletions_count_against_the_backoff_limit(
    server: ApiServer, http: Http, disrupt: Disrupt, policy: Obj | None
) -> None:
    submit(server, "Job", "batch/v1", backoffLimit=1, podFailurePolicy=policy, template=template("x"))
    disrupt(http, *start(server, 1))
    eventually(lambda: list(phases(server).values()), ["Pending"])
    assert job(server) == (1, [])

    disrupt(http, *start(server, 1))

    eventually(lambda: (job(server), phases(server)), ((2, ["BackoffLimitExceeded"]), {}))


@pytest.mark.parametrize(("policy", "active"), [(None, 1), (IGNORE_DISRUPTIONS, 0)])
def test_a_job_with_a_failure_policy_replaces_a_pod_only_when_it_has_stopped(policy: Obj | None, active: int) -> None:
    with ApiServer(settings=Settings(pace=Pace(start_s=0, stop_s=3600))) as server:
        submit(server, "Job", "batch/v1", podFailurePolicy=policy, template=template("x"))
        delete(server, *start(server, 1), gracePeriodSeconds=3600)

        eventually(lambda: [status(server, "Job", "batch/v1")[key] for key in ("terminating", "active")], [1, active])
        assert len(phases(server)) == 1 + active


@pytest.mark.parametrize(("operator", "reason"), [("In", "PodFailurePolicy"), ("NotIn", "BackoffLimitExceeded")])
def test_a_rule_on_exit_codes_fails_the_job(server: ApiServer, operator: str, reason: str) -> None:
    policy = {"rules": [{"action": "FailJob", "onExitCodes": {"operator": operator, "values": [42]}}]}
    failing = template("x", run_seconds="0", exit_code="42")
    submit(server, "Job", "batch/v1", backoffLimit=0, podFailurePolicy=policy, template=failing)
    eventually(lambda: len(phases(server)), 1)
    bind_all(server)

    eventually(lambda: job(server), (1, [reason]))


@pytest.mark.slow
def test_suspending_a_job_is_not_a_failure(server: ApiServer, http: Http) -> None:
    submit(server, "Job", "batch/v1", backoffLimit=0, template=template("x"))
    start(server, 1)

    http("PATCH", JOB, {"spec": {"suspend": True}}, "application/merge-patch+json")

    eventually(lambda: phases(server), {})
    assert job(server) == (0, [])


def test_a_completed_index_stays_counted_when_its_pod_is_deleted(server: ApiServer) -> None:
    indexed: dict[str, Any] = {"completions": 5, "parallelism": 5, "completionMode": "Indexed"}
    submit(server, "Job", "batch/v1", **indexed, template=template("x", run_seconds="0"))
    eventually(lambda: len(phases(server)), 5)
    *first, fourth, fifth = phases(server)
    for name in (*first, fifth):
        bind(server, name)
    eventually(lambda: status(server, "Job", "batch/v1").get("completedIndexes"), "0-2,4")

    delete(server, fifth)
    bind(server, fourth)

    eventually(lambda: job(server), (0, ["CompletionsReached"]))
    assert list(phases(server)) == [*first, fourth]


def test_the_pods_of_a_deleted_job_disappear(server: ApiServer, http: Http) -> None:
    submit(server, "Job", "batch/v1", parallelism=2, template=template("x"))
    eventually(lambda: len(phases(server)), 2)
    bind(server, next(iter(phases(server))))

    http("DELETE", JOB)

    eventually(lambda: phases(server), {})


def test_a_job_that_is_not_valid_does_not_stop_the_others(server: ApiServer) -> None:
    spec = {"parallelism": "many", "template": template("bad")}
    server.create({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "bad"}, "spec": spec})
    submit(server, "Job", "batch/v1", template=template("x"))

    eventually(lambda: len(phases(server)), 1)


@pytest.mark.parametrize("kind", ["ReplicaSet", "StatefulSet"])
def test_a_set_replaces_an_evicted_pod_once(server: ApiServer, http: Http, kind: str) -> None:
    submit(server, kind, replicas=2, template=template("x"))
    victim, _ = start(server, 2)

    drain(http, victim)

    eventually(lambda: sorted(phases(server).values()), ["Pending", "Running"])
    start(server, 2)
    eventually(lambda: (status(server, kind)["readyReplicas"], len(phases(server))), (2, 2))
