"""kubectl as a function, and what a cluster needs before the scheduler can start: everything in `deploy/`."""

import os
import subprocess
import time
from pathlib import Path

from tests.support.controlplane import build

DEPLOY = Path(__file__).parents[3] / "deploy"


def kubectl(kubeconfig: Path, *args: str, ok: bool = True) -> subprocess.CompletedProcess[str]:
    """Run it as the user of a kubeconfig. `ok`: fails unless it exits 0."""
    env = {**os.environ, "KUBECONFIG": str(kubeconfig)}
    done = subprocess.run([str(build.tool("kubectl")), *args], env=env, capture_output=True, text=True, check=False)
    assert done.returncode == 0 or not ok, done.stderr
    return done


def install(admin: Path) -> None:
    """Apply `deploy/` and wait until the CRDs are served."""
    kubectl(admin, "apply", "-k", str(DEPLOY / "first"))
    kubectl(admin, "apply", "-k", str(DEPLOY))
    wait_for_crds(admin)


def wait_for_crds(admin: Path) -> None:
    """Wait until all CRDs are served. kubectl fails on one that has no conditions yet."""
    words = "wait", "--for=condition=Established", "crd", "--all", "--timeout=120s"
    while "accessor error" in (done := kubectl(admin, *words, ok=False)).stderr:
        time.sleep(0.1)
    assert done.returncode == 0, done.stderr
