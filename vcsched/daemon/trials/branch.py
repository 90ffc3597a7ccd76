"""A branch: a copy of this process in which anything may be tried, and which then ends.

The kernel copies a page only when somebody changes it, so a branch of a large cluster is there in some milliseconds,
and nothing that it does can reach the cluster state, the API server or a later decision. It runs beside the sessions,
not instead of them. Only the thread that made it goes on in the branch: what is tried there must not wait for others,
so it gets a link and metrics of its own (`life.Life`). Its memory and CPU time are limited, as it shares a
container with the scheduler.
"""

from __future__ import annotations

import ctypes
import gc
import logging
import os
import resource
import select
import signal
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any, NoReturn

import msgspec

MEMORY_BYTES = 512 << 20
"""What a branch may allocate beyond what it inherits."""
CPU_S = 30

_END_WITH_PARENT = 1  # PR_SET_PDEATHSIG
_PIPE = 3


class TookTooLongError(TimeoutError):
    """A branch was ended before it had an answer."""


class UnusableError(Exception):
    """What was asked cannot be tried, and why, in one line."""


class ForbiddenError(UnusableError):
    """The caller may not ask this, and why, in one line."""


_ERRORS: dict[str, type[Exception]] = {"unusable": UnusableError, "forbidden": ForbiddenError, "failed": RuntimeError}


class Branch:
    """A copy of this process that runs `work`, and says what that returns or raises."""

    def __init__(self, work: Callable[[], Any]) -> None:
        self._pipe, theirs = os.pipe()
        self.pid = os.fork()
        if self.pid == 0:
            _run(work, theirs)
        os.close(theirs)

    def answer(self, limit_s: float) -> Any:
        """Wait for the answer, a plain value. TookTooLongError after the time; UnusableError as the work raised it,
        RuntimeError if it failed in another way."""
        until, parts = time.monotonic() + limit_s, []
        try:
            while True:
                if not select.select([self._pipe], [], [], max(0.0, until - time.monotonic()))[0]:
                    raise TookTooLongError(f"no answer in {limit_s:g} s")
                part = os.read(self._pipe, 1 << 20)
                if not part:
                    break
                parts.append(part)
        finally:
            self.end()
        if not parts:
            raise RuntimeError("the process in which it was tried has ended without an answer")
        found, kind, text = msgspec.msgpack.decode(b"".join(parts))
        if kind:
            raise _ERRORS[kind](text)
        return found

    def end(self) -> None:
        """End the process, whether or not it has answered."""
        if self.pid:
            os.close(self._pipe)
            os.kill(self.pid, signal.SIGKILL)
            os.waitpid(self.pid, 0)
            self.pid = 0


def stop_after(work_s: float, so_far: Callable[[], Any]) -> None:
    """In a branch: once it has worked for so long, what is known then is its answer, wherever it is. Its own work
    counts and not the time that passes, so that a busy machine finds out as much as an idle one."""
    signal.signal(signal.SIGPROF, lambda *_: _answer((so_far(), "", "")))
    signal.setitimer(signal.ITIMER_PROF, work_s)


def _run(work: Callable[[], Any], pipe: int) -> NoReturn:
    """The life of a branch."""
    try:
        if sys.platform == "linux":
            ctypes.CDLL(None).prctl(_END_WITH_PARENT, signal.SIGKILL)
        gc.disable()  # a collection would touch, and so copy, every object
        logging.disable()
        signal.set_wakeup_fd(-1)
        os.dup2(pipe, _PIPE)
        os.closerange(_PIPE + 1, os.sysconf("SC_OPEN_MAX"))  # the other end of a link sees at once when we die
        before = resource.getrlimit(resource.RLIMIT_DATA)
        try:
            _set_limits()
            _answer((work(), "", ""))
        except MemoryError:
            resource.setrlimit(resource.RLIMIT_DATA, before)  # the answer needs a little
            _answer((None, "unusable", f"to try this out takes more than {MEMORY_BYTES >> 20} MiB of memory"))
        except UnusableError as error:
            _answer((None, "forbidden" if isinstance(error, ForbiddenError) else "unusable", str(error)))
        except Exception as error:
            _answer((None, "failed", f"{type(error).__name__}: {error}"))
    finally:
        os._exit(0)


def _set_limits() -> None:
    """Limit the CPU time of this branch and, on Linux, its memory. A branch of a branch gets no more memory."""
    too_long = None, "unusable", f"to try this out takes more than {CPU_S} s of CPU time"
    signal.signal(signal.SIGXCPU, lambda *_: _answer(too_long))
    _lower(resource.RLIMIT_CPU, CPU_S)
    with suppress(OSError):  # there is no /proc
        pages = int(Path("/proc/self/statm").read_bytes().split()[5])  # data and stack
        _lower(resource.RLIMIT_DATA, pages * resource.getpagesize() + MEMORY_BYTES)


def _lower(kind: int, limit: int) -> None:
    soft, hard = resource.getrlimit(kind)
    resource.setrlimit(kind, (limit if soft == resource.RLIM_INFINITY else min(soft, limit), hard))


def _answer(answer: tuple[Any, str, str]) -> NoReturn:
    """Say it, and end."""
    for number in (signal.SIGPROF, signal.SIGXCPU):  # one answer is enough
        signal.signal(number, signal.SIG_IGN)
    left = memoryview(msgspec.msgpack.encode(answer))
    while left:
        left = left[os.write(_PIPE, left) :]
    os._exit(0)
