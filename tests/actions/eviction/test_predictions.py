"""Plugins predict whether a victim's queue could reclaim its resources back; a dry run comes out the same."""

import pytest
from hypothesis import HealthCheck, given, settings

from tests.support.actions.situations import CONFIGURATIONS, Situation, situations
from tests.support.generators.effort import examples, play_until
from vcsched.actions.eviction.victims.shares import is_claimed_back, may_take, predictors


def compared(situation: Situation) -> int:
    """Exchange each pending pod with each possible victim, and return how many exchanges there were."""
    ssn, count = situation.world().open(), 0
    tasks, predicting = list(ssn.cluster_state.tasks.values()), predictors(ssn)
    for task in [task for task in tasks if task.node is None and ssn.preemptive(task.job.queue, [task])]:
        for victim in [victim for victim in tasks if predicting and may_take(ssn, ssn.search.ask(task), victim)]:
            predicted = all(
                each.claims(victim.job.queue, victim.request) and each.owes(task.job.queue, task.request)
                for each in predicting
            )
            trial = ssn.statement()
            trial.evict(victim, "")
            trial.pipeline(task, victim.node)
            assert is_claimed_back(ssn, task, victim) == predicted, f"{victim} for {task}"
            trial.rollback()
            count += 1
    return count


@pytest.mark.seeded
@pytest.mark.slow
@pytest.mark.parametrize("conf", [conf for conf in CONFIGURATIONS if conf != "no shares"])
def test_what_is_predicted_comes_true(conf: str) -> None:
    counts = []

    @settings(examples(10), suppress_health_check=[HealthCheck.too_slow])
    @given(situations(conf))
    def play(situation: Situation) -> None:
        counts.append(compared(situation))

    play_until(play, lambda: sum(counts))
