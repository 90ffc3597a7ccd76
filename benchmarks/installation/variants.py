"""The two installations. Each starts its processes on a control plane, and yields their pids by part."""

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

import yaml

from benchmarks.startup import ENVIRONMENT
from tests.support.controlplane import beside
from tests.support.controlplane.kubectl import DEPLOY, kubectl, wait_for_crds
from tests.support.controlplane.launch import ControlPlane, ports_of, reserve_ports
from tests.support.e2e.controllers import Controllers, wait
from tests.support.e2e.daemon import Daemon

NAMESPACE = "volcano-system"
Pids = dict[str, list[int]]


@contextmanager
def kube_scheduler(plane: ControlPlane) -> Iterator[Pids]:
    """Run one kube-scheduler. It gets a ServiceAccount, since the audit log has only those."""
    kubectl(plane.admin, "create", "serviceaccount", "upstream")
    for role in ("system:kube-scheduler", "system:volume-scheduler"):
        binding = f"upstream-{role}", f"--clusterrole={role}", "--serviceaccount=default:upstream"
        kubectl(plane.admin, "create", "clusterrolebinding", *binding)
    account = plane.service_account_kubeconfig("default", "upstream")
    with beside.kube_scheduler(plane.folder, account, "volcano", percent=0) as pid:
        yield {"scheduler": [pid]}


@contextmanager
def chart(plane: ControlPlane) -> Iterator[Pids]:
    """Run the chart's five pods as processes, with its roles, policies and flags. Only addresses and paths differ."""
    flags = _install(plane)
    accounts = {part: plane.service_account_kubeconfig(NAMESPACE, f"vcsched-{part}") for part in flags}
    token = plane.folder / "history-token"
    asked = "create", "token", "vcsched-scheduler", f"--namespace={NAMESPACE}", "--audience=vcsched-history"
    token.write_text(kubectl(plane.admin, *asked).stdout)
    with ExitStack() as stack:
        history, url = stack.enter_context(_history(plane.folder, accounts["history"], flags["history"]))
        own = [each for each in flags["scheduler"] if not each.startswith(("--scheduler-conf", "--page-address"))]
        own += [f"--history-url={url}", f"--history-token-file={token}"]

        def replica(*, leads: bool) -> list[int]:
            controllers = Controllers(accounts["controllers"], plane.folder / f"{leads}.log", *flags["controllers"])
            stack.enter_context(closing(controllers)).start(until="controllers started" if leads else "")
            scheduler = stack.enter_context(closing(Daemon(accounts["scheduler"], *own, environment=ENVIRONMENT)))
            scheduler.wait_until("/jobs" if leads else "/readyz")
            return [scheduler.pid, controllers.process.pid]

        leaders, standbys = replica(leads=True), replica(leads=False)
        yield {"scheduler": leaders[:1], "controllers": leaders[1:], "history": [history], "standbys": standbys}


def helm() -> str | None:
    """Return the path of helm, from `KUBEBUILDER_ASSETS` or `PATH`."""
    return shutil.which("helm", path=os.environ.get("KUBEBUILDER_ASSETS")) or shutil.which("helm")


def _install(plane: ControlPlane) -> dict[str, list[str]]:
    """Create the chart's objects, and return the arguments of each Deployment."""
    command = [str(helm()), "template", "vcsched", str(DEPLOY / "chart"), f"--namespace={NAMESPACE}", "--no-hooks"]
    manifest = plane.folder / "chart.yaml"
    manifest.write_bytes(subprocess.run(command, capture_output=True, check=True).stdout)
    kubectl(plane.admin, "create", "namespace", NAMESPACE)
    kubectl(plane.admin, "create", "--validate=false", "-f", str(manifest))
    wait_for_crds(plane.admin)
    return {
        each["metadata"]["name"].removeprefix("vcsched-"): each["spec"]["template"]["spec"]["containers"][0]["args"]
        for each in yaml.safe_load_all(manifest.read_text())
        if each and each["kind"] == "Deployment"
    }


@contextmanager
def _history(folder: Path, account: Path, flags: list[str]) -> Iterator[tuple[int, str]]:
    """Run the history, and yield its pid and URL."""
    with ExitStack() as stack:
        address, metrics = ports_of([stack.enter_context(each) for each in reserve_ports(2)])
        command = [sys.executable, "-m", "vcsched", "history", *flags, f"--kubeconfig={account}"]
        command += [f"--address=127.0.0.1:{address}", f"--listen-address=127.0.0.1:{metrics}"]
        command += ["--secure-address=127.0.0.1:0", f"--database=sqlite:///{folder}/history.db"]
        log = folder / "history.log"
        process = stack.enter_context(subprocess.Popen(command, stderr=stack.enter_context(log.open("wb"))))
        stack.callback(process.kill)
        wait(lambda: "caught up" in log.read_text())
        yield process.pid, f"http://127.0.0.1:{address}"
