"""drf in a hierarchy: what queues take back from each other with `reclaim`, and that it ends."""

import math
import random
from collections.abc import Mapping

import numpy as np
import pytest

from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import HIERARCHICAL
from vcsched.cache.writes.evictions import EvictionRecords
from vcsched.columns.space import CPU
from vcsched.kube.keys import HIERARCHY, HIERARCHY_WEIGHTS
from vcsched.plugins.drf.hierarchy import Hierarchy
from vcsched.plugins.drf.parts import divided
from vcsched.plugins.drf.smallest import Smallest

Path = tuple[str, ...]  # the steps below the root
Tree = Mapping[Path, float]  # the weight of the last step


def place(world: LiveWorld, queue: str, path: Path, tree: Tree) -> None:
    """A queue at the end of a path."""
    weights = [tree[tuple(path[: depth + 1])] for depth in range(len(path))]
    notes = {HIERARCHY: "/".join(("root", *path)), HIERARCHY_WEIGHTS: "/".join(map(str, (1, *weights)))}
    world.queue(queue, annotations=notes)


def submit(world: LiveWorld, queue: str, pods: int, run: int = 0) -> None:
    """Single pods of one CPU; so many run already."""
    for number in range(pods):
        on, phase = ("n-0", "Running") if number < run else ((), None)
        world.gang(f"{queue}-{number}", queue=queue, cpu=1, on=on, phase=phase)


def running(world: LiveWorld, queue: str) -> int:
    """How many of them have a node."""
    return sum(world.placed(job.name) for job in world.cache.cluster_state.jobs.values() if job.queue_name == queue)


def grown(rng: random.Random) -> tuple[Tree, list[Path]]:
    """A random tree, and the ends of its branches."""
    tree: dict[Path, float] = {}
    ends, growing = [], [()]
    while growing:
        path: Path = growing.pop()
        if path and (len(path) == 3 or rng.random() < 0.4):
            ends.append(path)
            continue
        for number in range(rng.randint(2, 4) if not path else rng.randint(1, 4)):
            below = (*path, f"{number}")
            tree[below] = rng.randint(1, 4)
            growing.append(below)
    return tree, ends


def fair(total: float, at: Path, tree: Tree, asked: Mapping[Path, float]) -> dict[Path, float]:
    """What is due to a node and to all below it: who wants less than his part gets that, the rest is divided again."""
    wants = {
        path: sum(amount for end, amount in asked.items() if end[: len(path)] == path)
        for path in tree
        if path[:-1] == at
    }
    due, left, open_ones = {at: total}, total, set(wants)
    while open_ones:
        each = left / sum(tree[path] for path in open_ones)
        modest = {path for path in open_ones if wants[path] <= each * tree[path]}
        parts = {path: wants[path] for path in modest} or {path: each * tree[path] for path in open_ones}
        for path, part in parts.items():
            due |= fair(part, path, tree, asked)
        left -= sum(parts.values())
        open_ones -= set(parts)
    return due


# ---------------------------------------------------------------- scenes


def users(count: int) -> LiveWorld:
    """16 CPUs, half of them due to the department `big`, half to all users together."""
    world = LiveWorld(HIERARCHICAL)
    world.nodes(1, cpu=16)
    names = [("users", f"u{number}") for number in range(count)]
    tree = {("big",): 1.0, ("users",): 1.0} | dict.fromkeys(names, 1.0)
    for path in [("big",), *names]:
        place(world, path[-1], path, tree)
    return world


@pytest.mark.slow
def test_users_who_are_due_less_than_a_pod_each_take_back_what_is_due_to_all() -> None:
    world = users(20)
    submit(world, "big", 16, run=16)
    for number in range(20):
        submit(world, f"u{number}", 1)

    world.play_until_quiet()

    assert running(world, "big") == 8
    assert len(world.victims()) == 8


@pytest.mark.slow
def test_and_lose_what_is_beyond_but_never_to_each_other() -> None:
    world = users(20)
    for number in range(20):
        submit(world, f"u{number}", 1, run=int(number < 16))
    world.play(3)
    assert world.victims() == []

    submit(world, "big", 16)
    world.play_until_quiet()

    assert running(world, "big") == 8
    assert len(world.victims()) == 8


def test_the_most_important_jobs_fill_the_part_of_a_queue_and_stay() -> None:
    """It would cost fewer pods to take the single one, which then would push out the gang."""
    world = LiveWorld(HIERARCHICAL)
    world.nodes(1, cpu=4)
    world.priority_class("high", 100)
    for queue in ("rich", "poor"):
        place(world, queue, (queue,), {(queue,): 1.0})
    world.gang("gang", pods=3, queue="rich", cpu=1, on=["n-0"] * 3, phase="Running")
    world.gang("important", queue="rich", cpu=1, on="n-0", phase="Running", priority_class="high")
    submit(world, "poor", 1)

    world.play_until_quiet()

    assert sorted(world.victims()) == ["gang-0", "gang-1", "gang-2"]


# ---------------------------------------------------------------- laws


@pytest.mark.parametrize("seed", range(50))
def test_each_resource_is_divided_by_weight_from_the_root_down(seed: int) -> None:
    rng = random.Random(seed)
    tree, ends = grown(rng)
    world = LiveWorld(HIERARCHICAL)
    for number, path in enumerate(ends):
        place(world, f"q{number}", path, tree)
    ssn = world.open()
    queues = [ssn.queues[f"q{number}"] for number in range(len(ends))]
    hierarchy = Hierarchy(queues)
    asked = np.array([[rng.choice([0, 1, 2, 5, 30]) for _ in ends] for _ in range(2)], dtype=np.float64)
    total = np.array([10.0, 70.0])

    due = divided(total, hierarchy, np.array([hierarchy.node_of(queue) for queue in queues]), asked)

    for amount, wanted, found in zip(total, asked, due, strict=True):
        expected = fair(amount, (), tree, dict(zip(ends, wanted, strict=True)))
        assert found == pytest.approx([min(expected[end], want) for end, want in zip(ends, wanted, strict=True)])


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(20))
def test_every_branch_gets_its_part_and_then_nobody_goes(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """One queue holds all when the others come. No pause helps: the rule itself comes to an end."""
    monkeypatch.setattr(EvictionRecords, "reclaim_pause", lambda *_: None)
    rng = random.Random(seed)
    tree, ends = grown(rng)
    world = LiveWorld(HIERARCHICAL, leave_after=rng.randint(0, 2), made_after=rng.randint(0, 1))
    cpus = rng.randint(4, 16)
    world.nodes(1, cpu=cpus)
    asked = {end: rng.choice([0, 1, 2, cpus]) for end in ends} | {ends[0]: cpus}
    for number, (end, pods) in enumerate(asked.items()):
        place(world, f"q{number}", end, tree)
        submit(world, f"q{number}", pods, run=pods if number == 0 else 0)

    world.play_until_quiet()

    held = {end: running(world, f"q{number}") for number, end in enumerate(asked)}
    assert sum(held.values()) == cpus
    assert len(world.victims()) <= cpus
    for path, due in fair(cpus, (), tree, asked).items():
        assert sum(pods for end, pods in held.items() if end[: len(path)] == path) >= math.floor(due + 1e-6)


@pytest.mark.parametrize("seed", range(3))
def test_the_smallest_job_of_each_queue_is_known_as_jobs_come_and_go(seed: int) -> None:
    rng, world, smallest = random.Random(seed), LiveWorld(HIERARCHICAL), Smallest()
    starts: dict[str, tuple[str, int]] = {}
    for queue in "ab":
        world.queue(queue)
    for _ in range(15):
        for name in rng.choices("uvwx", k=rng.randint(0, 8)):
            if starts.pop(name, None):
                for obj in [*world.of("Pod"), *world.of("PodGroup")]:
                    if obj["metadata"]["name"].startswith(name):
                        world.delete(obj)
            else:
                queue, cpu, least = rng.choice("ab"), rng.randint(1, 9), rng.randint(1, 2)
                world.gang(name, pods=2, min_member=least, cpu=cpu, queue=queue)
                starts[name] = queue, 1000 * cpu * least
            world.sync()
        ssn = world.open()
        smallest.begin(ssn)
        for queue in "ab":
            expected = min((cpu for home, cpu in starts.values() if home == queue), default=math.inf)
            assert smallest.of(ssn, CPU)[ssn.queues[queue].row] == expected
        smallest.end(ssn)
        ssn.close()
