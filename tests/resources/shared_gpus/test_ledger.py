"""The ledger of cards is exact through failures, evictions and restarts (spec 07 §14.5)."""

import json
import random
from collections import Counter
from functools import partial

import pytest

from tests.support.plugins.deviceshare_worlds import PLUGINS, CardWorld, configuration, vgpu
from vcsched.answers.trials.branch import Branch
from vcsched.answers.trials.plan import plan
from vcsched.conf.reader import parse
from vcsched.kube import keys
from vcsched.kube.link import Bind, LockNode, Wrote

ENDS = "2027-01-15T08:00:30Z"


def test_a_gang_that_fails_leaves_nothing_behind() -> None:
    world = CardWorld()
    world.vgpus(world.node("n"), 2)
    world.gang("too-big", pods=3, requests=vgpu(9000))
    world.gang("fits", pods=2, requests=vgpu())
    world.run()

    assert (world.bound("too-big"), world.cards()) == (0, ["GPU-n-1", "GPU-n-0"])


def test_a_card_is_held_from_the_bind_on_through_reload_and_restart() -> None:
    world = CardWorld()
    world.vgpus(world.node("n"))
    world.gang("first", requests=vgpu())
    world.run()
    world.gang("second", requests=vgpu(1))
    world.scheduler.configure(parse(configuration(VGPUEnable=True, SchedulePolicy="spread")))
    world.run()
    world.confirm()
    world.run()
    world.restart()
    world.run()

    assert list(world.binds()) == ["default/first-0"]
    assert "no volcano.sh/vgpu-memory is free: first uses 16000 of 16000" in world.why("second")


def test_a_refused_bind_frees_its_card() -> None:
    world = CardWorld()
    world.vgpus(world.node("n"))
    world.gang("first", requests=vgpu())
    world.run()
    world.reply(ok=False, status=500)
    world.run()

    assert world.cards() == ["GPU-n-0", "GPU-n-0"]


def test_a_terminating_pod_keeps_its_card_until_it_is_gone() -> None:
    world = CardWorld("allocate, preempt")
    world.vgpus(world.node("n"), 2)
    old = world.holder("old", "GPU-n-0", 9000)
    old["metadata"]["deletionTimestamp"] = ENDS
    world.holder("other", "GPU-n-1", 9000, min_member=0)
    world.priority_class("high", 10)
    world.gang("new", requests=vgpu(9000), priority_class="high", phase="Inqueue")
    world.run()
    assert (world.cards(), world.evicted()) == ([], [])

    world.delete(old)
    world.run()

    assert world.cards() == ["GPU-n-0"]


@pytest.mark.parametrize("actions", ["allocate, preempt", "preempt, allocate", "allocate, reclaim"])
def test_evictions_free_one_card_and_the_pod_waits_for_its_victim(actions: str) -> None:
    world = CardWorld(actions, (*PLUGINS, "proportion") if "reclaim" in actions else PLUGINS)
    world.vgpus(world.node("n"), 2)
    world.queue("other", weight=100)
    world.priority_class("high", 10)
    pods = {f"old{n}": world.holder(f"old{n}", f"GPU-n-{n % 2}", 5000, cpu=2, min_member=0) for n in range(4)}
    queue = "other" if "reclaim" in actions else "default"
    world.gang(
        "new", cpu=2 * (queue == "other"), requests=vgpu(10_000), priority_class="high", queue=queue, phase="Inqueue"
    )
    world.run()
    world.run()
    (victim,) = world.evicted()
    assert world.cards() == []

    pod = pods[victim.removeprefix("default/").removesuffix("-0")]
    world.delete(pod)
    world.run()

    assert world.cards() == [pod["metadata"]["annotations"][keys.VGPU_IDS].partition(",")[0]]


def test_a_reservation_keeps_a_draining_card_from_smaller_pods() -> None:
    world = CardWorld("enqueue, allocate", (*PLUGINS, "reservation"))
    world.vgpus(world.node("n"))
    first, second = world.holder("a", "GPU-n-0", 8000), world.holder("b", "GPU-n-0", 8000)
    world.gang("whole", requests=vgpu())
    for _ in range(3):
        world.now += 3600
        world.run()
    world.delete(first)
    world.gang("small", requests=vgpu(4000))
    world.run()
    assert world.binds() == {}

    world.delete(second)
    world.run()

    assert list(world.binds()) == ["default/whole-0"]


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(5))
def test_no_card_is_ever_given_out_beyond_its_memory(seed: int) -> None:
    chance, world = random.Random(seed), CardWorld("allocate, preempt", (*PLUGINS, "fragmentation")[: 3 + seed % 2])
    for name in "ab":
        world.vgpus(world.node(name), 3, memory=1000)
    world.priority_class("high", 10)
    held: dict[str, str] = {}
    for number in range(25):
        asked = vgpu(chance.choice((0, 200, 300, 600)), chance.choice((1, 1, 2)))
        urgency = {"priority_class": "high"} if chance.random() < 0.3 else {}
        world.gang(
            f"g{number}",
            pods=chance.randint(1, 3),
            min_member=chance.choice((1, None)),
            requests=asked,
            phase="Inqueue",
            **urgency,
        )
        world.run()
        held |= {bind.name: bind.annotations[keys.VGPU_IDS] for bind in world.of_type(Bind)}
        used: Counter[str] = Counter()
        for entry in filter(None, "".join(held.values()).split(":")):
            used[entry.split(",")[0]] += int(entry.split(",")[2])
        assert max(used.values(), default=0) <= 1000
        world.confirm()
        leaving = {key.partition("/")[2] for key in world.evicted()} | {n for n in held if chance.random() < 0.1}
        world.writes.clear()
        for name in sorted(leaving):
            world.delete(world.get("Pod", name, "default"))
            del held[name]
    assert held


def locked_world() -> CardWorld:
    world = CardWorld(VGPUEnable=True, NodeLockEnable=True)
    world.vgpus(world.node("n"))
    world.gang("serve", pods=2, requests=vgpu(1000))
    world.has_kubelets = False
    world.run()
    return world


def answer_last(world: CardWorld, kind: type, status: int) -> None:
    world.cache.link.put(Wrote(world.of_type(kind)[-1].no, status < 300, status, "no"))
    world.session()


def test_with_node_locks_the_pods_of_a_node_are_bound_one_after_another() -> None:
    world = locked_world()
    assert [(lock.key, lock.value) for lock in world.of_type(LockNode)] == [("hamivgpu", "2027-01-15T08:00:00.000000Z")]
    assert world.bound("serve") == 0

    answer_last(world, LockNode, 200)
    answer_last(world, LockNode, 409)
    assert (world.bound("serve"), len(world.of_type(LockNode))) == (1, 2)

    world.upsert([world.get("Node", "n")])
    world.session()
    answer_last(world, LockNode, 200)
    assert world.bound("serve") == 2


def test_the_lock_of_a_failed_bind_is_released() -> None:
    world = locked_world()
    answer_last(world, LockNode, 200)
    answer_last(world, Bind, 500)

    assert [lock.value for lock in world.of_type(LockNode) if lock.releases] == [world.of_type(LockNode)[0].value]


def test_a_lock_that_cannot_be_written_takes_the_bind_back() -> None:
    world = locked_world()
    answer_last(world, LockNode, 403)

    assert (world.bound("serve"), world.cache.binder.failed) == (0, 1)
    assert "node lock hamivgpu: no" in world.marks()["default/serve-0"].conditions[0].message


@pytest.mark.slow
@pytest.mark.parametrize(("memory", "starts"), [(7000, True), (9000, False)])
def test_a_plan_knows_the_cards(memory: int, starts: bool) -> None:
    world = CardWorld("enqueue, allocate", VGPUEnable=True, NodeLockEnable=True)
    world.vgpus(world.node("n"), 2)
    for card in range(2):
        world.holder(f"old{card}", f"GPU-n-{card}", 8000)
    world.run()
    spec = {"schedulerName": "volcano", "containers": [{"name": "main", "resources": {"limits": vgpu(memory)}}]}
    manifest = json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"}, "spec": spec})

    (planned,) = Branch(partial(plan, world.cache, world.scheduler, {"manifest": manifest})).answer(60.0)

    assert ("large enough free share" not in str(planned)) == starts
    assert bool(planned["nodes"]) == starts
