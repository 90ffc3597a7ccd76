"""Follows tasks in the job's pods from the program that has started them: their input, output, signals and ends."""

import asyncio
import os
import signal
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import partial

from vcsched.runner.background import beside, in_thread
from vcsched.runner.output import write_all
from vcsched.runner.programs import allow_files
from vcsched.runner.session import Session
from vcsched.runner.slurm.tasks import Launch
from vcsched.runner.wire import Link

_LONGEST_LINE = 1 << 16
_ENDING = (signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT)
_FORWARDED = (signal.SIGINT, signal.SIGUSR1, signal.SIGUSR2, signal.SIGALRM)


class Lines:
    """Writes one stream of a task in whole lines, so that those of several tasks do not mix."""

    def __init__(self, descriptor: int, label: str = "", *, is_buffered: bool = True) -> None:
        self._descriptor, self._label, self._is_buffered = descriptor, label.encode(), is_buffered or bool(label)
        self._rest = b""

    def write(self, data: bytes) -> None:
        data = self._rest + data
        end = max(data.rfind(b"\n"), -1 if self._label else data.rfind(b"\r")) + 1  # progress bars end no line
        if not self._is_buffered or len(data) - end > _LONGEST_LINE:
            end = len(data)
        self._print(data[:end])
        self._rest = data[end:]

    def close(self) -> None:
        self._print(self._rest)
        self._rest = b""

    def _print(self, data: bytes) -> None:
        if self._label and data:
            data = b"".join(self._label + line + b"\n" for line in data.removesuffix(b"\n").split(b"\n"))
        write_all(self._descriptor, data)


class Step:
    """Tasks in some of the job's pods.

    - `streams`: where the output and the errors of each task go.
    - `on_exit`: is called with a task's number, its code, and the reason if it has not started or is lost.
    """

    def __init__(
        self, streams: Mapping[int, tuple[Lines, Lines]], on_exit: Callable[[int, int, str], None] = lambda *_: None
    ) -> None:
        self._streams, self._on_exit = streams, on_exit
        self._links: dict[Link, asyncio.Event] = {}  # each is set when its pod has taken the last input
        self.codes: dict[int, int] = {}
        self.is_terminated = False

    async def run(
        self, session: Session, launches: Mapping[int, Launch], source: int | None, readers: list[int] | None = None
    ) -> None:
        """Start a launch in each of some pods, by rank, and return when all tasks have ended. Raises `OSError`.

        The tasks in `readers`, or all, get the input of the descriptor `source`.
        """
        allow_files(len(launches))
        links = await asyncio.gather(*map(session.connect, launches))
        loop = asyncio.get_running_loop()
        for number in (*_ENDING, *_FORWARDED):
            if signal.getsignal(number) != signal.SIG_IGN or number == signal.SIGINT:
                loop.add_signal_handler(number, self.signal, signal.SIGTERM if number in _ENDING else number)
        for link, launch in zip(links, launches.values(), strict=True):
            link.send("launch", launch=launch)
            self._links[link] = asyncio.Event()
        beside(self._feed(source, readers))
        await asyncio.gather(*map(self._follow, links, launches.values(), strict=True))

    def signal(self, number: int) -> None:
        self.is_terminated |= number in (signal.SIGTERM, signal.SIGKILL)
        for link in self._links:
            link.send("signal", number=number)

    async def _feed(self, source: int | None, readers: list[int] | None) -> None:
        data = b"-"
        while data:
            data = b""
            with suppress(OSError):
                data = b"" if source is None else await in_thread(partial(os.read, source, 1 << 18))
            for link, has_taken in self._links.items():
                has_taken.clear()
                link.send("input", data, tasks=readers)
            for has_taken in list(self._links.values()):
                await has_taken.wait()

    async def _follow(self, link: Link, launch: Launch) -> None:
        while (message := await link.receive()) and message["kind"] != "done":
            if message["kind"] == "output":
                self._streams[message["task"]][message["stream"] - 1].write(message["data"])
            elif message["kind"] == "exit":
                self._end(message["task"], message["code"], message.get("error", ""))
            else:
                self._links[link].set()
        self._links.pop(link).set()
        await link.close()
        for task in launch.tasks:
            if task.number not in self.codes:
                self._end(task.number, -signal.SIGKILL, "its pod is lost")

    def _end(self, task: int, code: int, error: str) -> None:
        for stream in self._streams[task]:
            stream.close()
        self.codes[task] = code
        self._on_exit(task, code, error)

    @property
    def status(self) -> int:
        """The exit status of the whole step. As in Slurm, a signal comes before any exit code."""
        return 128 - min(self.codes.values()) if min(self.codes.values()) < 0 else max(self.codes.values())
