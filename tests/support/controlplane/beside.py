"""kube-scheduler and kube-controller-manager, run beside the API server by the tests that need them."""

import json
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from tests.support.controlplane.build import tool

CONTROLLERS = (
    "statefulset-controller",
    "persistentvolume-binder-controller",
    "ephemeral-volume-controller",
    "persistentvolumeclaim-protection-controller",
    "persistentvolume-protection-controller",
)


@contextmanager
def kube_scheduler(folder: Path, kubeconfig: Path, name: str, *flags: str, percent: int = 100) -> Iterator[int]:
    """kube-scheduler for the pods that carry this name; yields its pid. It tries again soon, and looks at `percent` of
    the nodes; 0 is its default."""
    configuration = {
        "apiVersion": "kubescheduler.config.k8s.io/v1",
        "kind": "KubeSchedulerConfiguration",
        "clientConnection": {"kubeconfig": str(kubeconfig), "qps": 5000, "burst": 5000},
        "leaderElection": {"leaderElect": False},
        "percentageOfNodesToScore": percent,
        "podInitialBackoffSeconds": 1,
        "podMaxBackoffSeconds": 1,
        "profiles": [{"schedulerName": name}],
    }
    file = folder / "kube-scheduler.json"
    file.write_text(json.dumps(configuration))
    with _running("kube-scheduler", folder, f"--config={file}", "--secure-port=0", *flags) as pid:
        yield pid


@contextmanager
def controllers(folder: Path, kubeconfig: Path, names: Sequence[str] = CONTROLLERS) -> Iterator[None]:
    """The controllers of kube-controller-manager by name; by default those for claims and volumes."""
    flags = [f"--kubeconfig={kubeconfig}", "--leader-elect=false", "--secure-port=0"]
    flags += ["--kube-api-qps=5000", "--kube-api-burst=5000"]
    flags += [f"--controllers={','.join(names)}", "--pvclaimbinder-sync-period=1s"]
    with _running("kube-controller-manager", folder, *flags):
        yield


@contextmanager
def _running(name: str, folder: Path, *flags: str) -> Iterator[int]:
    with (folder / f"{name}.log").open("ab") as log:
        process = subprocess.Popen([str(tool(name)), *flags], stdout=log, stderr=subprocess.STDOUT)
    try:
        yield process.pid
    finally:
        process.kill()
        process.wait()
