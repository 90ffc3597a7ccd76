"""Detects that the session thread is stuck, for example in a plugin's endless loop.

After ten seconds the watchdog logs the plugin and the line of code. After `--session-timeout` it ends the process.
Otherwise the lease would still be renewed and probes answered, and no standby would take over.

A long session is not ended while it makes progress. Progress is a bind, an eviction, or work on a job or pod that no
earlier check has seen. An endless loop soon stops reaching new jobs and pods.

Code that never releases the GIL, such as a very slow regular expression, also blocks the watchdog's thread and the
signal handlers. Other processes in the container cannot kill its PID 1 either. For this case, a `faulthandler` timer
ends the process unless the watchdog's thread restarts the timer in time.

The watchdog measures time by counting its checks, which are a second apart, and not with a clock. So a process that was
suspended for some seconds does not count as stuck. The timer does end a process that was suspended for more than
`BLOCKED` seconds, but such a process has already lost its lease.
"""

import faulthandler
import logging
import sys
import threading
from collections.abc import Callable, Hashable, Iterator
from types import CodeType, FrameType
from typing import TYPE_CHECKING, Any

from vcsched.framework.combining import Point
from vcsched.framework.plugin import Plugin
from vcsched.framework.points import Points
from vcsched.framework.session import Session

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache

log = logging.getLogger(__name__)

LOOK_S = 1.0
SAY_AFTER = 10
WIND_UP_EVERY = 5
BLOCKED = 20
"""The process exits if the watchdog's thread could not run for this many seconds.

Signal handlers cannot run then either. The value is below the 25 s within which SIGTERM must end the process.
"""


class Watchdog:
    """Detects that a thread is stuck. The watched thread is the one that calls `work` and `rest`.

    After `limit_s` seconds of work without progress, the watchdog's own thread calls `hangs()` once. A `limit_s` of 0
    means never. Progress means that `progress()` returns a value that has not been seen since the last call of `work`.
    """

    def __init__(
        self,
        limit_s: float,
        hangs: Callable[[], None],
        look_s: float = LOOK_S,
        progress: Callable[[], Hashable] = tuple,
    ) -> None:
        self._progress = progress
        self._seen: set[Hashable] = set()
        self._limit = limit_s
        self._hangs = hangs
        self._look_s = look_s
        self._works = False
        self._ends = False
        self._looks = 0
        self._thread = 0
        self._ended = threading.Event()

    # ------------------------------------------------------------------ the thread that is looked after

    def work(self) -> None:
        """Start timing a piece of work of the calling thread, such as a session, applying events, or a reload."""
        self._thread = threading.get_ident()
        self._seen = {self._progress()}
        self._looks = 0
        self._works = True

    def rest(self) -> None:
        """Stop timing: the watched thread is idle, and may stay so for any time."""
        self._works = False

    # ------------------------------------------------------------------ any thread

    def start(self) -> None:
        self._wind_up()
        threading.Thread(target=self._run, name="watchdog", daemon=True).start()

    def stop(self) -> None:
        self._ended.set()

    def hurry(self, limit_s: float, last_s: float) -> None:
        """Tighten the limits for a shutdown.

        The current work counts as stuck after `limit_s` more seconds, even if it makes progress. The process exits
        after `last_s` seconds in any case.
        """
        self._limit = limit_s
        self._looks = 0
        self._ends = True
        faulthandler.dump_traceback_later(last_s, exit=True)

    def _run(self) -> None:
        turns = 0
        while not self._ended.wait(self._look_s):
            turns += 1
            if turns % WIND_UP_EVERY == 0:
                self._wind_up()
            if not self._works:
                continue
            if not self._ends and (progress := self._progress()) not in self._seen:
                self._seen.add(progress)
                self._looks = 0
                continue
            self._looks += 1
            if self._looks == SAY_AFTER:
                log.error("no sign of life for %d s: %s", SAY_AFTER, whereabouts(self._thread))
            if self._limit and self._looks * self._look_s >= self._limit:
                log.critical("no sign of life for %g s: %s; the process ends", self._limit, whereabouts(self._thread))
                self._unwind()
                self._hangs()
                return
        self._unwind()

    def _wind_up(self) -> None:
        """Restart the `faulthandler` timer that ends the process.

        The watchdog's thread calls this regularly, so the timer expires only if that thread cannot run.
        """
        if self._limit and not self._ends:
            faulthandler.dump_traceback_later(BLOCKED * self._look_s, exit=True)

    def _unwind(self) -> None:
        if not self._ends:
            faulthandler.cancel_dump_traceback_later()


def progress_of(cache: SchedulerCache) -> Hashable:
    """Return a value that shows how far the session thread has got.

    Any thread may call this function, because it only reads single values.
    """
    state = cache.cluster_state
    job = state.jobs.get(key := state.job_in_turn)
    return cache.binder.sent, cache.evictor.sent, len(state.tasks), key, len(job.pending) if job is not None else 0


def whereabouts(thread: int) -> str:
    """Describe what a thread is executing, such as `plugin moody at job_order
    (Moody.compare, /plugins/moody.py:12)`.
    """
    innermost = sys._current_frames().get(thread)
    if innermost is None:
        return "its thread has ended"
    frames = list(_outwards(innermost))
    ssn = next((value for frame in frames for value in frame.f_locals.values() if isinstance(value, Session)), None)
    points = dict(_functions(ssn)) if ssn is not None else {}
    asked = [points[frame.f_code] for frame in frames if frame.f_code in points]
    owners = [(frame.f_locals.get("self"), frame.f_code.co_name) for frame in frames]
    asked += [(owner.name, method) for owner, method in reversed(owners) if isinstance(owner, Plugin)]
    return f"plugin {asked[0][0]} at {asked[0][1]} ({_place(innermost)})" if asked else _place(innermost)


def _outwards(frame: FrameType | None) -> Iterator[FrameType]:
    while frame is not None:
        yield frame
        frame = frame.f_back


def _functions(ssn: Session) -> Iterator[tuple[CodeType, tuple[str, str]]]:
    """Yield the code object of each function that a plugin has registered in a session, with the plugin and the
    extension point.
    """
    for name in dir(Points()):  # in the compiled extension a session has no `vars`
        point = getattr(ssn, name, None)
        if not isinstance(point, Point):
            continue
        parts: list[tuple[str, object]] = [(entry.plugin, entry.function) for entry in point.registered]
        for listed in ("filters", "scores"):
            parts += [(entry.plugin, part) for entry in getattr(point, listed, ()) for part in entry]
        for plugin, part in parts:
            code: Any = getattr(getattr(part, "func", part), "__code__", None)
            if code is not None:
                yield code, (plugin, name)


def _place(frame: FrameType) -> str:
    return f"{frame.f_code.co_qualname}, {frame.f_code.co_filename}:{frame.f_lineno}"
