"""The routes of `--page-address`: the static files of the web page, and the JSON API that the page calls."""

import asyncio
from collections.abc import Callable, Mapping
from functools import partial
from importlib.resources import files
from importlib.resources.abc import Traversable
from typing import Any

import msgspec

from vcsched.daemon.http.questions import Ask, Refused, in_json, question_routes, sight_of, told
from vcsched.daemon.http.server import Asked, Reply, Route
from vcsched.daemon.http.sight import See
from vcsched.formats import ANSWER

PATIENCE_S = 20.0
"""How long a long poll for changes waits if nothing changes."""
LOOK_S = 0.5

_TYPES = {
    "css": "text/css; charset=utf-8",
    "html": "text/html; charset=utf-8",
    "js": "text/javascript; charset=utf-8",
    "svg": "image/svg+xml",
}
_HEADERS = {
    "Cache-Control": "no-cache",
    "Content-Security-Policy": "default-src 'self'; frame-ancestors 'none'",
    "Referrer-Policy": "no-referrer",
    "X-Content-Type-Options": "nosniff",
}

News = Callable[[], tuple[int, float]]
"""Returns a counter of changes to the cluster state, and the duration of the last session in ms."""


def file_routes() -> Mapping[str, Route]:
    """Return a route for each file of the page.

    The files contain nothing about the cluster, so anybody may fetch them.
    """
    return _files(files(__package__) / "files")


def api_routes(ask: Ask, see: See, news: News) -> Mapping[str, Route]:
    """Return the routes below /api, which answer the page's questions in JSON."""
    questions = question_routes(ask, see)
    api: dict[str, Route] = {
        name: _answer(ask, see, question)
        for name, question in (("queues", "overview"), ("nodes", "nodes"), ("jobs", "jobs"), ("minutes", "minutes"))
    }
    api["node"] = _answer(ask, see, "node")
    api["job"] = lambda asked: questions["/explain"](asked._replace(query={**asked.query, "kind": "podgroup"}))
    api |= {name: questions[f"/{name}"] for name in ("helps", "when", "plan")}
    api["changes"] = partial(_changes, see, news)
    return {f"/api/{name}": route for name, route in api.items()}


def _answer(ask: Ask, see: See, question: str) -> Route:
    async def answer(asked: Asked) -> Any:
        sight = await sight_of(asked, "", see)
        answer = await told(ask, question, {**asked.query, "hidden": sight.hidden})
        return {"formatVersion": ANSWER, **answer} if isinstance(answer, dict) else answer

    return in_json(answer)


async def _changes(see: See, news: News, asked: Asked) -> Reply:
    """Answer a long poll as soon as the change counter differs from the query's `since`, or after `PATIENCE_S`."""
    try:
        await sight_of(asked, "", see)
    except Refused as refused:
        return refused.reply
    since = asked.query.get("since", "")
    for _ in range(round(PATIENCE_S / LOOK_S)):
        changes, ms = news()
        if str(changes) != since:
            break
        await asyncio.sleep(LOOK_S)
    return Reply(msgspec.json.encode({"changes": changes, "ms": ms}), content_type="application/json")


def _files(folder: Traversable, path: str = "/") -> dict[str, Route]:
    found: dict[str, Route] = {}
    for each in folder.iterdir():
        if each.is_dir():
            found |= _files(each, f"{path}{each.name}/")
            continue
        reply = Reply(each.read_bytes(), 200, _TYPES.get(each.name.rpartition(".")[2], "text/plain"), _HEADERS)
        found[path + each.name] = partial(_file, reply)
        if each.name == "index.html":
            found[path] = partial(_file, reply)
    return found


async def _file(reply: Reply, _: Asked) -> Reply:
    return reply
