"""Where to evict is found by bounds; nothing worse is found than by trying everybody on every node."""

from __future__ import annotations

import pytest
from hypothesis import HealthCheck, given, settings

from tests.actions.playing import LiveWorld
from tests.actions.situations import CONFIGURATIONS, Gang, Situation, situations
from tests.eviction.test_failed_searches import PREEMPT
from tests.generators.effort import examples, play_until
from vcsched.actions.preempt import ENOUGH_NODES, Preempt
from vcsched.actions.reclaim import Reclaim
from vcsched.columns.journal import EVICT
from vcsched.columns.table import IntArray
from vcsched.eviction.freeable import EvictionCost, Freeable
from vcsched.eviction.offers import Offers
from vcsched.eviction.on_node import Eviction
from vcsched.eviction.victims import PreemptionContext
from vcsched.framework.statement import Statement
from vcsched.model.task import Task
from vcsched.search.rules import Ask

Cost = tuple[bool, int, int, int, int]


class Asked(Offers):
    """Lets reclaim search also where it is known that nobody could go; `was_none` has what it would have been told."""

    was_none = False

    def are_none(self, ask: Ask) -> bool:
        self.was_none = super().are_none(ask)
        return False


class Judged(Reclaim):
    """Works out what the slow form would find before it looks itself; `worse` has where that was better."""

    def __init__(self) -> None:
        super().__init__()
        self._offers: Asked = Asked()
        self.searches = 0
        self.worse: list[str] = []

    def _on_cheapest_node(self, ctx: PreemptionContext, rows: IntArray, parent: Statement) -> bool:
        kinds = {
            task.uid: self._offers.kinds.of(task.job, task.request)
            for node in ctx.ssn.nodes.values()
            for task in node.tasks.values()
            if task.job is not None and task.job.queue is not None
        }
        least = min((cost for row in rows if (cost := self._tried(ctx, int(row), kinds)) is not None), default=None)
        # Asked about all pods of a node, plugins that count let the first go, and perhaps not the one that is enough.
        tasks = [task for node in ctx.ssn.nodes.values() for task in ctx.candidates(node)] if least is None else []
        alone = [[task] for task in tasks if ctx.allowed([task])]
        before = len(parent.ops)
        found = super()._on_cheapest_node(ctx, rows, parent)
        self.searches += 1
        was_none, self._offers.was_none = self._offers.was_none, False
        if was_none and found:
            self.worse.append(f"{ctx.ask.task} would not have been tried")
        gone = [op.task for op in parent.ops[before:] if op.kind == EVICT]
        priorities = [task.job.priority for task in gone if task.job is not None]
        cost = (len(gone), _alone(gone, kinds), max(priorities, default=0), sum(priorities))
        if found != (least is not None or gone in alone) or (least is not None and not least[0] and cost > least[1:]):
            self.worse.append(f"{ctx.ask.task} takes {gone or 'nobody'}, at least {least}")
        return found

    def _tried(self, ctx: PreemptionContext, row: int, kinds: dict[str, int]) -> Cost | None:
        trial = ctx.ssn.statement()
        found = self._on_node(ctx, row, trial)
        trial.rollback()
        if found is None:
            return None
        pods, *importance = found.cost
        below = found.broken[1] > 0 and ctx.goes_below_share(found.victims)
        return (below, pods, _alone(found.victims, kinds), *importance)


def _alone(victims: list[Task], kinds: dict[str, int]) -> int:
    """What a pod that goes alone is to its queue; of several that does not count."""
    return kinds[victims[0].uid] if len(victims) == 1 else 0


class JudgedPreempt(Preempt):
    """The same for preempt."""

    def __init__(self) -> None:
        super().__init__()
        self.searches = 0
        self.worse: list[str] = []

    def _on_cheapest_node(self, ctx: PreemptionContext, rows: IntArray, victims: Freeable, parent: Statement) -> bool:
        least = min((price for row in rows if (price := self._tried(ctx, int(row), victims)) is not None), default=None)
        before = len(parent.ops)
        found = super()._on_cheapest_node(ctx, rows, victims, parent)
        self.searches += 1
        gone = [op.task for op in parent.ops[before:] if op.kind == EVICT]
        price = Eviction(ctx.ssn.nodes["n0"], [[task] for task in gone]).price
        if found != (least is not None) or (least is not None and not least[0] and price > least):
            self.worse.append(f"{ctx.ask.task} takes {gone or 'nobody'}, at least {least}")
        return found

    def _tried(self, ctx: PreemptionContext, row: int, victims: Freeable) -> EvictionCost | None:
        trial = ctx.ssn.statement()
        found = self._on_node(ctx, row, victims, trial)
        trial.rollback()
        return None if found is None else found.price


def judged(situation: Situation, judge: Judged | JudgedPreempt) -> int:
    """Play a situation; returns in how many searches nothing better was found."""
    world = situation.world()
    world.scheduler.actions = [judge if action.name == judge.name else action for action in world.scheduler.actions]
    world.play(8)
    assert not judge.worse
    return judge.searches


@pytest.mark.inside
def test_the_best_node_is_still_there_when_others_have_been_tried() -> None:
    queue = {"weight": 1, "deserved": {"cpu": 1, "memory": "1Gi"}}
    waiting = [gang(0, 1), gang(0, 1), gang(1, 3, least=3)]
    gangs = (gang(0, 1, on=(0,)), gang(0, 3, least=2, on=(0, 0, 1)), *waiting)
    assert judged(Situation("no shares", ((3, 4), (3, 4)), (queue, queue), gangs, 0, 0, 0), Judged())


def gang(queue: int, pods: int, *, least: int = 1, on: tuple[int, ...] = ()) -> Gang:
    return Gang(queue, pods, least, cpu=1, memory=0, priority="low", rule="", on=on)


@pytest.mark.inside
@pytest.mark.parametrize("judge_of", [Judged, JudgedPreempt], ids=["reclaim", "preempt"])
@pytest.mark.parametrize("conf", CONFIGURATIONS)
def test_no_node_would_have_cost_less(conf: str, judge_of: type[Judged | JudgedPreempt]) -> None:
    @settings(examples(25), suppress_health_check=[HealthCheck.too_slow])
    @given(situations(conf))
    def play(situation: Situation) -> None:
        searches.append(judged(situation, judge_of()))

    searches: list[int] = []
    is_judged = judge_of.name in CONFIGURATIONS[conf] and conf != "topology-aware"
    play_until(play, lambda: sum(searches) or not is_judged)


def test_the_smallest_gang_goes_however_many_nodes_with_larger_ones_come_before() -> None:
    world = LiveWorld(PREEMPT)
    world.priority_class("high", 1)
    world.nodes(ENOUGH_NODES + 2, cpu=6)
    for number in range(ENOUGH_NODES + 1):
        world.running(f"large{number}", pods=3, min_member=3, cpu=2, on=f"n-{number}")
    world.running("small", pods=2, min_member=2, cpu=3, on=f"n-{ENOUGH_NODES + 1}")
    world.gang("wants", cpu=6, priority_class="high", min_resources=None)
    world.play()

    assert {gone.job for gone in world.rounds[0].evictions} == {"default/small"}
