"""The daemon's I/O process: `kube.process.child` with the daemon's log format and garbage collection settings.

It remembers every object that it sent to the session thread, so a full collection would take as long as one of the
cluster state. Reference counting frees its garbage, so collections would only slow down writes.
"""

from __future__ import annotations

import gc
import sys

from vcsched.daemon import klog
from vcsched.daemon.gcpolicy import YOUNG
from vcsched.kube.http import streams  # noqa: F401 (before the fork, and not on the loop at the first watch)
from vcsched.kube.process import child
from vcsched.kube.process.launch import Launched, fork, spawn


def launch() -> Launched:
    """Start the process. A fork need not import its modules again, but the system libraries of macOS forbid one."""
    return fork(main) if sys.platform == "linux" else spawn(__name__)


def main(control: int, data: int) -> None:
    """Serve until the daemon stops this process or ends."""
    klog.set_up(0)  # the level comes with the settings
    gc.set_threshold(YOUNG, 50, 1_000)
    gc.enable()  # the daemon forks with the collector off
    child.main(control, data)


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
