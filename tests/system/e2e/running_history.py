"""The history as a process beside the control plane."""

from contextlib import closing

import pytest
import yaml

from tests.support.deploy.chart_parts import container
from tests.support.deploy.rendering import chart
from tests.support.e2e.cluster import SYSTEM
from tests.support.history.process import History

NAME = "vcsched-history"


@pytest.fixture
def history(installed, kubectl, tmp_path):
    objects, role = chart(), tmp_path / "role.yaml"
    kinds = "ServiceAccount", "ClusterRole", "ClusterRoleBinding"
    role.write_text(yaml.safe_dump_all(objects[f"{kind}/{NAME}"] for kind in kinds))
    kubectl("apply", "-f", str(role))
    kubeconfig, flags = installed.service_account_kubeconfig(SYSTEM, NAME), container(objects[f"Deployment/{NAME}"])
    with closing(History(kubeconfig, tmp_path, f"sqlite:///{tmp_path}/history.db", *flags["args"])) as history:
        history.start()
        yield history
    kubectl("delete", "-f", str(role))
    assert "no right to list" not in history.log.read_text()
