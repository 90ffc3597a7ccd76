"""The one end-to-end test of `make test`: the scheduler and the controllers start, and a gang runs."""

import pytest

from tests.system.e2e.both_stages.scheduling import test_a_gang_starts_whole_or_not_at_all

__all__ = ["test_a_gang_starts_whole_or_not_at_all"]


@pytest.fixture
def is_forked() -> bool:
    return False
