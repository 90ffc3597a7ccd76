"""A control plane that creates claims from templates and deallocates them, as the embedded one does by itself."""

import pytest

from tests.support.controlplane.beside import controllers


@pytest.fixture(scope="module")
def claim_controller(installed, tmp_path_factory):
    names = ("resourceclaim-controller", "garbage-collector-controller")
    with controllers(tmp_path_factory.mktemp("controllers"), installed.admin, names):
        yield
