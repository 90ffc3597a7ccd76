"""Starts and reaps the runner's children, and finds their descendants in /proc."""

import asyncio
import errno
import os
import shutil
import signal
import subprocess
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple


class Process(NamedTuple):
    pid: int
    state: str
    parent: int
    group: int
    session: int


def living(pid: int) -> Process | None:
    """Return a process, or None if it has ended."""
    try:
        state, parent, group, session = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b") ")[2].split()[:4]
    except OSError, ValueError:
        return None
    return None if state == b"Z" else Process(pid, state.decode(), int(parent), int(group), int(session))


def descendants(is_root: Callable[[Process], bool] = lambda _: True) -> list[Process]:
    """Return those children of this process that pass `is_root`, with their descendants, parents first.

    A process group would miss what `timeout` or `setsid` starts. An orphan becomes a child of a container's first
    process, and keeps its session.
    """
    by_parent: dict[int, list[Process]] = {}
    for each in filter(None, (living(int(name)) for name in os.listdir("/proc") if name.isdigit())):
        by_parent.setdefault(each.parent, []).append(each)
    found = list(filter(is_root, by_parent.pop(os.getpid(), ())))
    for each in found:  # the list grows meanwhile
        found.extend(by_parent.pop(each.pid, ()))
    return found


def send(number: int, processes: Iterable[Process]) -> None:
    for each in processes:
        with suppress(OSError):
            os.kill(each.pid, number)


def send_to_all(number: int, find: Callable[[], list[Process]] = descendants) -> None:
    """Stop or kill the processes that `find` returns, and again until none is new."""
    reached: set[int] = set()
    while new := [each for each in find() if each.pid not in reached]:
        send(number, new)
        reached.update(each.pid for each in new)


def shell_status(code: int) -> int:
    """Convert Python's negative code for a signal into the status that a shell reports."""
    return 128 - code if code < 0 else code


class Child(NamedTuple):
    """A process with a session of its own. `code` is its exit code, or the negative number of its signal."""

    pid: int
    code: asyncio.Future[int]

    def signal(self, number: int) -> None:
        if not self.code.done():
            os.kill(self.pid, number)


class Children:
    """Starts processes, and reaps them and all orphans, as the first process of a container must."""

    def __init__(self) -> None:
        self._running: dict[int, tuple[subprocess.Popen[bytes], asyncio.Future[int]]] = {}
        asyncio.get_running_loop().add_signal_handler(signal.SIGCHLD, self._reap)

    def start(self, words: Sequence[str], variables: dict[str, str], **more: Any) -> Child:
        """Start a program. As in a shell, a file without `#!` is run by `sh`. Raises `OSError`."""
        try:
            process = subprocess.Popen(words, env=variables, start_new_session=True, **more)
        except OSError as error:
            if error.errno != errno.ENOEXEC or words[0] == "/bin/sh":
                raise
            path = shutil.which(words[0], path=variables.get("PATH")) or words[0]
            return self.start(["/bin/sh", path, *words[1:]], variables, **more)
        code = asyncio.get_running_loop().create_future()
        self._running[process.pid] = process, code
        return Child(process.pid, code)

    def _reap(self) -> None:
        with suppress(ChildProcessError):
            while (ended := os.waitpid(-1, os.WNOHANG))[0]:
                if ended[0] in self._running:
                    process, code = self._running.pop(ended[0])
                    process.returncode = os.waitstatus_to_exitcode(ended[1])
                    code.set_result(process.returncode)
