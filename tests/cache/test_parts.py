"""Schedulers that share a cluster by names and labels: whose pods one places, and where (spec 02 §9.2, §21.1)."""

from typing import Any

from tests.support.harness import SessionWorld
from vcsched.cache.options import CacheOptions
from vcsched.features import new_cache


def world_of(**options: Any) -> SessionWorld:
    world = SessionWorld()
    world.cache = new_cache(options=CacheOptions(**options), clock=lambda: world.now, steady=lambda: world.now)
    return world


def test_a_node_is_ours_while_one_of_the_labels_says_so() -> None:
    world = world_of(node_selector=(("pool", "ours"), ("shared", "yes")))
    ours, _, shared = world.nodes(
        3, cpu=1, labels={"pool": ["ours", "theirs", "theirs"], "shared": ["no", "no", "yes"]}
    )
    world.gang("first", pods=3, cpu=1, min_member=1)
    world.session()
    assert set(world.binds().values()) == {"n-0", "n-2"}

    ours["metadata"]["labels"]["pool"] = "theirs"
    shared["metadata"]["labels"]["shared"] = ""
    world.upsert([ours, shared])

    assert not world.cache.cluster_state.nodes_by_name


def test_pods_of_several_names_are_placed() -> None:
    world = world_of(scheduler_names=("volcano", "night"))
    world.nodes(1, cpu=10)
    for name in ("volcano", "night", "other"):
        world.scheduler_name = name
        world.pod(f"of-{name}", cpu=1)

    world.session()

    assert list(world.binds()) == ["default/of-volcano", "default/of-night"]
