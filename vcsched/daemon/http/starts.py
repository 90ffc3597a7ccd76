"""Adds expected start times to job lists. All callers and the web page share one simulation, which runs on demand.

A simulation of a large cluster takes seconds, so a list does not wait for it and uses the previous result. With
`start=own`, a list gets a simulation of its own. `submit` needs that, because earlier simulations do not know the new
job.
"""

import asyncio
import logging
import math
import time
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any

import msgspec

from vcsched.answers.questions.states import PENDING
from vcsched.answers.trials.listing import Forecast, Start

if TYPE_CHECKING:
    from vcsched.answers.questions.failure_policy import Ask

log = logging.getLogger(__name__)

RARELY = 10.0
"""Limits how often start times are simulated: a simulation with 1 s of CPU time is reused for this many seconds."""
OLDEST_S = 300.0
"""The age in seconds after which the result of a simulation is no longer shown."""
WAIT_S = 0.3
"""For how many seconds a job list waits for a new simulation. It does not wait at all if the last one took longer."""
FEW_PODS, QUICK_S = 300, 1.0
"""The limits of a small cluster, in which each job list for a command gets a new simulation.

Such a cluster has at most `FEW_PODS` pods, and its last simulation took less than `QUICK_S` seconds of CPU time.
"""
OVERDUE_S = 60.0
"""An expected start that is overdue by more than this many seconds is not shown."""


class SharedStarts:
    """Wraps `ask` to add expected start times to job lists, from one simulation that all callers share.

    `pods` returns the number of pods in the cluster.
    """

    def __init__(self, ask: Ask, pods: Callable[[], int], clock: Callable[[], float] = time.monotonic) -> None:
        self._ask, self._pods, self._clock = ask, pods, clock
        self._last = Forecast(-math.inf, 0.0, {})
        self._running: asyncio.Task[None] | None = None

    async def ask(self, question: str, args: Mapping[str, Any], *more: Any, **named: Any) -> Any:
        """Return the answer to a question.

        Job lists of `vcsched jobs` and of the web page get their expected starts added.
        """
        if question == "listing" and args.get("start", "") not in ("", "own") and not args.get("waiting"):
            answer = await self._ask(question, {**args, "start": ""}, *more, **named)
            return await self._with_starts(answer, is_page=False)
        answer = await self._ask(question, args, *more, **named)
        return await self._with_starts(answer, is_page=True) if question == "jobs" else answer

    async def _with_starts(self, answer: Any, *, is_page: bool) -> Any:
        """Return a copy of a job list with the expected start of each waiting job."""

        def waits(row: Mapping[str, Any]) -> bool:
            return bool(row["stage"] if is_page else row["state"] == PENDING)

        key, age = ("key", "age") if is_page else ("podGroup", "ageSeconds")
        if not isinstance(answer, dict) or not any(map(waits, answer["jobs"])):
            return answer
        await self._simulate_if_due(is_page=is_page)
        passed_s, rows = self._clock() - self._last.began, []
        starts = self._last.starts if passed_s <= OLDEST_S else {}
        is_estimating = self._running is not None and passed_s > OLDEST_S
        for row in answer["jobs"]:
            start = starts.get(row[key]) if waits(row) else None
            is_newer = row[age] is not None and row[age] + 2 < passed_s  # an earlier job may have had its name
            is_estimating = is_estimating or (is_newer and waits(row))
            rows.append(row if start is None or is_newer else row | _fields(start, int(passed_s)))
        return answer | {"jobs": rows, "isEstimating": is_estimating}

    async def _simulate_if_due(self, *, is_page: bool) -> None:
        """Start a simulation of the jobs' start times if one is due, and wait for it if it is likely to be quick.

        In a small cluster, every request from a command gets a new simulation, unless one is already running. Requests
        from the web page (`is_page`) do not, because the page asks again at every change.
        """
        last, wait_s = self._last, 0.0
        is_quick = not is_page and self._pods() <= FEW_PODS and last.took_s < QUICK_S
        if self._running is None and (is_quick or self._clock() - last.began >= min(RARELY * last.took_s, OLDEST_S)):
            self._running = asyncio.create_task(self._simulate(is_quick))
            wait_s = WAIT_S if last.took_s < WAIT_S else 0.0
        if self._running is not None:
            await asyncio.wait([self._running], timeout=None if is_quick else wait_s)

    async def _simulate(self, is_quick: bool) -> None:
        began = self._clock()
        try:
            self._last = msgspec.convert(await self._ask("starts", {"is_quick": is_quick}), Forecast)
        except Exception as error:
            log.warning("the starts of jobs could not be estimated: %s", error)
            self._last = Forecast(began, self._clock() - began, {})
        finally:
            self._running = None


def _fields(start: Start, passed_s: int) -> dict[str, Any]:
    if start.in_seconds is not None and start.in_seconds + OVERDUE_S < passed_s:
        return {}
    return {
        "startsInSeconds": None if start.in_seconds is None else max(0, start.in_seconds - passed_s),
        "startIsGuessed": start.is_guessed,
        "needsAutoscaler": start.needs_autoscaler,
    }
