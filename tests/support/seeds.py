"""A pytest plugin that makes the situations of a random test depend only on its name and on `SEED`.

`SEED` is 1 unless it is set, so a run says something about the change. `make fuzz` draws a new one, and selects the
tests that follow it by the markers `hypothesis`, which every `@given` test has, and `seeded`.
"""

import os

import pytest
from hypothesis import HealthCheck, core, settings
from hypothesis.internal.conjecture import providers

from tests.support.generators.effort import SEED

# No property fails because the machine is slow, or replays what an earlier run has stored.
settings.register_profile(
    "seeded", deadline=None, suppress_health_check=[HealthCheck.too_slow], database=None, derandomize=False
)
settings.load_profile("seeded")
# Hypothesis also draws the literals of all local modules that are imported, and has no setting against it. The same
# seed would give other examples to a test that runs alone, on another worker, or after any edit of the source.
providers.is_local_module_file = lambda path: False


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "seeded: follows SEED, so make fuzz also runs it; not needed beside @given")


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Set `--hypothesis-seed` for each test, so that tests of one strategy try different examples."""
    core.global_force_seed = f"{SEED} {item.name}"


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Say how to repeat a run whose seed is not the default."""
    if "SEED" in os.environ:
        seeds = " ".join(f"{name}={os.environ[name]}" for name in ("SEED", "PYTHONHASHSEED") if name in os.environ)
        terminalreporter.write_line(f"to repeat a test of this run: {seeds} .venv/bin/pytest TEST")
