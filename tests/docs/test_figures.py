"""What the benchmarks call met."""

from pathlib import Path

import pytest

from benchmarks import baseline, runner
from benchmarks.baseline import time_ratio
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


@pytest.mark.parametrize(("more_is_better", "expected"), [(False, 0.5), (True, 2.0)], ids=["duration", "rate"])
def test_a_ratio_to_the_baseline_compares_median_cpu_times(more_is_better: bool, expected: float) -> None:
    figure = Figure("session", "", [99.0], more_is_better, cpu=[1.0, 2.0, 9.0])

    assert time_ratio(figure, [4.0, 4.0, 1.0]) == expected


def test_a_comparison_reports_every_round(monkeypatch):
    ours = [[Figure("session", "ms", ms, cpu=ms)] for ms in ([1, 2, 9], [3], [8])]
    theirs = [{"session": Figure("session", "ms", ms, cpu=ms)} for ms in ([8], [6], [4])]
    monkeypatch.setattr(runner, "run", lambda suite, name: runner.Result(suite, name, "", {}, figures=ours.pop(0)))
    monkeypatch.setattr(baseline, "timed_figures", lambda *_: theirs.pop(0))

    session, ratio = baseline.compare("cloud", "shipped", Path("release"), 3).figures

    assert session.values == session.cpu == [2, 3, 8]
    assert (ratio.values, ratio.note) == ([0.25, 0.5, 2], "baseline: 6 ms")
