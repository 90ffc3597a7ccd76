"""The real kube-scheduler, to compare with."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.controlplane.beside import kube_scheduler
from tests.support.controlplane.launch import ControlPlane
from tests.support.e2e.api import Api
from tests.system.e2e.volumes.upstream import SCHEDULER, Upstream, reader

LAG_S = 2.0


@pytest.fixture(scope="module")
def upstream(installed: ControlPlane, api: Api, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Upstream]:
    """kube-scheduler beside the API server."""
    folder: Path = tmp_path_factory.mktemp("upstream")
    with kube_scheduler(folder, reader(installed, api), SCHEDULER):
        yield Upstream(api)
