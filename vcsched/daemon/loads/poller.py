"""Polls the metrics source for node loads in a separate thread, so that no session waits for it.

Results reach the session thread over the link. A failed poll changes nothing: the known loads keep their timestamps,
and eventually become stale.
"""

import logging
import threading
import time
from collections.abc import Callable, Mapping

from vcsched.conf import load_source
from vcsched.kube.link import Link, Measured

log = logging.getLogger(__name__)


class LoadPoller:
    """Polls node loads in a thread, as long as the configuration names a source.

    `read` GETs a path of the API server.
    """

    def __init__(self, link: Link, read: Callable[[str, float], bytes]) -> None:
        self._link = link
        self._read = read
        self._section: Mapping[str, str] = {}
        self._stopped = threading.Event()

    def configure(self, section: Mapping[str, str]) -> None:
        """Apply the `metrics` section of a configuration. If it has changed, restart the polling at once."""
        if section == self._section:
            return
        self._stopped.set()
        self._section, self._stopped = section, threading.Event()
        if load_source.is_usable(section):
            threading.Thread(target=self._poll, args=(section, self._stopped), name="loads", daemon=True).start()

    def stop(self) -> None:
        """End the thread. A request that is under way is not waited for."""
        self.configure({})

    def _poll(self, section: Mapping[str, str], stopped: threading.Event) -> None:
        # Imported here, so that a daemon without a source does not load libcurl.
        from vcsched.daemon.loads.sources import read_loads
        from vcsched.kube.http.plain import AnswerError, TransportError, without_login

        source = f"{section['type']} {without_login(section.get('address', ''))}".rstrip()
        is_failing = False
        while not stopped.is_set():
            try:
                loads = read_loads(section, self._read, time.time())
            except Exception as error:
                if not is_failing and not stopped.is_set():
                    log.warning(
                        "no node loads from %s: %s; check the section metrics of the configuration. The last loads "
                        "count until they are 5 minutes old",
                        source,
                        error,
                        exc_info=not isinstance(error, AnswerError | TransportError),
                    )
                is_failing = True
            else:
                if is_failing:
                    log.info("%s reports node loads again", source)
                is_failing = False
                if not stopped.is_set():
                    self._link.put(Measured(loads))
            stopped.wait(load_source.interval_s(section))
