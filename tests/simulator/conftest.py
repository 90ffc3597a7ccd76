"""A running simulator for each test that asks, and a plain HTTP client to talk to it."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.polling import Http
from vcsched.simulator.cluster import ApiServer, Settings
from vcsched.simulator.workers.kubelet import Pace


@pytest.fixture
def server() -> Iterator[ApiServer]:
    with ApiServer(settings=Settings(pace=Pace(start_s=0.0, stop_s=0.0))) as running:
        yield running


@pytest.fixture
def http(server: ApiServer) -> Http:
    return Http(server.url)


@pytest.fixture
def kubeconfig(server: ApiServer, tmp_path: Path) -> Path:
    return server.write_kubeconfig(tmp_path / "kubeconfig")
