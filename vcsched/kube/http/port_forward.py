"""A connection to a port of a pod, through a WebSocket of the API server, for `http.client` to use as its socket.

The `kubernetes` package does the same with the same WebSocket library, but takes a second to import. The protocol is
that of the kubelet's `portforward/websocket.go`: the first byte of a message names its channel, and the first message
of each channel only repeats the port.
"""

import io
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, override
from urllib.parse import unquote, urlsplit

import websocket

from vcsched.kube.http.login import Login

_PROTOCOL = "v4.channel.k8s.io"
_NO_HOST = "none.invalid"
_DATA, _ERROR = b"\0", b"\1"


@contextmanager
def port_forward(login: Login, namespace: str, pod: str, port: int, timeout_s: float) -> Iterator[ForwardedSocket]:
    """Open a connection to a port of a pod, for use in a `with` block.

    Any failure is raised as `OSError`, including a failure to read or write inside the block.
    """
    url = f"ws{login.server.removeprefix('http')}/api/v1/namespaces/{namespace}/pods/{pod}/portforward?ports={port}"
    try:
        connection = websocket.create_connection(
            url,
            timeout_s,
            header=[f"{name}: {value}" for name, value in login.headers],
            subprotocols=[_PROTOCOL],
            sslopt={"context": login.tls, "server_hostname": login.server_name},
            redirect_limit=0,  # a redirect would take the token to another host
            **_proxy_options(login.proxy),
        )
        try:
            yield ForwardedSocket(connection)
        finally:
            connection.shutdown()  # type: ignore[no-untyped-call]
    except websocket.WebSocketException as error:
        raise OSError(str(error).partition(" -+-+- ")[0]) from error  # headers and body follow that mark


def _proxy_options(proxy: str | None) -> dict[str, Any]:
    """Return the websocket-client options that select this proxy, or no proxy. The library reads the environment unless
    it gets both a proxy host and a no-proxy list.
    """
    if proxy is None:
        return {"http_no_proxy": ["*"], "http_proxy_host": _NO_HOST}
    url = urlsplit(proxy)
    if url.scheme != "http":
        raise OSError(f"a port-forward cannot use the proxy {url.scheme}://{url.hostname}, only one with http")
    return {
        "http_no_proxy": [_NO_HOST],
        "http_proxy_host": url.hostname,
        "http_proxy_port": url.port or 80,
        "http_proxy_auth": (unquote(url.username or ""), unquote(url.password or "")),
    }


class ForwardedSocket:
    """A stand-in for a socket that sends and receives through a port-forward. It has only the methods that
    `http.client` needs for one request.
    """

    def __init__(self, connection: websocket.WebSocket) -> None:
        self._connection = connection

    def sendall(self, data: bytes) -> None:
        self._connection.send_binary(_DATA + data)

    def makefile(self, mode: str) -> io.BufferedReader[_Reader]:
        return io.BufferedReader(_Reader(self._connection))

    def close(self) -> None:
        """Do nothing, because `http.client` may still read the response after closing its socket.

        The connection is closed when the `port_forward` block ends.
        """


class _Reader(io.RawIOBase):
    """A stream over the data channel of a port-forward. A message on the error channel is raised as `OSError`."""

    def __init__(self, connection: websocket.WebSocket) -> None:
        self._connection = connection
        self._opened: set[bytes] = set()
        self._unread = io.BytesIO()

    @override
    def readable(self) -> bool:
        return True

    @override
    def readinto(self, buffer: Any) -> int:
        while not (count := self._unread.readinto(buffer)):
            opcode, message = self._connection.recv_data()
            if opcode == websocket.ABNF.OPCODE_CLOSE:
                break
            channel, data = message[:1], message[1:]
            if channel not in self._opened:
                self._opened.add(channel)
            elif channel == _ERROR:
                raise OSError(data.decode(errors="replace"))
            else:
                self._unread = io.BytesIO(data)
        return count
