"""If a gang fits the free resources and no policy holds it back, it starts."""

import itertools
import random

import pytest

from tests.support.actions.playing import LiveWorld
from tests.support.situations.loading import load
from vcsched.conf.loader import BUILT_IN
from vcsched.kube.link import SelectNode
from vcsched.simulator.world import role

ZONE, HOST = "topology.kubernetes.io/zone", "kubernetes.io/hostname"


def test_a_gang_tied_to_one_zone_by_affinity_tries_the_other_zones():
    world = load("gang-of-one-zone-affinity")

    world.play(2)

    assert sorted(world.binds().values()) == ["b-0", "b-1"]


def test_a_gang_tied_to_one_zone_by_a_shared_claim_tries_the_other_zones():
    world = load("gang-of-one-zone-shared-claim")

    world.session()

    assert [write.node[0] for write in world.of_type(SelectNode)] == ["b"]


def test_the_first_choice_stands_with_the_switch():
    world = load("gang-of-one-zone-affinity", compatibility="firstChoiceStands: true")

    world.play(2)

    assert not world.binds()


def test_a_small_pod_leaves_the_only_large_node_to_the_large_one():
    world = LiveWorld(BUILT_IN)
    world.node("large", cpu=15)
    world.node("small", cpu=4)
    world.gang("job", roles={"a": role(1, cpu=2), "b": role(1, cpu=15)})

    world.play()

    assert world.binds() == {"default/job-a-0": "small", "default/job-b-0": "large"}
    assert world.why("job") == ""


def test_a_nominated_job_starts_on_a_node_that_is_free_now():
    world = load("nominated-while-a-node-is-free", leave_after=None)

    world.play()

    assert world.binds() == {"default/urgent-0": "n-1"}


def fits(free: list[int], zones: list[str], sizes: list[int], rule: str) -> bool:
    """Whether any assignment of the pods to the nodes obeys the resources and the rule."""
    for nodes in itertools.product(range(len(free)), repeat=len(sizes)):
        if rule == "one zone" and len({zones[node] for node in nodes}) > 1:
            continue
        if rule == "apart" and len(set(nodes)) < len(nodes):
            continue
        if all(sum(s for s, n in zip(sizes, nodes, strict=True) if n == node) <= free[node] for node in set(nodes)):
            return True
    return False


@pytest.mark.slow
@pytest.mark.parametrize("rule", ["none", "one zone", "apart"])
def test_a_gang_starts_exactly_if_an_exhaustive_search_places_it(rule):
    outcomes = set()
    for seed in range(60):
        rng, world = random.Random(seed), LiveWorld(BUILT_IN)
        free, zones = [rng.randint(2, 9) for _ in range(4)], [rng.choice("ab") for _ in range(4)]
        sizes = [rng.randint(1, 7) for _ in range(rng.randint(2, 4))]
        world.node("control-plane", cpu=64, taints=["node-role.kubernetes.io/control-plane:NoSchedule"])
        world.node("cordoned", cpu=64, unschedulable=True)
        for number, (cpu, zone) in enumerate(zip(free, zones, strict=True)):
            world.node(f"n-{number}", cpu=cpu + 1, labels={ZONE: zone})
            world.running(f"daemon{number}", on=f"n-{number}", cpu=1)
        kind, key = {"none": ("", ""), "one zone": ("podAffinity", ZONE), "apart": ("podAntiAffinity", HOST)}[rule]
        term = {"labelSelector": {"matchLabels": {"app": "job"}}, "topologyKey": key}
        options = {"affinity": {kind: {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}} if kind else {}
        roles = {f"r{number}": role(1, cpu=cpu) for number, cpu in enumerate(sizes)}
        world.gang("job", roles=roles, labels={"app": "job"}, **options)

        world.play()

        expected = len(sizes) if fits(free, zones, sizes, rule) else 0
        assert world.bound("job") == expected, f"seed {seed}: pods {sizes} on {free} in {zones}"
        outcomes.add(bool(expected))
    assert outcomes == {True, False}
