"""Searches that start no job share a budget, and hold up neither the session nor a job that can be helped."""

from contextlib import closing

import pytest

from tests.actions.eviction.budgeted import PREEMPT
from tests.matrix.cluster import Cluster
from tests.matrix.configuration import configuration
from tests.matrix.needs import VgpuMemory
from tests.support.harness import SessionWorld
from vcsched.actions.enqueue import Enqueue
from vcsched.actions.eviction.admission.best_case import MOST_REMOVED
from vcsched.answers.questions.podgroup import podgroup
from vcsched.framework.search_budget import SearchBudget
from vcsched.kube import keys

pytestmark = pytest.mark.slow

HOPELESS = 12


@pytest.fixture
def world():
    """Gangs that each need one node more than evictions can free, and a budget that one of their searches uses up."""
    world = SessionWorld(PREEMPT)
    world.priority_class("high", 100)
    world.nodes(4, cpu=4)
    for number in range(4):
        world.running(f"busy{number}", on=f"n-{number}", cpu=4, priority_class="" if number else "high")
    for number in range(HOPELESS):
        urgent(world, f"hopeless{number}", pods=4, cpu=f"{3000 + number}m")
    world.scheduler.search_budget = SearchBudget(1)
    return world


def urgent(world, name, **options):
    world.gang(name, priority_class="high", min_resources=None, **options)


def steps_of_session(world):
    """Run a session after an event, so that no earlier failure stands, and return its tentative changes."""
    world.pod(f"event{len(world)}", scheduler="other", node="n-0")
    world.sync()
    log = world.cache.cluster_state.room_log
    before = log.position
    world.session()
    return log.position - before


def test_hopeless_searches_are_spread_over_sessions(world):
    spread = [steps_of_session(world) for _ in range(2 * HOPELESS)]
    world.scheduler.search_budget = SearchBudget()

    assert 0 < max(spread) <= 2 * steps_of_session(world) / HOPELESS  # a new search and a repeated one
    assert not world.evicted()


def test_a_job_behind_hopeless_ones_gets_its_turn(world):
    urgent(world, "last", pods=3, cpu=4)

    for _ in range(HOPELESS + 1):
        steps_of_session(world)

    assert len(world.evicted()) == 3


def test_a_new_job_does_not_wait_for_those_that_have_failed_before(world):
    for _ in range(HOPELESS + 2):
        steps_of_session(world)

    urgent(world, "new", pods=3, cpu=4)
    world.session()

    assert len(world.evicted()) == 3


def test_a_failed_search_is_repeated_although_new_ones_keep_exceeding_the_budget():
    budget, turns = SearchBudget(1), []
    for session in range(6):
        budget.begin(0.0)
        for search in ("old", (session, 1), (session, 2)):
            if budget.allows(search):
                budget.failed(search, 1)
                turns.append(search)

    assert turns.count("old") == 6


def test_a_costly_search_is_not_repeated_after_every_change_but_within_half_a_minute():
    world = SessionWorld(PREEMPT)
    world.priority_class("high", 100)
    world.nodes(150, cpu=1)
    for number in range(150):
        world.running(f"busy{number}", on=f"n-{number}", cpu=1)
    urgent(world, "large", pods=151, cpu=1)
    assert steps_of_session(world) > 0
    assert steps_of_session(world) == 0

    world.node("added", cpu=1)
    world.now += 30
    world.session()

    assert len(world.evicted()) == 150


def test_a_search_through_domains_continues_in_the_next_session():
    cluster = Cluster(configuration(evicts="preempt"))
    for rack in "abcd":
        cluster.node(rack, cpu=3, labels={"rack": rack})
        cluster.gang(f"low-{rack}", cpu=2, priority_class="low", node_selector={"rack": rack})
    for rack in "abc":  # amounts do not show that these racks are of no use
        cluster.gang(f"port-{rack}", cpu=1, priority_class="high", node_selector={"rack": rack}, ports=[80])
    cluster.step(times=3)
    cluster.scheduler.search_budget = SearchBudget(1)
    urgent(cluster, "train", cpu=2, ports=[80], group_annotations={keys.TOPOLOGY_REQUIRED: "rack"})

    cluster.step(0, times=3)  # without time, the budget does not grow
    assert not cluster.victims
    cluster.step(0, times=2)
    assert [victim.node for victim in cluster.victims] == ["d"]
    cluster.settle()

    assert cluster.nodes_of("train") == ["d"]


def test_reservation_plans_beyond_the_budget_are_made_in_the_next_sessions():
    cluster = Cluster(configuration())
    cluster.nodes(12, cpu=1)
    for number in range(12):
        cluster.gang(f"busy{number}", cpu=1)
    cluster.step(times=2)
    for team in "abc":
        cluster.queue(team)
        cluster.gang(team, pods=2, cpu=1, queue=team, min_resources=None)
    cluster.step()
    cluster.scheduler.search_budget = SearchBudget(1)

    reserved = []
    for seconds in (3600, 0, 0):
        cluster.step(seconds)
        reserved.append(sum(cluster.job(team).reserved is not None for team in "abc"))

    assert reserved == [1, 2, 3]


def test_pods_of_other_pools_are_not_tried_as_victims_for_a_shared_gpu():
    def steps_beside(others):
        cluster = Cluster(configuration(plugins=VgpuMemory.plugins, evicts="gangpreempt"))
        for number in range(others):
            cluster.node(f"cpu{number}", cpu=1, labels={"pool": "cpu"})
            cluster.gang(f"batch{number}", cpu=1, priority_class="low", node_selector={"pool": "cpu"})
        cluster.vgpus(cluster.node("shared", cpu=8, labels={"pool": "gpu"}), 2, memory=16_000)
        card = {"requests": {keys.VGPU_NUMBER: 1, keys.VGPU_MEMORY: 10_000}, "node_selector": {"pool": "gpu"}}
        cluster.gang("notebooks", pods=2, min_member=1, priority_class="low", min_resources=None, **card)
        cluster.step(times=3)
        urgent(cluster, "new", **card)
        cluster.settle()
        assert cluster.nodes_of("new") == ["shared"]
        return cluster.scheduler.search_budget.other_steps

    assert steps_beside(20) == steps_beside(1)


def test_pods_that_wait_for_terminating_ones_do_not_make_failed_searches_repeat(world):
    world.scheduler.search_budget = SearchBudget()
    world.node("small", cpu=2)
    world.pod("leaving", node="small", cpu=1)["metadata"]["deletionTimestamp"] = "2027-01-15T08:00:30Z"
    world.gang("elastic", pods=2, min_member=1, cpu=1)
    world.session(3)
    log = world.cache.cluster_state.room_log
    before = log.position

    world.session()

    assert 0 < log.position - before < HOPELESS


def test_a_slow_session_does_not_enlarge_the_budget_of_the_next():
    budget = SearchBudget(1)
    budget.begin(0.0)
    budget.end(30.0)
    budget.begin(30.0)
    budget.failed("first", 1)

    assert not budget.allows("second")


def full_racks(evicts):
    """Queue a fills two racks of four nodes, and the queues b and c deserve most of them."""
    cluster = Cluster(configuration(evicts=evicts, reclaims_gangs=True, arguments={"patience": "0s"}))
    cluster.nodes(8, cpu=4, labels={"rack": list("xxxxyyyy")})
    for team, weight in ("a", 1), ("b", 2), ("c", 1):
        cluster.queue(team, weight=weight)
    for number in range(8):
        cluster.gang(f"busy{number}", cpu=4, queue="a")
    cluster.settle()
    return cluster


def apart(name, key):
    """Return the options of a gang whose pods avoid each other's domains."""
    term = {"labelSelector": {"matchLabels": {"gang": name}}, "topologyKey": key}
    affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    return {"labels": {"gang": name}, "affinity": affinity}


def submit_hopeless(cluster, **options):
    """Only a dry run shows that they need more racks than there are."""
    for number in range(HOPELESS):
        cluster.gang(name := f"h{number}", pods=5, cpu=2, queue="b", **apart(name, "rack"), **options)


@pytest.mark.parametrize("phase", ["Pending", "Inqueue"])
@pytest.mark.parametrize("options", [{"ports": [80]}, apart("wide", keys.HOSTNAME)], ids=["port", "anti-affinity"])
@pytest.mark.parametrize("pods", [4, 5])
def test_a_gang_of_one_pod_per_node_gets_dry_runs_only_if_a_rack_has_enough_nodes(pods, options, phase):
    cluster, rack = full_racks("gangpreempt"), {keys.TOPOLOGY_REQUIRED: "rack"}
    log = cluster.cache.cluster_state.room_log
    before = log.position
    cluster.gang(
        "wide", pods=pods, cpu=2, queue="a", priority_class="high", group_annotations=rack, phase=phase, **options
    )

    cluster.settle()

    assert (len(cluster.nodes_of("wide")), log.position > before) == ((4, True) if pods == 4 else (0, False))


@pytest.mark.parametrize("evicts", ["reclaim", "gangreclaim"])
@pytest.mark.parametrize("options", [{}, {"phase": "Inqueue"}], ids=["unadmitted", "admitted"])
def test_a_burst_of_hopeless_gangs_does_not_hold_up_another_queue(evicts, options):
    cluster = full_racks(evicts)
    cluster.scheduler.search_budget = SearchBudget(1)
    submit_hopeless(cluster, **options)
    cluster.gang("owner", pods=2, cpu=4, queue="c")

    cluster.step(0, times=3)

    assert len(cluster.victims) == 2
    last = podgroup(cluster.cache, cluster.scheduler, {"key": "default/h9"})
    assert last.why.sentence.endswith("its search for victims waits behind those of other jobs")
    cluster.settle()
    assert len(cluster.nodes_of("owner")) == 2


@pytest.mark.parametrize("evicts", ["reclaim", "gangreclaim"])
def test_admitted_gangs_that_can_never_start_do_not_keep_their_queue_from_reclaiming(evicts):
    cluster = full_racks(evicts)
    submit_hopeless(cluster, phase="Inqueue")
    cluster.gang("owner", pods=2, cpu=4, queue="b")

    cluster.step(5, times=12)

    assert len(cluster.nodes_of("owner")) == 2


def test_an_admitted_gang_that_can_never_start_does_not_keep_the_next_from_preempting():
    cluster = Cluster(configuration(evicts="gangpreempt"))
    cluster.nodes(2, cpu=4)
    cluster.gang("busy", pods=2, min_member=1, cpu=4, priority_class="low")
    cluster.settle()
    cluster.gang("never", cpu=8, priority_class="high", phase="Inqueue")
    cluster.gang("next", cpu=4, priority_class="high")

    cluster.step(5, times=12)

    assert len(cluster.nodes_of("next")) == 1


@pytest.mark.parametrize(("victims", "phase"), [(10, "Pending"), (MOST_REMOVED + 1, "Inqueue")])
def test_admission_leaves_a_gang_with_very_many_possible_victims_to_the_eviction_actions(victims, phase):
    world = SessionWorld(PREEMPT.replace("{name: predicates}", "{name: predicates}, {name: overcommit}"))
    world.priority_class("high", 100)
    world.node("only", cpu=victims, pods=2 * victims, labels={"rack": "x"})
    world.running("busy", on="only", pods=victims, cpu=1)
    world.gang("hopeless", pods=2, cpu=victims // 2, priority_class="high", **apart("hopeless", "rack"))

    with closing(world.open()) as ssn:
        Enqueue().execute(ssn)

    assert world.job("hopeless").phase == phase
