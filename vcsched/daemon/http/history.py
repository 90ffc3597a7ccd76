"""Forwards `/history/…` requests to the history process, and tells it which namespaces the caller may see.

The session thread is not involved. A slow history thus cannot delay scheduling, and a standby replica can answer too.
"""

from collections.abc import Callable, Collection, Mapping
from functools import partial
from pathlib import Path
from typing import Any

import aiohttp
import msgspec

from vcsched.daemon.http.questions import Refused, in_json, sight_of
from vcsched.daemon.http.server import Asked, Route
from vcsched.daemon.http.sight import Listable, Sights
from vcsched.kube.certificates import fingerprint
from vcsched.kube.http.errors import ApiError

TIMEOUT = aiohttp.ClientTimeout(total=45.0, connect=3.0)
_IF_PENDING = "if its pod waits for a volume, an administrator can set custom.history_storage_class"
_ADDITION_TIMEOUT = aiohttp.ClientTimeout(total=2.0)  # commands go on without the load of GPUs, or the last lines
MOST_WAITING = 16
"""The most requests that may wait for the history.

Further ones are refused, so that a stalled history cannot use up the scheduler's connections.
"""
_OFF = (
    "job history is off: the scheduler has no --history-url. The chart installs a history only if it has storage, and"
    " custom.history_enable is not false; an administrator can set custom.history_storage_class to block storage, or"
    " custom.history_database_secret for PostgreSQL"
)
_OTHER_CERTIFICATE = "has another certificate than the scheduler; give both the same one, and restart them"


async def _nowhere(_: str, __: Collection[str]) -> list[str]:
    return []


class HistoryProxy:
    """Forwards `/history` requests to the history process.

    `token_file` is read for each request, because the kubelet renews the token. `certificate` returns the scheduler's
    own certificate, which the history must present too. If it returns b"", the system's authorities verify the history.
    `with_logs` returns the namespaces in which a token may read logs.
    """

    def __init__(
        self,
        url: str,
        token_file: str,
        listable: Listable,
        certificate: Callable[[], bytes] = bytes,
        with_logs: Listable = _nowhere,
    ) -> None:
        self._certificate = certificate
        self._url = url.rstrip("/")
        self._token_file = token_file
        self._see = Sights(listable, self._namespaces).of
        self._with_logs = with_logs
        self._waiting = 0

    def routes(self, prefix: str = "") -> dict[str, Route]:
        """Return the routes that `history.answers` describes."""
        names = "jobs", "job", "usage", "export", "gpus", "output"
        return {f"{prefix}/history/{name}": in_json(partial(self._answer, name)) for name in names}

    async def timeline(self, query: Mapping[str, str]) -> Any:
        """Return the answer to `/history/job` for the scheduler itself. Raises `Refused`."""
        return msgspec.json.decode(await self._post("job", query, None))

    async def _answer(self, name: str, asked: Asked) -> msgspec.Raw:
        if name == "gpus" and not self._url:  # clients ask along with every list of jobs, and a browser logs errors
            return msgspec.Raw(b'{"jobs":[]}')
        hidden = (await sight_of(asked, asked.query.get("namespace", ""), self._see)).hidden
        visible = sorted(hidden.allowed) if hidden else None
        if name == "output" and not asked.is_local:
            visible = [await self._logs_namespace(asked)]
        return msgspec.Raw(await self._post(name, asked.query, visible))

    async def _logs_namespace(self, asked: Asked) -> str:
        """Return the namespace of a question if the caller may read its logs. Raises `Refused`."""
        namespace = asked.query.get("namespace", "")
        try:
            allowed = await self._with_logs(asked.token, [namespace]) if namespace else ()
        except (ApiError, TimeoutError) as error:
            raise Refused(f"the API server could not review the token: {error}", 503) from None
        if allowed is not None and namespace not in allowed:
            raise Refused(f"you may not read the logs of namespace {namespace or '(none is given)'}", 403)
        return namespace

    async def _namespaces(self) -> list[str]:
        return msgspec.json.decode(await self._post("namespaces", {}, None), type=list[str])

    async def _post(self, name: str, query: Mapping[str, str], visible: list[str] | None) -> bytes:
        if not self._url:
            raise Refused(_OFF, 501)
        if self._waiting >= MOST_WAITING:
            raise Refused(f"{MOST_WAITING} questions are waiting for the history; ask again in a moment", 429)
        self._waiting += 1
        try:
            token = Path(self._token_file).read_text().strip() if self._token_file else ""
            async with aiohttp.request(
                "POST",
                f"{self._url}/history/{name}",
                json={"query": dict(query), "visible": visible},
                headers={"Authorization": f"Bearer {token}"} if token else {},
                allow_redirects=False,
                timeout=_ADDITION_TIMEOUT if name in ("gpus", "output") else TIMEOUT,
                ssl=aiohttp.Fingerprint(fingerprint(pem)) if (pem := self._certificate()) else True,
            ) as reply:
                body = await reply.read()
        except aiohttp.ServerFingerprintMismatch:
            raise Refused(f"the history is unavailable: {self._url} {_OTHER_CERTIFICATE}", 503) from None
        except aiohttp.ClientConnectorError as error:
            text = f"no connection to {self._url}: {error.os_error}; {_IF_PENDING}"
            raise Refused(f"the history is unavailable: {text}", 503) from None
        except (aiohttp.ClientError, OSError) as error:
            raise Refused(f"the history is unavailable: {str(error) or 'no answer in time'}", 503) from None
        finally:
            self._waiting -= 1
        if reply.status == 200:
            return body
        text = body[:500].decode(errors="replace")
        if reply.status in (400, 404, 501):
            raise Refused(text, reply.status)
        raise Refused(f"the history is unavailable: {text}", 503)
