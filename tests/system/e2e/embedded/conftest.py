"""The fixtures of the tests above on another stage: the embedded API server, one for each test.

`cluster` and `daemon` mean the same here as there, so a test that needs no more than those runs on both;
`server` is the API server itself, for faults and for what was asked of it.
"""

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from tests.support.e2e.accounts import StartDaemon
from tests.support.e2e.api import Api
from tests.support.e2e.cluster import Cluster
from tests.support.e2e.installation import Installation
from tests.support.e2e.kubelet import Kubelet
from vcsched.simulator.cluster import ApiServer, Settings
from vcsched.simulator.workers.kubelet import Pace


@pytest.fixture
def server() -> Iterator[ApiServer]:
    """An embedded API server whose pods start at once."""
    with ApiServer(settings=Settings(pace=Pace(start_s=0.02, stop_s=0.02))) as server:
        yield server


@pytest.fixture
def kubeconfig(server: ApiServer, tmp_path: Path) -> Path:
    """A kubeconfig for it."""
    return server.write_kubeconfig(tmp_path / "kubeconfig")


@pytest.fixture
def cluster(kubeconfig: Path) -> Iterator[Cluster]:
    """An empty cluster to describe and submit. Its pods are only followed: the server runs them itself."""
    api = Api(kubeconfig)
    kubelet = Kubelet(api, run=False)
    yield Cluster(api, kubelet, "embedded")
    kubelet.stop()
    api.close()
    assert not kubelet.moved


@pytest.fixture
def daemon(kubeconfig: Path, cluster: Cluster, has_controllers: bool, is_forked: bool) -> Iterator[StartDaemon]:
    """Starts a scheduler with each call, and the controllers with the first."""
    with closing(Installation(kubeconfig, kubeconfig if has_controllers else None, is_forked)) as installation:
        yield installation.start


@pytest.fixture
def storage() -> None:
    """The embedded API server binds claims and makes volumes itself."""
