"""A team uses only its queues, its routed pods keep their meaning, and its workloads count for their authors."""

import json
from functools import partial

import pytest

from tests.support.plugins.configuring import without_stored_usage
from tests.support.workloads.operators import QUEUE, everything, indexed, job_set, made, operate, samples, template
from tests.support.workloads.owned_jobs import planned
from tests.support.workloads.world import WorkloadWorld
from vcsched.actions.preempt import Preempt
from vcsched.answers.trials.branch import Branch
from vcsched.answers.trials.plan import plan
from vcsched.cli import shipped
from vcsched.conf.reader import parse
from vcsched.conf.sharing import missing_for_sharing
from vcsched.kube import keys
from vcsched.kube.link import Evict
from vcsched.model.job import Job
from vcsched.model.job_names import ANOTHER_JOB, user_of

SHIPPED = shipped.CONFIGURATION.read_text()
SHARING = without_stored_usage(shipped.sharing_configuration())
ROUTED = {keys.ROUTED_FROM: "default-scheduler"}


def namespace(*, is_team=True, queue="own"):
    meta = {"labels": {keys.TEAM: "x"} if is_team else {}, "annotations": {QUEUE: queue} if queue else {}}
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "default", "uid": "1", **meta}}


def cluster(conf=SHIPPED, cpu=4, **of_namespace):
    world = WorkloadWorld(conf)
    world.node("n", cpu=cpu)
    for name, allowed in ("own", []), ("team", ["default"]), ("for-all", ["*"]), ("open", []), ("other", ["other"]):
        world.queue(name)["spec"]["allowedNamespaces"] = allowed
    world.sync()
    world.upsert([namespace(**of_namespace)])
    return world


@pytest.mark.parametrize(
    ("of_namespace", "used"),
    [
        ({}, {"own", "team", "for-all"}),
        ({"is_team": False}, {"own", "team", "for-all", "open", "default"}),
        ({"queue": ""}, {"own", "team", "for-all", "open", "default"}),
    ],
)
def test_a_team_with_a_queue_uses_only_that_and_those_that_name_it(of_namespace, used):
    world = cluster(cpu=8, **of_namespace)
    for name in (names := ("own", "team", "for-all", "open", "other", "default")):
        world.gang(name, cpu=1, queue=name)

    world.session()

    assert set(filter(world.bound, names)) == used
    assert all("use queue own" in world.why(name) for name in {"open", "default"} - used)


def test_a_job_starts_in_an_open_queue_once_its_namespace_is_no_team_any_more():
    world = cluster()
    world.gang("job", cpu=1, queue="open")
    world.session()

    world.upsert([namespace(is_team=False)])
    world.session()

    assert world.bound("job") == 1


def test_the_jobs_that_a_lower_limit_would_strand_are_named_only_to_those_who_may_see_them():
    world = cluster(is_team=False)
    for name in "default", "secret":
        world.gang("large", cpu=8, queue="open", namespace=name)
    world.session()
    queue = world.get("Queue", "open")
    lower = json.dumps(queue | {"spec": queue["spec"] | {"capability": {"cpu": "7"}}})

    answer = Branch(partial(plan, world.cache, world.scheduler, {"limits": lower, "hidden": {"secret"}})).answer(60.0)

    assert answer["jobs"] == [ANOTHER_JOB, "default/large"]


def routed(obj):
    objects = everything(obj)
    for each in objects:
        if each["kind"] == "Pod":
            each["metadata"]["annotations"] |= ROUTED
    return objects


@pytest.mark.parametrize("conf", [SHIPPED, SHARING], ids=["shipped", "sharing"])
@pytest.mark.parametrize(
    ("workload", "started"),
    [
        (made("batch/v1", "Job", "sweep", indexed(6)), 4),
        (job_set("sweeps", ("a", 1, 3), ("b", 1, 3)), 4),
        (made("batch/v1", "Job", "gang", indexed(6), annotations={keys.GROUP_MIN_MEMBER: "6"}), 0),
        (
            made(
                "kubeflow.org/v1",
                "JAXJob",
                "j",
                {"jaxReplicaSpecs": {"Worker": {"replicas": 6, "template": template()}}},
            ),
            0,
        ),
    ],
    ids=["Job", "JobSet", "stated minimum", "JAXJob"],
)
def test_routing_makes_no_gang_of_tasks_that_can_run_in_waves(conf, workload, started):
    assert cluster(conf).create(*routed(workload)) == started


def test_a_plan_for_a_team_routes_the_manifest_as_admission_will():
    job = made("batch/v1", "Job", "sweep", indexed(6, template(schedulerName="default-scheduler")))

    (answer,) = planned(cluster(), json.dumps(job))

    assert (answer["queue"], answer["starts"]) == ("own", True)


@pytest.mark.parametrize("conf", [SHIPPED, SHARING], ids=["shipped", "sharing"])
@pytest.mark.parametrize(
    ("annotations", "queue", "evicts"), [(ROUTED, "own", True), ({}, "own", False), (ROUTED, "team", False)]
)
def test_a_routed_pod_preempts_in_its_queue_without_the_action(conf, annotations, queue, evicts):
    world = cluster(conf)
    world.priority_class("urgent", 1000)
    world.pod("filler", cpu=4, annotations={QUEUE: queue})
    world.session()
    world.confirm()

    world.pod("urgent", cpu=4, priority_class="urgent", annotations=annotations)
    world.session(2)

    assert [each.name for each in world.of_type(Evict)] == ["filler"] * evicts


@pytest.mark.inside
def test_preemption_for_routed_pods_runs_only_while_one_waits(monkeypatch):
    world, runs = cluster(), []
    monkeypatch.setattr(Preempt, "execute", lambda *_: runs.append(1))
    world.priority_class("urgent", 1000)
    world.pod("filler", cpu=4)
    pod = world.pod("urgent", cpu=5, priority_class="urgent", annotations=ROUTED)
    world.session()
    assert len(runs) == 1

    world.delete(pod)
    world.pod("other", cpu=5, priority_class="urgent")
    world.session()

    assert len(runs) == 1


@pytest.mark.inside
@pytest.mark.usefixtures("object_faults_expected")
def test_an_error_in_telling_whether_a_job_is_routed_stops_no_other_job(monkeypatch):
    world = cluster()
    monkeypatch.setattr(Job, "is_routed", lambda job: 1 / 0 if job.name == "bad" else False)
    world.gang("bad", cpu=1, queue="own")
    world.gang("good", cpu=1, queue="own")

    world.session()

    assert (world.bound("bad"), world.bound("good")) == (0, 1)


def test_an_edit_of_a_teams_namespace_that_keeps_its_queue_drops_no_cache():
    world, edited = cluster(), namespace()
    world.session()
    version = world.cache.cluster_state.global_version
    edited["metadata"]["annotations"]["note"] = "x"

    world.upsert([edited])

    assert world.cache.cluster_state.global_version == version


@pytest.mark.parametrize(
    ("kind", "on_pods"),
    [(kind, {}) for kind in samples()] + [(kind, {keys.GROUP_MIN_MEMBER: "1"}) for kind in ("Job", "JobSet", "RayJob")],
)
def test_each_kind_of_workload_counts_for_the_author_in_its_metadata(kind, on_pods):
    world, (workload, _) = cluster(cpu=16), samples()[kind]
    workload["metadata"]["annotations"][keys.USER] = "ada"
    objects = [workload, *next(iter(operate(workload)))]
    for each in objects:
        if each["kind"] == "Pod":
            each["metadata"]["annotations"] |= on_pods

    world.create(*objects)

    assert user_of(world.gang_of()) == "ada"


def test_an_operators_podgroup_counts_for_the_author_of_its_workload():
    world, (workload, _) = cluster(), samples()["PyTorchJob"]
    workload["metadata"]["annotations"][keys.USER] = "ada"
    group = made(keys.SCHEDULING_API, "PodGroup", "group", {"minMember": 3, "queue": "own"}, workload)
    pods = everything(workload)[1:]
    for each in pods:
        each["metadata"]["annotations"][keys.GROUP_NAME] = "group"

    assert world.create(workload, group, *pods) == 3
    assert (world.gang_of().name, user_of(world.gang_of())) == ("group", "ada")


@pytest.mark.parametrize(("stated", "hours"), [({}, 1), ({keys.PROTECTION_LIMIT: "3h"}, 3)])
def test_reclaim_limits_the_protections_of_a_queue_that_states_no_limit(stated, hours):
    world = cluster(SHARING, is_team=False)
    world.queue("borrower", annotations=stated)
    world.gang("long", cpu=4, queue="borrower", annotations={keys.MIN_RUNTIME: "999h"})
    world.session()
    world.confirm()
    world.gang("owner", cpu=2, queue="own")

    for seconds, is_evicted in (hours * 3600 - 60, False), (120, True):
        world.now += seconds
        world.session()
        assert bool(world.evicted()) == is_evicted


@pytest.mark.parametrize(
    ("old", "new", "named"),
    [
        ("", "", None),
        ("name: pdb", "name: sla", "pdb"),
        ("name: resourcequota", "name: sla", "resourcequota"),
        ("protectionLimit", "patience", "protectionLimit"),
        ("tenants: users", "tenants: namespaces", "fairshare"),
        ("enableReclaimable: false", "enableReclaimable: true", "enableReclaimable"),
        ("tiers:", "compatibility: {ignoresAllowedNamespaces: true}\ntiers:", "ignoresAllowedNamespaces"),
    ],
)
def test_exactly_what_a_configuration_lacks_of_the_chart_s_for_teams_is_named(old, new, named):
    missing = list(missing_for_sharing(parse(SHARING.replace(old, new))))

    assert [named in each for each in missing] == [True] * bool(named)
