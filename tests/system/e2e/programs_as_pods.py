"""A stand-in for a kubelet that runs the commands of pods as local processes, and serves their logs.

It runs only `python`, as the tests' interpreter, and ignores the image.
"""

import os
import signal
import ssl
import subprocess
import sys
import threading
import time
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

from tests.support.certificates import Authority
from tests.support.controlplane.tunnel import POD_IP
from tests.support.e2e.api import ApiError, path
from vcsched.simulator.storage.registry import stamp_of

_ENV = {"PATH": os.pathsep.join([str(Path(sys.executable).parent), os.defpath]), "PYTHONUNBUFFERED": "1"}


@contextmanager
def programs_as_pods(cluster, folder):
    """Take over the nodes of a cluster, for the pods of its own namespace."""
    cluster.kubelet.run = False
    with _Kubelet(cluster, folder) as kubelet:
        endpoint = {"kubeletEndpoint": {"Port": kubelet.server_port}}
        status = {"addresses": [{"type": "InternalIP", "address": POD_IP}], "daemonEndpoints": endpoint}
        for node in cluster.api.list("Node"):
            kubelet.send("PATCH", path("Node", "", node["metadata"]["name"]) + "/status", {"status": status})
        thread = threading.Thread(target=kubelet.serve_forever, args=(0.05,))
        thread.start()
        try:
            yield
        finally:
            kubelet.shutdown()
            thread.join()
            for process in kubelet.processes.values():
                if process.poll() is None:
                    os.killpg(process.pid, signal.SIGKILL)
                process.wait()


class _Kubelet(ThreadingHTTPServer):
    def __init__(self, cluster, folder):
        super().__init__(("127.0.0.1", 0), _Logs)
        self.cluster, self.folder, self.processes = cluster, folder, {}
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*Authority().issue("CN=kubelet", folder / "kubelet"))
        self.socket = tls.wrap_socket(self.socket, server_side=True)

    def send(self, method, where, body):
        self.cluster.api.call(self.cluster.api.request(method, where, body))

    def service_actions(self):
        for (namespace, _), pod in dict(self.cluster.kubelet.pods).items():
            if namespace == self.cluster.default_namespace and pod["spec"].get("nodeName"):
                with suppress(ApiError):  # it may be gone
                    self._look_after(pod)

    def _look_after(self, pod):
        meta, phase, (container,) = pod["metadata"], pod["status"]["phase"], pod["spec"]["containers"]
        where, now = path("Pod", meta["namespace"], meta["name"]), stamp_of(time.time())
        if (process := self.processes.get(meta["uid"])) is None:
            program, *arguments = (word.replace("$$", "$") for word in container["command"])
            assert program == "python"
            with (self.folder / f"{meta['name']}.log").open("w") as log:
                process = subprocess.Popen(
                    [sys.executable, *arguments], stdout=log, stderr=log, env=_ENV, start_new_session=True
                )
            self.processes[meta["uid"]] = process
        if phase == "Pending":
            phase, state = "Running", {"running": {"startedAt": now}}
        elif phase == "Running" and (code := process.poll()) is not None:
            end = {"exitCode": code if code >= 0 else 128 - code, "reason": "Error" if code else "Completed"}
            phase, state = "Failed" if code else "Succeeded", {"terminated": end | {"finishedAt": now}}
        else:
            if "deletionTimestamp" in meta and phase == "Running":
                process.terminate()
            elif "deletionTimestamp" in meta:
                self.send("DELETE", where, {"preconditions": {"uid": meta["uid"]}, "gracePeriodSeconds": 0})
            return
        status = {"phase": phase, "containerStatuses": [{"name": container["name"], "state": state}]}
        version = {"resourceVersion": meta["resourceVersion"]}
        self.send("PATCH", f"{where}/status", {"metadata": version, "status": status})


class _Logs(BaseHTTPRequestHandler):
    def do_GET(self):
        url = urlsplit(self.path)
        lines = (self.server.folder / f"{url.path.split('/')[3]}.log").read_text().splitlines()
        tail = int(dict(parse_qsl(url.query)).get("tailLines", len(lines)))
        body = "".join(f"{stamp_of(time.time())} {line}\n" for line in lines[max(0, len(lines) - tail) :]).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass
