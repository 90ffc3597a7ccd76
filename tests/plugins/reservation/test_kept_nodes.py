"""Nodes are reserved only for a gang that would start on them, and a reservation is neither lost nor evaded."""

from datetime import UTC, datetime

import pytest

from tests.plugins.reservation.reserved_nodes import reserved
from tests.support.actions.playing import LiveWorld
from tests.support.plugins.reserving import CONF, START, Stream, cluster, end
from tests.support.situations.loading import load
from vcsched.conf.reader import parse
from vcsched.model.lengths import NO_CREDIT_S

RESERVING = CONF % ", {name: reservation, arguments: {after: 1m}}"
ESTIMATE = "volcano.sh/running-estimate"


def busy(nodes=2, conf=RESERVING):
    """Nodes of 4 CPUs, each with a job of 2 CPUs. The job on n-0 ends first, then that on n-1, and so on."""
    world = LiveWorld(conf, come_back=False)
    world.now = START + 600
    for number in range(nodes):
        world.node(f"n-{number}", cpu=4, labels={"zone": "ab"[number // 2 % 2]})
        world.running(f"on-{number}", on=f"n-{number}", cpu=2, annotations={ESTIMATE: f"{number + 1}h"})
    return world


def service(world, node, kind="DaemonSet", **options):
    owner = {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": "service", "uid": "service"}}
    world.pod(f"service-{node}", node=node, owner=owner, **{"cpu": "100m", "scheduler": "default-scheduler", **options})


def assert_nothing_is_held(world, queue="default"):
    world.play(12)
    assert world.job("large").phase == "Inqueue"
    world.gang("small", pods=2, cpu=1, queue=queue, phase="Inqueue")
    world.play()
    assert reserved(world) == set()
    assert world.placed("small") == 2


@pytest.mark.parametrize("kind", ["DaemonSet", "ReplicaSet", "StatefulSet", "Node"])
def test_nothing_is_reserved_where_pods_that_never_end_leave_too_little(kind):
    world = busy()
    for node in ("n-0", "n-1"):
        service(world, node, kind)
    world.gang("large", pods=2, cpu=4)

    assert_nothing_is_held(world)


def test_a_gang_that_fits_beside_a_daemon_set_reserves_and_starts():
    world = busy()
    for node in ("n-0", "n-1"):
        service(world, node)
    world.gang("large", cpu="3900m")
    world.play()
    assert reserved(world) == {"n-0"}

    world.finish("on-0-0")
    world.play()

    assert world.placed("large") == 1


def test_a_host_port_of_a_daemon_set_rules_a_gang_out():
    world = busy()
    for node in ("n-0", "n-1"):
        service(world, node, ports=[80])
    world.gang("large", pods=2, cpu=3, ports=[80])

    assert_nothing_is_held(world)


def test_a_host_port_of_a_job_delays_the_node_until_that_job_ends():
    world = busy()
    world.running("port", on="n-0", cpu="100m", ports=[80], annotations={ESTIMATE: "9h"})
    world.gang("large", cpu=3, ports=[80])

    world.play()

    assert reserved(world) == {"n-1"}


def test_a_missing_claim_rules_a_gang_out():
    world = busy()
    world.gang("large", pods=2, cpu=4, claims=["missing"])

    assert_nothing_is_held(world)


@pytest.mark.limit
@pytest.mark.parametrize("plugin", ["proportion", "capacity"])
@pytest.mark.parametrize("limit", [7, 8])
def test_a_queue_limit_rules_a_gang_out_alone_or_with_the_services_of_the_queue(plugin, limit):
    world = busy(4, RESERVING.replace("proportion", plugin))
    world.queue("limited", capability={"cpu": limit})
    world.running("web", on="n-3", cpu=1, queue="limited").pods[0]["metadata"]["ownerReferences"] = [
        {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web", "uid": "web", "controller": True}
    ]
    world.gang("large", pods=2, cpu=4, queue="limited", phase="Inqueue")

    assert_nothing_is_held(world, "limited")


@pytest.mark.limit
@pytest.mark.parametrize("plugin", ["proportion", "capacity"])
def test_jobs_that_fill_the_queue_do_not_rule_a_gang_out(plugin):
    world = busy(4, RESERVING.replace("proportion", plugin))
    world.queue("limited", capability={"cpu": 8})
    world.running("batch", on="n-3", cpu=1, queue="limited")
    world.gang("large", pods=2, cpu=4, queue="limited", phase="Inqueue")

    world.play()

    assert reserved(world) == {"n-0", "n-1"}


def test_a_gang_that_is_ruled_out_does_not_delay_the_next_one():
    world = busy()
    world.gang("impossible", cpu=4, claims=["missing"], phase="Inqueue")
    world.gang("large", cpu=4, phase="Inqueue")

    world.play()

    assert reserved(world) == {"n-0"}


def test_a_cordoned_node_is_replaced():
    world = load("reservation-on-a-cordoned-node")
    world.play(12)
    assert reserved(world, "big") == {"n-0"}

    node = world.get("Node", "n-0")
    node["spec"]["unschedulable"] = True
    world.show(node)
    world.play()

    assert reserved(world, "big") == {"n-1"}


@pytest.mark.parametrize("change", ["taint", "label", "service", "deletion"])
def test_a_node_that_no_longer_takes_the_gang_is_replaced_in_the_next_session(change):
    world = busy()
    world.gang("large", cpu=4, node_selector={"zone": "a"})
    world.play(2)
    assert reserved(world) == {"n-0"}

    node = world.get("Node", "n-0")
    if change == "taint":
        node["spec"]["taints"] = [{"key": "broken", "effect": "NoSchedule"}]
    elif change == "label":
        node["metadata"]["labels"]["zone"] = "b"
    elif change == "service":
        service(world, "n-0")
    world.show(node)
    if change == "deletion":
        world.take("Node", "n-0")
    world.play()

    assert reserved(world) == {"n-1"}


@pytest.mark.limit
def test_a_reservation_ends_when_the_queue_limit_is_lowered():
    world = busy()
    queue = world.queue("limited", capability={"cpu": 4})
    world.gang("large", cpu=4, queue="limited")
    world.play(2)
    assert reserved(world) == {"n-0"}

    queue["spec"]["capability"]["cpu"] = "3"
    world.show(queue)
    world.play()

    assert reserved(world) == set()


@pytest.mark.slow
def test_the_plan_obeys_anti_affinity_between_the_pods_of_the_gang():
    world = load("reservation-one-pod-a-node")
    world.play(12)
    assert reserved(world, "mpi") == {"large", "n-0"}

    world.vanish("small0-0")
    world.play(2)
    assert world.placed("small2") == 0
    world.vanish("small1-0")
    world.play(2)

    assert world.placed("mpi") == 2


def test_the_plan_obeys_topology_spread():
    world = busy(4)
    world.gang("large", pods=2, cpu=4, spread="zone")

    world.play()

    assert reserved(world) == {"n-0", "n-2"}


def test_a_gang_of_one_zone_reserves_in_the_zone_that_can_hold_it():
    world = busy(4)
    service(world, "n-1")
    term = {"topologyKey": "zone", "labelSelector": {"matchLabels": {"app": "large"}}}
    affinity = {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    world.gang("large", pods=2, cpu=4, labels={"app": "large"}, affinity=affinity)

    world.play()

    assert reserved(world) == {"n-2", "n-3"}


@pytest.mark.parametrize("event", ["restart", "reload"])
def test_the_reservation_stands_before_the_first_allocation(event):
    world = busy()
    world.gang("large", pods=2, cpu=4)
    world.play(12)
    world.finish("on-0-0")
    world.gang("small", cpu=1, phase="Inqueue")
    world.play(2)
    assert (reserved(world), world.placed("small")) == ({"n-0", "n-1"}, 0)

    if event == "restart":
        world.restart()
    else:
        world.scheduler.configure(parse(RESERVING))
    world.play()

    assert reserved(world) == {"n-0", "n-1"}
    assert world.placed("small") == 0


def test_no_reservation_is_reported_once_the_plugin_is_removed():
    world = busy()
    world.gang("large", pods=2, cpu=4)
    world.play(12)
    assert reserved(world)

    world.scheduler.configure(parse(CONF % ""))
    world.play()

    assert "reserved" not in world.scheduler.diagnoser.diagnose(world.job("large")).sentence


def test_a_gang_that_fits_after_a_restart_delays_no_other_job():
    world = busy()
    world.gang("large", cpu=1, phase="Inqueue")
    world.gang("small", pods=3, cpu=1, phase="Inqueue")

    world.play()

    assert (world.placed("large"), world.placed("small")) == (1, 3)


@pytest.mark.slow
def test_jobs_that_understate_their_run_time_do_not_starve_a_gang():
    stream = Stream(", {name: reservation}", length="1s")
    stream.world.gang("large", pods=2, cpu=4)

    stream.minutes(30)

    assert stream.world.bound("large") == 2


def test_an_overrun_costs_only_its_own_namespace_the_credit_and_only_for_a_while():
    world = cluster()
    end(world, "short")
    liar = world.running("liar", on="n-1", cpu=0, namespace="sales", annotations={ESTIMATE: "1s"})
    started = datetime.fromtimestamp(START, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    liar.pods[0]["status"] |= {"phase": "Succeeded", "startTime": started}
    for namespace in ("sales", "default"):
        world.gang("brief", cpu=1, phase="Inqueue", namespace=namespace, annotations={ESTIMATE: "1m"})
    world.gang("deadline", cpu=1, phase="Inqueue", namespace="sales", spec={"activeDeadlineSeconds": 60})

    world.session()

    assert set(world.binds()) == {"default/brief-0", "sales/deadline-0"}
    lengths = world.cache.cluster_state.lengths
    lengths.observe([], world.now + NO_CREDIT_S, world.cache.cluster_state.object_faults)
    assert lengths.declared_s(world.task("brief-0", "sales")) == 60


@pytest.mark.slow
@pytest.mark.parametrize("queue", ["default", "other"])
def test_a_more_important_gang_takes_the_budget_and_the_nodes(queue):
    world = busy(4, RESERVING.replace("{name: proportion}, ", ""))
    world.priority_class("high", 10)
    world.queue("other")
    world.gang("large", pods=3, cpu=4)
    world.play(12)
    assert len(reserved(world)) == 3

    world.gang("urgent", pods=2, cpu=4, queue=queue, priority_class="high")
    world.play(22)

    assert (reserved(world, "urgent"), reserved(world)) == ({"n-0", "n-1"}, set())
