"""`vcsched ui`: serves the web page of a cluster's scheduler on this machine.

Each request of the browser goes through the API server with the user's permissions. The request is port-forwarded to
the leader. If the user may not port-forward, it goes through the proxy of a Service.
"""

import contextlib
from collections.abc import Callable
from dataclasses import replace

import click

from vcsched.cli.common.command import Command
from vcsched.cli.common.options import CLUSTER
from vcsched.client.access.connection import default_namespace
from vcsched.client.access.failover import Answer, Request
from vcsched.client.names import checked_name
from vcsched.kube.http.errors import LoginError
from vcsched.kube.printable import printable


@click.command(cls=Command, epilog="Example: vcsched ui --kubeconfig ~/.kube/config")
@CLUSTER
@click.option("-n", "--namespace", default="volcano-system", show_default=True, help="Namespace of the scheduler.")
@click.option("--lease", default="volcano", show_default=True, help="Name of the leader lease.")
@click.option("--page-port", default=8090, show_default=True, help="Port of the scheduler's --page-address.")
@click.option("--port", default=8090, show_default=True, help="Local port; 0 picks a free one.")
@click.option("--token", default="", envvar="VCSCHED_TOKEN", help="Token for the audience vcsched, if not a new one.")
def ui(namespace: str, lease: str, page_port: int, port: int, token: str) -> None:
    """Serve the web page of a cluster's scheduler, until Ctrl-C. Each request goes to the current leader.

    The scheduler must run with --page-address, as the one in deploy/ does.
    """
    from vcsched.client.access import cluster  # slow to import
    from vcsched.client.access.leader import forwarded, may_forward
    from vcsched.client.access.service_proxy import ServiceProxy
    from vcsched.client.errors import NoAccessError

    try:
        login, home = cluster.log_in(), checked_name(namespace, "namespace")
    except LoginError as error:
        raise click.ClickException(printable(f"the leader cannot be found: {error}")) from None

    def to_the_leader(request: Request) -> Answer:
        own = replace(login)  # each thread of the page runs an event loop of its own
        try:
            return forwarded(own, home, request, lease, page_port)
        finally:
            login.credential = own.credential  # it may have been renewed

    if may_forward(login, home):
        _serve(to_the_leader, "", port, f"the leader in namespace {home}")
        return
    try:
        _serve(ServiceProxy(login, home, token).send, default_namespace(), port, "the jobs that you may list")
    except NoAccessError as error:
        raise click.ClickException(f"{error.message}; for ui, -n is the scheduler's namespace, not yours") from None


def _serve(send: Callable[[Request], Answer], own: str, port: int, shown: str) -> None:
    from vcsched.cli.common.page_proxy import PageProxy  # slow to import

    try:
        server = PageProxy(("127.0.0.1", port), send, own)
    except OSError as error:
        raise click.ClickException(f"cannot listen on port {port}: {error.strerror}; give another --port") from None
    with server:
        click.echo(f"http://127.0.0.1:{server.server_address[1]} shows {shown}")
        with contextlib.suppress(KeyboardInterrupt):
            server.serve_forever()
