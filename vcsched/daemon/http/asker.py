"""The asking side of what is served: questions go to the session thread, those about rights to the API server."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Collection, Mapping
from contextlib import nullcontext
from functools import partial
from typing import TYPE_CHECKING, Any

from vcsched.daemon.http.lanes import Lane
from vcsched.daemon.http.polled import PolledTrials
from vcsched.daemon.http.sight import Sights
from vcsched.daemon.questions.answers import OF_PAGES, SHOWN, TRIED, takes_long
from vcsched.daemon.questions.questions import ask
from vcsched.daemon.questions.schema import Helps

if TYPE_CHECKING:
    from vcsched.daemon.session_thread import SchedulingThread

ANSWER_S = 20.0
"""How long a question waits for the end of a session."""

FRESH_S, RARELY = 1.0, 5.0
"""So long what is shown is not asked for again, and so many times as long as it took to find out: who looks on costs a
fifth of a core at most."""

TRIAL_S = 60.0
"""How long something may be tried out."""


class Asker:
    """One for all servers of the daemon."""

    def __init__(self, scheduling: SchedulingThread) -> None:
        self._scheduling = scheduling
        self._one_look = asyncio.Lock()
        self._one_page = asyncio.Lock()  # taken first, so that a command waits for one page at most
        self._shown: dict[Any, tuple[float, Any]] = {}  # by question: until when the answer holds, and what it is
        self._short, self._long = Lane(), Lane()
        self._polled = PolledTrials(self._long)
        self.see = Sights(self.listable, partial(self.ask, "namespaces", {})).of

    async def ask(self, question: str, args: Mapping[str, Any]) -> Any:
        """The answer; TimeoutError if none comes: a standby says who leads, a new leader what it waits for."""
        if not self._scheduling.runs_sessions:
            if missing := self._scheduling.lacking():
                raise TimeoutError(f"no answer yet: {'; '.join(missing)}")
            stats = await asyncio.to_thread(self._scheduling.io.stats)
            if stats.leading:
                raise TimeoutError("no answer yet: this replica has just become the leader")
            raise TimeoutError(f"this replica stands by; {stats.leader} leads: ask there" if stats.leader else "")
        if question == "plan":
            stats = await asyncio.to_thread(self._scheduling.io.stats)
            args = {**args, "has_podgroup_controller": stats.has_podgroup_controller}
        if question in SHOWN:
            return await self._show(question, args)
        if question not in TRIED:
            return await ask(self._scheduling.link, question, args, ANSWER_S)
        trial = partial(ask, self._scheduling.link, question, args, TRIAL_S)
        if question == "helps" and args.get("trial"):
            return await self._polled.poll(tuple(sorted(args.items())), trial, Helps([], 0, running=True))
        async with (self._long if takes_long(question, args) else self._short).turn():
            return await trial()

    async def _show(self, question: str, args: Mapping[str, Any]) -> Any:
        """What is shown: made once for all who look within a second."""
        key = question, tuple(sorted(args.items()))
        async with self._one_page if question in OF_PAGES else nullcontext(), self._one_look:
            began = time.monotonic()
            self._shown = {key: seen for key, seen in self._shown.items() if began < seen[0]}
            if key not in self._shown:
                answer = await ask(self._scheduling.link, question, args, ANSWER_S)
                took_s = time.monotonic() - began
                self._shown[key] = began + max(FRESH_S, RARELY * took_s), answer
            return self._shown[key][1]

    async def listable(self, token: str, namespaces: Collection[str]) -> Collection[str] | None:
        """Return in which of these namespaces a token may list PodGroups; None for all."""
        return await asyncio.to_thread(self._scheduling.io.listable, token, namespaces)
