"""Lets the API server reach a program on 127.0.0.1 as if it ran in a pod.

The API server's proxy refuses loopback addresses. With an egress selector, as for Konnectivity, it hands each
connection into the cluster to this tunnel. So no test has to listen on an address that other machines can reach.
"""

import json
import socket
import threading
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import ThreadingUnixStreamServer
from tempfile import TemporaryDirectory

POD_IP = "192.0.2.1"
"""Stands for 127.0.0.1 in Pods and Endpoints. It is reserved for documentation, and no packet is sent to it."""


@contextmanager
def tunnel():
    """Serve the tunnel from a thread, and yield the flag that makes an API server use it."""
    with TemporaryDirectory() as folder, ThreadingUnixStreamServer(f"{folder}/socket", _Handler) as server:
        connection = {"proxyProtocol": "HTTPConnect", "transport": {"uds": {"udsName": server.server_address}}}
        config = {
            "apiVersion": "apiserver.k8s.io/v1beta1",
            "kind": "EgressSelectorConfiguration",
            "egressSelections": [{"name": "cluster", "connection": connection}],
        }
        (path := Path(folder, "egress.json")).write_text(json.dumps(config))
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"--egress-selector-config-file={path}"
        finally:
            server.shutdown()


class _Handler(BaseHTTPRequestHandler):
    def do_CONNECT(self):
        host, _, port = self.path.rpartition(":")
        with socket.socket() as pod:
            if host not in (POD_IP, "127.0.0.1") or pod.connect_ex(("127.0.0.1", int(port))):
                self.send_error(503, "connection refused")
                return
            self.send_response(200)
            self.end_headers()
            answers = threading.Thread(target=_copy, args=(pod, self.connection), daemon=True)
            answers.start()
            _copy(self.connection, pod)
            answers.join()

    def log_message(self, *_):
        pass


def _copy(source, target):
    with suppress(OSError):
        while data := source.recv(1 << 16):
            target.sendall(data)
    with suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)
