"""Every test runs with and without team sharing."""

import fcntl
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.support.e2e.api import Obj
from tests.system.operators.karpenter.cloud import Cloud
from tests.system.operators.karpenter.environment import cloud


@pytest.fixture(params=[False, True], ids=["default", "sharing"])
def has_sharing(request: pytest.FixtureRequest) -> bool:
    return request.param


@pytest.fixture
def start(
    tmp_path: Path, tmp_path_factory: pytest.TempPathFactory, has_sharing: bool
) -> Iterator[Callable[..., Cloud]]:
    """A function that starts the test's cluster from NodePools. No chart value says that the cluster scales."""
    with ExitStack() as stack:

        def start(*pools: Obj, **options) -> Cloud:
            # Workers of xdist take turns. A start takes most of a test's CPU time, and many at once time out.
            with (tmp_path_factory.getbasetemp().parent / "karpenter.lock").open("w") as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)
                return stack.enter_context(cloud(tmp_path, pools, {"scheduler_reclaim_enable": has_sharing}, **options))

        yield start
    for log in tmp_path.glob("scheduler.log"):
        assert "Traceback" not in log.read_text()
