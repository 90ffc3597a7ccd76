"""What the client asks of the connections under its watches."""

import contextlib
import os
import socket
from collections.abc import Iterator

import pytest

from tests.kube.fake import FakeServer
from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import from_answer
from vcsched.kube.http.login import Login


@pytest.mark.parametrize(("asked", "wait_s"), [("", 0.0), ("1", 1.0), ("3600", 5.0), ("-1", 0.0), ("inf", 5.0)])
def test_a_server_is_given_the_pause_it_asks_for_within_reason(asked: str, wait_s: float) -> None:
    assert from_answer(429, b"", asked, "GET /").retry_after_s == wait_s


def sockets_to(port: int) -> Iterator[socket.socket]:
    """Copies of this process's own connections to a port."""
    for number in os.listdir("/proc/self/fd"):
        try:
            copy = socket.socket(fileno=os.dup(int(number)))
        except OSError:  # no socket
            continue
        with copy, contextlib.suppress(OSError):  # it listens
            if copy.family == socket.AF_INET and copy.getpeername()[1] == port:
                yield copy


async def test_the_kernel_finds_out_within_half_a_minute_that_the_other_end_of_a_watch_is_gone() -> None:
    async with FakeServer() as server:
        client = Client(Login(server=server.url), qps=0)
        await client.open()
        lines = client.lines("/api/v1/pods", {"watch": "1", "resourceVersion": "1"}, 60.0, 60.0)
        assert await anext(lines) == []

        options = (socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT)
        idle_s, pause_s, times = [
            one.getsockopt(socket.IPPROTO_TCP, option)
            for one in sockets_to(int(server.url.rpartition(":")[2]))
            for option in options
        ]
        assert idle_s + pause_s * times <= 30
        await lines.aclose()
        await client.close()
