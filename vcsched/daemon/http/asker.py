"""Passes questions from the HTTP servers to the session thread, and permission checks to the API server."""

import asyncio
from collections.abc import Collection, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any

from vcsched.answers.questions.answers import SHOWN, TRIED, takes_long
from vcsched.answers.questions.questions import ask
from vcsched.answers.questions.refused_pods import with_refused_pods
from vcsched.answers.questions.schema import Helps
from vcsched.daemon.http.lanes import Lane
from vcsched.daemon.http.polled import PolledTrials
from vcsched.daemon.http.shown import Complete, Shown, unchanged
from vcsched.daemon.http.sight import Sights

if TYPE_CHECKING:
    from vcsched.answers.questions.failure_policy import Read
    from vcsched.daemon.session_thread import SchedulingThread

ANSWER_S = 20.0
"""For how many seconds a question waits for its answer. The session thread answers only between sessions."""

TRIAL_S = 60.0
"""How long a question may take that runs a simulation."""


class Asker:
    """Sends questions to the session thread on behalf of all HTTP servers of the daemon.

    `read`, if given, fetches objects from the API server. It completes the answers about a Job without pods, for
    example with the ResourceQuota that refuses them. Such answers are cached, so that all open web pages share the API
    requests.
    """

    def __init__(self, scheduling: SchedulingThread, read: Read | None = None, caller_namespace: str = "") -> None:
        self._caller_namespace = caller_namespace
        self._scheduling = scheduling
        self._complete: Complete = unchanged if read is None else partial(with_refused_pods, read)
        self.shown = Shown(self._ask_session, scheduling.news, complete=self._complete)
        self._short, self._long = Lane(), Lane()
        self._polled = PolledTrials(self._long)
        self.see = Sights(self.listable, partial(self.ask, "namespaces", {})).of

    async def ask(self, question: str, args: Mapping[str, Any]) -> Any:
        """Return the answer to a question.

        Raises TimeoutError if no answer comes. On a standby replica, the error names the leader. On a leader that is
        still starting, the error says what the leader is waiting for.
        """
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
            return await self.shown.answer(question, args)
        return await self._complete(question, await self._ask_session(question, args))

    async def _ask_session(self, question: str, args: Mapping[str, Any]) -> Any:
        if question not in TRIED:
            return await ask(self._scheduling.link, question, args, ANSWER_S)
        trial = partial(ask, self._scheduling.link, question, args, TRIAL_S)
        if question == "helps" and args.get("trial"):
            return await self._polled.poll(tuple(sorted(args.items())), trial, Helps([], 0, running=True))
        async with (self._long if takes_long(question, args) else self._short).turn():
            return await trial()

    async def listable(self, token: str, namespaces: Collection[str]) -> Collection[str] | None:
        """Return the namespaces among `namespaces` in which a token may list jobs.

        Return None if the token may list them cluster-wide.
        """
        return await asyncio.to_thread(self._scheduling.io.listable, token, namespaces, self._caller_namespace)

    async def with_logs(self, token: str, namespaces: Collection[str]) -> Collection[str] | None:
        """Do what `listable` does for the right to read the logs of pods."""
        return await asyncio.to_thread(self._scheduling.io.listable, token, namespaces, self._caller_namespace, True)
