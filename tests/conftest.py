"""Fixtures for tests of rules: a world with a scheduler, in memory."""

import pytest

from tests.support.harness import SessionWorld

pytest.register_assert_rewrite("tests.system.e2e.both_stages")

pytest_plugins = [
    "tests.support.collector",
    "tests.support.object_faults",
    "tests.support.seeds",
    "tests.cases.reporting",
    "tests.queues.moved_limits",
]


@pytest.fixture
def world() -> SessionWorld:
    """A cluster with the queue `default` and the default configuration."""
    return SessionWorld()
