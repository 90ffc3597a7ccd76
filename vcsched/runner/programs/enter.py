"""Runs a command with the variables and in the directory of the pod's own command, for `vcsched shell`."""

import os
import signal
import sys
from contextlib import suppress
from pathlib import Path

from vcsched.runner.pod import inherited
from vcsched.runner.session import Session


async def main(state: Path, words: list[str]) -> int:
    variables = inherited()
    with suppress(OSError):  # the runner may have only just started
        session = Session.load(state)
        variables |= session.added | ({"SLURM_OVERLAP": "1"} if session.key else {})  # beside the job's own steps
        os.chdir(session.directory)
    for ignored in signal.SIGPIPE, signal.SIGXFSZ:  # by Python
        signal.signal(ignored, signal.SIG_DFL)
    try:
        os.execvpe(words[0], words, variables)
    except OSError as error:
        print(f"vcsched: cannot run {words[0]}: {error.strerror}", file=sys.stderr, flush=True)
    return 127
