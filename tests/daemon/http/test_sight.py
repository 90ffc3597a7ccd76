"""Who asks over the network hears of the jobs whose PodGroups they may list; others count, without a name."""

import json
from types import SimpleNamespace
from typing import Any

import pytest

from tests.support.daemon.callers import Caller
from tests.support.harness import SessionWorld
from vcsched.answers.minutes import _eviction

PLAN = """
{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {schedulerName: volcano, containers: [
  {name: main, resources: {requests: {cpu: 1}}}]}}
"""


@pytest.fixture
def caller(world: SessionWorld) -> Caller:
    world.nodes(1, cpu=4)
    world.gang("ddp", pods=1, cpu=3, namespace="sales")
    world.session()
    world.confirm()
    world.session()
    for namespace in ("sales", "research"):
        world.gang("llama", pods=1, cpu=3, namespace=namespace, min_resources=None)
    world.session()
    return Caller(world)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("token", "key", "status"),
    [
        ("here", "sales/llama", 200),
        ("none", "research/llama", 401),
        ("of research", "research/llama", 200),
        ("of research", "sales/llama", 403),
        ("of research", "nowhere/llama", 403),
        ("of all", "sales/llama", 200),
        ("of nobody", "research/llama", 403),
        ("that nobody may review", "research/llama", 503),
        ("here", "llama", 400),
    ],
)
def test_why_a_gang_waits_is_told_to_whoever_may_list_it(caller: Caller, token: str, key: str, status: int) -> None:
    for path in ("/explain", "/helps", "/when"):
        assert caller(path, token, kind="podgroup", key=key)[0] == status


@pytest.mark.slow
def test_others_count_in_sums(caller: Caller) -> None:
    _, waiting = caller("/explain", kind="waiting")
    _, queue = caller("/explain", kind="queue", key="default")
    _, node = caller("/explain", kind="node", key="n-0")
    _, jobs = caller("/api/jobs")
    _, shares = caller("/api/queues")

    assert (waiting["count"], [each["podGroup"] for each in waiting["first"]]) == (2, ["research/llama"])
    assert (queue["jobs"], [each["podGroup"] for each in queue["waiting"]["first"]]) == (3, ["research/llama"])
    assert node["jobs"] == [{"job": "another job", "pods": 1}]
    assert [job["key"] for job in jobs["jobs"]] == ["research/llama"]
    assert shares["waiting"] == 2
    assert len(caller("/explain", "of all", kind="waiting")[1]["first"]) == 2


@pytest.mark.slow
def test_advice_does_not_name_them(caller: Caller, world: SessionWorld) -> None:
    world.priority_class("high", 5)
    world.gang("urgent", cpu=3, namespace="research", priority_class="high", min_resources=None)
    world.session()

    _, told = caller("/explain", kind="podgroup", key="research/urgent", helps="yes")

    assert "wait for another job to end" in [each["change"] for each in told["helps"]["found"]]


@pytest.mark.slow
def test_no_answer_names_them(caller: Caller) -> None:
    told = [
        caller("/explain", kind="podgroup", key="research/llama", helps="yes"),
        caller("/explain", kind="pod", key="research/llama-0", helps="yes"),
        caller("/plan", body=PLAN, namespace="new"),
        caller("/plan", what="queue", share="default.capability.cpu=3"),
        caller("/queues"),
        caller("/api/nodes"),
        caller("/api/node", key="n-0"),
    ]

    assert [status for status, _ in told] == [200] * len(told)
    assert "sales/" not in json.dumps(told)
    assert told[0][1]["ahead"]["first"] == "a job of queue default"
    assert [each["change"] for each in told[0][1]["helps"]["found"]] == [
        "2 more nodes like n-0 (other waiting jobs would take 1)"
    ]
    assert [pod["pod"] for pod in told[-1][1]["pods"]] == ["another job"]
    assert told[1][1]["group"] == told[0][1]
    assert caller("/plan", body=PLAN, namespace="sales")[0] == 403
    assert caller("/record", seconds="1")[0] == 403


def test_the_api_server_is_asked_once_a_minute(caller: Caller) -> None:
    for _ in range(3):
        caller("/queues")

    assert caller.reviews == 1


@pytest.mark.slow
@pytest.mark.parametrize("namespace", ["sales", "without-jobs"])
def test_a_manifest_cannot_name_a_namespace_that_the_token_may_not_list(caller: Caller, namespace: str) -> None:
    manifest = PLAN.replace("name: p", f"name: p, namespace: {namespace}")
    assert caller("/plan", body=manifest, namespace="research")[0] == 403
    assert caller("/plan", "of all", body=manifest, namespace="research")[0] == 200


def test_a_node_does_not_name_pods_of_a_namespace_without_jobs(caller: Caller, world: SessionWorld) -> None:
    world.pod("vault", node="n-0", namespace="secrets", scheduler="default-scheduler", cpu="100m")
    world.session()

    assert "vault" not in json.dumps(caller("/explain", kind="node", key="n-0"))
    assert "secrets/vault" in json.dumps(caller("/explain", "of all", kind="node", key="n-0"))


@pytest.mark.slow
def test_text_that_looks_like_a_hidden_name_stays_as_it_is(caller: Caller, world: SessionWorld) -> None:
    world.gang("licensed", requests={"sales/seats": 1}, namespace="research")
    world.session()

    assert "sales/seats" in caller("/explain", kind="podgroup", key="research/licensed")[1]["why"]["sentence"]


def test_the_log_of_evictions_names_only_what_the_token_may_list() -> None:
    one: Any = SimpleNamespace(
        at=1.0, pod="research/a-0", beneficiary="sales/b", to_name="sales/b", reason="reclaim for sales/b"
    )

    assert _eviction(one, ())["reason"] == one.reason
    assert _eviction(one, {"sales"}) == {
        "at": 1,
        "pod": "research/a-0",
        "for": "another job",
        "forName": "another job",
        "reason": "",
    }


@pytest.mark.parametrize("path", ["/queues", "/nodes", "/jobs", "/api/jobs", "/api/changes"])
def test_a_user_whose_namespace_has_no_jobs_is_answered(caller: Caller, path: str) -> None:
    status, answer = caller(path, "of a new team", own="new")

    assert (status, "llama" in json.dumps(answer)) == (200, False)
    assert caller(path, "of nobody", own="new")[0] == 403
