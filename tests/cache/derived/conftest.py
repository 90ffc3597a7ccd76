"""A world whose scheduler derives gangs."""

import pytest

from tests.support.workloads.world import WorkloadWorld


@pytest.fixture
def world() -> WorkloadWorld:
    return WorkloadWorld()
