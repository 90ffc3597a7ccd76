"""The daemon's I/O process: `kube.process.child` with the daemon's log format and garbage collection settings.

The I/O process remembers every object that it has sent to the session thread. So a full garbage collection would take
as long here as in the main process. Reference counting already frees the I/O process's garbage, so collections would
only slow down writes.
"""

import gc
import sys
from functools import partial

from vcsched.daemon import klog
from vcsched.daemon.gcpolicy import YOUNG
from vcsched.kube.http import streams  # noqa: F401 (before the fork, and not on the loop at the first watch)
from vcsched.kube.process import child
from vcsched.kube.process.launch import Launched, fork, spawn


def launch(logging_format: str = "text") -> Launched:
    """Start the I/O process.

    Linux forks it, which saves the imports; elsewhere it is spawned, as macOS forbids a fork.
    """
    if sys.platform == "linux":
        return fork(partial(main, logging_format=logging_format))
    return spawn(__name__, logging_format)


def main(control: int, data: int, logging_format: str = "text") -> None:
    """Serve until the daemon stops this process or ends."""
    klog.set_up(0, logging_format=logging_format)  # the level comes with the settings
    gc.set_threshold(YOUNG, 50, 1_000)
    gc.enable()  # the daemon forks with the collector off
    child.main(control, data)


if __name__ == "__main__":
    main(int(sys.argv[1]), int(sys.argv[2]), *sys.argv[3:])
