"""`make bench-check`, on two checkouts whose benchmark reports given CPU times."""

import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner

from benchmarks import check, figures


def checkout(tree: Path, figure: str) -> Path:
    for package in ("vcsched", "benchmarks"):
        (tree / package).mkdir(parents=True)
        (tree / package / "__init__.py").touch()
    shutil.copy(figures.__file__, tree / "benchmarks")
    (tree / "benchmarks/runner.py").write_text("SWITCH_INTERVAL_S = 1")
    (tree / "benchmarks/catalogue.py").write_text(
        f"from benchmarks.figures import Figure\nSUITES = dict(check=dict(cloud=lambda: [{figure}]))"
    )
    return tree


@pytest.mark.slow
@pytest.mark.parametrize("can_pin", [check.CAN_PIN, False])
@pytest.mark.parametrize(
    ("figure", "status", "message"),
    [
        ("Figure('fill', 'ms', [], cpu=[13])", 0, "No ratio is above 1.3"),
        ("Figure('fill', 'ms', [], cpu=[14])", 1, "above 1.3:\n  1.40 (1.40 to 1.40)  cloud: fill"),
        ("Figure('renamed', 'ms', [], cpu=[10])", 1, 'figure "fill"'),
        ("1 / 0", 1, "ZeroDivisionError"),
    ],
    ids=["at the limit", "slower", "figure missing", "broken"],
)
def test_a_slowdown_or_a_broken_benchmark_fails_the_check(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, can_pin: bool, figure: str, status: int, message: str
) -> None:
    release = checkout(tmp_path / "release", "Figure('fill', 'ms', [], cpu=[10])")
    monkeypatch.setattr(check, "ROOT", checkout(tmp_path / "ours", figure))
    monkeypatch.setenv("PYTHONHASHSEED", "0")
    monkeypatch.setattr(check, "CAN_PIN", can_pin)

    result = CliRunner().invoke(check.main, ["--only=cloud", "--rounds=1", f"--baseline={release}"])

    assert result.exit_code == status
    assert message in result.output
