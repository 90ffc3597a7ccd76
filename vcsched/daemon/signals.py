"""What the process does on signals (spec 02 §2 no. 7, §19, W36).

The first SIGTERM or SIGINT starts a graceful shutdown, and a second one ends the process with status 1. Both need
explicit handlers, because PID 1 of a container ignores them by default.

SIGUSR1 and SIGUSR2 ask for a dump of the cache. Until the daemon has connected to the API server they are ignored,
since their default action would kill the process.
"""

import asyncio
import logging
import os
import signal
import sys
from collections.abc import Callable

log = logging.getLogger(__name__)

ENDING = (signal.SIGTERM, signal.SIGINT)


def before_start() -> None:
    """Install the signal handlers for the startup: SIGTERM exits at once, and the dump signals are ignored."""
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(0))
    for number in (signal.SIGUSR1, signal.SIGUSR2):
        signal.signal(number, signal.SIG_IGN)


def on_end(loop: asyncio.AbstractEventLoop, stop: Callable[[], object]) -> None:
    """Call `stop` in the loop on the first SIGTERM or SIGINT. A second signal exits the process immediately."""
    asked = False

    def end(number: signal.Signals) -> None:
        nonlocal asked
        if asked:
            log.error("second %s: ending at once", number.name)
            logging.shutdown()
            os._exit(1)
        asked = True
        log.info("%s: ending; a second signal ends at once", number.name)
        stop()

    for number in ENDING:
        loop.add_signal_handler(number, end, number)


def on_dump(loop: asyncio.AbstractEventLoop, to_file: Callable[[], object], to_log: Callable[[], object]) -> None:
    """Call `to_file` in the loop on SIGUSR1 and `to_log` on SIGUSR2."""
    loop.add_signal_handler(signal.SIGUSR1, to_file)
    loop.add_signal_handler(signal.SIGUSR2, to_log)
