"""Keeps the cloud in a second process, so that the measured memory and garbage collection are the scheduler's."""

import multiprocessing
from collections.abc import Callable
from contextlib import suppress
from multiprocessing.connection import Connection
from typing import Any

from benchmarks.cloud.scene import Cloud


class CloudProcess:
    """A Cloud in a child process; `call(Cloud.step, 5)` calls its method there."""

    def __init__(self, size: int, seed: int) -> None:
        self._pipe, theirs = multiprocessing.Pipe()
        context = multiprocessing.get_context("fork")  # a spawned process would not find this package in a baseline
        self._process = context.Process(target=self._serve, args=(theirs, size, seed), daemon=True)
        self._process.start()
        theirs.close()

    def call(self, method: Callable[..., Any], *arguments: object) -> Any:
        self._pipe.send((method, arguments))
        return self._pipe.recv()

    def close(self) -> None:
        self._process.kill()
        self._process.join()
        self._pipe.close()

    def _serve(self, pipe: Connection, size: int, seed: int) -> None:
        self._pipe.close()
        cloud = Cloud(size, seed)
        with suppress(EOFError):  # the parent has exited
            while True:
                method, arguments = pipe.recv()
                pipe.send(method(cloud, *arguments))
