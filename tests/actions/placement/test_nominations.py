"""What becomes of a gang's nominations while its victims take long to terminate."""

import pytest

from tests.support.racks import AWARE, add_node, empty, gang
from vcsched.kube.link import PodStatus, Wrote
from vcsched.simulator.storage.registry import stamp_of

POD = {"cpu": 1, "memory": "1Gi"}


def nominated(action, profile="default", tier=None, more=""):
    """A gang of two has evicted the pods of n0 and n1, which take 50 minutes to terminate."""
    world = empty(f"allocate, {action}", f"{AWARE}\ncompatibility: {{profile: {profile}}}\n{more}", shares="capacity")
    for name in "n0", "n1":
        add_node(world, name, cpu="1100m")
    world.hypernode("rack", 1, nodes=["n0", "n1"])
    victims = world.running("victim", on=["n0", "n1"], priority_class="low", **POD)
    gang(world, "job", 2, tier, priority_class="high", **POD)
    assert step(world) == {"n0", "n1"}
    for pod in victims.pods:
        pod["metadata"] |= {"deletionTimestamp": stamp_of(world.now + 3000), "deletionGracePeriodSeconds": 3000}
    world.upsert(victims.pods)
    assert step(world) == {"n0", "n1"}
    return world


def step(world, seconds=1, *, clears=True):
    """Run a session, answer its writes, and return the nodes that the pods then name as nominated."""
    world.now += seconds
    before = len(world.writes)
    world.session()
    for write in world.writes[before:]:
        ok = clears or not isinstance(write, PodStatus) or write.nominated != ""
        if isinstance(write, PodStatus) and write.nominated is not None and ok:
            pod = world.get("Pod", write.name)
            pod["status"]["nominatedNodeName"] = write.nominated
            world.upsert([pod])
        if number := getattr(write, "no", 0):
            world.cache.link.put(Wrote(number, ok, 200 if ok else 500, ""))
    world.cache.drain()
    return {pod["status"].get("nominatedNodeName") or "" for pod in world.of("Pod")} - {""}


def cordon(world, *names):
    for name in names:
        world.get("Node", name).setdefault("spec", {})["unschedulable"] = True
        world.upsert([world.get("Node", name)])


@pytest.mark.slow
@pytest.mark.parametrize("lost", [["n0"], ["n1"], ["n0", "n1"]], ids="+".join)
@pytest.mark.parametrize(
    ("action", "profile", "tier"),
    [
        ("preempt", "default", None),
        ("preempt", "default", 1),
        ("preempt", "reference", None),
        ("gangpreempt", "default", None),
        ("gangpreempt", "reference", None),
        ("gangpreempt", "reference", 1),
    ],
)
def test_a_gang_that_has_lost_a_nominated_node_gives_up_all(action, profile, tier, lost):
    world = nominated(action, profile, tier)

    cordon(world, *lost)

    assert step(world) == step(world) == set()


def test_a_nomination_that_could_not_be_cleared_is_cleared_in_the_next_session():
    world = nominated("preempt")
    cordon(world, "n0")

    assert step(world, clears=False) == {"n0", "n1"}
    assert step(world) == set()


def test_a_gang_that_has_lost_a_nominated_node_keeps_the_other_if_it_can_evict_on_a_third():
    world = nominated("preempt")
    add_node(world, "n2", cpu="1100m")
    world.running("third", on="n2", priority_class="low", **POD)

    cordon(world, "n0")

    assert step(world) == step(world) == {"n1", "n2"}


@pytest.mark.parametrize(
    ("profile", "arguments", "bound"),
    [
        ("default", "", [2, 2, 2]),
        ("reference", "", [0, 0, 2]),
        ("reference", "nominationTTLSeconds: 60", [0, 2, 2]),
        ("reference", "nominationTTLSeconds: 0", [0, 0, 0]),
    ],
)
def test_a_nominated_gang_starts_on_nodes_that_become_free_first(profile, arguments, bound):
    world = nominated("gangpreempt", profile, more=f"configurations: [{{name: allocate, arguments: {{{arguments}}}}}]")
    for name in "m0", "m1":
        add_node(world, name, cpu="1100m")

    for seconds, expected in zip((1, 100, 500), bound, strict=True):
        step(world, seconds)
        assert world.bound("job") == expected
