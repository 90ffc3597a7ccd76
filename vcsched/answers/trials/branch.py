"""Runs work in a *branch*: a short-lived fork of the scheduler's process, which may change its state freely.

Memory is copied on write, so forking takes a few milliseconds even in a large cluster. Nothing that a branch does can
reach the real cluster state, the API server or a later decision. A branch runs in parallel with the sessions, in the
same container. To protect the sessions, it gets limited memory, limited CPU time and a lower priority.

Only the forking thread exists in the branch, so a lock that another thread held at the fork stays locked there for
ever. A branch therefore takes no lock that existed before: it logs nothing, calls no extender, and gets a link and
metrics of its own (`SimulatedCluster`). A test checks this by holding all locks while it asks every question that
forks. If a custom plugin blocks on a lock of its own, only that question fails, when `Branch.answer` reaches its time
limit.
"""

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
"""How much memory a forked process may allocate beyond what it inherits."""
CPU_S = 30
NICENESS = 5
"""The increment of a forked process's nice value, which gives sessions priority over simulations.

When both share a core, a session gets three quarters of the time. Against a fork of a fork, which runs the long
simulations of `when` and `helps`, it gets nine tenths.
"""

_END_WITH_PARENT = 1  # PR_SET_PDEATHSIG
_PIPE = 3
_LENGTH = 4  # bytes before each message
_PARTIAL = "partial"
_is_branch = False


class TookTooLongError(TimeoutError):
    """Raised when a `Branch` (a forked copy of the scheduler) is ended before it has an answer."""


class UnusableError(Exception):
    """The input of a question cannot be simulated. The message says why, in one line."""


class ForbiddenError(UnusableError):
    """The caller is not allowed to ask a question. The message says why, in one line."""


_ERRORS: dict[str, type[Exception]] = {"unusable": UnusableError, "forbidden": ForbiddenError, "failed": RuntimeError}


class Branch:
    """A forked copy of this process that runs `work` and sends back the result or the exception."""

    def __init__(self, work: Callable[[], Any]) -> None:
        self._pipe, theirs = os.pipe()
        self.pid = os.fork()
        if self.pid == 0:
            _run(work, theirs)
        os.close(theirs)

    def answer(self, limit_s: float, on_progress: Callable[[Any], None] | None = None) -> Any:
        """Wait for the result of the work and return it. Pass partial results from `report` to `on_progress`.

        Raises `TookTooLongError` after `limit_s` seconds, `UnusableError` if the work raised one, and `RuntimeError`
        for any other failure.
        """
        until = time.monotonic() + limit_s

        def read(length: int) -> bytearray:
            data = bytearray()
            while len(data) < length:
                if not select.select([self._pipe], [], [], max(0.0, until - time.monotonic()))[0]:
                    raise TookTooLongError(f"no answer in {limit_s:g} s")
                if not (part := os.read(self._pipe, length - len(data))):
                    raise RuntimeError("the process in which it was tried has ended without an answer")
                data += part
            return data

        try:
            while True:
                found, kind, text = msgspec.msgpack.decode(read(int.from_bytes(read(_LENGTH))))
                if not kind:
                    return found
                if kind != _PARTIAL:
                    raise _ERRORS[kind](text)
                if on_progress is not None:
                    on_progress(found)
        finally:
            self.end()

    def end(self) -> None:
        """End the process, whether or not it has answered."""
        if self.pid:
            os.close(self._pipe)
            os.kill(self.pid, signal.SIGKILL)
            os.waitpid(self.pid, 0)
            self.pid = 0


def report(so_far: Any) -> None:
    """Send a partial result from a forked `Branch` to its parent process. Outside a `Branch`, do nothing."""
    if _is_branch:
        _send((so_far, _PARTIAL, ""))


def stop_after(work_s: float, so_far: Callable[[], Any]) -> None:
    """Limit the current `Branch` (a forked process) to `work_s` more seconds of CPU time.

    At the limit, the process sends `so_far()` as its answer and exits. CPU time is used rather than real time, so that
    a busy machine gets as far as an idle one.
    """
    signal.signal(signal.SIGPROF, lambda *_: _answer((so_far(), "", "")))
    signal.setitimer(signal.ITIMER_PROF, work_s)


def _run(work: Callable[[], Any], pipe: int) -> NoReturn:
    """Run `work` in the forked child under resource limits, send the result or the error through `pipe`, and exit."""
    global _is_branch
    try:
        with suppress(OSError):
            os.nice(NICENESS)
        _is_branch = True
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
    """Limit the CPU time of this forked process and, on Linux, its memory.

    A limit is never raised, so a nested fork keeps the memory limit of its parent.
    """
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
    """Send the final answer to the parent process, and exit."""
    for number in (signal.SIGPROF, signal.SIGXCPU):  # one answer is enough
        signal.signal(number, signal.SIG_IGN)
    _send(answer)
    os._exit(0)


def _send(message: tuple[Any, str, str]) -> None:
    data = msgspec.msgpack.encode(message)
    left = memoryview(len(data).to_bytes(_LENGTH) + data)
    while left:
        left = left[os.write(_PIPE, left) :]
