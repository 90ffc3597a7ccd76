"""What Slurm's programs ask of the runner that runs the job's script."""

import asyncio
import os
from collections.abc import Awaitable, Callable
from contextlib import suppress
from functools import wraps
from pathlib import Path

from vcsched.runner.output import write_all
from vcsched.runner.pod import FailureError
from vcsched.runner.programs import Main
from vcsched.runner.session import Session

STOP_S = 3.0
"""How long a program that has stopped the job waits for its own SIGTERM, so that its script runs no further line."""


def print_error(line: str) -> None:
    write_all(2, os.fsencode(f"{line}\n"))


def print_lines(*lines: str) -> None:
    """Print on standard output. A reader such as `head` may leave early, which must not fail the script."""
    write_all(1, os.fsencode("".join(f"{line}\n" for line in lines)))


async def ask(session: Session, kind: str, **fields: str) -> None:
    """Send a request, and return when it has been handled. Raises `OSError`."""
    link = await session.connect()
    link.send(kind, b"", **fields)
    await link.receive()


def of_job(program: Callable[[Session, list[str]], Awaitable[int]]) -> Main:
    """Turn a function into a program whose `FailureError` ends the job.

    A script that went on without the step that it asked for would report a success.
    """

    @wraps(program)
    async def main(state: Path, words: list[str]) -> int:
        session = Session.load(state)
        try:
            return await program(session, words)
        except FailureError as error:
            with suppress(OSError):
                await ask(session, "fail", reason=str(error))
                await asyncio.sleep(STOP_S)
        except OSError as error:
            print_error(f"vcsched: a pod of the job cannot be reached: {error}")
        return 1

    return main
