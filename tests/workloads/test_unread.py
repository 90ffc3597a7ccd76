"""A requirement on an owner is obeyed or reported."""

from __future__ import annotations

import json

import pytest

from tests.workloads.operators import everything, indexed, made, samples, template
from vcsched.daemon.questions.podgroup import podgroup
from vcsched.kube import keys
from vcsched.kube.link import Event
from vcsched.kube.workloads import kinds
from vcsched.simulator.fragments import Obj

RACK = {"packConstraint": {"required": "rack"}}


def sample(kind: str) -> Obj:
    obj = samples()[kind][0]
    del obj["metadata"]["annotations"][keys.QUEUE_NAME]
    return obj


def reports(world) -> list[Event]:
    return [event for event in world.of_type(Event) if event.reason == keys.REASON_NOT_READ]


def note(obj: Obj) -> str:
    return kinds.read(kinds.BY_KIND[obj["apiVersion"], obj["kind"]], obj["apiVersion"], json.dumps(obj).encode()).note


def test_a_pod_gang_waits_for_one_rack(world):
    gang = sample("PodGang")
    gang["spec"]["topologyConstraint"] = RACK
    world.node("a", cpu=2, labels={"rack": "a"})
    world.node("b", cpu=2, labels={"rack": "b"})
    assert world.create(*everything(gang)) == 0

    world.node("b2", cpu=1, labels={"rack": "b"})
    assert world.create() == 3
    assert (set(world.binds().values()), reports(world)) == ({"b", "b2"}, [])


@pytest.mark.parametrize(("kind", "place"), [("JobSet", "annotations"), ("RayCluster", "labels"), ("RayJob", "labels")])
def test_the_network_topology_of_an_owner_is_that_of_its_gang(world, kind, place):
    obj = sample(kind)
    obj["metadata"][place] = {keys.TOPOLOGY_MODE: "hard", keys.TOPOLOGY_HIGHEST_TIER: "2"}

    world.create(*everything(obj))

    assert (world.gang_of().topology.mode, world.gang_of().topology.highest_tier_allowed) == ("hard", 2)


def test_an_unread_field_is_reported_once_and_in_explain_and_stops_nothing(world):
    gang = sample("PodGang")
    gang["spec"]["podgroups"][0]["topologyConstraint"] = RACK
    world.nodes(1, cpu=8)

    assert world.create(*everything(gang)) == 3
    world.create(gang)

    (event,) = reports(world)
    assert "spec.podgroups[].topologyConstraint" in event.message
    assert event.message in podgroup(world.cache, world.scheduler, {"key": world.gang_of().key}).warnings


@pytest.mark.parametrize(("scheduler", "events"), [("volcano", 1), ("default-scheduler", 0)])
def test_only_the_owners_of_our_pods_get_a_report(world, scheduler, events):
    spec = {"template": template(schedulerName=scheduler), "topologyPolicy": "rack"}

    world.create(*everything(made("batch/v1", "Job", "job", spec)))

    assert len(reports(world)) == events


@pytest.mark.parametrize(
    ("kind", "spec", "annotations", "named"),
    [
        ("PodGang", {"topologyConstraintGroupConfigs": [{"name": "a"}]}, {}, "spec.topologyConstraintGroupConfigs"),
        ("PodGang", {"topologyConstraint": {"spread": "rack"}}, {}, "spec.topologyConstraint"),
        ("PyTorchJob", {"runPolicy": {"schedulingPolicy": {"minResources": {"cpu": 9}}}}, {}, "minResources"),
        ("SparkApplication", {"batchSchedulerOptions": {"resources": {"cpu": 9}}}, {}, "Options.resources"),
        ("JobSet", {}, {"vcsched.io/topology-require": "rack"}, "vcsched.io/topology-require"),
        ("RayJob", {}, {"kai.scheduler/segment-topology-preferred-placement": "rack"}, "preferred-placement"),
    ],
)
def test_the_note_names_what_is_not_read(kind, spec, annotations, named):
    obj = sample(kind)
    obj["spec"] |= spec
    obj["metadata"]["annotations"] |= annotations

    assert named in note(obj)


def test_what_is_read_or_belongs_to_the_pods_gives_no_note():
    spread = [{"topologyKey": "rack"}]
    job = made("batch/v1", "Job", "job", indexed(2, template(topologySpreadConstraints=spread)))
    job["metadata"]["annotations"] = {keys.TOPOLOGY_REQUIRED: "rack", "example.com/topology": "ring"}
    spark, torch = sample("SparkApplication"), sample("PyTorchJob")
    spark["spec"]["driver"] |= {"affinity": {"podAffinity": spread}, "nodeSelector": {keys.ZONE: "a"}}
    torch["spec"]["runPolicy"] = {"schedulingPolicy": {"queue": "team", "minAvailable": 2, "priorityClass": "high"}}

    assert {note(obj) for obj in (job, spark, torch, *map(sample, samples()))} == {""}
