"""A branch: a copy of this process in which anything may be tried, and which then ends.

The kernel copies a page only when somebody changes it, so a branch of a large cluster is there in some milliseconds,
and nothing that it does can reach the cluster state, the API server or a later decision. It runs beside the sessions,
not instead of them. Only the thread that made it goes on in the branch: what is tried there must not wait for others,
so it gets a link and metrics of its own (`life.Life`).
"""

from __future__ import annotations

import ctypes
import gc
import logging
import os
import select
import signal
import time
from collections.abc import Callable
from typing import Any, NoReturn

import msgspec

_END_WITH_PARENT = 1  # PR_SET_PDEATHSIG
_PIPE = 3


class TookTooLongError(TimeoutError):
    """A branch was ended before it had an answer."""


class UnusableError(Exception):
    """What was asked cannot be tried, and why, in one line."""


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
        found, unusable, error = msgspec.msgpack.decode(b"".join(parts))
        if unusable:
            raise UnusableError(unusable)
        if error:
            raise RuntimeError(error)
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
        ctypes.CDLL(None).prctl(_END_WITH_PARENT, signal.SIGKILL)
        gc.disable()  # a collection would touch, and so copy, every object
        logging.disable()
        signal.set_wakeup_fd(-1)
        os.dup2(pipe, _PIPE)
        os.closerange(_PIPE + 1, os.sysconf("SC_OPEN_MAX"))  # the other end of a link sees at once when we die
        try:
            _answer((work(), "", ""))
        except UnusableError as error:
            _answer((None, str(error), ""))
        except Exception as error:
            _answer((None, "", f"{type(error).__name__}: {error}"))
    finally:
        os._exit(0)


def _answer(answer: tuple[Any, str, str]) -> NoReturn:
    """Say it, and end."""
    signal.signal(signal.SIGPROF, signal.SIG_IGN)  # one answer is enough
    left = memoryview(msgspec.msgpack.encode(answer))
    while left:
        left = left[os.write(_PIPE, left) :]
    os._exit(0)
