"""Where to evict is found by bounds; nothing worse is found than by trying everybody on every node."""

import pytest
from hypothesis import HealthCheck, given, settings

from tests.actions.eviction.preempting import PREEMPT
from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import CONFIGURATIONS, Gang, Situation, situations
from tests.support.generators.effort import examples, play_until
from vcsched.actions.eviction.search.index import Candidate
from vcsched.actions.eviction.search.victim_search import ENOUGH_NODES, VictimSearch


class Judged(VictimSearch):
    """Makes a dry run on every node before it searches; `worse` lists the searches that an exhaustive one beats."""

    def __init__(self) -> None:
        super().__init__()
        self.searches = 0
        self.worse: list[str] = []
        self._final_costs = {}

    def could_help(self, task) -> bool:
        """Check that no node works for a task that the index rules out."""
        if super().could_help(task):
            return True
        ask = self.ssn.search.ask(task)
        if self.rules.limit_victims(ask) is None and self.free_node(ask) is None:
            self.searches += 1
            if self._costs(self.rules.context(ask), self.ssn.search.openable(ask)):
                self.worse.append(f"{task} would not have been tried")
        return False

    def _cheapest(self, ctx, rows, parent, limit=None, best=None) -> bool:
        if limit is not None:
            return super()._cheapest(ctx, rows, parent, limit, best)
        costs, trial = self._costs(ctx, self.ssn.search.openable(ctx.ask)), self.ssn.statement()
        self._final_costs.clear()
        found = super()._cheapest(ctx, rows, trial)
        self.searches += 1
        taken = costs | self._final_costs
        if found != bool(costs) or (found and taken[trial.ops[-1].node.row][:4] > min(costs.values())[:4]):
            self.worse.append(f"{ctx.ask.task} takes {trial.ops}, but the nodes cost {costs}")
        parent.absorb(trial)
        return found

    def _improved(self, ctx, candidate, limit, found, cost):
        """Record the cost of the plan that is used on a node, which can be below that of its first dry run."""
        found, cost = super()._improved(ctx, candidate, limit, found, cost)
        self._final_costs[candidate.node.row] = cost
        return found, cost

    def _costs(self, ctx, rows):
        index, costs, attempt = self.rules.index(ctx.ask)[0], {}, ctx.ask.task.attempt
        for row in rows.tolist():
            node, trial = self.ssn.cluster_state.node_at[row], self.ssn.statement()
            kinds = dict(index.victims_on(node))
            victims = [(task, kinds.get(task, 0)) for task in node.tasks.values() if task in kinds or ctx.wanted(task)]
            found = self._dry_run(ctx, Candidate(node, (), 0.0, victims), trial, None)
            trial.rollback()
            if found is not None and found.victims:
                costs[row] = self.rules.cost(ctx, found)
        ctx.ask.task.attempt = attempt
        return costs


def judged(situation: Situation, action: str) -> int:
    """Play a situation; returns in how many searches nothing better was found."""
    world, judge = situation.world(), Judged()
    for each in world.scheduler.actions:
        if each.name == action:
            each._search = judge
    world.play(8)
    assert not judge.worse
    return judge.searches


@pytest.mark.inside
def test_the_best_node_is_still_there_when_others_have_been_tried() -> None:
    queue = {"weight": 1, "deserved": {"cpu": 1, "memory": "1Gi"}}
    waiting = [gang(0, 1), gang(0, 1), gang(1, 3, least=3)]
    gangs = (gang(0, 1, on=(0,)), gang(0, 3, least=2, on=(0, 0, 1)), *waiting)
    assert judged(Situation("no shares", ((3, 4), (3, 4)), (queue, queue), gangs, 0, 0, 0), "reclaim")


def gang(queue: int, pods: int, *, least: int = 1, on: tuple[int, ...] = ()) -> Gang:
    return Gang(queue, pods, least, cpu=1, memory=0, priority="low", rule="", on=on)


@pytest.mark.seeded
@pytest.mark.slow
@pytest.mark.inside
@pytest.mark.parametrize("action", ["reclaim", "preempt"])
@pytest.mark.parametrize("conf", CONFIGURATIONS)
def test_no_node_would_have_cost_less(conf: str, action: str) -> None:
    @settings(examples(25), suppress_health_check=[HealthCheck.too_slow])
    @given(situations(conf))
    def play(situation: Situation) -> None:
        searches.append(judged(situation, action))

    searches: list[int] = []
    is_judged = action in CONFIGURATIONS[conf]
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
