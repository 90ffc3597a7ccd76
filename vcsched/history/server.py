"""The history's HTTP routes. Only the scheduler calls them, on behalf of users.

Each request has the user's query parameters, and the namespaces that the user may see.
"""

import asyncio
import logging
import time
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor

import msgspec
from aiohttp import web
from sqlalchemy import Engine
from sqlalchemy.exc import SQLAlchemyError

from vcsched.history.store.database import described
from vcsched.history.store.listing import export, job_page
from vcsched.history.store.query import Query, QueryError
from vcsched.history.store.readings import gpu_loads
from vcsched.history.store.timeline import output, timeline
from vcsched.history.store.usage import usage

log = logging.getLogger(__name__)

ANSWERS: dict[str, Callable[[Query], object]] = {
    "jobs": job_page,
    "job": timeline,
    "output": output,
    "usage": usage,
    "export": export,
    "gpus": gpu_loads,
    "namespaces": lambda query: set(query.namespaces),
}
_READERS = 4

Admits = Callable[[web.Request], Awaitable[bool]]


class _Posted(msgspec.Struct):
    query: dict[str, str]
    visible: list[str] | None


def refusing_routes(reason: str) -> list[web.RouteDef]:
    """Return the routes of a history that records nothing. Each answers with the `reason`."""

    async def refuse(_: web.Request) -> web.Response:
        return web.Response(status=501, text=reason)

    return [web.post(f"/history/{name}", refuse) for name in ANSWERS]


def answer_routes(
    engine: Engine, admits: Admits, open_gap: Callable[[], str] = lambda: "", *, is_temporary: bool = False
) -> list[web.RouteDef]:
    """Return an HTTP route for each entry in `ANSWERS`.

    `admits` authenticates a request. For `open_gap` and `is_temporary`, see `Query`. Queries run in a thread pool of
    their own, so that slow ones cannot delay writes to the database.
    """
    threads = ThreadPoolExecutor(_READERS, "reader")

    def read(name: str, posted: _Posted, cause: str) -> bytes:
        with engine.connect() as db:
            query = Query(db, posted.query, posted.visible, time.time(), cause, is_temporary=is_temporary)
            return msgspec.json.encode(ANSWERS[name](query))

    async def answer(request: web.Request) -> web.Response:
        if not await admits(request):
            return web.Response(status=403, text="only the scheduler may ask; see --reader and --history-token-file")
        try:
            posted = msgspec.json.decode(await request.read(), type=_Posted)
            body = await asyncio.wrap_future(threads.submit(read, request.url.name, posted, open_gap()))
        except msgspec.DecodeError as error:
            return web.Response(status=400, text=str(error))
        except QueryError as error:
            return web.Response(status=error.status, text=str(error))
        except SQLAlchemyError as error:
            log.warning("the database cannot be read: %s", described(error))
            return web.Response(status=503, text="its database cannot be read; see the log of `vcsched history`")
        return web.Response(body=body, content_type="application/json")

    return [web.post(f"/history/{name}", answer) for name in ANSWERS]
