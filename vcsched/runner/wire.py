"""Connections between the processes of a job. Each side first proves that it knows a key.

A message is a JSON object, followed by any bytes.
"""

import asyncio
import hmac
import json
import os
import socket
import struct
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from typing import Any, NamedTuple

JOINING, RUNNING = b"J", b"R"
"""The kinds of connection. Pods join with their Job's UID as the key. All else needs the key of the present run."""
HANDSHAKE_S = 30.0
_NONCE = 32
_SIZES = struct.Struct("!II")
_KEEPALIVE = {"TCP_KEEPIDLE": 60, "TCP_KEEPINTVL": 20, "TCP_KEEPCNT": 12}  # five minutes, as Slurm gives a node

Message = dict[str, Any]


class Address(NamedTuple):
    host: str
    port: int


class Link:
    """One connection."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader, self._writer = reader, writer
        own = writer.get_extra_info("socket")
        own.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for name, value in _KEEPALIVE.items():
            own.setsockopt(socket.IPPROTO_TCP, getattr(socket, name), value)

    def send(self, kind: str, data: bytes = b"", **fields: Any) -> None:
        """Queue a message. It is dropped if the connection is closed."""
        if not self._writer.is_closing():
            text = json.dumps({"kind": kind, **fields}).encode()
            self._writer.write(_SIZES.pack(len(text), len(data)) + text + data)

    async def drain(self) -> None:
        """Wait while the other side is behind."""
        with suppress(OSError):
            await self._writer.drain()

    async def receive(self) -> Message | None:
        """Return the next message, with its bytes as "data", or None when the connection is closed."""
        try:
            text, data = _SIZES.unpack(await self._reader.readexactly(_SIZES.size))
            return dict(json.loads(await self._reader.readexactly(text)), data=await self._reader.readexactly(data))
        except OSError, EOFError:
            return None

    async def close(self) -> None:
        self._writer.close()
        with suppress(OSError):
            await self._writer.wait_closed()


def _proof(key: str, side: bytes, nonces: bytes) -> bytes:
    return hmac.new(key.encode(), side + nonces, "sha256").digest()


async def connect(address: Address, kind: bytes, key: str) -> Link:
    """Connect to a pod of the job. Raises `OSError`, also if the other side does not know the key."""
    async with asyncio.timeout(HANDSHAKE_S):
        reader, writer = await asyncio.open_connection(*address)
        try:
            writer.write(kind + (nonces := os.urandom(_NONCE)))
            nonces += await reader.readexactly(_NONCE)
            if not hmac.compare_digest(await reader.readexactly(_NONCE), _proof(key, b"server", nonces)):
                raise EOFError
        except BaseException as error:
            writer.close()
            if isinstance(error, EOFError):
                raise ConnectionRefusedError("it belongs to another job or run") from None
            raise
    writer.write(_proof(key, b"client", nonces))
    return Link(reader, writer)


async def serve(
    address: Address, keys: Mapping[bytes, str], handle: Callable[[bytes, Link], Awaitable[None]]
) -> Address:
    """Listen, and call `handle` with each connection that knows the key for its kind. Return the address in use."""

    async def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with suppress(OSError, EOFError):
            async with asyncio.timeout(HANDSHAKE_S):
                kind, nonces = await reader.readexactly(1), await reader.readexactly(_NONCE) + os.urandom(_NONCE)
                is_known = False
                if key := keys.get(kind):
                    writer.write(nonces[_NONCE:] + _proof(key, b"server", nonces))
                    is_known = hmac.compare_digest(await reader.readexactly(_NONCE), _proof(key, b"client", nonces))
            if is_known:
                await handle(kind, Link(reader, writer))
        writer.close()

    server = await asyncio.start_server(accept, *address, backlog=4096)
    return Address(address.host, server.sockets[0].getsockname()[1])
