"""A requirement on an owner is obeyed or reported."""

import json

import pytest

from tests.support.e2e.daemon import CONFIGURATION as SHIPPED
from tests.support.workloads.operators import everything, indexed, made, pod, samples, template
from tests.support.workloads.world import WorkloadWorld
from vcsched.answers.questions.podgroup import podgroup
from vcsched.kube import keys
from vcsched.kube.link import Event
from vcsched.kube.workloads import kinds
from vcsched.simulator.fragments import Obj

RACK = {"packConstraint": {"required": "rack"}}
MISSPELT = "vcsched.io/topology-requried"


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


def warnings(world) -> list[str]:
    return podgroup(world.cache, world.scheduler, {"key": world.gang_of().key}).warnings


def with_annotations(annotations: dict[str, str]) -> Obj:
    return template() | {"metadata": {"annotations": annotations}}


def grouped(of_group: dict[str, str], of_pods: dict[str, str], owner: Obj | None = None, **spec: object) -> list[Obj]:
    spec = {"minMember": 2, "queue": "default", **spec}
    group = made("scheduling.volcano.sh/v1beta1", "PodGroup", "group", spec, owner, annotations=of_group)
    given = with_annotations(of_pods | {keys.GROUP_NAME: "group"})
    return [group, pod("a", given, owner), pod("b", given, owner)]


def misspelt_on(place: str) -> list[Obj]:
    wrong, vcjob = {MISSPELT: "rack"}, made("batch.volcano.sh/v1alpha1", "Job", "train", {})
    job = made("batch/v1", "Job", "job", indexed(2, with_annotations(wrong)))
    return {
        "PodGroup": grouped(wrong, {}),
        "vcjob": grouped(wrong, {}, vcjob),  # its controller copies the annotations
        "tasks of a vcjob": grouped({}, wrong, vcjob),
        "pods of a PodGroup": grouped({}, wrong),
        "both, pods first": grouped(wrong, wrong)[::-1],
        "bare pod": [pod("a", with_annotations(wrong))],
        "template of a Job": everything(job),
    }[place]


@pytest.mark.parametrize(
    ("place", "about"),
    [
        ("PodGroup", "group"),
        ("vcjob", "train"),
        ("tasks of a vcjob", "train"),
        ("pods of a PodGroup", "a"),
        ("both, pods first", "b"),
        ("bare pod", "a"),
        ("template of a Job", "job"),
    ],
)
def test_a_misspelt_annotation_is_reported_once_for_a_job_and_stops_nothing(world, place, about):
    objects = list(misspelt_on(place))
    world.nodes(1, cpu=8)

    assert world.create(*objects) == sum(each["kind"] == "Pod" for each in objects)
    world.create(*objects)

    (event,) = reports(world)
    assert (event.about.name, MISSPELT in event.message) == (about, True)
    assert warnings(world) == [event.message]


@pytest.mark.parametrize("place", ["PodGroup", "vcjob", "tasks of a vcjob", "bare pod", "template of a Job"])
def test_as_shipped_a_job_with_a_misspelt_requirement_waits_and_names_it(place):
    world = WorkloadWorld(SHIPPED)
    world.nodes(1, cpu=8)

    assert world.create(*misspelt_on(place)) == 0
    assert MISSPELT in world.scheduler.diagnoser.diagnose(world.gang_of()).sentence


def test_as_shipped_a_job_starts_once_the_misspelt_annotation_is_removed():
    world = WorkloadWorld(SHIPPED)
    world.nodes(1, cpu=8)
    group, *pods = misspelt_on("PodGroup")
    assert world.create(group, *pods) == 0

    del group["metadata"]["annotations"][MISSPELT]

    assert world.create(group) == 2


@pytest.mark.parametrize(("constraint", "bound"), [(RACK, 0), ({"packConstraint": {"preferred": "rack"}}, 3)])
def test_as_shipped_an_unread_field_of_an_owner_stops_the_gang_unless_it_is_a_preference(constraint, bound):
    world, gang = WorkloadWorld(SHIPPED), sample("PodGang")
    gang["spec"]["podgroups"][0]["topologyConstraint"] = constraint
    world.nodes(1, cpu=8)
    assert world.create(*everything(gang)) == bound

    del gang["spec"]["podgroups"][0]["topologyConstraint"]
    world.create(gang)

    assert len(world.binds()) == 3


def test_a_job_that_is_made_again_is_reported_again(world):
    for _ in range(2):
        world.create(*(objects := misspelt_on("PodGroup")))
        for each in objects:
            world.delete(each)

    assert len(reports(world)) == 2


def test_what_the_scheduler_writes_on_a_pod_and_the_pods_of_others_get_no_report(world):
    other = pod("other", template(schedulerName="other") | {"metadata": {"annotations": {MISSPELT: "rack"}}})

    world.create(other, pod("ours", with_annotations({keys.TOPOLOGY_DECISION: "{}", "example.com/topology": "ring"})))

    assert (reports(world), warnings(world)) == ([], [])


def test_explain_shows_that_the_topology_of_a_podgroup_is_ignored(world):
    world.nodes(1, cpu=8)

    world.create(*grouped({}, {}, networkTopology={"mode": "hard"}))

    assert warnings(world) == [world.events("TopologyIgnored")[0].message]
