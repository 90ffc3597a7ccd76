"""What the benchmarks call met."""

from __future__ import annotations

import pytest

from benchmarks.figures import Figure, Gate


@pytest.mark.parametrize(
    ("wall", "cpu", "by_median", "verdict"),
    [
        ([4, 6, 6], [4, 6, 6], False, "met"),
        ([4, 6, 6], [4, 6, 6], True, "missed"),
        ([6, 6, 6], [4, 4, 6], True, "met by CPU time"),
    ],
)
def test_both_clocks_are_judged_alike(wall: list[float], cpu: list[float], by_median: bool, verdict: str) -> None:
    assert Figure("session", "ms", wall, cpu=cpu, gate=Gate(at_most=5), by_median=by_median).verdict == verdict
