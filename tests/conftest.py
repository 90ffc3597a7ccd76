"""Fixtures for tests of rules: a world with a scheduler, in memory."""

from __future__ import annotations

import os
import random

import pytest
from hypothesis import HealthCheck, settings

from tests.harness import SessionWorld

# No property fails because the machine is slow. The gate tries the same situations each time, so that it says
# something about the change; a developer's runs and `make fuzz` look for new ones.
settings.register_profile("local", deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.register_profile("gate", settings.get_profile("local"), derandomize=True)
settings.load_profile("gate" if os.environ.get("CI") else "local")
os.environ.setdefault("SEED", "1" if os.environ.get("CI") else str(random.randrange(1, 10**6)))  # also for xdist

pytest_plugins = ["tests.cases.reporting"]  # options and summary of the recorded cases


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Outside the gate the laws of evictions are played with a new seed each time."""
    terminalreporter.write_line(f"random clusters: SEED={os.environ['SEED']} plays the same again")


@pytest.fixture
def world() -> SessionWorld:
    """A cluster with the queue `default` and the default configuration."""
    return SessionWorld()
