"""Fixtures for tests of rules: a world with a scheduler, in memory."""

from __future__ import annotations

from unittest.mock import patch

import pytest

from tests.harness import SessionWorld

pytest_plugins = ["tests.seeds", "tests.cases.reporting"]


@pytest.fixture(scope="session", autouse=True)
def _enough_time_to_plan():
    """A fork of the large test process can use up a trial's CPU time on page faults, and answer only in part."""
    with patch("vcsched.daemon.trials.plan.TRIAL_S", 30.0):
        yield


@pytest.fixture
def world() -> SessionWorld:
    """A cluster with the queue `default` and the default configuration."""
    return SessionWorld()
