"""Waits for the first list of every kind, since decisions on an incomplete cluster state would be wrong.

There is no time limit for nodes and pods. For other kinds, the scheduler waits at most `--resource-sync-timeout`. It
then logs which kinds are missing, and starts (spec 02 §2 e and g, W9).
"""

import logging
import threading
import time
from collections.abc import Callable, Collection, Mapping
from typing import TYPE_CHECKING

from vcsched.kube.objects import KINDS, Node, Object, Pod

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache

log = logging.getLogger(__name__)

_VITAL = frozenset({Node, Pod})
_SAY_S = 10.0
_LOOK_S = 0.1


def wait_for_first_lists(
    cache: SchedulerCache,
    kinds: Collection[type[Object]],
    lagging: Callable[[], Mapping[str, str]],
    timeout_s: float,
    stopped: threading.Event,
) -> bool:
    """Apply watch events until the first list of each kind has arrived. Return False if `stopped` is set first.

    After `timeout_s`, only nodes and pods are still awaited. `lagging()` is for the log: it maps a kind's plural name
    to why its list is late.
    """
    began = time.monotonic()
    say_at = began + _SAY_S
    while not stopped.is_set():
        cache.drain()
        missing = [kind for kind in kinds if kind not in cache.synced]
        if not missing:
            log.info("all initial lists were processed after %.1f s", time.monotonic() - began)
            return True
        now = time.monotonic()
        if now - began >= timeout_s and not _VITAL.intersection(missing):
            log.warning("going on without the first list of %s", _named(missing, lagging()))
            return True
        if now >= say_at:
            say_at = now + _SAY_S
            log.warning("waiting for the first list of %s", _named(missing, lagging()))
        cache.link.wait(_LOOK_S)
    return False


def _named(missing: Collection[type[Object]], reasons: Mapping[str, str]) -> str:
    names = [KINDS[kind].plural for kind in missing]
    return ", ".join(f"{name} ({reasons[name]})" if reasons.get(name) else name for name in names)
