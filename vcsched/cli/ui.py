"""`vcsched ui`: the page of a scheduler in a cluster, on this machine.

The leader is reached through the API server, as `kubectl port-forward` does, with the caller's permissions. A user
who may not port-forward gets `page_proxy` instead.
"""

import contextlib
import socket
import socketserver
import sys
import threading
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import click

from vcsched.cli.client.options import CLUSTER, checked_name, default_namespace, given
from vcsched.kube.http.errors import LoginError
from vcsched.kube.printable import printable

CHUNK = 1 << 16


@click.command(epilog="Example: vcsched ui --kubeconfig ~/.kube/config")
@CLUSTER
@click.option("-n", "--namespace", default="volcano-system", show_default=True, help="Namespace of the scheduler.")
@click.option("--lease", default="volcano", show_default=True, help="Name of the leader lease.")
@click.option("--page-port", default=8090, show_default=True, help="Port of the scheduler's --page-address.")
@click.option("--port", default=8090, show_default=True, help="Local port; 0 picks a free one.")
@click.option("--token", default="", envvar="VCSCHED_TOKEN", help="Token to show the scheduler, instead of a new one.")
def ui(namespace: str, lease: str, page_port: int, port: int, token: str) -> None:
    """Serve the web page of a cluster's scheduler, until Ctrl-C. Each connection goes to the current leader.

    The scheduler must run with --page-address, as the one in deploy/ does.
    """
    from vcsched.cli.client import cluster  # slow to import
    from vcsched.cli.client.leader import forwarded, may_forward
    from vcsched.cli.client.page_proxy import PageProxy
    from vcsched.cli.client.service_proxy import PLAIN_PAGE, NoAccessError, ServiceProxy

    try:
        login, home = cluster.log_in(), checked_name(namespace, "namespace")
    except LoginError as error:
        raise click.ClickException(printable(f"the leader cannot be found: {error}")) from None
    if not may_forward(login, home):
        proxy = ServiceProxy(login, home, token, PLAIN_PAGE)
        try:
            _serve(lambda at: PageProxy(at, proxy.send, default_namespace()), port, "the jobs that you may list")
        except NoAccessError as error:
            raise click.ClickException(f"{error.message}; for ui, -n is the scheduler's namespace, not yours") from None
    elif login.impersonation:  # the official client cannot impersonate
        _serve(lambda at: PageProxy(at, lambda it: forwarded(replace(login), home, it, lease, page_port)), port, home)
    else:
        _forward_connections(home, lease, page_port, port)


def _forward_connections(namespace: str, lease: str, page_port: int, port: int) -> None:
    from kubernetes import client  # slow to import
    from kubernetes.client.exceptions import ApiException
    from kubernetes.config.config_exception import ConfigException
    from kubernetes.stream import portforward
    from urllib3.exceptions import HTTPError

    from vcsched.kube.http.official import api_client

    try:
        api = api_client(given("kubeconfig"), given("context"))
        leases = client.CoordinationV1Api(api)
        pod = leader(leases, namespace, lease)
    except (ApiException, ConfigException, HTTPError, LoginError) as error:
        raise click.ClickException(f"the leader cannot be found: {getattr(error, 'reason', '') or error}") from None

    def connect() -> socket.socket:
        nonlocal pod
        if (now := leader(leases, namespace, lease)) != pod:
            pod = now
            click.echo(f"the leader is now {namespace}/{pod}")
        # `portforward` patches its client while it connects, so concurrent connections cannot share one.
        forward = client.CoreV1Api(client.ApiClient(api.configuration)).connect_get_namespaced_pod_portforward
        found: socket.socket = portforward(forward, now, namespace, ports=str(page_port)).socket(page_port)
        return found

    _serve(lambda address: Forwarder(address, connect), port, f"{namespace}/{pod}")


def _serve(listen: Callable[[tuple[str, int]], socketserver.TCPServer], port: int, shown: str) -> None:
    try:
        server = listen(("127.0.0.1", port))
    except OSError as error:
        raise click.ClickException(f"cannot listen on port {port}: {error.strerror}; give another --port") from None
    with server:
        click.echo(f"http://127.0.0.1:{server.server_address[1]} shows {shown}")
        with contextlib.suppress(KeyboardInterrupt):
            server.serve_forever()


def leader(leases: Any, namespace: str, name: str) -> str:
    """The pod that holds the lease. ClickException if none does."""
    holder = leases.read_namespaced_lease(name, namespace).spec.holder_identity
    if not holder:
        raise click.ClickException(f"the lease {namespace}/{name} has no holder: no scheduler leads")
    pod: str = holder.rpartition("_")[0]
    return pod


class Forwarder(socketserver.ThreadingTCPServer):
    """Gives each connection one of its own from `connect`, and passes on what either end says."""

    allow_reuse_address = True
    daemon_threads = True

    def __init__(self, address: tuple[str, int], connect: Callable[[], socket.socket]) -> None:
        super().__init__(address, _Handler)
        self.connect = connect

    def handle_error(self, request: Any, client_address: Any) -> None:
        """A connection that fails is one line, such as `(0) Reason: Handshake status 404 Not Found`."""
        said = " ".join(str(sys.exception()).partition(" -+-+- ")[0].split())
        click.echo(f"the page cannot be reached: {said}", err=True)


class _Handler(socketserver.BaseRequestHandler):
    server: Forwarder

    def handle(self) -> None:
        with contextlib.closing(self.server.connect()) as far:  # the forwarded socket is no context manager
            back = threading.Thread(target=_pass_on, args=(far, self.request), daemon=True)
            back.start()
            _pass_on(self.request, far)
            back.join()


def _pass_on(source: socket.socket, target: socket.socket) -> None:
    """Until one end closes."""
    with contextlib.suppress(OSError):
        while data := source.recv(CHUNK):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_WR)
