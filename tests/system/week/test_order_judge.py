"""The judge finds a start that passes a job which is ahead and would have fitted, and accepts all other passing."""

from types import SimpleNamespace

import pytest

from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.cluster import manifests
from tests.system.week.cluster.api import VOLCANO
from tests.system.week.judge.findings import Findings
from tests.system.week.judge.judge import Judge
from tests.system.week.judge.order import BY_AGE, BY_PRIORITY, CONTESTED, Order
from tests.system.week.objects import GPU
from tests.system.week.planted import PlantedCluster
from vcsched.plugins import priority
from vcsched.plugins.reservation import order as size_order

HIGH, LOW = {"priority": "high"}, {"priority": "low"}


def hold(job, *nodes, is_reservation=True):
    return {"holder": f"{job.team}/{job.name}", "nodes": list(nodes), "is_reservation": is_reservation}


class Scene:
    """Of the H100 nodes only h2 is free. `holds` and `shares` are what the scheduler would state."""

    def __init__(self, **queues):
        self.cluster, self.holds, self._findings = PlantedCluster(**queues), [], Findings()
        self.submit("h0", "h1", team="c")
        self.shares = {}
        answers = SimpleNamespace(holds=lambda: self.holds, shares=lambda: self.shares)
        self._order = Order(self.cluster, self._findings, answers)

    def submit(self, *nodes, team="a", then_s=MINUTE, **options):
        job = self.cluster.submit(team, *nodes, **{"gpus": 8, "model": "h100"} | options)
        group = manifests.api_object(VOLCANO, "PodGroup", {"name": job.name, "namespace": team}, spec={"minMember": 1})
        self.cluster.api.create(group)
        self.cluster.clock.now += then_s
        return job

    def faults_of_start(self, job, node="h2"):
        """Bind a job's pending pods in a session that ends its holds, and return the kinds of fault."""
        self._order.check()
        self._findings.sums.clear()
        self.holds = [each for each in self.holds if each["holder"] != f"{job.team}/{job.name}"]
        for pod in job.pending:
            self.cluster.api.registry.bind(job.team, pod.obj["metadata"]["name"], {"target": {"name": node}})
        self._order.check()
        return [kind for kind in self._findings.sums["order"] if kind != CONTESTED]


@pytest.mark.parametrize(
    ("waits", "starts", "faults"),
    [
        pytest.param({}, {}, [BY_AGE], id="older"),
        pytest.param({}, LOW, [BY_PRIORITY], id="higher priority"),
        pytest.param({}, HIGH, [], id="lower priority"),
        pytest.param(HIGH, {"gpus": 1}, [BY_PRIORITY], id="higher priority and larger"),
        pytest.param({"then_s": 20 * HOUR}, {"gpus": 1}, [], id="larger and 20 hours older"),
        pytest.param({"then_s": 22 * HOUR}, {"gpus": 1}, [BY_AGE], id="larger and 22 hours older"),
        pytest.param({"size": 2}, LOW, [], id="too large"),
        pytest.param({"cpu": 100}, LOW, [], id="too many CPUs"),
        pytest.param({"tolerates": False}, LOW, [], id="no toleration"),
        pytest.param({"team": "b"}, LOW, [], id="another queue"),
        pytest.param({"annotations": {"vcsched.io/user": "ada"}}, {}, [], id="another user"),
        pytest.param({"annotations": {"vcsched.io/user": "ada"}}, LOW, [BY_PRIORITY], id="another user's priority"),
        pytest.param({"is_protected": True}, LOW, [], id="protected under a limit"),
    ],
)
def test_a_start_is_wrong_if_an_earlier_job_is_ahead_and_would_have_fitted(waits, starts, faults):
    scene = Scene()
    scene.submit(**waits)

    assert scene.faults_of_start(scene.submit(**starts)) == faults


@pytest.mark.parametrize(("age_s", "faults"), [(1, [BY_PRIORITY]), (0, [])])
def test_a_later_job_of_a_higher_priority_counts_once_the_scheduler_can_know_it(age_s, faults):
    scene = Scene()
    job = scene.submit()
    scene.submit(then_s=age_s, **HIGH)

    assert scene.faults_of_start(job) == faults


@pytest.mark.parametrize("queue", ["a", "research"])
@pytest.mark.parametrize(("capability", "faults"), [(8, [BY_PRIORITY]), (7, [])])
def test_a_job_that_a_capability_stops_may_be_passed(queue, capability, faults):
    scene = Scene(**{queue: {"capability": {"h100": capability}}})
    scene.submit(**HIGH)

    assert scene.faults_of_start(scene.submit(gpus=4)) == faults


@pytest.mark.parametrize(
    ("waits", "is_reservation", "faults"), [({}, True, []), (HIGH, True, [BY_PRIORITY]), (HIGH, False, [])]
)
def test_a_job_keeps_its_hold_and_only_a_higher_priority_takes_a_reservation(waits, is_reservation, faults):
    scene = Scene()
    scene.submit(**waits)
    job = scene.submit()
    scene.holds = [hold(job, "h2", is_reservation=is_reservation)]

    assert scene.faults_of_start(job) == faults


@pytest.mark.parametrize(
    ("share", "faults"), [(8, [BY_PRIORITY]), (4, []), (2, [BY_PRIORITY])], ids=["both within", "one", "both borrow"]
)
def test_only_a_job_within_the_share_of_its_queue_may_pass_one_that_would_borrow(share, faults):
    scene = Scene()
    scene.shares = {"a": {GPU: 32, f"{GPU}:h100": share}}
    scene.submit(**HIGH)

    assert scene.faults_of_start(scene.submit(gpus=4)) == faults


def test_a_job_keeps_the_node_that_was_freed_for_it():
    scene = Scene()
    scene.submit(**HIGH)
    job = scene.submit()
    scene.cluster.api.set_status(job.pods[0].obj, nominatedNodeName="h2")

    assert scene.faults_of_start(job) == []


@pytest.mark.parametrize(("team", "nodes", "faults"), [("b", ["h0", "h2"], []), ("b", ["h0", "h1"], [BY_PRIORITY])])
def test_a_short_job_may_pass_on_a_node_that_is_reserved_for_a_third(team, nodes, faults):
    scene = Scene()
    scene.holds = [hold(scene.submit(team=team, size=2), *nodes)]
    scene.submit()

    assert scene.faults_of_start(scene.submit(estimate_s=MINUTE, **LOW)) == faults


@pytest.mark.parametrize(("capability", "faults"), [(16, []), (24, [BY_PRIORITY])])
def test_a_short_job_may_pass_within_a_capability_that_is_reserved_for_a_third(capability, faults):
    scene = Scene(research={"capability": {"": capability}})
    scene.holds = [hold(scene.submit(team="b", size=2), "h0", "h1")]
    scene.submit()

    assert scene.faults_of_start(scene.submit(estimate_s=MINUTE, **LOW)) == faults


def test_a_gang_that_has_lost_a_pod_may_pass_older_jobs():
    scene = Scene()
    scene.submit()

    assert scene.faults_of_start(scene.submit("a0", size=2, model="")) == []


def reverse_priorities(monkeypatch):
    def open_reversed(plugin, ssn):
        ssn.job_order.add(plugin, lambda a, b: a.priority - b.priority, key=lambda job: job.priority, lasts=True)

    monkeypatch.setattr(priority.Priority, "open", open_reversed)


def reverse_ages(monkeypatch):
    monkeypatch.setattr(size_order.SizeOrder, "key", lambda order, job: -job.created)


@pytest.mark.slow
@pytest.mark.parametrize(("plant", "fault"), [(None, None), (reverse_priorities, BY_PRIORITY), (reverse_ages, BY_AGE)])
def test_a_scheduler_with_a_reversed_order_is_noticed(cluster_of, monkeypatch, plant, fault):
    if plant:
        plant(monkeypatch)
    cluster = cluster_of("shipped", h100=1)
    sums = Judge(cluster).findings.sums
    for number, name in enumerate(["normal", "normal", "low", "normal", "high"]):
        cluster.submit(f"job-{number}", "a", gpus=8, priority=name, work_s=MINUTE)
        cluster.run(5)

    cluster.run(6 * MINUTE)

    assert sums["order"].pop(CONTESTED) == 3
    assert list(sums["order"]) == [fault] * bool(fault)
