"""A real kube-apiserver and etcd as the stage of a soak: no faults on demand, but it restarts as well."""

from pathlib import Path
from typing import Any

from tests.support.controlplane.kubectl import install
from tests.support.controlplane.launch import ControlPlane
from tests.support.e2e.api import Api
from tests.support.e2e.kubelet import Kubelet


class Real:
    """The schedulers log in with the rights that `deploy/rbac.yaml` gives; pods are run by the tests' kubelet."""

    def __init__(self, folder: Path) -> None:
        self._plane = ControlPlane(folder / "controlplane")
        self._plane.start()
        self.admin = self._plane.admin
        install(self.admin)
        self.scheduler = self._plane.service_account_kubeconfig("volcano-system", "vcsched-scheduler")
        self._api = Api(self.admin)
        self._kubelet = Kubelet(self._api)

    def fault(self, rule: dict[str, Any]) -> None:
        """Only the embedded server knows faults."""

    def calm(self) -> None:
        """There is nothing to lift."""

    def restart(self, down_s: float) -> None:
        """Be gone for so long."""
        self._plane.restart(down_s)

    def close(self) -> None:
        """The end."""
        self._kubelet.stop()
        self._api.close()
        self._plane.stop()
