"""The daemon's I/O process: `kube.process.child` with the daemon's log format and garbage collection settings.

It remembers every object that it sent to the session thread, so a full collection would take as long as one of the
cluster state. Reference counting frees its garbage, so collections would only slow down writes.
"""

from __future__ import annotations

import gc

from vcsched.daemon import klog
from vcsched.daemon.gcpolicy import YOUNG
from vcsched.kube.process import child


def main() -> None:
    """Serve until the daemon stops this process or ends."""
    klog.set_up(0)  # the level comes with the settings
    gc.set_threshold(YOUNG, 50, 1_000)
    child.main()


if __name__ == "__main__":
    main()
