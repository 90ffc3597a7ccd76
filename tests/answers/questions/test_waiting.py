"""Everything that waits, one line each."""

import msgspec
import pytest

from tests.support.answers.explaining import ask
from tests.support.daemon.callers import Caller
from tests.support.harness import SessionWorld
from vcsched.answers.questions.waiting import waiting
from vcsched.cli.explain.waiting import lines
from vcsched.client.explain import podgroup
from vcsched.kube.keys import HUB_USER


def test_jobs_without_a_podgroup_go_by_the_name_of_what_owns_them(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    world.replica_set("web", 4, cpu=1)
    world.session()
    world.confirm()
    world.replica_set("late", 2, cpu=1)
    world.session()

    (late,) = lines(msgspec.to_builtins(waiting(world.cache, world.scheduler, {})))[1:]

    assert late.startswith("default/late  default")
    assert late.endswith("no CPU is free: web uses 4 of 4; this pod needs 1")


@pytest.mark.slow
def test_explain_when_and_the_page_agree_on_who_waits_and_who_is_ahead(world: SessionWorld) -> None:
    world.nodes(1, cpu=2)
    world.gang("partly", pods=3, min_member=1, cpu=1, min_resources=None, spec={"activeDeadlineSeconds": 100})
    world.session()
    world.confirm()
    world.gang("gated", cpu=1, gates=["team/quota"])
    world.gang("lost", cpu=1, queue="missing")
    world.gang("unreadable", pods=0).group["spec"]["minResources"] = {"cpu": "lots"}
    world.gang("first", cpu=1, min_resources=None)
    world.gang("last", cpu=1, min_resources=None)
    world.session()
    asked = Caller(world)

    explained, listed = asked("/explain", "here", kind="waiting")[1], asked("/jobs", "here", waiting="yes")[1]
    page, overview = asked("/api/jobs", "here")[1], asked("/api/queues", "here")[1]
    ahead = [asked(path, "here", kind="podgroup", key="default/last")[1]["ahead"] for path in ("/explain", "/when")]

    assert explained["count"] == listed["count"] == page["count"] == overview["waiting"] == 6
    keys = {job["key"] for job in page["jobs"]}
    assert keys == {job["podGroup"] for job in explained["first"]} == {job["podGroup"] for job in listed["jobs"]}
    assert ["no queue", 1] in overview["why"]
    assert ahead[0] == ahead[1]
    assert next(job["position"] for job in listed["jobs"] if job["name"] == "last") == ahead[0]["waiting"] + 1 == 3


def test_a_pod_that_cannot_be_used_is_not_called_gated(world: SessionWorld) -> None:
    world.nodes(1, cpu=2)
    world.gang("pair", pods=2, cpu=1).pods[0]["spec"]["containers"][0]["resources"] = {"requests": {"cpu": "lots"}}
    world.session()

    said = "\n".join(podgroup.lines(ask(world, "podgroup", "default/pair")))

    assert "needs 2, 1 invalid" in said
    assert "gate" not in said


@pytest.mark.parametrize(
    ("owner", "labels", "waits"),
    [("StatefulSet", {}, 0), ("ReplicaSet", {}, 0), ("", {HUB_USER: "eve"}, 0), ("", {}, 0), ("Job", {}, 1)],
)
def test_a_terminating_pod_is_a_waiting_job_only_if_its_work_must_be_done_again(world, owner, labels, waits) -> None:
    world.nodes(1, cpu=2)
    gang = world.gang("work", cpu=1, on="n-0", phase="Running", labels=labels)
    (pod,), version = gang.pods, {"Job": "batch/v1", "": "v1"}.get(owner, "apps/v1")
    reference = {"apiVersion": version, "kind": owner or "Pod", "name": "work", "uid": "work", "controller": True}
    for each in [gang.group, pod] if owner else [gang.group]:
        each["metadata"]["ownerReferences"] = [reference]
    world.session()

    pod["metadata"] |= {"deletionTimestamp": "2030-01-01T00:00:00Z", "deletionGracePeriodSeconds": 3600}
    world.upsert([pod])
    world.session()
    later = world.cache.steady() + 120
    world.cache.steady = lambda: later
    world.session()

    assert waiting(world.cache, world.scheduler, {}).count == waits
    assert not any(each.type == "Unschedulable" for each in world.job("work").conditions_sent)
