"""The daemon's I/O process: `kube.process.child` with the daemon's log format and garbage collection settings.

Garbage collections are made rare here. The I/O process remembers every object that it has sent to the session thread,
so a full collection would take as long as in the main process, and would delay writes. It would also find little, since
reference counting already frees this process's garbage.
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

    On Linux it is forked, so that it need not import the modules again. Elsewhere it is spawned, because forking is
    unsafe on macOS.
    """
    if sys.platform == "linux":
        return fork(partial(main, logging_format=logging_format))
    return spawn(__name__, logging_format)


def main(control: int, data: int, logging_format: str = "text") -> None:
    """Run the I/O process until the daemon stops it or exits.

    `control` and `data` are the file descriptors of its two connections to the daemon.
    """
    klog.set_up(0, logging_format=logging_format)  # the level comes with the settings
    gc.set_threshold(YOUNG, 50, 1_000)
    gc.enable()  # the daemon forks with the collector off
    child.main(control, data)


if __name__ == "__main__":
    main(int(sys.argv[1]), int(sys.argv[2]), *sys.argv[3:])
