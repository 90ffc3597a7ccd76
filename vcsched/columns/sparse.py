"""Dicts that once held many more entries than now.

A dict keeps its size when entries are deleted. One that had 87,000 jobs at the start and has a thousand now still lies
on four megabytes, so each look-up misses the processor's caches, and a walk takes as long as ever.
"""

from sys import getsizeof
from typing import Any

ENTRY_BYTES = 160
"""More than a dict has for an entry just after it has grown, so that it does not shrink and grow in turns."""

SMALL_BYTES = 4096


def shrink(*indexes: dict[Any, Any]) -> None:
    """Make each as small as its entries need, if it is much larger; their order stays. Nobody may be reading it."""
    for index in indexes:
        if getsizeof(index) > SMALL_BYTES + ENTRY_BYTES * len(index):
            entries = list(index.items())
            index.clear()
            index.update(entries)
