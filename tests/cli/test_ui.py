"""`vcsched ui`: the way to the leader's page."""

import socket
import threading
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace
from typing import Any

import click
import pytest
from kubernetes.stream.ws_client import PortForward

from vcsched.cli.ui import Forwarder, leader


def leases(holder: str | None) -> Any:
    lease = SimpleNamespace(spec=SimpleNamespace(holder_identity=holder))
    return SimpleNamespace(read_namespaced_lease=lambda name, namespace: lease)


def forwarded(address: Any) -> Any:
    """A connection in the official client's own wrapper, which is what a port-forward gives."""
    return PortForward._Port._Socket(socket.create_connection(address))


def test_the_leader_is_the_pod_that_holds_the_lease() -> None:
    assert leader(leases("vcsched-scheduler-7d_x9_0c4e"), "volcano-system", "volcano") == "vcsched-scheduler-7d_x9"
    with pytest.raises(click.ClickException, match="no scheduler leads"):
        leader(leases(""), "volcano-system", "volcano")


def test_a_page_that_cannot_be_reached_is_one_line(capsys: pytest.CaptureFixture[str]) -> None:
    def refused() -> socket.socket:
        raise OSError("(0)\nReason: Handshake status 404 Not Found -+-+- {'server': 'x'} -+-+- {}")

    with Forwarder(("127.0.0.1", 0), refused) as forwarder:
        caller = socket.create_connection(forwarder.server_address[:2])
        forwarder.handle_request()
        assert caller.recv(1) == b""

    assert capsys.readouterr().err == "the page cannot be reached: (0) Reason: Handshake status 404 Not Found\n"


@pytest.mark.slow
def test_what_either_end_says_is_passed_on() -> None:
    class Page(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response(200)
            self.end_headers()
            self.wfile.write(b"x" * 300_000)

        def log_message(self, *_: object) -> None:
            """Silent."""

    with ThreadingHTTPServer(("127.0.0.1", 0), Page) as page:
        threading.Thread(target=page.serve_forever, daemon=True).start()
        with Forwarder(("127.0.0.1", 0), lambda: forwarded(page.server_address[:2])) as forwarder:
            threading.Thread(target=forwarder.serve_forever, daemon=True).start()
            for _ in range(3):
                with urllib.request.urlopen(f"http://127.0.0.1:{forwarder.server_address[1]}/") as reply:
                    assert len(reply.read()) == 300_000
            forwarder.shutdown()
        page.shutdown()
