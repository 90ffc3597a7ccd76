"""Reads the ConfigMaps that describe shared devices.

They are polled by name and not watched, so that the scheduler needs no permission to list ConfigMaps.
"""

import logging
import math
from collections.abc import Callable, Iterable
from functools import partial
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.cache.writes.config_maps import ConfigMaps
    from vcsched.model.rules.sharing.kind import MapKey

log = logging.getLogger(__name__)

POLL_S = 60.0


class Sources:
    """Polls the ConfigMaps that describe shared devices, and calls back between sessions when one changes.

    `data` has an entry for each ConfigMap once its first read has ended. The entry is the latest content. It is empty
    if the ConfigMap does not exist or has never been readable.
    """

    def __init__(self, config_maps: ConfigMaps, steady: Callable[[], float]) -> None:
        self._config_maps = config_maps
        self._steady = steady
        self.data: dict[MapKey, dict[str, str]] = {}
        self._wanted: dict[MapKey, Callable[[], None]] = {}
        self._new: set[MapKey] = set()
        self._busy: set[MapKey] = set()
        self._has_warned = False
        self._next_at = -math.inf

    def follow(self, key: MapKey, changed: Callable[[], None]) -> None:
        """Start polling a ConfigMap. `changed` is called after the first read, and whenever the content changes."""
        if key not in self._wanted:
            self._new.add(key)
        self._wanted[key] = changed

    def drop(self, keys: Iterable[MapKey]) -> None:
        """Stop reading these ConfigMaps."""
        for key in keys:
            self._wanted.pop(key, None)
            self.data.pop(key, None)
            self._new.discard(key)

    def poll(self) -> None:
        """Send the reads that are due."""
        due, self._new = self._new, set()
        if self._steady() >= self._next_at:
            due, self._next_at = set(self._wanted), self._steady() + POLL_S
        for key in sorted(due - self._busy):
            self._busy.add(key)
            self._config_maps.read(*key, partial(self._read, key))

    def _read(self, key: MapKey, data: dict[str, str], error: str) -> None:
        self._busy.discard(key)
        if error and not self._has_warned:
            self._has_warned = True
            log.warning("plugin deviceshare: ConfigMap %s/%s cannot be read: %s; it is tried again", *key, error)
        if key in self._wanted and (key not in self.data or (not error and data != self.data[key])):
            self.data[key] = data
            self._wanted[key]()
