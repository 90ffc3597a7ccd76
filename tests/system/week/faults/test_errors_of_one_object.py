"""An error in any step that runs for each job, pod, queue or node stops only that object, and gives it an event."""

import traceback
from contextlib import closing, contextmanager
from functools import partial
from unittest import mock

import pytest

from tests.matrix.rows import ROWS
from tests.support.harness import SessionWorld
from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.company.cluster import CompanyCluster
from tests.system.week.company.scenario import gpus
from tests.system.week.faults.injection import InjectedError, Outcome, harm_of, name_of, steps_of
from vcsched.cache.held.resources import HeldResources
from vcsched.controllers.stop import StopController
from vcsched.kube import keys
from vcsched.kube.link import Event
from vcsched.model.object_faults import RETRY_S
from vcsched.plugins.capacity.plugin import Capacity
from vcsched.policies.node_health.stranded import StrandedPods
from vcsched.policies.time_limits import limits as time_limits
from vcsched.queues.limits import Limits
from vcsched.queues.user_caps import UserCaps
from vcsched.resources.devices.inventory import Inventory
from vcsched.shares import node_groups

pytestmark = [pytest.mark.slow, pytest.mark.inside]

PLUGINS = """
actions: "enqueue, allocate, reclaim, preempt, backfill"
tiers:
- plugins:
  - name: priority
  - {name: gang, enablePreemptable: false, enableReclaimable: false}
  - {name: sla, arguments: {sla-waiting-time: 2m}}
  - name: conformance
  - name: pdb
  - name: cdp
  - name: reservation
- plugins:
  - name: overcommit
  - name: resourcequota
  - {name: fairshare, arguments: {fairshare.tenants: users}}
  - {name: drf, enablePreemptable: false}
  - name: predicates
  - SHARES
  - name: nodeorder
  - name: binpack
  - name: fragmentation
  - name: task-topology
  - name: network-topology-aware
"""
CONFS = {"capacity": "{name: capacity, enableHierarchy: true}", "proportion": "{name: proportion}"}
HELD = ("dra-template", "dra-extended", "dra-shared", "vgpu", "pinned", "local-volume", "node-group")


def play(conf):
    """Let the team `bad` use many features beside the team `good`. It has a node of its name."""
    events = []
    with closing(CompanyCluster(PLUGINS.replace("SHARES", CONFS[conf]), period_s=HOUR)) as cluster:
        cluster.on_event = lambda event: events.append((event.about.namespace or event.about.name, event.message))
        cluster.watch_pods(lambda pod, _: events.append((pod.job.team, str(pod.condition("PodScheduled")))))
        for number in range(6):
            cluster.nodes.add(f"h{number}", "h100")
        cluster.nodes.add("bad", "a100")
        cluster.add_queue("good", gpus(h100=16))
        cluster.add_queue("bad", gpus(h100=32), capability={"": 32})
        cluster.add_quota("bad", 200)
        cluster.api.patch(cluster.queues()["bad"], {"spec": {"allowedNamespaces": ["bad"]}})
        limits = {keys.DEFAULT_TIME_LIMIT: "10m", keys.MAX_GPUS_PER_USER: "64", keys.PROTECTION_LIMIT: "1h"}
        cluster.annotate_queue("bad", limits)
        gang = cluster.submit("gang", "bad", gpus=8, size=2, model="h100", one_rack=True, force_delete=True)
        cluster.submit("next", "bad", gpus=1, is_deferred=True, after="gang")
        cluster.submit_vcjob("vcjob", "bad", gpus=2, size=2, is_protected=True)
        large = cluster.submit("large", "bad", gpus=8, size=4, model="h100")
        cluster.add_server("server", "bad", 2, budget={"minAvailable": 1}, gpus=1)
        good = [cluster.submit("first", "good", gpus=4, size=2)]
        cluster.run(5)
        for pod in gang.placed[:1]:
            cluster.nodes.fail(pod.node)
        cluster.run(11 * MINUTE)
        cluster.restart_scheduler()
        cluster.cancel(large)
        good.append(cluster.submit("second", "good", gpus=1, size=2))
        cluster.run(5)
        return Outcome(all(job.starts > 0 for job in good), events)


def play_row(name):
    """Let a gang of the team `bad` preempt that team's jobs for what a row of the matrix needs, over a restart."""
    row = ROWS[name]
    cluster = row.cluster(nodes=(), evicts="preempt")
    row.add_queue(cluster, "bad")
    row.add_nodes(cluster, "B0", "B1")
    row.add_nodes(cluster, "bad", labels={keys.NODE_GROUP: "A"})
    with mock.patch("tests.support.harness.verify"), mock.patch("tests.matrix.cluster.check"):
        for number in range(5):
            row.add_small_job(cluster, f"bad{number}", queue="bad", priority_class="low")
        cluster.step(times=2)
        row.add_big_gang(cluster, "bad-gang", queue="bad", priority_class="high")
        cluster.step(times=6)
        cluster.restart()
        row.add_nodes(cluster, "B2", "B3", "B4", "B5", "B6")
        row.add_small_job(cluster, "good", node_selector={keys.NODE_GROUP: "B"})
        cluster.step(times=3)
    texts = [(each.about.name, each.message) for each in cluster.of_type(Event)]
    return Outcome(bool(cluster.nodes_of("good")), texts)


SCENARIOS = [*(partial(play_row, name) for name in HELD), *(partial(play, conf) for conf in CONFS)]


@pytest.mark.usefixtures("object_faults_expected")
def test_an_error_in_any_step_stops_only_its_object(caplog):
    """A step that several scenarios have is tried in the last."""
    steps = {step: scenario for scenario in SCENARIOS for step in steps_of(scenario)}
    harms = {(name_of(step[1]), name_of(step[0])): harm_of(each, *step, caplog) for step, each in steps.items()}

    assert {names: harm for names, harm in harms.items() if harm} == {}
    callers = {caller.partition(":")[2] for caller, _ in harms}
    assert callers >= {"TimeLimits.begin_session", "Dependencies.begin_session", "Gang.open", "UserCaps.follow"}
    assert "write_statuses" in callers
    assert callers >= {"HeldResources.recharge", "HeldBinds._advance", "Inventory._read_node", "Limits._read"}


@contextmanager
def failing(owner, name, is_bad):
    """Let a function fail whenever one of its arguments is bad."""
    function = getattr(owner, name)

    def fails(*arguments, **options):
        if any(map(is_bad, arguments)):
            raise InjectedError
        return function(*arguments, **options)

    with mock.patch.object(owner, name, fails):
        yield


def events_of(cluster):
    """Return a list that gets each object with the event SchedulerError."""
    found = []
    cluster.on_event = lambda event: event.reason == keys.REASON_SCHEDULER_ERROR and found.append(event.about)
    return found


@pytest.mark.usefixtures("object_faults_expected")
def test_a_queue_whose_limits_cannot_be_read_starts_no_job_until_they_can(company_of):
    cluster = company_of(4, a=16, b=16)
    cluster.api.patch(cluster.queues()["a"], {"spec": {"capability": {keys.NVIDIA_GPU: "16"}}})
    running, events = cluster.submit("running", "a", gpus=8), events_of(cluster)
    assert cluster.starts(running, MINUTE)

    with failing(Limits, "_most", lambda each: getattr(each, "name", "") == "a"):
        cluster.annotate_queue("a", {"example.com/changed": "true"})
        waiting = [cluster.submit(f"waiting-{number}", "a", gpus=8) for number in range(2)]
        assert cluster.starts(cluster.submit("other", "b", gpus=8), MINUTE)
        cluster.run(10 * MINUTE)
        assert ([job.starts for job in waiting], len(running.placed)) == ([0, 0], 1)
        assert {(each.kind, each.name) for each in events if each.namespace != "a"} == {("Queue", "a")}

    cluster.run(2 * RETRY_S + 3 * cluster.period_s)
    assert sorted(job.starts for job in waiting) == [0, 1]


@pytest.mark.usefixtures("object_faults_expected")
def test_the_queues_below_a_stopped_parent_keep_their_pods_over_a_restart_and_recover(company_of):
    cluster = company_of(4, lab=24, other=8)
    cluster.add_queue("a", gpus(h100=16), "lab")
    cluster.add_queue("b", gpus(h100=8), "lab")
    cluster.api.patch(cluster.queues()["lab"], {"spec": {"capability": {keys.NVIDIA_GPU: "17"}}})
    server, running = cluster.add_server("chat", "b", 1, gpus=1), cluster.submit("running", "a", gpus=8)
    assert cluster.starts(running, MINUTE)
    replica = server.pods[0]

    with failing(Limits, "_most", lambda each: getattr(each, "name", "") == "lab"):
        cluster.annotate_queue("lab", {"example.com/changed": "true"})
        waiting = [cluster.submit(f"waiting-{team}", team, gpus=8) for team in "ab"]
        cluster.run(10 * MINUTE)
        cluster.restart_scheduler()
        assert cluster.starts(cluster.submit("elsewhere", "other", gpus=8), MINUTE)
        cluster.run(10 * MINUTE)
        assert [job.starts for job in waiting] == [0, 0]

    cluster.run(2 * RETRY_S + 3 * cluster.period_s)
    assert sorted(job.starts for job in waiting) == [0, 1]
    assert (running.starts, len(running.placed), server.pods) == (1, 1, [replica])
    assert replica.node


@pytest.mark.usefixtures("object_faults_expected")
@pytest.mark.parametrize(("limit", "minutes_left"), [("1h", 0), ("2h", 50)])
def test_a_job_ends_at_its_queues_current_limit_once_that_can_be_read(company_of, limit, minutes_left):
    cluster = company_of(2, a=16)
    cluster.period_s = MINUTE / 2
    cluster.annotate_queue("a", {keys.DEFAULT_TIME_LIMIT: "1h"})
    job = cluster.submit("train", "a", gpus=8)
    assert cluster.starts(job, MINUTE)

    with failing(time_limits, "with_named_parents", lambda each: getattr(each, "name", "") == "a"):
        cluster.annotate_queue("a", {keys.DEFAULT_TIME_LIMIT: limit, "example.com/changed": "true"})
        assert not cluster.run(70 * MINUTE, lambda: not job.placed)

    assert not cluster.run(max(0, minutes_left - 1) * MINUTE, lambda: not job.placed)
    assert cluster.run(4 * MINUTE, lambda: not job.placed)


@pytest.mark.usefixtures("object_faults_expected")
def test_a_queue_whose_node_groups_cannot_be_read_keeps_its_share():
    world = SessionWorld(PLUGINS.replace("SHARES", "{name: proportion}\n  - {name: nodegroup}"))
    for name in "ab":
        world.node(name, cpu=4, labels={keys.NODE_GROUP: "all"})
        affinity = {"nodeGroupAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": ["all"]}}
        world.queue(name)["spec"]["affinity"] = affinity
    world.gang("running", pods=4, min_member=1, cpu=1, queue="a")
    world.session()
    world.confirm()

    with failing(node_groups, "affinity_of", lambda each: getattr(each, "name", "") == "a"):
        world.queue("new")
        world.gang("greedy", pods=8, min_member=1, cpu=1, queue="b")
        for _ in range(3):
            world.session()
            world.confirm()

    assert (world.bound("running"), world.bound("greedy"), world.evicted()) == (4, 4, [])


@pytest.mark.usefixtures("object_faults_expected")
def test_a_job_reclaims_although_a_plugin_fails_on_another_job_of_its_queue(company_of):
    def has_bad_task(given):
        is_bad = isinstance(given, list) and any(task.name.startswith("bad") for task in given)
        return is_bad and any(frame.name == "entitled" for frame in traceback.extract_stack())

    with failing(Capacity, "may_reclaim", has_bad_task):
        cluster = company_of(2, a=16, b=0)
        assert cluster.starts(cluster.submit("borrower", "b", gpus=8, size=2), MINUTE)
        events = events_of(cluster)
        cluster.submit("bad", "a", gpus=4)

        assert cluster.starts(cluster.submit("good", "a", gpus=8), 30 * MINUTE)
        assert {each.kind for each in events} == {"PodGroup"}


@pytest.mark.usefixtures("object_faults_expected")
def test_a_node_that_cannot_be_read_is_set_aside_until_it_can(company_of):
    cluster = company_of(2, a=16)
    events = events_of(cluster)

    with failing(StrandedPods, "_read", lambda each: getattr(each, "name", "") == "bad"):
        cluster.nodes.add("bad", "h100")
        cluster.run(5)
        jobs = [cluster.submit(f"job-{number}", "a", gpus=8) for number in range(3)]
        cluster.run(10 * MINUTE)
        assert sorted(job.starts for job in jobs) == [0, 1, 1]
        assert {(each.kind, each.name) for each in events} == {("Node", "bad")}

    cluster.run(RETRY_S + 2 * cluster.period_s)
    assert [job.starts for job in jobs] == [1, 1, 1]


@pytest.mark.usefixtures("object_faults_expected")
def test_a_stopped_job_still_counts_against_its_users_cap(company_of):
    cluster = company_of(4, a=32)
    cluster.annotate_queue("a", {keys.MAX_GPUS_PER_USER: "16"})
    first = cluster.submit("first", "a", gpus=8, size=2)
    assert cluster.starts(first, MINUTE)

    with failing(UserCaps, "_read_job", lambda each: "first" in getattr(each, "key", "")):
        (group,) = cluster.api.list("scheduling.volcano.sh/v1beta1", "PodGroup").values()
        cluster.api.patch(group, {"spec": {"priorityClassName": "serving"}})

        assert not cluster.starts(cluster.submit("second", "a", gpus=8, size=2), 10 * MINUTE)


@pytest.mark.usefixtures("object_faults_expected")
@pytest.mark.parametrize(
    ("owner", "name", "is_bad"),
    [
        (HeldResources, "request_of", lambda each: getattr(each, "name", "").startswith("bad")),
        (Inventory, "_read_pool", lambda each: getattr(each, "name", "") == "A0"),
    ],
    ids=["charge", "pool"],
)
def test_devices_are_counted_right_once_an_error_has_passed(owner, name, is_bad):
    """Each step of the matrix compares the cache with its recomputation."""
    row = ROWS["dra-template"]
    cluster = row.cluster(nodes=())
    with (
        failing(owner, name, is_bad),
        mock.patch("tests.support.harness.verify"),
        mock.patch("tests.matrix.cluster.check"),
    ):
        row.add_nodes(cluster, "A0")
        row.add_small_job(cluster, "bad")
        cluster.step(RETRY_S, times=3)
        assert not cluster.nodes_of("bad")

    cluster.step(RETRY_S, times=3)

    assert cluster.nodes_of("bad") == ["A0"]


def test_a_job_that_has_reached_its_time_limit_stays_stopped_after_a_restart(company_of, monkeypatch):
    """Without the controller `stop`, its pods are deleted, and their replacements have no record of the limit."""
    monkeypatch.setattr(StopController, "_pod_seen", lambda *_: None)
    cluster = company_of(2, a=8, b=8)
    cluster.annotate_queue("a", {keys.DEFAULT_TIME_LIMIT: "30m"})
    train = cluster.submit("train", "a", gpus=4, size=2)
    cluster.run(HOUR)

    cluster.restart_scheduler()

    assert cluster.starts(cluster.submit("other", "b", gpus=1), MINUTE)
    assert (train.starts, train.placed) == (1, [])


@pytest.mark.usefixtures("object_faults_expected")
def test_a_node_takes_no_pod_in_the_session_in_which_it_is_stopped():
    world = SessionWorld()
    for name in "bad", "good":
        world.node(name, cpu=2)
    world.gang("job", pods=4, min_member=1, cpu=1)

    with failing(StrandedPods, "_read", lambda each: getattr(each, "name", "") == "bad"):
        world.session()

    assert (world.bound("job"), set(world.binds().values())) == (2, {"good"})
