"""NodeShards: the nodes that a scheduler uses, its status, and two schedulers on one cluster (spec 02 §21.2)."""

import copy
import json
import random
from collections import Counter

import pytest

from tests.support.cache.node_shards import shard
from tests.support.plugins.configuring import WorldWithOptions, conf, warnings_in
from vcsched.kube.keys import BIND_INTENTS
from vcsched.kube.link import Bind, SetStatus, SwapIntents, Wrote
from vcsched.simulator.world import World

CONF = conf(["priority", "gang"], ["predicates", "nodeorder"], actions="enqueue, allocate, preempt")


def sharded(mode, *desired):
    world = WorldWithOptions(CONF, sharding_mode=mode)
    world.node("a", cpu=2)
    world.node("b", cpu=8)
    world.add(shard("volcano", desired))
    return world


def run(world):
    """A session, whose intents the API server accepts."""
    world.session()
    for message in world.writes:
        if isinstance(message, SwapIntents | SetStatus):
            world.cache.link.put(Wrote(message.no, True))
    world.cache.drain()
    world.writes += world.cache.link.take()


def status(world):
    fields = world.of_type(SetStatus)[-1].fields
    return fields["nodesInUse"], fields["nodesToAdd"], fields["nodesToRemove"]


@pytest.mark.parametrize(("mode", "expected"), [("hard", {"a": 2}), ("soft", {"a": 2, "b": 1})])
def test_the_own_shard_is_filled_first_and_left_only_in_soft_mode(mode, expected):
    world = sharded(mode, "a")
    world.gang("job", pods=3, min_member=1, cpu=1)
    run(world)
    assert Counter(world.binds().values()) == expected
    assert ("node isn't in scheduler node shard" in world.why("job")) == (mode == "hard")


def test_in_soft_mode_victims_in_the_own_shard_go_first_even_if_they_are_more():
    world = sharded("soft", "a")
    world.priority_class("high", 100)
    world.running("inside", on="a", pods=2, cpu=1, min_member=0)
    world.running("outside", on="b", cpu=8, min_member=0)
    world.gang("urgent", cpu=2, priority_class="high", phase="Inqueue")
    run(world)
    assert sorted(world.evicted()) == ["default/inside-0", "default/inside-1"]


def test_a_node_is_used_only_after_the_other_shard_has_released_it():
    world = sharded("hard", "b")
    world.add(shard("other", [], in_use=["b"]))
    world.gang("job", cpu=1)
    run(world)
    assert (world.bound("job"), status(world)) == (0, ([], ["b"], []))
    world.upsert([shard("other", [])])
    run(world)
    assert (world.bound("job"), status(world)) == (1, (["b"], [], []))


def test_a_node_is_released_only_after_the_binds_to_it_have_ended():
    world = sharded("hard", "a")
    world.gang("job", cpu=1)
    run(world)
    world.upsert([shard("volcano", [], in_use=["a"])])
    run(world)
    assert status(world) == (["a"], [], ["a"])
    world.confirm()
    run(world)
    run(world)
    assert status(world) == ([], [], [])
    assert len(world.of_type(SetStatus)) == 3


def test_a_status_that_could_not_be_written_is_written_again():
    world = sharded("hard", "a")
    world.session()
    world.reply(ok=False, status=500)
    world.session()
    world.now += 6
    world.session()
    assert len(world.of_type(SetStatus)) == 2


def test_a_missing_shard_has_no_nodes_and_is_reported_once(caplog):
    world = sharded("hard", "a")
    run(world)
    world.delete(world.get("NodeShard", "volcano"))
    world.gang("job", cpu=1)
    world.session(2)
    assert world.bound("job") == 0
    (warning,) = warnings_in(caplog)
    assert warning.startswith("NodeShard volcano: does not exist")


def test_no_pod_of_a_gang_is_bound_if_one_of_its_nodes_was_taken():
    world = sharded("soft", "a")
    world.gang("job", pods=3, cpu=1)
    world.session()
    for message in world.of_type(SwapIntents):
        world.cache.link.put(Wrote(message.no, message.name == "a", 409))
    world.cache.drain()
    assert len(world.job("job").pending) == 3
    assert not any(isinstance(message, Bind) for message in [*world.writes, *world.cache.link.take()])
    assert world.cache.binder.failed == 0


def test_the_intent_of_a_scheduler_that_has_crashed_expires():
    world = sharded("hard", "a")
    intents = {"version": 1, "serial": 1, "pods": {"some-uid": {"shard": "other", "until": world.now + 120}}}
    world.get("Node", "a")["metadata"]["annotations"] = {BIND_INTENTS: json.dumps(intents)}
    world.gang("job", cpu=1)
    run(world)
    assert "another scheduler is binding pods" in world.why("job")
    world.now += 121
    world.cache.drain()
    run(world)
    assert world.bound("job") == 1


class LaggingScheduler:
    """A scheduler whose writes and whose watches of nodes and pods each make progress only when told to."""

    def __init__(self, name, cluster):
        self.world = WorldWithOptions(CONF, scheduler_names=(name,), sharding_mode="soft", sharding_name=name)
        self.world.upsert(cluster.objects())
        self.events = {"Node": [], "Pod": []}

    def step(self, rng, cluster, everyone):
        world, what = self.world, rng.choice(["session", "write", "write", "Node", "Pod"])
        world.now += 0.05
        world.writes += world.cache.link.take()
        if what == "session":
            world.session()
        elif what != "write":
            world.upsert(self.events[what])
            self.events[what] = []
        elif due := [message for message in world.writes if isinstance(message, Bind | SwapIntents)]:
            message = rng.choice(due)
            world.writes.remove(message)
            changed = apply(message, cluster)
            for each in everyone if changed else ():
                each.events[changed["kind"]].append(copy.deepcopy(changed))
            world.cache.link.put(Wrote(message.no, bool(changed), 200 if changed else 409))
            world.cache.drain()


def apply(message, cluster):
    """What the API server does with a write. Returns the changed object, or None after a conflict."""
    if isinstance(message, Bind):
        pod = cluster.get("Pod", message.name)
        pod["spec"]["nodeName"] = message.node
        return pod
    node = cluster.get("Node", message.name)
    if node["metadata"].get("annotations", {}).get(BIND_INTENTS, "") != message.expected:
        return None
    node["metadata"]["annotations"] = {BIND_INTENTS: message.value}
    return node


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4))
def test_two_schedulers_fill_a_cluster_and_never_overfill_a_node_however_their_watches_lag(seed):
    rng, cluster = random.Random(seed), World()
    names = [node["metadata"]["name"] for node in cluster.nodes(4, cpu=2)]
    for name, nodes in (("one", names[:1]), ("two", names[1:2])):
        cluster.add(shard(name, nodes))
        for number in range(3):
            cluster.gang(f"{name}-{number}", pods=2, cpu=1, scheduler=name, min_resources=None)
    schedulers = [LaggingScheduler(name, cluster) for name in ("one", "two")]
    for _ in range(600):
        rng.choice(schedulers).step(rng, cluster, schedulers)
    assert Counter(pod["spec"].get("nodeName") for pod in cluster.of("Pod")) == {None: 4} | dict.fromkeys(names, 2)
