"""Shrinks dicts that once held many more entries than now.

A dict keeps its size when entries are deleted. A dict that went from 87,000 jobs down to a thousand still takes four
megabytes. Each look-up then misses the processor's caches, and iterating takes as long as before.
"""

from sys import getsizeof
from typing import Any

ENTRY_BYTES = 160
"""A dict is shrunk if it takes more than this many bytes per entry.

A dict that has just grown takes less, so it is not shrunk again at once.
"""

SMALL_BYTES = 4096


def shrink(*indexes: dict[Any, Any]) -> None:
    """Rebuild each dict in place if it uses much more memory than its entries need. The order is preserved. Nothing may
    be iterating over the dicts.
    """
    for index in indexes:
        if getsizeof(index) > SMALL_BYTES + ENTRY_BYTES * len(index):
            entries = list(index.items())
            index.clear()
            index.update(entries)
