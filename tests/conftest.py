"""Fixtures for tests of rules: a world with a scheduler, in memory."""

import pytest

from tests.harness import SessionWorld

pytest_plugins = [
    "tests.collector",
    "tests.object_faults",
    "tests.seeds",
    "tests.cases.reporting",
    "tests.queues.moved_limits",
]


@pytest.fixture
def world() -> SessionWorld:
    """A cluster with the queue `default` and the default configuration."""
    return SessionWorld()
