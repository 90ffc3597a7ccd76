"""Whatever happens to a cluster, the promises are kept."""

import pytest
from hypothesis import HealthCheck, seed, settings
from hypothesis.stateful import run_state_machine_as_test

from tests.support.generators.effort import SEED, examples
from tests.support.generators.player.moves import Player


def play(games: int, moves: int) -> None:
    quiet = settings(examples(games), stateful_step_count=moves, suppress_health_check=list(HealthCheck))
    run_state_machine_as_test(seed(SEED)(Player), settings=quiet)


def test_a_pod_that_succeeded_and_is_gone_counts_for_a_whole_gang() -> None:
    game = Player()
    game.begin(conf="capacity", nodes=2, leave_after=0, made_after=0)
    game.world.gang("work", pods=2, cpu=1)
    game.session()
    game.pod_ends(pod=0, failed=False)
    game.lose_pod(pod=0)
    game.delete_pod(pod=0)

    for _ in range(3):
        game.session()
    game.teardown()

    assert game.world.placed("work") == 1


@pytest.mark.slow
def test_the_promises_are_kept_whatever_happens() -> None:
    play(30, 30)


@pytest.mark.fuzz
def test_the_promises_are_kept_in_longer_games() -> None:
    play(500, 60)
