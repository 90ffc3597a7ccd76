"""What somebody may see: the jobs whose PodGroups they may list. Others count in sums, and have no name.

The permission is passed to whoever makes the answer (`questions.names.shown`); no finished text is rewritten.
"""

import time
from collections.abc import Awaitable, Callable, Collection
from dataclasses import dataclass
from typing import NamedTuple

KEPT_S = 60.0
"""So long the API server is not asked again what somebody may."""


@dataclass(frozen=True)
class AllBut:
    """Every namespace but those that are allowed, so that one which was not reviewed is hidden, too."""

    allowed: frozenset[str]

    def __contains__(self, namespace: object) -> bool:
        return namespace not in self.allowed


class Sight(NamedTuple):
    """`hidden`: namespaces whose jobs are not named; empty for a caller who may list all."""

    hidden: AllBut | tuple[()] = ()


See = Callable[[str, str], Awaitable[Sight | None]]
"""What the owner of a token may see, if they ask about this namespace; None if that is nothing."""

Listable = Callable[[str, Collection[str]], Awaitable[Collection[str] | None]]
"""In which of these namespaces the owner of a token may list the PodGroups; None: in all that there are."""


class Sights:
    """`of` is a `See`. `known` gives the namespaces that have jobs."""

    def __init__(self, listable: Listable, known: Callable[[], Awaitable[Collection[str]]]) -> None:
        self._listable = listable
        self._known = known
        self._kept: dict[str, tuple[float, dict[str, bool] | None]] = {}  # by token: since when, and what they may

    async def of(self, token: str, namespace: str) -> Sight | None:
        """What is known about the token is asked again after a minute."""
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
