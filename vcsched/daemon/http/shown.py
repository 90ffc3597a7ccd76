"""Caches the answers about the whole cluster, such as job lists, because clients ask for them again and again.

Most of these answers are computed in a forked process. A fork slows down the next session, because each memory page
that the session writes causes a copy-on-write fault. Several forks before one session cost no more than one. So the
answers for all open web pages expire together, and are recomputed at about the same time.
"""

import asyncio
import time
from collections.abc import Awaitable, Callable, Hashable, Mapping
from contextlib import nullcontext
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from vcsched.answers.questions.answers import OF_PAGES

if TYPE_CHECKING:
    from vcsched.daemon.http.page.routes import News
    from vcsched.daemon.http.questions import Ask

RARELY, FRESH_S, OLDEST_S = 5.0, 1.0, 30.0
"""Answers are cached for `RARELY` times as long as they took to compute, but between `FRESH_S` and `OLDEST_S`."""

_PAGES = "pages"

Complete = Callable[[str, Any], Awaitable[Any]]
"""Completes the answer to a question with data from the API server."""


async def unchanged(_question: str, answer: Any) -> Any:
    """Return the answer as it is. This is the default `Complete` function."""
    return answer


@dataclass
class _Batch:
    """Cached answers that expire together.

    `changes` is the value of the cluster's change counter before the first answer was computed.
    """

    began: float
    changes: int
    took_s: float = 0.0
    answers: dict[Hashable, asyncio.Task[Any]] = field(default_factory=dict)

    def is_fresh(self, now: float) -> bool:
        return now < self.began + min(max(FRESH_S, RARELY * self.took_s), OLDEST_S)


class Shown:
    """A short-lived cache of answers about the whole cluster, by question and arguments.

    All answers for the web page expire together. Each answer for a command expires on its own.
    """

    def __init__(
        self, ask: Ask, news: News, clock: Callable[[], float] = time.monotonic, complete: Complete = unchanged
    ) -> None:
        self._ask, self._news, self._clock, self._complete = ask, news, clock, complete
        self._one_question = asyncio.Lock()
        self._one_page = asyncio.Lock()  # taken first, so that a command waits for one page at most
        self._batches: dict[Hashable, _Batch] = {}

    async def answer(self, question: str, args: Mapping[str, Any]) -> Any:
        """Return the cached answer to a question, or else ask the session thread and cache its answer."""
        key, is_of_page = (question, tuple(sorted(args.items()))), question in OF_PAGES
        async with self._one_page if is_of_page else nullcontext(), self._one_question:
            began = self._clock()
            self._batches = {name: each for name, each in self._batches.items() if each.is_fresh(began)}
            batch = self._batches.setdefault(_PAGES if is_of_page else key, _Batch(began, self._news()[0]))
            if key not in batch.answers:
                answer = await self._ask(question, args)
                batch.took_s += self._clock() - began
                # Data from the API server is added in a task of its own, outside the locks, so that it delays no other
                # question.
                batch.answers[key] = asyncio.create_task(self._completed(question, answer, batch))
        return await asyncio.shield(batch.answers[key])  # other clients may wait for it when this one leaves

    async def _completed(self, question: str, answer: Any, batch: _Batch) -> Any:
        began = self._clock()
        answer = await self._complete(question, answer)
        batch.took_s += self._clock() - began
        return answer

    def news(self) -> tuple[int, float]:
        """Return the counter of cluster changes that the web page polls, and the last session's duration in ms.

        The page fetches its answers again, once, whenever the counter changes. So the counter is held at its old value
        until the cached answers expire. Otherwise the page would fetch the old answers again, and then stay outdated.
        """
        (changes, ms), batch = self._news(), self._batches.get(_PAGES)
        return batch.changes if batch is not None and batch.is_fresh(self._clock()) else changes, ms
