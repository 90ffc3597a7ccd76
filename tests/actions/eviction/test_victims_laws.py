"""From random full clusters with a fixed demand: evictions end, are lawful, and nobody goes in vain.

What is checked after every session, and at the end, is said in `tests.actions.laws`.
"""

import pytest
from hypothesis import HealthCheck, given, seed, settings

from tests.actions.laws import Laws
from tests.support.actions.situations import CONFIGURATIONS, Situation, situations
from tests.support.generators.effort import SEED, examples


def play(conf: str, count: int) -> None:
    """Let the laws judge so many random clusters."""

    @seed(SEED)
    @settings(examples(count), suppress_health_check=[HealthCheck.too_slow])
    @given(situations(conf))
    def judged(situation: Situation) -> None:
        Laws(situation.world()).play()

    judged()


@pytest.mark.slow
@pytest.mark.parametrize("conf", CONFIGURATIONS)
def test_evictions_come_to_an_end_and_break_no_law(conf: str) -> None:
    play(conf, 25)


@pytest.mark.fuzz
@pytest.mark.parametrize("conf", CONFIGURATIONS)
def test_evictions_come_to_an_end_and_break_no_law_in_ten_times_as_many(conf: str) -> None:
    play(conf, 250)
