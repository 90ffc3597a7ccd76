"""A control plane that binds claims and makes volumes, as the embedded one does by itself."""

from collections.abc import Iterator

import pytest

from tests.support.controlplane.beside import controllers
from tests.support.controlplane.launch import ControlPlane
from tests.support.e2e.api import Api
from tests.system.e2e.volumes.provisioner import provisioning


@pytest.fixture(scope="module")
def storage(installed: ControlPlane, api: Api, tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Controllers of volumes and StatefulSets, and a provisioner for every class."""
    folder = tmp_path_factory.mktemp("controllers")
    with controllers(folder, installed.admin), provisioning(api):
        yield
