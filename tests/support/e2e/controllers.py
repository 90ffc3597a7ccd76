"""`vcsched controllers` as a child process."""

import time
import urllib.request

from tests.support import forked
from tests.support.controlplane.kubectl import DEPLOY, kubectl, wait_for_crds
from tests.support.controlplane.launch import ports_of, reserve_ports
from vcsched.cli import shipped

ACCOUNT = "vcsched-controllers"
PATIENCE_S = 90


def install(plane):
    """Apply the CRDs and the controllers' role; returns a kubeconfig of their account."""
    kubectl(plane.admin, "apply", "-k", str(DEPLOY / "first"))
    kubectl(plane.admin, "apply", "-k", str(DEPLOY / "controllers"))
    wait_for_crds(plane.admin)
    return plane.service_account_kubeconfig("volcano-system", ACCOUNT)


def wait(condition, expected=None):
    """Return the value of `condition` once it is true, or equal to `expected`."""
    deadline = time.monotonic() + PATIENCE_S
    while not ((value := condition()) if expected is None else (value := condition()) == expected):
        assert time.monotonic() < deadline, f"still {value!r}, expected {expected!r}"
        time.sleep(0.05)
    return value


class Controllers:
    """One replica with the chart's flags. Its output of all starts is in `log_file`."""

    def __init__(self, kubeconfig, log_file, *flags, is_forked=False):
        self._is_forked = is_forked
        self._reserved = reserve_ports(1)
        self._address = f"127.0.0.1:{ports_of(self._reserved)[0]}"
        addresses = f"--healthz-address={self._address}", f"--listen-address={self._address}", "--secure-address="
        flags = [each for each in flags if each not in ("--listen-address=127.0.0.1:8081", "--secure-address=:11253")]
        self._flags = [*shipped.controllers_flags(), f"--kubeconfig={kubeconfig}", *addresses, *flags]
        self._log_file = log_file
        self._offset = 0
        self.process = None

    @property
    def log(self):
        """The output since the last start."""
        return self._log_file.read_bytes()[self._offset :].decode()

    def start(self, *flags, until="controllers started"):
        self._offset = self._log_file.stat().st_size if self._log_file.exists() else 0
        arguments = "controllers", *self._flags, *flags
        self.process = forked.start("vcsched", *arguments, log=self._log_file, is_forked=self._is_forked)
        wait(lambda: self.process.poll() is not None or until in self.log)
        assert until in self.log, self.log

    def stop(self):
        """Send SIGTERM; returns the exit status."""
        self.process.terminate()
        return self.process.wait(PATIENCE_S)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def close(self):
        if self.process is not None:
            self.kill()
        self._reserved[0].close()

    def get(self, path):
        with urllib.request.urlopen(f"http://{self._address}{path}", timeout=30) as reply:
            return reply.read().decode()
