"""The processes of the demo: the scheduler and the controllers, and a client that submits objects.

Both programs run with the flags and the configuration of the Helm chart, except that they use local files and listen
only on the loopback interface. `--fast` also shortens the session period.
"""

import asyncio
import contextlib
import os
import re
import subprocess
import sys
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Self

import click
import msgspec

from vcsched.cli import shipped
from vcsched.controllers.kinds import BATCH_JOB
from vcsched.kube.http.client import Client
from vcsched.kube.objects import KINDS
from vcsched.simulator.fragments import Obj

AT_A_TIME = 32
_ANY_PORT = "127.0.0.1:0"
_STOP_S = 30
_PAGE = re.compile(r"the page is on (\S+)")
_BY_KIND = {(resource.api_version, resource.kind): resource for resource in (*KINDS.values(), BATCH_JOB)}


def scheduler_arguments(kubeconfig: Path, fast: bool) -> list[str]:
    """Return the scheduler's command line after `vcsched`. Its files go into the folder of the kubeconfig."""
    return [
        "run",
        *shipped.scheduler_flags(),
        *_local_flags(kubeconfig),
        f"--scheduler-conf={shipped.CONFIGURATION}",
        f"--cache-dump-dir={kubeconfig.parent}",
        f"--page-address={_ANY_PORT}",
        *(["--schedule-period=100ms"] if fast else []),
    ]


def controllers_arguments(kubeconfig: Path) -> list[str]:
    """Return the controllers' command line after `vcsched`."""
    return ["controllers", *shipped.controllers_flags(), *_local_flags(kubeconfig)]


def _local_flags(kubeconfig: Path) -> list[str]:
    addresses = f"--healthz-address={_ANY_PORT}", f"--listen-address={_ANY_PORT}", "--secure-address="
    return [f"--kubeconfig={kubeconfig}", *addresses]


class Program:
    """A `vcsched` command that runs as a subprocess until the `with` block ends.

    Its log is shown only if it exits early.
    """

    def __init__(self, name: str, arguments: Sequence[str], folder: Path) -> None:
        self._name = name
        self._log = folder / f"{name}.log"
        command = [sys.executable, "-m", "vcsched", *arguments]
        environment = {**os.environ, "DEBUG_SOCKET_DIR": str(folder)}
        with self._log.open("wb") as out:
            self._process = subprocess.Popen(command, stdout=out, stderr=subprocess.STDOUT, env=environment)

    @property
    def log(self) -> str:
        """Everything that the program has printed."""
        return self._log.read_text(errors="replace")

    def page(self) -> str:
        """Return the address of the scheduler's web page; "" until its log names it."""
        found = _PAGE.search(self.log)
        return found[1] if found is not None else ""

    def ended(self) -> str:
        """Return "" while the program runs; else how it ended, with the end of its log."""
        code = self._process.poll()
        return "" if code is None else f"the {self._name} ended with status {code}:\n{self.log[-2000:]}"

    def stop(self) -> int:
        """Send SIGTERM and return the exit status. A timeout or a second Ctrl-C kills the process."""
        try:
            self._process.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                self._process.wait(_STOP_S)
        finally:
            self._process.kill()
            self._process.wait()
        return self._process.returncode

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()


def check_running(*programs: Program) -> None:
    """Raise `ClickException` if one of the programs has ended."""
    for program in programs:
        if ended := program.ended():
            raise click.ClickException(ended)


async def submit(client: Client, objects: Iterable[Obj]) -> None:
    """Create the objects, up to `AT_A_TIME` at once, starting the requests in order. Raises `ApiError`."""
    waiting = iter(objects)

    async def work() -> None:
        for obj in waiting:
            namespace = obj["metadata"].get("namespace", "")
            body = {key: value for key, value in obj.items() if key != "status"}
            await client.create(_BY_KIND[obj["apiVersion"], obj["kind"]].path(namespace), msgspec.json.encode(body))

    await asyncio.gather(*(work() for _ in range(AT_A_TIME)))
