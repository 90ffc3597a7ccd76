"""`reclaimable: false` on a parent protects the queues below it from other queues, but not from each other."""

import pytest

from tests.support.answers.explaining import ask
from tests.support.harness import SessionWorld
from tests.support.plugins.reserving import START
from vcsched.model.waiting import messages

CONF = """
actions: "enqueue, allocate, {action}, backfill"
tiers:
- plugins: [{{name: priority}}, {{name: gang, enableReclaimable: false}}, {{name: conformance}}]
- plugins: [{{name: overcommit, arguments: {{overcommit-factor: 1.0}}}}, {{name: predicates}}, {shares}]
compatibility: {{profile: {profile}}}
"""
TREE = "{name: capacity, enableHierarchy: true}"
every_action = pytest.mark.parametrize("action", ["reclaim", "gangreclaim"])
every_profile = pytest.mark.parametrize("profile", ["default", "reference"])


def lab(action="reclaim", profile="default", *, is_reclaimable=False, shares=TREE, nodes=1):
    """Nodes of 8 CPUs. Half of them belong to `outside`, and half to `lab` with its teams `vision` and `speech`."""
    world = SessionWorld(CONF.format(action=action, profile=profile, shares=shares))
    world.nodes(nodes, cpu=8)
    world.queue("root", reclaimable=False)
    world.queue("outside", parent="root", deserved={"cpu": 4 * nodes})
    world.queue("lab", parent="root", deserved={"cpu": 4 * nodes}, reclaimable=is_reclaimable)
    for team in "vision", "speech":
        world.queue(team, parent="lab", deserved={"cpu": 2 * nodes})
    return world


def fill(world, queue, node=0):
    name = list(world.of("Node"))[node]["metadata"]["name"]
    for number in range(8):
        world.running(f"{queue}-{node}-{number}", queue=queue, cpu=1, on=name)


@every_action
@every_profile
@pytest.mark.parametrize(
    ("is_reclaimable", "borrower", "queue", "evictions"),
    [
        (True, "vision", "outside", 1),
        (False, "vision", "speech", 1),
        (False, "vision", "outside", 0),
        (False, "outside", "vision", 1),
    ],
)
def test_only_a_sibling_reclaims_below_a_parent_that_is_not_reclaimable(
    action, profile, is_reclaimable, borrower, queue, evictions
):
    world = lab(action, profile, is_reclaimable=is_reclaimable)
    fill(world, borrower)
    world.gang("owner", queue=queue, cpu=1, phase="Inqueue")

    world.session(3)

    assert len(world.evicted()) == evictions


@every_action
@every_profile
def test_a_sibling_reclaims_in_the_session_in_which_an_equal_job_from_outside_has_failed(action, profile):
    world = lab(action, profile)
    world.get("Queue", "outside")["spec"]["priority"] = 9
    fill(world, "vision")
    for queue in "outside", "speech":
        world.gang(queue, queue=queue, cpu=1, phase="Inqueue")

    world.session()

    assert len(world.evicted()) == 1
    assert [pod for pod, status in world.marks().items() if status.nominated] == ["default/speech-0"]


@pytest.mark.parametrize(("closed", "evictions"), [("lab", 1), ("vision", 0)])
def test_only_the_parents_below_the_common_ancestor_count(closed, evictions):
    world = lab(is_reclaimable=True)
    world.get("Queue", closed)["spec"]["reclaimable"] = False
    world.queue("video", parent="vision", deserved={"cpu": 2})
    fill(world, "video")
    world.gang("owner", queue="speech", cpu=1)

    world.session(3)

    assert len(world.evicted()) == evictions


@pytest.mark.parametrize("shares", [TREE, "{name: capacity}", "{name: proportion}"])
@pytest.mark.parametrize("pods", [1, 0], ids=["with pods", "as a vcjob"])
@pytest.mark.parametrize(("queue", "phase"), [("outside", "Pending"), ("speech", "Inqueue")])
def test_a_job_is_admitted_to_a_full_cluster_only_if_it_can_reclaim(queue, phase, pods, shares):
    world = lab(shares=shares)
    fill(world, "vision")
    world.gang("owner", queue=queue, pods=pods, min_member=1, cpu=1, min_resources={"cpu": 1})

    world.session(2)

    assert world.job("owner").phase == phase


def test_explain_names_the_parent_and_the_job_reclaims_once_that_is_reclaimable():
    world = lab()
    fill(world, "vision")
    world.gang("owner", queue="outside", cpu=1, phase="Inqueue")
    world.session(2)
    assert "lab is not reclaimable" in world.why("owner")
    assert messages.NO_VICTIMS.sentence not in str(ask(world, "podgroup", "default/owner"))
    assert "below queue lab" in str(ask(world, "podgroup", "default/owner"))

    world.get("Queue", "lab")["spec"]["reclaimable"] = True
    world.upsert([world.get("Queue", "lab")])
    world.session()

    assert len(world.evicted()) == 1


@pytest.mark.slow
@every_action
def test_many_cheaper_victims_in_a_protected_subtree_do_not_hide_the_one_outside(action):
    world = lab(action, nodes=120)
    world.priority_class("high", 100)
    world.queue("guest", parent="root")
    names = [node["metadata"]["name"] for node in world.of("Node")]
    world.running("protected", queue="vision", cpu=8, on=names[:-1])
    world.running("guest", queue="guest", cpu=8, on=names[-1], priority_class="high")
    world.gang("owner", queue="outside", cpu=8)

    world.session()

    assert world.evicted() == ["default/guest-0"]


@pytest.mark.parametrize(("queue", "passes"), [("speech", 1), ("outside", 0)])
def test_only_a_sibling_starts_on_the_nodes_that_are_reserved_for_a_borrower(queue, passes):
    world = lab(shares=f"{TREE}, {{name: reservation}}", nodes=2)
    world.now = START + 660
    first, second = [node["metadata"]["name"] for node in world.of("Node")]
    world.running("long", queue="outside", cpu=1, on=[first, second])
    world.gang("large", queue="vision", pods=2, cpu=8, phase="Inqueue")
    world.session(2)
    assert len(world.job("large").reserved.nodes) == 2

    world.gang("small", queue=queue, cpu=1, phase="Inqueue")
    world.session()

    assert world.bound("small") == passes
