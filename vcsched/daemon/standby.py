"""Readiness of a replica that waits for the lease.

A rolling update ends the old leader as soon as the new pod is Ready. So a standby is Ready only if it could lead: its
configuration file is valid, and it has opened a watch of each kind that scheduling cannot do without.
"""

import contextlib
import logging
import threading
from concurrent.futures import ThreadPoolExecutor, wait
from typing import TYPE_CHECKING

from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import Node, Pod, PodGroup, Queue

if TYPE_CHECKING:
    from vcsched.daemon.reload import InForce
    from vcsched.kube.process.parent import IOProcess

log = logging.getLogger(__name__)

ESSENTIAL = (Node, Pod, PodGroup, Queue)
RETRY_S = 2.0
RECHECK_S = 60.0
_POLL_S = 0.2


class Standby:
    """Waits for the leader lease.

    Meanwhile it reloads the configuration, and tests that the essential kinds can be watched.
    """

    def __init__(self, in_force: InForce) -> None:
        self._in_force = in_force
        self._watch_failures = ["the watches have not been tried yet"]

    def lacking(self) -> list[str]:
        """Return why this replica could not take over as the leader, or nothing. May be called from any thread."""
        refusal = self._in_force.refusal
        return [*([refusal] if refusal else []), *self._watch_failures]

    def wait_for_lease(self, io: IOProcess, stopped: threading.Event) -> bool:
        """Block the session thread until this replica leads; False if it is stopped first."""
        over = threading.Event()
        # In a thread of its own, so that a slow API server does not delay the takeover.
        threading.Thread(target=self._try_watches, args=(io, over), name="standby", daemon=True).start()
        try:
            with ThreadPoolExecutor(1, "election") as thread:
                election = thread.submit(io.elect, stopped)
                while wait([election], _POLL_S).not_done:
                    self._in_force.reload()
                return election.result()
        finally:
            over.set()

    def _try_watches(self, io: IOProcess, over: threading.Event) -> None:
        with contextlib.suppress(ApiError):  # the I/O process has ended, and the daemon ends with it
            while not over.is_set():
                failures = io.unwatchable(ESSENTIAL)
                if failures and failures != self._watch_failures and not over.is_set():
                    log.warning("this standby is not ready: %s", "; ".join(failures))
                self._watch_failures = failures
                over.wait(RETRY_S if failures else RECHECK_S)
