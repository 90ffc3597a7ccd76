"""With the gate StorageCapacityScoring pods go where most storage is left (spec 06 §2.15)."""

import pytest

from tests.support.harness import SessionWorld
from vcsched.cache.options import CacheOptions
from vcsched.daemon.options.flags import parse_options
from vcsched.daemon.options.settings import cache_options_of, for_server, gates_of
from vcsched.features import new_cache
from vcsched.plugins.predicates.volume_score import DEFAULT, Point, score_of


def world_that_scores() -> SessionWorld:
    """Two nodes; the second has more storage left."""
    world = SessionWorld()
    world.cache = new_cache(options=CacheOptions(scores_capacity=True), clock=lambda: 0.0, steady=lambda: 0.0)
    world.nodes(2, cpu=4, labels={"host": ["x", "y"]})
    world.storage_class("counted", provisioner="counts.example.com")
    world.sync()
    driver = {"kind": "CSIDriver", "metadata": {"name": "counts.example.com"}, "spec": {"storageCapacity": True}}
    left = [
        {
            "kind": "CSIStorageCapacity",
            "metadata": {"name": host, "namespace": "default"},
            "storageClassName": "counted",
            "capacity": capacity,
            "nodeTopology": {"matchLabels": {"host": host}},
        }
        for host, capacity in (("x", "2Gi"), ("y", "9Gi"))
    ]
    world.upsert([driver, *left])
    return world


def test_a_new_volume_is_made_where_most_storage_is_left() -> None:
    world = world_that_scores()
    world.claim("data", storage_class="counted", size="1Gi")
    world.gang("web", pods=1, cpu=1, claims=["data"])

    world.session()

    assert world.task("web-0").node_name == "n-1"


def test_a_new_report_of_the_driver_counts_for_the_next_volume() -> None:
    world = world_that_scores()
    for name in ("first", "second"):
        world.claim(name, storage_class="counted", size="1Gi")
        world.gang(name, pods=1, cpu="1m", claims=[name])
        world.session()
        report = {"kind": "CSIStorageCapacity", "metadata": {"name": "a", "namespace": "default"}, "capacity": "1Gi"}
        world.upsert([report | {"storageClassName": "counted", "nodeTopology": {"matchLabels": {"host": "y"}}}])

    assert [world.task(f"{name}-0").node_name for name in ("first", "second")] == ["n-1", "n-0"]


@pytest.mark.parametrize(("version", "scores"), [("v1.36.1", False), ("v1.37.3", True)])
def test_the_score_is_on_by_default_from_kubernetes_1_37(version: str, scores: bool) -> None:
    options, _ = parse_options([])

    assert for_server(cache_options_of(options), gates_of(options, version)).scores_capacity is scores


@pytest.mark.parametrize(("asked", "there", "score"), [(0, 10, 100), (5, 10, 50), (10, 10, 0), (20, 10, 0), (1, 0, 0)])
def test_the_less_is_used_the_better(asked: int, there: int, score: int) -> None:
    assert score_of(DEFAULT, asked, there) == score


def test_the_shape_may_pack_instead() -> None:
    shape = (Point(0, 0), Point(50, 8), Point(100, 10))
    assert [score_of(shape, asked, 100) for asked in (0, 25, 50, 75, 100)] == [0, 40, 80, 90, 100]
