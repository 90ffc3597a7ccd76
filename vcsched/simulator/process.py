"""The simulator in a process of its own, for benchmarks and the demo, so that it does not slow down the scheduler."""

import asyncio
import multiprocessing
import signal
from collections.abc import Iterable
from multiprocessing.connection import Connection
from types import TracebackType
from typing import Self

import uvloop

from vcsched.simulator.cluster import START_TIMEOUT_S, Address, Settings, serve
from vcsched.simulator.storage.store import Obj

OBJECTS_PER_S = 2_000
"""How many objects the simulator loads each second on a busy machine. This sets the startup timeout."""


class ApiServerProcess(Address):
    """A simulator in a process of its own; talk to it over HTTP."""

    def __init__(self, objects: Iterable[Obj] = (), settings: Settings | None = None) -> None:
        super().__init__(settings or Settings())
        context = multiprocessing.get_context("spawn")
        self._pipe, theirs = context.Pipe()
        listed = list(objects)
        self._patience_s = START_TIMEOUT_S + len(listed) / OBJECTS_PER_S
        self._process = context.Process(
            target=_process, args=(self.settings, listed, theirs), name="simulator", daemon=True
        )

    def start(self) -> Self:
        """Start the process and wait until the server listens. Raises OSError if it does not come up."""
        self._process.start()
        if not self._pipe.poll(self._patience_s):
            self._process.kill()
            raise OSError(f"the simulator on {self.url} did not come up in {self._patience_s:.0f} s")
        answer = self._pipe.recv()
        if isinstance(answer, str):
            raise OSError(answer)
        self.port = answer
        return self

    @property
    def pid(self) -> int:
        """The process' id, once it was started."""
        return self._process.pid or 0

    def stop(self) -> None:
        """End the process."""
        self._pipe.close()
        self._process.join(5)
        if self._process.is_alive():
            self._process.kill()

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.stop()


def _process(settings: Settings, objects: list[Obj], pipe: Connection) -> None:
    """The body of the process: serve until the other end of the pipe is closed."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # Ctrl-C reaches all processes; its clients need it while they stop

    async def main() -> None:
        until = asyncio.Event()
        asyncio.get_running_loop().add_reader(pipe.fileno(), until.set)
        await serve(settings, objects, lambda simulation: pipe.send(simulation.port), until)

    try:
        uvloop.run(main())
    except OSError as error:
        pipe.send(str(error))
