"""What `ssh` and `pdsh` share. They reach the job's own pods through their runners, so those need no SSH server."""

import os
import shutil
import signal
from pathlib import Path

from vcsched.runner.pod import FailureError, inherited
from vcsched.runner.programs.requests import print_error
from vcsched.runner.session import Session


def rank_of(session: Session, host: str) -> int | None:
    """Return the rank of the pod that has a name or an address, or None for another host."""
    host = host.rpartition("@")[2]
    for rank, (name, (address, _)) in enumerate(zip(session.nodes, session.addresses, strict=False)):
        if address == host or name == host.partition(".")[0]:
            return rank
    return None


def run_real(name: str, words: list[str], lack: str = "") -> int:
    """Replace this process with the image's program of a name. If there is none, a `lack` fails the job."""
    variables = inherited()
    for folder in os.get_exec_path(variables):
        if (path := shutil.which(name, path=folder)) and not _is_ours(Path(path)):
            signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # Python ignores it
            os.execve(path, [name, *words], variables)
    if lack:
        raise FailureError(lack)
    print_error(f"{name}: command not found")
    return 127


def _is_ours(path: Path) -> bool:
    with path.open("rb") as file:
        return b"vcsched.runner.programs" in file.read(1024)
