"""`allowedNamespaces` of a Queue decides whose jobs may use it."""

from pathlib import Path

import pytest
import yaml

from tests.support.controller_objects import job as vcjob
from tests.support.harness import start_pod
from tests.support.plugins.configuring import conf, entry
from tests.support.policies.allowed_namespaces import ACTIONS, IGNORING, allow
from tests.support.workloads.operators import QUEUE, everything, samples
from tests.support.workloads.owned_jobs import planned
from tests.support.workloads.world import WorkloadWorld
from vcsched.answers.recorder import Recorder
from vcsched.cli.replay.course import Course
from vcsched.cli.replay.sources import read
from vcsched.conf.reader import parse
from vcsched.reporting.dump.dump import dump_json

FLAT = conf(["priority", "gang"], ["predicates", "proportion", "reservation"], actions=ACTIONS)
TREE = conf(["gang"], ["predicates", entry("capacity", enableHierarchy=True)])


def cluster(allowed=("vision",), configuration=FLAT, cpu=4):
    world = WorkloadWorld(configuration)
    world.node("n", cpu=cpu)
    world.queue("root")
    world.queue("team")["spec"]["allowedNamespaces"] = list(allowed)
    return world


@pytest.mark.parametrize(("allowed", "bound"), [([], 3), (["*"], 3), (["default"], 3), (["vision"], 0)])
def test_only_listed_namespaces_start_pods_unless_none_is_listed(allowed, bound):
    world = cluster(allowed)
    world.gang("gang", cpu=1, queue="team")
    world.gang("best-effort", queue="team")
    world.pod("bare", cpu=1, annotations={QUEUE: "team"})
    world.session()
    assert len(world.binds()) == bound


@pytest.mark.parametrize("kind", samples())
def test_each_kind_of_workload_says_why_and_starts_once_it_is_allowed(kind):
    obj, minimum = samples()[kind]
    world = cluster(cpu=minimum)
    assert world.create(*everything(obj)) == 0
    assert {mark.conditions[0].reason for mark in world.marks().values()} == {"QueueDenied"}
    allow(world, "vision", "default")
    assert len(world.binds()) == minimum


@pytest.mark.parametrize("own", [[], ["*"], ["default"]])
@pytest.mark.parametrize("ancestor", ["team", "lab"])
def test_a_child_is_no_way_around_the_list_of_an_ancestor(own, ancestor):
    world = cluster([], TREE)
    world.queue("lab")
    world.get("Queue", "team")["spec"]["parent"] = "lab"
    world.queue("child", parent="team")["spec"]["allowedNamespaces"] = own
    world.gang("job", cpu=1, queue="child")
    allow(world, "vision", queue=ancestor)
    assert not world.binds()
    assert world.why("job").endswith(f"add the namespace to spec.allowedNamespaces of Queue {ancestor}")
    allow(world, queue=ancestor)
    assert world.bound("job") == 1


def test_the_list_of_the_root_closes_no_other_queue():
    world = cluster([], TREE)
    world.queue("child", parent="root")
    world.gang("job", cpu=1, queue="child")
    allow(world, "vision", queue="root")
    assert world.bound("job") == 1


@pytest.mark.parametrize("phase", ["Pending", "Inqueue"])
def test_a_denied_job_takes_nothing_from_others_and_evicts_nobody(phase):
    world = cluster()
    world.running("old", on="n", pods=3, cpu=1)
    world.gang("denied", pods=2, cpu=1, queue="team", phase=phase)
    world.session()
    world.now += 86_400
    world.gang("new", cpu=1)
    world.session(2)
    assert (world.bound("new"), world.evicted(), world.job("denied").phase) == (1, [], "Pending")
    allow(world, "default")
    assert len(world.evicted()) == 2


@pytest.mark.parametrize("restarts", [False, True])
def test_a_running_job_keeps_its_pods_and_their_charge_but_does_not_grow(restarts):
    world = cluster(["default"], cpu=2)
    world.gang("job", pods=3, min_member=1, cpu=1, queue="team")
    world.session()
    world.confirm()
    allow(world, "vision")
    world.confirm_charges()
    if restarts:
        world.restart()
    world.node("more", cpu=2)
    world.now += 3600
    world.session(2)
    assert (world.bound("job"), world.evicted(), world.job("job").phase) == (2, [], "Running")
    assert world.scheduler.queue_statuses.held(world.cache.cluster_state.queues["team"])[0] == 2000
    assert "may not use queue team" in world.why("job")
    allow(world)
    assert world.bound("job") == 3


def test_a_gang_that_has_lost_a_pod_and_its_access_holds_nothing_for_the_replacement():
    world = cluster(["default"])
    world.running("job", on="n", pods=2, min_member=2, cpu=2, queue="team")
    world.session()
    allow(world, "vision")
    world.delete(next(world.of("Pod")))
    world.gang("owner", cpu=2, queue="team", namespace="vision")
    world.session()
    assert (world.bound("owner", "vision"), world.evicted()) == (1, [])


def test_a_partly_running_gang_that_is_denied_neither_evicts_nor_reserves():
    world = cluster()
    world.running("old", on="n", pods=3, cpu=1)
    world.gang("job", pods=2, cpu=1, queue="team", phase="Running")
    start_pod(world.get("Pod", "job-0", "default"), "n", world.now)
    world.restart()
    for _ in range(3):
        world.session()
        world.now += 3600
    assert (world.evicted(), world.job("job").reserved) == ([], None)
    allow(world)
    assert len(world.evicted()) == 1


def test_a_podgroup_without_pods_is_not_admitted_and_says_why():
    world = cluster()
    world.gang("job", pods=0, min_member=1, min_resources=None, queue="team")
    world.session()
    status = world.statuses()["default/job"].status
    assert (status.phase, "may not use queue team" in status.conditions[0].message) == ("Pending", True)


def test_a_denied_job_is_reported_once_and_starts_in_another_queue():
    world = cluster()
    world.gang("job", cpu=1, queue="team")
    world.session()
    world.writes.clear()
    world.session(3)
    assert not world.writes
    world.get("PodGroup", "job", "default")["spec"]["queue"] = "default"
    world.upsert([world.get("PodGroup", "job", "default")])
    world.session()
    assert world.bound("job") == 1


def test_the_switch_lets_a_denied_job_start_after_a_reload():
    world = cluster()
    world.gang("job", cpu=1, queue="team")
    world.session()
    world.scheduler.configure(parse(IGNORING))
    world.session()
    assert world.bound("job") == 1


@pytest.mark.slow
def test_plan_puts_a_vcjob_into_its_namespaces_queue_and_knows_the_list():
    world = cluster()
    world.namespace("default", annotations={QUEUE: "team"})
    world.session()
    [denied] = planned(world, yaml.safe_dump(vcjob()))
    assert (denied["starts"], denied["queue"], denied["why"]["stage"]) == (False, "team", "queue denied")
    assert "may not use queue team" in denied["never"]  # so `submit` refuses it
    assert planned(world, yaml.safe_dump(vcjob(queue="default")))[0]["starts"]
    allow(world, "default")
    assert planned(world, yaml.safe_dump(vcjob()))[0]["starts"]


@pytest.mark.parametrize("source", ["dump", "recording"])
@pytest.mark.parametrize(("configuration", "started"), [(FLAT, 0), (IGNORING, 1)], ids=["enforced", "ignored"])
def test_a_replay_has_the_denied_job_and_the_list(source, configuration, started, tmp_path):
    world = cluster(cpu=16)
    world.create(*everything(samples()["JobSet"][0]))
    if source == "dump":
        path = dump_json(world.cache, tmp_path)
    else:
        path = Recorder(str(tmp_path)).begin(world.cache, world.scheduler, {"seconds": 0})
        world.cache.drain()
    workload = read(Path(path), None)
    course = Course(workload, parse(configuration))
    list(course.run())
    assert (len(workload.arrivals), len(course.started_s)) == (1, started)
