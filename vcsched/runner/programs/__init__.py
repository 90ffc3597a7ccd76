"""The programs that the runner's folder offers. Each module is imported only by its own program."""

import asyncio
import os
import resource
import sys
from collections.abc import Awaitable, Callable
from importlib import import_module
from pathlib import Path

PROGRAMS = {
    "run": "run", "enter": "enter",
    "slurm/srun": "srun", "slurm/scontrol": "scontrol", "slurm/sbatch": "sbatch", "slurm/scancel": "scancel",
    "remote/ssh": "ssh", "remote/pdsh": "pdsh",
}  # fmt: skip
"""The path of each program in the runner's folder, and its module."""

Main = Callable[[Path, list[str]], Awaitable[int]]
"""A module's function `main`. It gets the folder with the pod's state and its arguments, and returns its exit code."""


def start(module: str, folder: str) -> None:
    """Run a program, and exit without waiting for threads that read or hang. `folder` is the runner's."""
    main: Main = import_module(f"{__name__}.{module}").main

    async def run() -> None:
        code = await main(Path(folder).with_name(".run"), sys.argv[1:])
        os._exit(code)

    asyncio.run(run())


def allow_files(count: int) -> None:
    """Raise this process's limit on open files by `count`, as far as it may."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(soft + count, hard), hard))
