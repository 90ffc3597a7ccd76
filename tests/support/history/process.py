"""`vcsched history` as a child process."""

import json
import subprocess
import sys
import urllib.error
import urllib.request

from tests.support.certificates import Authority
from tests.support.controlplane.launch import ports_of, reserve_ports
from tests.support.e2e.controllers import wait


def fetch(url, body=None, **headers):
    """Return the status and the text of an answer."""
    request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(), headers)
    try:
        with urllib.request.urlopen(request, timeout=60) as reply:
            return reply.status, reply.read().decode()
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read().decode()


class History:
    """It listens on the same ports after each `start`.

    With the chart's flags it has a TLS port, which a scheduler with `scheduler_flags` asks. Both have a certificate
    from `folder`, or with `uses_secret` the one in the chart's Secret.
    """

    def __init__(self, kubeconfig, folder, database, *flags, uses_secret=False):
        self._reserved = reserve_ports(3)
        answers, metrics, secure = (f"127.0.0.1:{port}" for port in ports_of(self._reserved))
        self.url, self.metrics_url = f"http://{answers}", f"http://{metrics}/metrics"
        self._flags = [*flags, f"--kubeconfig={kubeconfig}", f"--address={answers}", f"--listen-address={metrics}"]
        if any(each.startswith("--secure-address") for each in flags):  # as the chart's flags do
            self.secure_url = f"https://{secure}"
            Authority().issue("CN=vcsched", folder / "certificate")
            certificate = [] if uses_secret else [f"--secure-cert-dir={folder}/certificate"]
            self._flags += [f"--secure-address={secure}", *certificate]
            self.scheduler_flags = [f"--history-url={self.secure_url}", *certificate]
        self._environment = {"VCSCHED_HISTORY_DATABASE": database}
        self.log = folder / "history.log"

    def start(self):
        with self.log.open("wb") as log:
            command = [sys.executable, "-m", "vcsched", "history", *self._flags]
            self.process = subprocess.Popen(command, stdout=log, stderr=log, env=self._environment)
        wait(lambda: self.process.poll() is not None or "caught up" in self.log.read_text())
        assert self.process.poll() is None

    def post(self, question, **headers):
        return fetch(f"{self.url}/history/{question}", {"query": {}, "visible": None}, **headers)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def close(self):
        self.kill()
        for each in self._reserved:
            each.close()
        print(log := self.log.read_text())
        assert "Traceback" not in log
