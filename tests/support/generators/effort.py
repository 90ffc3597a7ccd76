"""How hard property tests try: a few seconds a file by default, `EFFORT=20 pytest …` for a soak."""

import os
from collections.abc import Callable

from hypothesis import seed, settings

EFFORT = int(os.environ.get("EFFORT", "1"))
SEED = int(os.environ.get("SEED", "1"))
"""The seed of the random tests; `make fuzz` draws a new one (`tests.support.seeds`)."""


ROUNDS = 20


def examples(count: int) -> settings:
    """Settings for a property that is tried `count` times, times the effort."""
    return settings(max_examples=count * EFFORT, deadline=None)


def play_until(play: Callable[[], None], something_happened: Callable[[], object]) -> None:
    """Play random situations, and further ones where none of them had what the test is about."""
    for more in range(ROUNDS):
        seed(SEED + more)(play)()
        if something_happened():
            return
    raise AssertionError(f"in {ROUNDS} rounds from SEED={SEED} on nothing happened that could be judged")
