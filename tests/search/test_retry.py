"""Blocked jobs are retried when a search can succeed, and only then: on any node set, with any job filters."""

import random

import numpy as np
import pytest

from tests.support.plugins.asking import world_with
from vcsched.framework.api import ALL_NODES, Arguments, Fit, NodeSet, Plugin, RetryHint, Session


class Pools(Plugin):
    """A job filter: the jobs of a queue may use the nodes whose label names that queue, or `any`."""

    def __init__(self, label, keyword):
        super().__init__(Arguments())
        self.label, self.keyword = label, keyword

    def open(self, ssn):
        self.ssn = ssn
        hint = {self.keyword: self.hint} if self.keyword else {}
        ssn.predicate.add(self, self.filter, reads="job", version=self.version, **hint)

    def allows(self, queue, node):
        return node.obj.metadata.labels.get(self.label, "any") in ("any", queue)

    def filter(self, task, node):
        return None if self.allows(task.job.queue_name, node) else Fit.unschedulable(f"node(s) of another {self.label}")

    def version(self, ask):
        return ask.queue.name, self.ssn.cluster.node_log.position

    def hint(self, ask, openings):
        queue = ask.queue.name

        def measure():
            return openings.room_in(NodeSet(n.row for n in self.ssn.nodes.values() if self.allows(queue, n)))

        return RetryHint(measure, 1, queue)


class Tries(Plugin):
    """Lists the jobs that are tried."""

    def __init__(self):
        super().__init__(Arguments())
        self.jobs = set()

    def open(self, ssn):
        ssn.pre_predicate.add(self, lambda task: self.jobs.add(task.job.name))


def world_of(*filters):
    """Return a world with the queues a and b, and a function that runs a session and returns who was tried."""
    world = world_with("gang", "predicates")
    world.queue("a")
    world.queue("b")
    plugins, tries = world.scheduler.plugins, Tries()
    for number, plugin in enumerate([*filters, tries]):
        plugins.append((plugins[-1][0]._replace(plugin=f"custom-{number}"), plugin))

    def tried():
        tries.jobs.clear()
        world.session()
        return set(tries.jobs)

    return world, tried


def restrict(monkeypatch, prefix):
    """Let placements use only the nodes whose names have this prefix."""

    def nodes_of(ssn, hypernode):
        return NodeSet(node.row for node in ssn.nodes.values() if node.name.startswith(prefix))

    monkeypatch.setattr(Session, "nodes_of", nodes_of)


def test_node_sets_with_the_same_rows_are_one_key():
    some = NodeSet([5, 1, 5])

    assert {some: "found"}[NodeSet(np.array([1, 5]))] == "found"
    assert len({some, NodeSet([1]), NodeSet([]), ALL_NODES}) == 4
    assert [row for row in range(9) if row in some] == some.among(np.arange(9)).tolist() == [1, 5]
    assert 900 in ALL_NODES
    assert 0 not in NodeSet([])
    with pytest.raises(ValueError, match="row -1"):
        NodeSet([-1])


@pytest.mark.inside
def test_resources_freed_outside_of_a_node_set_retry_nobody(monkeypatch):
    restrict(monkeypatch, "in")
    world, tried = world_of()
    for name in ("in", "out"):
        world.node(name, cpu=2)
    inside, outside = (world.running(f"on-{name}", on=name, cpu=2) for name in ("in", "out"))
    world.gang("waits", pods=2, cpu=1)
    assert tried() == {"waits"}

    world.delete(outside.pods[0])
    assert tried() == set()

    world.delete(inside.pods[0])
    world.session()
    assert set(world.binds().values()) == {"in"}


@pytest.mark.parametrize("keywords", [("hint", "hint"), ("hint", None), (None, None)])
def test_a_job_is_not_retried_while_no_node_has_free_resources(keywords):
    world, tried = world_of(*map(Pools, ("pool", "rack"), keywords, strict=False))
    world.node("n", cpu=2)
    runs = world.running("runs", on="n", cpu=2)
    world.gang("waits", cpu=1, queue="a")
    assert tried() == {"waits"}

    world.gang("other", cpu=4, queue="b")
    assert tried() == {"other"}

    world.delete(runs.pods[0])
    assert tried() == {"waits"}
    assert world.bound("waits") == 1


@pytest.mark.parametrize(("keyword", "retried"), [("hint", set()), (None, {"waits"})])
def test_only_without_a_hint_a_refused_job_is_retried_after_any_change(keyword, retried):
    world, tried = world_of(Pools("pool", keyword))
    world.node("n", cpu=2, labels={"pool": "b"})
    world.gang("waits", cpu=1, queue="a")
    assert tried() == {"waits"}
    world.session(2)
    assert tried() == set()

    world.gang("other", cpu=4, queue="b")
    assert tried() - {"other"} == retried


def test_filters_whose_hints_allow_different_nodes_do_not_retry_a_job_in_every_session():
    world, tried = world_of(Pools("pool", "hint"), Pools("rack", "hint"))
    world.node("n1", cpu=1, labels={"pool": "a", "rack": "b"})
    world.node("n2", cpu=1, labels={"pool": "b", "rack": "a"})
    world.gang("waits", cpu=1, queue="a")
    world.session(3)

    assert tried() == set()
    assert not world.binds()


def test_a_job_is_not_told_what_a_filter_without_a_hint_said_of_another():
    world, _ = world_of(Pools("pool", None), Pools("rack", None))
    world.node("n", cpu=2, labels={"pool": "b", "rack": "a"})
    world.gang("first", cpu=1, queue="a")
    world.gang("second", cpu=1, queue="b")
    world.session()

    assert "another pool" in world.why("first")
    assert "another rack" in world.why("second")


class SharedPools(Pools):
    """All queues but `a` may use the same nodes. It lists the queues for which it has examined the full node."""

    def open(self, ssn):
        super().open(ssn)
        self.examined = set()

    def filter(self, task, node):
        if node.name == "full":
            self.examined.add(task.job.queue_name)
        return super().filter(task, node)

    def hint(self, ask, openings):
        hint = super().hint(ask, openings)
        return RetryHint(hint.measure, hint.needed, hint.name, alike=ask.queue.name == "a")


def test_queues_that_a_filter_treats_alike_share_a_reason_but_no_condition():
    world, _ = world_of(pools := SharedPools("pool", "hint"))
    world.node("free", cpu=1, labels={"pool": "a"})
    world.node("full", cpu=1, labels={"pool": "a"})
    world.running("runs", on="full", cpu=1)
    for queue in "cdef":
        world.queue(queue)
        world.gang(f"of-{queue}", cpu=1, queue=queue)
    world.session()
    assert all("another pool" in world.why(f"of-{queue}") for queue in "cdef")
    assert len(pools.examined) <= 2  # the first search has no bound yet

    world.node("new", cpu=1, labels={"pool": "f"})
    world.session()

    assert world.bound("of-f") == 1


def play(seed, keywords, *, retry_all):
    """Let gangs come and go and nodes change at random. Return the binds after each session."""
    chance = random.Random(seed)
    world, _ = world_of(*map(Pools, ("pool", "rack"), keywords, strict=False))

    def labels():
        return {key: chance.choice(["a", "b", "any", "any"]) for key in ("pool", "rack")}

    nodes = [world.node(f"{('in', 'out')[n % 3 == 2]}{n}", cpu=4, labels=labels()) for n in range(6)]
    gangs, history = {}, []
    for step in range(14):
        for name in (f"x{step}", f"y{step}")[: chance.randint(0, 2)]:
            gangs[name] = world.gang(
                name, pods=chance.randint(1, 3), cpu=chance.randint(1, 3), queue=chance.choice("ab")
            )
        world.sync()
        for name in [name for name in gangs if world.bound(name) and chance.random() < 0.2]:
            gang = gangs.pop(name)
            for obj in (*gang.pods, gang.group):
                world.delete(obj)
        if chance.random() < 0.2:
            node = chance.choice(nodes)
            node["metadata"]["labels"] |= labels()
            world.upsert([node])
        for job in world.cache.cluster_state.jobs.values() if retry_all else ():
            world.scheduler.blocked_jobs.lift(job)
        world.session()
        history.append(world.binds())
    return history


@pytest.mark.slow
@pytest.mark.parametrize("in_set", [False, pytest.param(True, marks=pytest.mark.inside)])
@pytest.mark.parametrize("keywords", [(), ("hint",), (None,), ("hint", "hint"), ("hint", None)], ids=str)
def test_skipping_blocked_jobs_changes_no_decision(keywords, in_set, monkeypatch):
    if in_set:
        restrict(monkeypatch, "in")
    for seed in range(4):
        skipping = play(seed, keywords, retry_all=False)
        assert skipping[-1]
        assert skipping == play(seed, keywords, retry_all=True)
