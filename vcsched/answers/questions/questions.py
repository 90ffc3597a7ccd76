"""Questions about the cluster state, asked from other threads and answered by the session thread between sessions.

A question arrives as a `link.Question`. Its answer is a plain value, or `Failed`. A question that needs a simulation is
answered by a `Branch`, a forked process, while sessions go on. Coroutines send questions with `ask`.
"""

import asyncio
import contextlib
import logging
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Any

from vcsched.answers.trials.branch import Branch
from vcsched.kube.link import Question

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.link import Link
    from vcsched.scheduler import Scheduler

log = logging.getLogger(__name__)

SLICE_S = 0.02
"""How long the session thread answers questions before it returns to events and to a session that is due."""

type Answer = Callable[[SchedulerCache, Scheduler, Mapping[str, Any]], Any]


@dataclass(frozen=True, slots=True)
class Failed:
    """The answer to a question that failed: the reason and an HTTP status."""

    reason: str
    status: int = 500


class Questions:
    """The handlers of questions, by name."""

    def __init__(self, answers: Mapping[str, Answer], slice_s: float = SLICE_S) -> None:
        self._slice_s = slice_s
        self._answers = {"wake": _nothing, **answers}

    def answer_some(self, cache: SchedulerCache, scheduler: Scheduler) -> None:
        """Answer waiting questions, oldest first, until a short time limit is reached.

        At least one is answered. An error affects only its own question.
        """
        until = time.monotonic() + self._slice_s
        while cache.questions:
            question = cache.questions.pop(0)
            try:
                if key := question.args.get("key"):
                    cache.shelf.recall(key)
                reply = self._answers[question.name](cache, scheduler, question.args)
            except Exception as error:
                log.exception("question %s could not be answered", question.name)
                reply = Failed(f"{type(error).__name__}: {error}")
            with contextlib.suppress(RuntimeError):  # the loop of the asking side is closed
                question.reply(reply)
            if time.monotonic() >= until:
                return


def tried(work: Answer) -> Answer:
    """Wrap a handler so that it runs in a forked copy of the scheduler."""
    return lambda cache, scheduler, args: Branch(partial(work, cache, scheduler, args))


async def ask(
    link: Link, name: str, args: Mapping[str, Any], timeout_s: float, on_progress: Callable[[Any], None] | None = None
) -> Any:
    """Send a question to the session thread and return the answer, which may be `Failed`.

    `on_progress` is called with partial answers, in another thread. Raises TimeoutError if the session thread or a
    trial takes too long. Raises UnusableError if the input cannot be simulated.
    """
    loop = asyncio.get_running_loop()
    future: asyncio.Future[Any] = loop.create_future()
    link.put(Question(name, dict(args), lambda value: _hand_over(loop, future.set_result, value)))
    try:
        async with asyncio.timeout(timeout_s):
            answer = await asyncio.shield(future)
    except TimeoutError, asyncio.CancelledError:
        future.add_done_callback(_discard)
        raise
    return await asyncio.to_thread(answer.answer, timeout_s, on_progress) if isinstance(answer, Branch) else answer


def _discard(unwanted: asyncio.Future[Any]) -> None:
    if isinstance(answer := unwanted.result(), Branch):
        answer.end()


def _hand_over(loop: asyncio.AbstractEventLoop, settle: Callable[[Any], None], value: Any) -> None:
    loop.call_soon_threadsafe(settle, value)


def _nothing(_: SchedulerCache, __: Scheduler, ___: Mapping[str, Any]) -> None:
    """Answer the question `wake`, which only wakes the session thread."""
