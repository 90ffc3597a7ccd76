"""Fixtures of the end-to-end tests: a real API server with deploy/ applied, and daemons that run against it.

`cluster` is an empty cluster to describe and submit, `daemon` starts vcsched as the chart installs it, `kubectl`
runs a command as the admin. One control plane serves the whole run; a test leaves it empty.
"""

import itertools
import subprocess
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from tests.support.controlplane.kubectl import install
from tests.support.controlplane.kubectl import kubectl as run_kubectl
from tests.support.controlplane.launch import ControlPlane
from tests.support.controlplane.tunnel import tunnel
from tests.support.e2e import controllers as process
from tests.support.e2e.accounts import OUR_ACCOUNT, REFERENCE_ACCOUNT, Kubectl, StartDaemon
from tests.support.e2e.api import Api
from tests.support.e2e.cluster import SYSTEM, Cluster
from tests.support.e2e.daemon import Daemon
from tests.support.e2e.installation import Installation
from tests.support.e2e.kubelet import Kubelet

_namespaces = itertools.count(1)


@pytest.fixture(scope="session")
def control_plane(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ControlPlane]:
    """A real kube-apiserver and etcd, with nothing of ours yet."""
    with tunnel() as flag, ControlPlane(tmp_path_factory.mktemp("controlplane"), flags=(flag,)) as plane:
        yield plane


@pytest.fixture(scope="session")
def kubectl(control_plane: ControlPlane) -> Kubectl:
    """`kubectl("get", "pg")` as the admin or the user of `kubeconfig=`; `ok`: fails unless it exits 0."""

    def run(*args: str, kubeconfig: Path = control_plane.admin, ok: bool = True) -> subprocess.CompletedProcess[str]:
        return run_kubectl(kubeconfig, *args, ok=ok)

    return run


@pytest.fixture(scope="session")
def installed(control_plane: ControlPlane, kubectl: Kubectl) -> ControlPlane:
    """The control plane with everything in deploy/ applied, and the account and role of Volcano."""
    install(control_plane.admin)
    process.install(control_plane)
    kubectl("apply", "-f", str(Path(__file__).with_name("reference-role.yaml")))
    return control_plane


@pytest.fixture(scope="session")
def api(installed: ControlPlane) -> Iterator[Api]:
    """The admin's connection."""
    connection = Api(installed.admin)
    yield connection
    connection.close()


@pytest.fixture
def cluster(api: Api) -> Iterator[Cluster]:
    """An empty cluster; what the test submits is gone afterwards."""
    kubelet = Kubelet(api)
    cluster = Cluster(api, kubelet, f"e2e-{next(_namespaces)}")
    yield cluster
    try:
        cluster.clear()
    finally:
        kubelet.stop()
    assert not kubelet.moved


@pytest.fixture
def has_controllers() -> bool:
    """Whether `daemon` starts the controllers, too; the marks in `installation.py` override it."""
    return True


@pytest.fixture
def is_forked() -> bool:
    """Whether `daemon` forks its processes from a loaded one; tests of how they start and end override it."""
    return True


@pytest.fixture
def daemon(installed: ControlPlane, cluster: Cluster, has_controllers: bool, is_forked: bool) -> Iterator[StartDaemon]:
    """Starts a scheduler with each call, and the controllers with the first; each runs under its own role.

    `daemon("--default-queue=a", account=REFERENCE_ACCOUNT, ready="/healthz")`. Depends on `cluster`, so that the
    processes end before the cluster is emptied.
    """

    def kubeconfig(account: str) -> Path:
        return installed.service_account_kubeconfig(SYSTEM, account)

    def start(*flags: str, account: str = OUR_ACCOUNT, **options: str) -> Daemon:
        if account == REFERENCE_ACCOUNT:  # a swap keeps the arguments as well as the role
            return installation.start("--gangs-from=", *flags, kubeconfig=kubeconfig(account), **options)
        return installation.start(*flags, **options)

    controllers = kubeconfig(process.ACCOUNT) if has_controllers else None
    try:
        with closing(Installation(kubeconfig(OUR_ACCOUNT), controllers, is_forked)) as installation:
            yield start
    finally:
        cluster.forget_installation()
