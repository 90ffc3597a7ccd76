"""`vc-scheduler` and `vcsched run`: the daemon, with the command line of Volcano's scheduler."""

import gc
import os
import sys
from collections.abc import Sequence

import click

from vcsched.daemon import klog
from vcsched.daemon.options.flags import log_flags, read_options


def vc_scheduler() -> None:
    """Run the `vc-scheduler` console script.

    It has the name of Volcano's binary, so that an existing Deployment only needs to change its image.
    """
    sys.exit(start("vc-scheduler", sys.argv[1:]))


@click.command(
    "run",
    add_help_option=False,
    context_settings={"ignore_unknown_options": True, "allow_extra_args": True},
)
@click.argument("flags", nargs=-1, type=click.UNPROCESSED)
def run(flags: tuple[str, ...]) -> None:
    """Run the scheduler; its flags are those of vc-scheduler (see: vcsched run --help)."""
    sys.exit(start("vcsched run", flags))


def start(command: str, arguments: Sequence[str]) -> int:
    """Parse the flags, set up logging, run the scheduler, and return its exit code."""
    options, shown = read_options(command, arguments)
    verbosity = klog.set_up(options.v, logging_format=options.logging_format)
    log_flags(shown)
    os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")  # numpy would start an unused, spinning thread for each core
    gc.disable()  # imports leave hardly any garbage
    from vcsched.daemon import io_process

    io = io_process.launch(options.logging_format)  # before any thread, and before the modules of sessions
    from vcsched.daemon import app

    gc.freeze()
    gc.enable()
    return app.main(options, verbosity, io)
