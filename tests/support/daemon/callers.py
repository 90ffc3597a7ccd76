"""A caller of the daemon's HTTP server."""

import asyncio
import json
from collections.abc import Collection, Mapping
from functools import partial
from typing import Any

from tests.support.harness import SessionWorld
from vcsched.answers.questions.answers import answers
from vcsched.answers.trials.branch import Branch
from vcsched.daemon.http.page.routes import api_routes
from vcsched.daemon.http.questions import question_routes
from vcsched.daemon.http.server import Asked
from vcsched.daemon.http.sight import Sights
from vcsched.kube.http.errors import ApiError

LISTABLE = {"of research": ["research", "new"], "of sales": ["sales"], "of nobody": [], "of all": None}
LISTABLE["of a new team"] = ["new"]


class Caller:
    """Asks a scheduler of two namespaces, with a token."""

    def __init__(self, world: SessionWorld) -> None:
        self._world = world
        self._answers = answers("")
        self.reviews = 0
        see = Sights(self._listable, partial(self._ask, "namespaces", {})).of
        self._routes = {**question_routes(self._ask, see), **api_routes(self._ask, see, lambda: (1, 0.0))}

    def __call__(self, path: str, token: str = "of research", body: str = "", **query: str) -> tuple[int, Any]:
        asked = Asked(query, is_local=token == "here", token=token.replace("none", ""), body=body)
        reply = asyncio.run(self._routes[path](asked))  # type: ignore[arg-type]
        return reply.status, json.loads(reply.body) if reply.status == 200 else str(reply.body)

    async def _ask(self, question: str, args: Mapping[str, Any]) -> Any:
        answer = self._answers[question](self._world.cache, self._world.scheduler, args)
        return answer.answer(60.0) if isinstance(answer, Branch) else answer

    async def _listable(self, token: str, namespaces: Collection[str]) -> Collection[str] | None:
        self.reviews += 1
        if token not in LISTABLE:
            raise ApiError(403, "Forbidden", "cannot create tokenreviews")
        return LISTABLE[token]
