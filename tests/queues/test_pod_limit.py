"""`pods` in a capability limits how many pods of a queue run."""

import pytest

from tests.support.mixed_gpus import CONF, TREE, Mixed

PLUGINS = pytest.mark.parametrize("plugin", ["proportion", "capacity"])
REQUESTS = pytest.mark.parametrize("requests", [{"gpus": 1}, {"gpus": 0, "cpu": None}], ids=["gpu", "none"])


@pytest.mark.limit
@PLUGINS
@REQUESTS
def test_the_next_pod_starts_when_one_ends(plugin, requests):
    world = Mixed(plugin, h100=1).teams(capability={"pods": 2})
    world.submit("a", pods=5, min_member=1, **requests)
    assert world.placed("a") == 2
    assert "queue a may use pods 2 (2 taken)" in world.why("a")

    world.delete(world.get("Pod", "a-0"))
    world.wait()

    assert world.pods_by_type("a").total() == 2


@pytest.mark.limit
@REQUESTS
def test_a_gang_above_the_limit_starts_no_pod(requests):
    world = Mixed(h100=1).teams(capability={"pods": 2})

    world.submit("a", pods=3, **requests)

    assert world.placed("a") == 0
    assert "needs 3" in world.why("a")


@pytest.mark.limit
@PLUGINS
def test_an_important_gang_preempts_within_the_limit(plugin):
    world = Mixed(plugin, h100=1).teams(capability={"pods": 3})
    world.submit("a", jobs=3, gpus=1)

    world.submit("a-urgent", pods=2, gpus=1, priority_class="high")

    assert (world.placed("a-urgent"), len(world.victims())) == (2, 2)


@pytest.mark.limit(parent=False)
def test_a_queue_at_its_limit_reclaims_nothing():
    world = Mixed(h100=4).teams("a").teams("b", capability={"pods": 1})
    world.submit("a", jobs=4)

    world.submit("b", jobs=2)

    assert len(world.victims()) == 1


def test_the_limit_of_a_parent_counts_the_pods_of_all_its_children():
    world = Mixed(TREE, h100=1).teams("p", capability={"pods": 3}).teams(parent="p")
    world.submit("a", pods=2, gpus=1)

    world.submit("b", jobs=2, gpus=1)

    assert world.placed("b0") == 1
    assert "queue p (above b) may use pods 3 (3 taken)" in world.why("b1")


@pytest.mark.limit(parent=False)
@pytest.mark.slow
@pytest.mark.parametrize(("minimum", "placed"), [(1, [7, 7, 2]), (16, [8, 8, 0])])
def test_pods_beyond_the_limit_take_no_share_from_other_queues(minimum, placed):
    world = Mixed(h100=2).teams().teams("c", weight=2, capability={"pods": 2})
    world.submit("c", pods=16, min_member=minimum, gpus=1, min_resources=None)

    for name in "ab":
        world.submit(name, pods=16, min_member=1, gpus=1)

    assert [world.placed(name) for name in "abc"] == placed


@pytest.mark.limit(parent=False)
def test_a_large_pod_reclaims_although_many_small_ones_wait_beyond_the_limit():
    world = Mixed(h100=2).teams("a").teams("b", capability={"pods": 1})
    world.submit("a", jobs=2)

    world.add_job("b-large", priority_class="high")
    world.submit("b-small", pods=10, min_member=1, gpus=1)

    assert world.placed("b-large") == 1


@pytest.mark.limit(parent=False)
@pytest.mark.slow
def test_a_queue_reclaims_more_once_its_limit_is_raised():
    world = Mixed(h100=1).teams("a").teams("b", capability={"pods": 1})
    for name in "ab":
        world.submit(name, pods=8, min_member=1, gpus=1)

    world.get("Queue", "b")["spec"]["capability"]["pods"] = "3"
    world.show(world.get("Queue", "b"))
    world.wait()

    assert world.placed("b") == 3


@pytest.mark.limit
@pytest.mark.parametrize("are_limits", ["false", "true"])
def test_a_large_pod_preempts_a_small_one_at_the_limit(are_limits, monkeypatch):
    monkeypatch.setattr("tests.support.mixed_gpus.CONF", f"{CONF}compatibility:\n  sharesAreLimits: {are_limits}")
    world = Mixed(h100=2).teams(capability={"pods": 1})
    world.submit("a", gpus=1)

    world.submit("a-urgent", priority_class="high")

    assert world.placed("a-urgent") == 1
