"""Nodes that go down at an announced time take services, and the jobs that are likely to end before it."""

import msgspec
import pytest
import yaml

from tests.support.node_health.worlds import DAY, EVICTING, GPU, HOUR, ONE, WHOLE, Cluster
from vcsched.answers.questions.board import overview
from vcsched.answers.questions.capacity import capacity
from vcsched.answers.questions.maintenance import maintenance
from vcsched.answers.questions.queues import queues
from vcsched.answers.trials.listing import listing
from vcsched.answers.trials.outcome import what_helps
from vcsched.answers.trials.plan import plan
from vcsched.answers.trials.when import when
from vcsched.cli.queues import lines
from vcsched.kube import keys
from vcsched.simulator.world import World

DUE = "node n-0 is due for maintenance from 2027-01-15 10:00 to 11:00 UTC"


def lasting(hours: float) -> dict:
    return WHOLE | {"spec": {"activeDeadlineSeconds": int(hours * HOUR)}}


def due(nodes: int, actions: str = "") -> Cluster:
    """Return a cluster whose node n-0 goes down in two hours, for one."""
    world = Cluster(nodes, actions)
    world.priority_class("high", 100)
    world.maintain("n-0", in_s=2 * HOUR, for_s=HOUR)
    return world


@pytest.mark.parametrize("short", [lasting(1), WHOLE | {"annotations": {keys.RUNNING_ESTIMATE: "1h"}}])
def test_only_a_job_that_ends_in_time_gets_the_node(short):
    world = due(2)
    world.restart()

    assert world.start("first", **WHOLE) == {"n-1"}
    assert not world.start("unknown", **WHOLE)
    assert not world.start("long", **lasting(2))
    full = "no GPU is free on the only node that it can use; this pod needs 8"
    assert world.why("long") == f"{full}; {DUE}, and closed to this job, which might not end in time"
    assert world.why("unknown").startswith(f"{full}; {DUE}, and closed to this job while its run time is unknown")
    assert world.start("short", **short) == {"n-0"}


@pytest.mark.parametrize("nodes", [1, 2])
def test_a_job_without_pods_is_admitted_for_the_node_while_long_jobs_wait(nodes):
    world = due(nodes)
    for name in "abc":
        world.start(name, **WHOLE)

    world.start("short", pods=0, min_member=1, min_resources={"cpu": 1, GPU: 8})

    assert world.job("short").phase == "Inqueue"
    assert world.retry("short", "short-0", **lasting(1)) == {"n-0"}


def test_a_job_that_has_waited_too_long_starts_after_the_maintenance():
    world = due(1)
    world.start("first", **lasting(1.5))
    world.start("late", **lasting(1))
    assert "maintenance" not in world.why("late")

    world.after(1.4 * HOUR)
    world.end("first-0", "Succeeded")
    world.after(1)
    assert (
        world.why("late")
        == f"it needs nodes that are unavailable to it; {DUE}, and closed to this job, which might not end in time"
    )
    assert "maintenance due (from 2027-01-15 10:00 to 11:00 UTC): n-0" in world.listed()
    world.after(HOUR)
    assert "node n-0 is in maintenance" in world.why("late")
    assert "no pod: maintenance from" in world.explained("n-0")
    assert world.ask(capacity)["groups"][0]["down"] == 1
    world.after(HOUR)
    assert world.nodes_of("late") == {"n-0"}


@pytest.mark.slow
def test_a_maintenance_without_an_end_lasts_until_it_is_cleared():
    world = Cluster(1)
    world.maintain("n-0", in_s=0)
    world.start("train", **lasting(1))
    world.after(30 * DAY)
    estimate = world.simulate(when, key="default/train")
    assert (estimate["seconds"], estimate["why"]["stage"]) == (None, "nodes unavailable")

    world.annotate("n-0", {})
    world.after(1)

    assert world.nodes_of("train") == {"n-0"}


def test_queues_and_the_page_say_how_much_is_unavailable_while_it_lasts():
    world, said = due(2), []
    for seconds in 1, 2 * HOUR, HOUR:
        world.after(seconds)
        headline = next(lines(msgspec.to_builtins(queues(world.cache, world.scheduler, {}))))
        said.append((headline, overview(world.cache, world.scheduler, {})["unavailable"]))

    total = f"{GPU}: 16 in the cluster"
    assert said == [(total, 0), (f"{total}, 8 of them idle on unavailable nodes", 8), (total, 0)]


def test_no_share_includes_nodes_in_maintenance_although_no_waiting_job_could_start():
    world = due(2)
    world.start("runs", **WHOLE)
    world.maintain("n-1", in_s=2 * HOUR)
    world.after(2 * HOUR + 1)
    world.start("waits", **WHOLE)
    world.after(1)

    (share,) = queues(world.cache, world.scheduler, {}).queues

    assert (share.used, share.deserved, share.lent) == ("8", "8", "")


@pytest.mark.slow
def test_explain_offers_a_time_limit_that_ends_before_it_and_when_names_it():
    world = Cluster(1)
    world.maintain("n-0", in_s=HOUR, for_s=HOUR)
    assert not world.start("long", **WHOLE)

    assert world.simulate(when, key="default/long")["ground"]["timer"]
    advice = [each["change"] for each in world.simulate(what_helps, key="default/long")["found"]]
    assert "submit it with a time limit of 58m, which ends before the maintenance" in advice
    world.after(30)
    assert world.start("short", spec={"activeDeadlineSeconds": 58 * 60}, **WHOLE)


def test_explain_node_shows_an_unreadable_time():
    world = Cluster(1)
    world.annotate("n-0", {keys.MAINTENANCE: "tomorrow"})

    assert "is 'tomorrow' and is ignored" in world.explained("n-0")


def test_each_node_has_its_own_time():
    world = due(2)
    world.maintain("n-1", in_s=DAY)

    assert not world.start("long", **lasting(30))
    assert world.start("medium", **lasting(5)) == {"n-1"}


@pytest.mark.slow
def test_when_and_jobs_give_the_end_of_the_maintenance():
    world = due(2)
    world.start("train", pods=2, **lasting(5))

    assert world.simulate(when, key="default/train")["seconds"] == 3 * HOUR
    assert world.simulate(listing, start=True)["jobs"][0]["startsInSeconds"] == 3 * HOUR


@pytest.mark.slow
@pytest.mark.parametrize(("hours", "starts"), [(1, True), (5, False)])
def test_plan_knows_of_it(hours, starts):
    world = due(1)
    world.session()

    (planned,) = world.simulate(plan, manifest=yaml.safe_dump(World().pod("train", **lasting(hours))))

    assert (planned["starts"], DUE in str(planned)) == (starts, not starts)


@pytest.mark.parametrize("actions", [EVICTING, "enqueue, allocate, gangpreempt"])
def test_only_a_job_that_ends_in_time_evicts_there(actions):
    world = due(1, actions)
    world.running("low", on="n-0", **WHOLE)

    world.start("long", priority_class="high", min_resources=None, **lasting(5))
    assert not world.evicted()
    world.start("short", priority_class="high", min_resources=None, **lasting(1))
    assert world.evicted() == ["default/low-0"]


@pytest.mark.slow
@pytest.mark.parametrize("is_announced_later", [False, True])
def test_a_gang_reserves_no_node_that_it_would_get_too_late(is_announced_later):
    world = Cluster(3) if is_announced_later else due(3)
    for name, hours in (("a", 1.5), ("b", 1.5), ("c", 1.8)):
        world.start(name, **lasting(hours))
    world.confirm()
    world.start("gang", pods=2, **lasting(1))
    world.after(600)
    world.after(60)
    if is_announced_later:
        assert set(world.job("gang").reserved.nodes) == {"n-0", "n-1"}
        world.maintain("n-0", in_s=2 * HOUR)
        world.after(1)

    assert set(world.job("gang").reserved.nodes) == {"n-1", "n-2"}
    world.now += 1.5 * HOUR
    for name in "abc":
        world.end(f"{name}-0", "Succeeded")
        world.start(f"after-{name}", **WHOLE)
    assert world.nodes_of("gang") == {"n-1", "n-2"}


@pytest.mark.parametrize(("hours", "bound"), [(5, (2, 2)), (1, (4, 4))])
def test_queues_share_the_nodes_that_their_jobs_can_use(hours, bound):
    world = Cluster(8)
    world.maintain("n-0", "n-1", "n-2", "n-3", in_s=2 * HOUR)
    for name, length in (("long", 5), ("other", hours)):
        world.queue(name)
        world.gang(name, queue=name, pods=8, min_member=1, **lasting(length))

    world.after(0)

    assert (world.bound("long"), world.bound("other")) == bound


@pytest.mark.parametrize("taints", [[], [{"key": GPU, "effect": "NoSchedule"}]])
def test_a_queue_keeps_its_share_until_the_maintenance_begins(taints):
    def share():
        return next(each.deserved for each in queues(world.cache, world.scheduler, {}).queues if each.name == "first")

    world = Cluster(2, EVICTING)
    for name in "n-0", "n-1":
        world.get("Node", name)["spec"]["taints"] = taints
    world.maintain("n-1", in_s=2 * HOUR)
    array = ONE | {"pods": 8, "min_member": 1, "spec": {"tolerations": [{"operator": "Exists"}]}}
    for name in "first", "second":
        world.queue(name)
        world.start(name, queue=name, **array)
    world.after(HOUR)
    assert (world.bound("first"), world.evicted(), share()) == (8, [], "8")

    world.after(HOUR + 1)

    assert share() == "4"


def test_a_short_job_leaves_the_other_nodes_to_long_ones():
    world = Cluster(2)
    world.maintain("n-1", in_s=2 * HOUR)

    assert world.start("short", **lasting(1)) == {"n-1"}


@pytest.mark.parametrize(
    "text", ["", "soon", "2027-01-15T10:00", "2027-01-16T10:00Z/2027-01-15T10:00Z", "0001-01-01T00:00+10:00"]
)
def test_an_unreadable_time_is_reported_and_ignored(text):
    world = Cluster(1)
    world.annotate("n-0", {keys.MAINTENANCE: text})

    assert world.start("train", **WHOLE)
    assert "is ignored; it must be a time such as" in world.events(keys.REASON_INVALID)[0].message


SERVICE = ONE | {"annotations": {keys.WORK_KIND: "service"}}
NOTEBOOK = ONE | {"annotations": {keys.WORK_KIND: "interactive"}}


@pytest.mark.parametrize(("arguments", "lead_s"), [({}, DAY), ({"predicate.MaintenanceLeadTime": "2h"}, 2 * HOUR)])
@pytest.mark.parametrize("unknown", [ONE, NOTEBOOK])
def test_work_of_unknown_length_starts_until_the_lead_time_and_a_service_until_the_start(arguments, lead_s, unknown):
    world = Cluster(1, predicates=arguments)
    world.maintain("n-0", in_s=7 * DAY, for_s=HOUR)
    world.restart()
    assert not world.start("too-long", **ONE | {"spec": {"activeDeadlineSeconds": 8 * DAY}})

    world.after(7 * DAY - lead_s - 10)
    assert world.start("early", **unknown)
    world.after(20)
    assert not world.start("late", **unknown)
    assert ("activeDeadlineSeconds" in world.why("late")) == (unknown is ONE)
    world.after(lead_s - 20)
    assert world.start("replica", **SERVICE)
    world.after(20)
    assert not world.start("next-replica", **SERVICE)

    world.after(HOUR)
    assert world.nodes_of("late") == world.nodes_of("next-replica") == {"n-0"}


@pytest.mark.parametrize("options", [ONE, NOTEBOOK, SERVICE])
def test_work_without_a_known_end_prefers_a_node_that_stays(options):
    world = Cluster(2)
    assert world.start("first", **SERVICE) == {"n-0"}
    world.maintain("n-0", in_s=7 * DAY, for_s=HOUR)

    assert world.start("second", **options) == {"n-1"}


def test_the_scheduler_names_the_work_that_a_maintenance_would_interrupt():
    world = Cluster(2)
    here = {"node_selector": {keys.HOSTNAME: "n-0"}}
    hours = {"short": 1, "long": 3}
    given = {name: ONE | {"spec": {"activeDeadlineSeconds": each * HOUR}} for name, each in hours.items()}
    for name, options in (given | {"unknown": ONE, "chat": SERVICE | {"pods": 2}, "jupyter": NOTEBOOK}).items():
        assert world.start(name, **options | here)
    world.start("elsewhere", **ONE, node_selector={keys.HOSTNAME: "n-1"})
    asked = {"nodes": ["n-0", "gone"], "start": world.now + 2 * HOUR}

    answer = world.ask(maintenance, hidden=(), **asked)

    assert answer["leadSeconds"] == DAY
    assert {each["job"]: (each["kind"], each["pods"], each["ends"]) for each in answer["interrupted"]} == {
        "default/long": ("batch", 1, world.now + 3 * HOUR),
        "default/unknown": ("batch", 1, None),
        "default/chat": ("service", 2, None),
        "default/jupyter": ("interactive", 1, None),
    }
    assert "default/" not in str(world.ask(maintenance, hidden=("default",), **asked))
