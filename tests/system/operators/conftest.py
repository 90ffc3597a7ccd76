"""One cluster with all operators and vcsched serves the whole run. Each test is a `user` with a new namespace."""

import itertools
from collections.abc import Iterator
from contextlib import closing

import pytest

from tests.support.e2e.daemon import CONFIGURATION
from tests.system.operators.build import SOURCES
from tests.system.operators.environment import Environment, environment
from tests.system.operators.user import User

SETTINGS = {name: {} for name in SOURCES} | {"jobset": {"featureGates": {"ElasticJobSet": True}}}
STRICT_OWNERS = "--enable-admission-plugins=OwnerReferencesPermissionEnforcement"

_namespaces = itertools.count(1)


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Keep the tests that share a cluster on one worker. Those of Karpenter have clusters of their own."""
    for item in items:
        if item.path.parent.name in ("operators", "launchers"):
            item.add_marker(pytest.mark.xdist_group(item.path.parent.name))


@pytest.fixture(scope="session")
def all_operators(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Environment]:
    with environment(tmp_path_factory.mktemp("operators"), SETTINGS, STRICT_OWNERS) as running:
        yield running


@pytest.fixture
def user(all_operators: Environment) -> Iterator[User]:
    """A user of the empty cluster, whose scheduler has the chart's configuration and must log no traceback."""
    if all_operators.scheduler is None or all_operators.scheduler.exit_code is not None:
        all_operators.start_scheduler()
    all_operators.configure(CONFIGURATION)
    scheduler, offset = all_operators.scheduler, len(all_operators.scheduler.log)
    with closing(User(all_operators, f"test-{next(_namespaces)}")) as user:
        yield user
        all_operators.kubelet.resume()
    log = scheduler.log[offset:] + ("" if all_operators.scheduler is scheduler else all_operators.scheduler.log)
    print(log[-6000:])
    assert "Traceback" not in log
