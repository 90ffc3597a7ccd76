"""The daemon as a process of its own, started with the arguments that the chart gives it.

Its configuration lies in a folder like a mounted ConfigMap: the file is a link through `..data`, and a change
replaces that link. Settings that a test needs otherwise (ports, paths, a shorter period) follow the deployed
arguments, where the last one wins.
"""

import shutil
import signal
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Mapping
from pathlib import Path
from types import MappingProxyType

from tests.support import forked
from tests.support.controlplane.launch import ports_of, reserve_ports
from vcsched.cli import shipped

ROOT = Path(__file__).parents[3]
DEPLOY = ROOT / "deploy"
CONFIGURATION = shipped.CONFIGURATION.read_text()
READY_WITHIN_S = 120.0
TLS_PORT = "--secure-address=:11253"
"""The chart's flag. Only a test that gives it has a TLS port, at `Daemon.secure_url`: it needs the chart's Secret."""
_METRICS_PORT = "--listen-address=127.0.0.1:8080"
ENVIRONMENT = {"PATH": "/usr/bin:/bin", "PYTHONPATH": str(ROOT)}


class Daemon:
    """One scheduler process; `log` is everything it printed, `folder` holds its files and dumps."""

    def __init__(
        self,
        kubeconfig: Path,
        *flags: str,
        configuration: str = CONFIGURATION,
        environment: Mapping[str, str] = MappingProxyType({}),
        is_forked: bool = False,
    ) -> None:
        # Not pytest's folder: the path of the log-level socket may have 107 characters at most.
        self.folder = Path(tempfile.mkdtemp(prefix="vcsched-e2e-"))
        self._generation = 0
        self._mount = self.folder / "volcano.scheduler"
        self._mount.mkdir()
        self.configure(configuration)
        name = "volcano-scheduler.conf"
        (self._mount / name).symlink_to(Path("..data") / name)
        self._reserved = reserve_ports(3)
        metrics, healthz, secure = ports_of(self._reserved)
        self.secure_url = f"https://127.0.0.1:{secure}"
        self.healthz = f"http://127.0.0.1:{healthz}"
        self._metrics = f"http://127.0.0.1:{metrics}/metrics"
        self._log = self.folder / "log"
        arguments = [
            *(each for each in shipped.scheduler_flags() if "--gangs-from=" not in flags or "--gangs-from" not in each),
            f"--kubeconfig={kubeconfig}",
            f"--scheduler-conf={self._mount / name}",
            f"--listen-address=127.0.0.1:{metrics}",
            f"--healthz-address=127.0.0.1:{healthz}",
            f"--cache-dump-dir={self.folder}",
            "--page-address=127.0.0.1:0",
            "--schedule-period=100ms",
            *(each for each in flags if each != _METRICS_PORT),
            f"--secure-address=127.0.0.1:{secure}" if TLS_PORT in flags else "--secure-address=",
            "2>&1",  # the stock manifests pass this as an argument
        ]
        environment = {**ENVIRONMENT, "DEBUG_SOCKET_DIR": str(self.folder), **environment}
        self._process = forked.start(
            "vc-scheduler", *arguments, log=self._log, is_forked=is_forked, environment=environment
        )

    @property
    def pid(self) -> int:
        return self._process.pid

    @property
    def log(self) -> str:
        return self._log.read_text(errors="replace")

    def configure(self, text: str) -> None:
        """Replace the configuration as the kubelet updates a mounted ConfigMap."""
        self._generation += 1
        folder = self._mount / f"..{self._generation}"
        folder.mkdir()
        (folder / "volcano-scheduler.conf").write_text(text)
        link = self._mount / "..data_tmp"
        link.symlink_to(folder.name)
        link.rename(self._mount / "..data")

    def answers(self, path: str) -> bool:
        """Whether the health server says 200 to this path; false also while nobody listens."""
        try:
            with urllib.request.urlopen(self.healthz + path, timeout=5):
                return True
        except urllib.error.URLError, OSError:
            return False

    def wait_until(self, path: str = "/readyz") -> None:
        """Wait for an answer of 200; fails with the end of the log if the process ends or is too slow."""
        give_up = time.monotonic() + READY_WITHIN_S
        while not self.answers(path):
            if self._process.poll() is not None or time.monotonic() > give_up:
                raise AssertionError(f"no {path} (exit code {self._process.poll()})\n{self.log[-4000:]}")
            time.sleep(0.05)

    @property
    def exit_code(self) -> int | None:
        """None while it runs."""
        return self._process.poll()

    @property
    def metrics_url(self) -> str:
        return self._metrics

    def metrics(self, timeout_s: float = 60) -> str:
        """The page /metrics."""
        with urllib.request.urlopen(self._metrics, timeout=timeout_s) as reply:
            return str(reply.read().decode())

    def kill(self) -> None:
        """SIGKILL: no goodbye."""
        self._process.kill()
        self._process.wait()

    def send(self, number: signal.Signals) -> None:
        """Send a signal."""
        self._process.send_signal(number)

    def catches(self, number: signal.Signals) -> bool:
        """Whether the process has a handler for a signal by now."""
        status = Path(f"/proc/{self.pid}/status").read_text()
        caught = next(line for line in status.splitlines() if line.startswith("SigCgt:"))
        return bool(int(caught.split()[1], 16) >> (number - 1) & 1)

    def wait(self) -> int:
        """Wait for the end of the process; its exit code."""
        return self._process.wait(timeout=120)

    def terminate(self) -> int:
        """SIGTERM; the exit code."""
        self.send(signal.SIGTERM)
        return self.wait()

    def close(self) -> None:
        """End the process if it still runs, and remove its files."""
        if self._process.poll() is None:
            self.kill()
        for one in self._reserved:
            one.close()
        shutil.rmtree(self.folder)
