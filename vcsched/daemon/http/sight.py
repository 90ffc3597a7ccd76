"""Decides which jobs a caller may see: those of the namespaces in which the caller may list jobs.

Other jobs count in totals, but are not named. The hidden namespaces are passed to the code that builds the answer
(`answers.questions.names.shown`), which leaves the names out. Nothing is censored afterwards.
"""

import time
from collections.abc import Awaitable, Callable, Collection
from dataclasses import dataclass
from typing import NamedTuple

KEPT_S = 60.0
"""How long the result of a token's access review is cached."""


@dataclass(frozen=True)
class AllBut:
    """The namespaces that are hidden from a caller: all except the `allowed` ones.

    A namespace for which the caller's permissions were never checked is thus hidden too.
    """

    allowed: frozenset[str]

    def __contains__(self, namespace: object) -> bool:
        return namespace not in self.allowed


class Sight(NamedTuple):
    """What a caller may see.

    Answers do not name the jobs in the `hidden` namespaces. `hidden` is empty if the caller may list jobs
    cluster-wide.
    """

    hidden: AllBut | tuple[()] = ()


See = Callable[[str, str], Awaitable[Sight | None]]
"""Takes a token and the namespace of a question, and returns what the token may see, or None if that is nothing."""

Listable = Callable[[str, Collection[str]], Awaitable[Collection[str] | None]]
"""Takes a token and namespaces, and returns those in which the token may list jobs, or None for all namespaces."""


class Sights:
    """Finds and caches the namespaces that each token may see. `known` returns the namespaces that have jobs."""

    def __init__(self, listable: Listable, known: Callable[[], Awaitable[Collection[str]]]) -> None:
        self._listable = listable
        self._known = known
        self._kept: dict[str, tuple[float, dict[str, bool] | None]] = {}  # by token: since when, and what they may

    async def of(self, token: str, namespace: str) -> Sight | None:
        """Return which namespaces a token may see, or None if the token may see none.

        The namespaces that have jobs are checked, and so is `namespace`. The results are cached for a minute.
        """
        known = {*await self._known(), *([namespace] if namespace else [])}
        now = time.monotonic()
        self._kept = {key: kept for key, kept in self._kept.items() if now - kept[0] < KEPT_S}
        since, may = self._kept.get(token, (now, {}))
        if may is not None and (not may or known - may.keys()):
            unknown = known - may.keys()
            listable = await self._listable(token, unknown)
            may = None if listable is None else {**may, "": False, **{name: name in listable for name in unknown}}
            self._kept[token] = since, may
        if may is None:
            return Sight()
        allowed = frozenset(name for name in known if may[name])
        return Sight(AllBut(allowed)) if allowed else None
