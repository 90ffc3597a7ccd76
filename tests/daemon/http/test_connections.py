"""Clients that connect and say nothing, or half a request, cost a line in the log and no probe its answer."""

import asyncio
import contextlib
from functools import partial

import pytest

from vcsched.daemon.http import server
from vcsched.daemon.http.connections import MOST, Connections
from vcsched.daemon.http.routes import health_routes
from vcsched.daemon.http.server import serve


async def connect(address: str, text: bytes) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    host, port = address.split(":")
    reader, writer = await asyncio.open_connection(host, int(port))
    writer.write(text)
    return reader, writer


async def is_healthy(address: str) -> bool:
    reader, writer = await connect(address, b"GET /healthz HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
    answer = await reader.read()
    writer.close()
    return answer.startswith(b"HTTP/1.1 200")


@pytest.mark.slow
@pytest.mark.parametrize(
    "sent", [b"GET /healthz HT", b"POST /healthz HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\n"]
)
def test_however_many_requests_are_half_sent_a_probe_is_answered(sent: bytes, caplog: pytest.LogCaptureFixture) -> None:
    async def run() -> None:
        served = await serve(health_routes(list), "127.0.0.1:0")
        clients = [await connect(served.address, sent) for _ in range(MOST + 50)]
        assert await is_healthy(served.address)
        for _, writer in clients:
            writer.close()
        await served.close()

    asyncio.run(run())

    [line] = [record.getMessage() for record in caplog.records]
    assert "no request came within 5 s, or there were more than 200" in line


def test_nonsense_is_one_line_a_minute(caplog: pytest.LogCaptureFixture) -> None:
    async def run() -> None:
        served = await serve(health_routes(list), "127.0.0.1:0")
        for _ in range(5):
            reader, writer = await connect(served.address, b"GET / HTTP/1.1\r\nno header\r\n\r\n")
            assert b" 400 " in await reader.readline()
            writer.close()
        await served.close()

    asyncio.run(run())

    assert len(caplog.records) == 1


def test_who_does_not_finish_a_request_s_head_is_sent_away(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(server, "Connections", partial(Connections, head_s=0.01))

    async def run() -> None:
        served = await serve(health_routes(list), "127.0.0.1:0")
        reader, writer = await connect(served.address, b"GET /healthz HTTP/1.1\r\nHost:")
        with contextlib.suppress(ConnectionResetError):
            assert await reader.read() == b""
        writer.close()
        await served.close()

    asyncio.run(asyncio.wait_for(run(), 60.0))


@pytest.mark.slow
def test_a_client_that_asks_again_on_its_connection_may_take_its_time(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(server, "Connections", partial(Connections, head_s=0.5))
    ask = b"GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n"

    async def run() -> None:
        served = await serve(health_routes(list), "127.0.0.1:0")
        reader, writer = await connect(served.address, ask)
        assert b"200 OK" in await reader.readuntil(b"ok")
        await asyncio.sleep(0.6)
        writer.write(ask)
        assert b"200 OK" in await reader.readuntil(b"ok")
        writer.close()
        await served.close()

    asyncio.run(asyncio.wait_for(run(), 60.0))
