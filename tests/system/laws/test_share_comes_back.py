"""Law: a queue gets its share back whenever some permitted set of victims would do, and takes no other set.

A set is permitted if its queue is still above its share before the last victim goes. A gang counts as one victim.
"""

import random
from collections import Counter
from itertools import combinations

import pytest

from tests.support.mixed_gpus import GPU, Mixed
from tests.system.laws.configurations import cluster, configuration, seeds_of


def fill(rng, world, nodes):
    """Fill most of the cluster with gangs and arrays of queue `a`. Return each victim as its GPUs by pod and node."""
    free, victims = dict.fromkeys(nodes, 8), []
    for number in range(3 * len(nodes)):
        gpus, places = rng.choice([1, 2, 2, 3, 4, 5, 6]), []
        for _ in range(rng.choice([1, 1, 2, 3])):
            if fitting := [node for node in nodes if free[node] >= gpus]:
                places.append(rng.choice(fitting))
                free[places[-1]] -= gpus
        if places:
            is_gang = rng.random() < 0.5
            least = len(places) if is_gang else 1
            world.running(f"a{number}", on=places, queue="a", min_member=least, cpu=1, requests={GPU: gpus})
            pods = [(f"a{number}-{index}", node, gpus) for index, node in enumerate(places)]
            victims += [pods] if is_gang else [[pod] for pod in pods]
    return free, victims


def size(victim):
    return sum(gpus for _, _, gpus in victim)


def is_permitted(victims, surplus):
    return not victims or sum(sorted(map(size, victims))[:-1]) < surplus


def slots(free, victims, gpus):
    left = Counter(free)
    for _, node, held in [pod for victim in victims for pod in victim]:
        left[node] += held
    return sum(each // gpus for each in left.values())


def check(seed):
    """Queue `b` submits a gang of exactly its share. Return whether it needed victims and could get them."""
    rng = random.Random(seed)
    nodes = [f"h100-{number}" for number in range(rng.randint(2, 3))]
    world = cluster(configuration(rng, actions=["reclaim"]), len(nodes))
    pods, gpus = rng.choice([(1, 3), (1, 4), (1, 6), (1, 8), (2, 2), (2, 4), (3, 3)])
    shares = {"a": 8 * len(nodes) - pods * gpus, "b": pods * gpus}
    for name, share in shares.items():
        world.queue(name, weight=share, deserved={GPU: share})
    free, victims = fill(rng, world, nodes)
    surplus = sum(map(size, victims)) - shares["a"]
    sets = (some for count in range(len(victims) + 1) for some in combinations(victims, count))
    is_possible = any(is_permitted(some, surplus) and slots(free, some, gpus) >= pods for some in sets)

    world.submit("b", pods=pods, gpus=gpus)

    story = f"seed {seed}: {pods} x {gpus} GPUs, surplus {surplus}, {victims}{world.history()}\n{world.conf}"
    assert world.placed("b") == (pods if is_possible else 0), story
    assert is_permitted([each for each in victims if each[0][0] in world.victims()], surplus), story
    return is_possible and slots(free, [], gpus) < pods


@pytest.mark.slow
@seeds_of(30, 2000)
def test_a_gang_of_exactly_its_share_starts_if_some_permitted_victims_make_room(seeds):
    assert sum(map(check, seeds)) > len(seeds) / 3


def test_the_largest_victim_goes_last():
    assert check(1000)  # one of 2 GPUs must go before one of 5


def test_a_gang_is_reclaimed_where_a_smaller_victim_would_use_up_the_surplus():
    world = Mixed(h100=2)
    world.queue("a", weight=3)
    world.queue("b", weight=1)
    world.running("a-gang", on=["h100-0", "h100-1"], queue="a", min_member=2, cpu=1, requests={GPU: 5})
    world.running("a-sweep", on=["h100-0", "h100-1"], queue="a", cpu=1, requests={GPU: 2})

    world.submit("b-small", gpus=4)

    assert (world.placed("b-small"), sorted(world.victims())) == (1, ["a-gang-0", "a-gang-1"])
