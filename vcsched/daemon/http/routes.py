"""The routes for metrics, profiles and health checks (spec 02 §4).

`/healthz` only tells that the process is alive. It succeeds on a standby too, since Kubernetes would otherwise kill the
pod. `/readyz` lists what keeps the replica from working, such as an initial list that is missing or a session that is
overdue.
"""

import asyncio
import re
import sys
import threading
import time
import traceback
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from types import FrameType

from vcsched.daemon.http.server import Asked, Reply, Route
from vcsched.kube.printable import printable

LONGEST_PROFILE_S = 60.0
SAMPLES_PER_S = 100

_PPROF = """\
/debug/pprof/profile?seconds=N  stacks of all threads, sampled for N seconds, as flame graphs read them
/debug/pprof/goroutine          the stack of every thread now
/debug/pprof/cmdline            the command line
symbol and trace exist for Go programs only
"""


def metrics_routes(exposition: Callable[[], bytes] | None, command: Sequence[str] | None = None) -> Mapping[str, Route]:
    """Return the routes of `--listen-address`.

    - `exposition`: returns the text for `/metrics`. It may be slow, so it runs in a thread. With None there is no
      `/metrics`.
    - `command`: the daemon's command line, for `/debug/pprof/cmdline`. With None there are no `/debug/pprof` routes.
    """
    routes: dict[str, Route] = {}
    if exposition is not None:

        async def metrics(asked: Asked) -> Reply:
            return Reply(await asyncio.to_thread(exposition), content_type=_metrics_type(asked.accept))

        routes["/metrics"] = metrics
    if command is not None:
        line = "\0".join(command)

        async def cmdline(_: Asked) -> Reply:
            return Reply(line)

        routes |= {
            "/debug/pprof/": _index,
            "/debug/pprof/cmdline": cmdline,
            "/debug/pprof/profile": _profile,
            "/debug/pprof/goroutine": _stacks,
            "/debug/pprof/symbol": _not_here,
            "/debug/pprof/trace": _not_here,
        }
    return routes


def _metrics_type(accept: str) -> str:
    """Return the content type of the metrics for an Accept header.

    The output is valid in both versions of the text format. Every scraper understands version 0.0.4, so version 1.0.0
    is declared only to a scraper that accepts nothing else.
    """
    version = "1.0.0" if re.search(r"text/plain; *version=1\.0\.0", accept) and "0.0.4" not in accept else "0.0.4"
    return f"text/plain; version={version}; charset=utf-8"


def health_routes(lacking: Callable[[], Sequence[str]]) -> Mapping[str, Route]:
    """Return the routes of `--healthz-address`. `lacking` returns the reasons why the daemon is not ready, if any."""

    async def healthz(asked: Asked) -> Reply:
        return Reply("[+]ping ok\nhealthz check passed\n" if "verbose" in asked.query else "ok")

    async def readyz(_: Asked) -> Reply:
        missing = lacking()
        if missing:
            return Reply("".join(f"not ready: {printable(reason)}\n" for reason in missing), 503)
        return Reply("ok")

    return {"/healthz": healthz, "/healthz/ping": healthz, "/readyz": readyz}


async def _index(_: Asked) -> Reply:
    return Reply(_PPROF)


async def _not_here(_: Asked) -> Reply:
    return Reply("this program is written in Python; try /debug/pprof/\n", 404)


async def _stacks(_: Asked) -> Reply:
    names = {thread.ident: thread.name for thread in threading.enumerate()}
    return Reply(
        "\n".join(
            f"thread {names.get(ident, ident)}\n{''.join(traceback.format_stack(frame))}"
            for ident, frame in sys._current_frames().items()
        )
    )


async def _profile(asked: Asked) -> Reply:
    try:
        seconds = float(asked.query.get("seconds", "30"))
    except ValueError:
        seconds = -1.0
    if not 0 < seconds <= LONGEST_PROFILE_S:
        return Reply(f"seconds must be more than 0 and at most {LONGEST_PROFILE_S:g}\n", 400)
    folded = await asyncio.get_running_loop().run_in_executor(None, _sample, seconds)
    return Reply("".join(f"{stack} {count}\n" for stack, count in folded.most_common()))


def _sample(seconds: float) -> Counter[str]:
    """Sample the stacks of all other threads for `seconds`, and return how often each stack was seen.

    A stack is written as function names joined by `;`, outermost first. At least one sample is taken, however busy the
    machine is.
    """
    counts: Counter[str] = Counter()
    own = threading.get_ident()
    end = time.monotonic() + seconds
    while not counts or time.monotonic() < end:
        for ident, frame in sys._current_frames().items():
            if ident == own:
                continue
            calls = []
            at: FrameType | None = frame
            while at is not None:
                calls.append(at.f_code.co_qualname)
                at = at.f_back
            counts[";".join(reversed(calls))] += 1
        time.sleep(1 / SAMPLES_PER_S)
    return counts
