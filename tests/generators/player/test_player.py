"""Whatever happens to a cluster, the promises are kept."""

from __future__ import annotations

import pytest
from hypothesis import HealthCheck, seed, settings
from hypothesis.stateful import run_state_machine_as_test

from tests.generators.effort import SEED, examples
from tests.generators.player.moves import Player


def play(games: int, moves: int) -> None:
    quiet = settings(examples(games), stateful_step_count=moves, suppress_health_check=list(HealthCheck))
    run_state_machine_as_test(seed(SEED)(Player), settings=quiet)


@pytest.mark.slow
def test_the_promises_are_kept_whatever_happens() -> None:
    play(30, 30)


@pytest.mark.fuzz
def test_the_promises_are_kept_in_longer_games() -> None:
    play(500, 60)
