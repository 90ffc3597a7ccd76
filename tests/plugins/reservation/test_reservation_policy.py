"""Who reserves, how a reservation follows the free nodes, the order by size and age, and lending."""

from datetime import UTC, datetime

import pytest

from tests.plugins.reservation.reserved_nodes import reserved
from tests.support.actions.playing import LiveWorld
from tests.support.plugins.reserving import CONF, START
from vcsched.kube.keys import GUEST_OF, HOSTNAME, RUNNING_ESTIMATE
from vcsched.kube.link import Bind
from vcsched.plugins.reservation.upkeep import CHECK_S

HOUR = 3600
OWNER = {"apiVersion": "batch/v1", "kind": "Job", "name": "owner", "uid": "owner", "controller": True}


def full(nodes=3, arguments="", more="", plugins="", preempts=False):
    """Nodes of 4 CPUs with two jobs of 2 CPUs each, `a-N` and `b-N`. No run time is known, and 11 minutes have
    passed."""
    conf = CONF % f"{plugins}, {{name: reservation, arguments: {{{arguments}}}}}" + more
    if preempts:
        conf = conf.replace("allocate", "allocate, preempt").replace("gang}", "gang, enablePreemptable: false}")
    world = LiveWorld(conf, come_back=False)
    world.now = START + 660
    for number in range(nodes):
        world.node(f"n-{number}", cpu=4)
        for name in "ab":
            pod = world.running(f"{name}-{number}", on=f"n-{number}", cpu=2).pods[0]
            pod["status"]["startTime"] = "2026-01-01T00:00:00Z"
    return world


def submit(world, name, ago_s=0, *, owned=True, **options):
    gang = world.gang(name, phase="Inqueue", **options)
    for obj in (gang.group, *gang.pods):
        obj["metadata"]["creationTimestamp"] = datetime.fromtimestamp(world.now - ago_s, UTC).strftime("%FT%TZ")
    for pod in gang.pods:
        pod["metadata"]["ownerReferences"] = [OWNER] if owned else []
    return gang


def finish(world, *jobs):
    for job in jobs:
        world.finish(f"{job}-0")


# ---------------------------------------------------------------- who reserves


@pytest.mark.slow
def test_a_single_pod_reserves_only_when_it_is_starving():
    world = full()
    world.gang("large", cpu=4, phase="Inqueue")
    world.play(12)
    assert reserved(world) == set()

    world.now += 24 * HOUR
    world.play(12)

    assert len(reserved(world)) == 1


def test_a_starving_pod_and_a_gang_do_not_wait_for_each_other():
    world = full(4)
    submit(world, "single", 25 * HOUR, cpu=4)
    submit(world, "large", HOUR, pods=3, cpu=4)

    world.play(12)

    assert (len(reserved(world, "single")), len(reserved(world))) == (1, 3)


def test_a_node_that_becomes_empty_elsewhere_is_reserved_before_small_jobs_take_it():
    world = full()
    world.gang("large", pods=2, cpu=4, phase="Inqueue")
    world.play(2)
    assert reserved(world) == {"n-0", "n-1"}

    finish(world, "a-2", "b-2")
    submit(world, "small", cpu=1)
    world.play()

    assert reserved(world) == {"n-0", "n-2"}
    assert not world.placed("small")


def test_the_next_gang_reserves_soon_after_the_first_starts():
    world = full(4)
    submit(world, "first", HOUR, pods=2, cpu=4)
    world.gang("large", pods=2, cpu=4, phase="Inqueue")
    world.play(2)
    assert reserved(world) == set()

    finish(world, "a-0", "b-0", "a-1", "b-1")
    world.play(12)

    assert (world.placed("first"), len(reserved(world))) == (2, 2)


def test_a_gang_does_not_leave_what_it_has_drained_for_a_node_that_is_freed_for_a_preemptor():
    world = full(preempts=True)
    world.priority_class("high", 10)
    world.gang("large", pods=2, cpu=4, phase="Inqueue")
    finish(world, "a-0", "b-0", "a-1")
    world.play(2)
    submit(world, "small", cpu=2)
    submit(world, "urgent", cpu=4, priority_class="high", node_selector={HOSTNAME: "n-2"})

    world.play(12)

    assert (world.placed("urgent"), world.placed("small"), reserved(world)) == (1, 0, {"n-0", "n-1"})


def test_a_shortened_estimate_frees_what_the_gang_no_longer_needs():
    world = LiveWorld(CONF % ", {name: reservation}", come_back=False)
    world.now = START + 660
    world.node("n-0", cpu=8)
    awaited = world.running("awaited", on="n-0", cpu=4, annotations={RUNNING_ESTIMATE: "2h"})
    other = world.running("other", on="n-0", cpu=2)
    other.group["metadata"]["annotations"] = {RUNNING_ESTIMATE: "10h"}
    for pod in (*awaited.pods, *other.pods):
        pod["status"]["startTime"] = "2026-01-01T00:00:00Z"
    world.gang("large", cpu=6, phase="Inqueue")
    world.play(2)
    submit(world, "small", cpu=2)
    world.play(2)
    assert world.placed("small") == 0

    other.group["metadata"]["annotations"] = {RUNNING_ESTIMATE: "1h"}
    world.upsert([other.group])
    world.now += CHECK_S
    world.play(2)

    assert world.placed("small") == 1


@pytest.mark.slow
def test_a_reservation_without_progress_pauses_and_then_waits_twice_as_long():
    world = full(2, "stalled-after: 2h")
    world.gang("large", pods=2, cpu=4, phase="Inqueue")
    held = ""
    for hour in range(14):
        if hour == 2:
            finish(world, "a-0")
        world.play(2)
        held += "x" if reserved(world) else "."
        world.now += HOUR

    assert held == "xxxx..xxxxx..."


# ---------------------------------------------------------------- order


@pytest.mark.parametrize(("ago_s", "winner"), [(60, "small"), (5 * HOUR, "small"), (7 * HOUR, "medium")])
def test_a_small_job_overtakes_a_larger_one_for_a_limited_time(ago_s, winner):
    world = full(1)
    world.play()
    finish(world, "a-0")
    submit(world, "medium", ago_s, cpu=2)
    submit(world, "small", cpu=1)

    world.play()

    assert set(world.binds()) == {f"default/{winner}-0"}


@pytest.mark.parametrize("plugin", ["priority", "sla"])
def test_other_plugins_order_jobs_first_even_from_a_later_tier(plugin):
    world = LiveWorld(
        f"actions: allocate\ntiers: [{{plugins: [{{name: reservation}}]}}, {{plugins: [{{name: {plugin}}}]}}]"
    )
    world.node("n", cpu=4)
    world.priority_class("high", 10)
    submit(world, "small", 1, cpu=1)
    submit(world, "large", cpu=4, priority_class="high").group["metadata"]["annotations"] = {"sla-waiting-time": "1h"}

    world.play()

    assert set(world.binds()) == {"default/large-0"}


# ---------------------------------------------------------------- lending


def lending(**options):
    """`large` has reserved n-0 and n-1, and n-0 is empty."""
    world = full(arguments="lend: true", **options)
    world.gang("large", pods=2, cpu=4, phase="Inqueue")
    finish(world, "a-0", "b-0")
    world.play(2)
    assert reserved(world) == {"n-0", "n-1"}
    return world


@pytest.mark.parametrize("restarts", [False, True])
def test_a_guest_is_evicted_only_when_the_gang_could_start_but_for_it(restarts):
    world = lending()
    guest = submit(world, "guest", cpu=1).pods[0]
    world.play(3)
    (bind,) = world.of_type(Bind)
    assert (bind.node, bind.annotations) == ("n-0", {GUEST_OF: world.job("large").uid})
    guest["metadata"]["annotations"] |= bind.annotations
    if restarts:
        world.restart()
    finish(world, "a-1")
    world.play(3)
    assert world.victims() == []

    finish(world, "b-1")
    world.play(4)

    assert (world.victims(), world.placed("large")) == (["guest-0"], 2)


def test_a_pod_that_fits_elsewhere_is_no_guest():
    world = lending()
    world.node("spare", cpu=2)
    submit(world, "small", cpu=1, affinity=_prefers("n-0"))

    world.play()

    assert [(bind.node, bind.annotations or None) for bind in world.of_type(Bind)] == [("spare", None)]


def _prefers(node):
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}
    return {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "preference": term}]}}


@pytest.mark.parametrize(
    "options",
    [{"pods": 2}, {"owned": False}, {"annotations": {"volcano.sh/preemptable": "false"}}, {"namespace": "kube-system"}],
)
def test_only_a_single_evictable_pod_with_a_controller_is_a_guest(options):
    world = lending()
    submit(world, "small", cpu=1, **options)

    world.play(2)

    assert world.binds() == {}


def test_a_guest_stays_when_the_gang_finds_empty_nodes():
    world = lending()
    submit(world, "guest", cpu=1)
    world.play(2)

    finish(world, "a-1", "b-1", "a-2", "b-2")
    world.play(2)

    assert (world.victims(), world.placed("guest"), world.placed("large")) == ([], 1, 2)


def test_an_evicted_job_is_not_a_guest_again():
    world = lending()
    world.come_back = True
    submit(world, "guest", cpu=1)
    submit(world, "next", 620, pods=2, cpu=4)
    world.play(2)
    finish(world, "a-1", "b-1")
    world.play(14)
    finish(world, "a-2", "b-2")
    world.play(3)
    assert "n-2" in reserved(world, "next")

    submit(world, "other", cpu=1)
    world.play(2)

    assert (world.victims(), world.placed("guest"), world.placed("other")) == (["guest-0"], 0, 1)


def test_a_disruption_budget_protects_a_guest():
    world = lending(plugins=", {name: pdb}")
    submit(world, "guest", cpu=1, labels={"app": "guest"})
    world.add(
        {
            "apiVersion": "policy/v1",
            "kind": "PodDisruptionBudget",
            "metadata": {"name": "guest", "namespace": "default"},
            "spec": {"selector": {"matchLabels": {"app": "guest"}}},
            "status": {"disruptionsAllowed": 0},
        }
    )
    world.play(2)

    finish(world, "a-1", "b-1")
    world.play(4)

    assert (world.victims(), world.placed("guest")) == ([], 1)


@pytest.mark.limit
def test_a_guest_that_borrows_the_queues_share_runs_only_on_the_lent_nodes():
    world = full(arguments="lend: true")
    world.queue("limited", capability={"cpu": 8}, weight=100)
    world.gang("large", pods=2, cpu=4, phase="Inqueue", queue="limited")
    world.node("spare", cpu=2)
    finish(world, "a-0", "b-0")
    world.play(2)

    submit(world, "guest", cpu=1, queue="limited")
    world.play(2)

    assert world.binds() == {"default/guest-0": "n-0"}
