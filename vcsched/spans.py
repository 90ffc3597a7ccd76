"""Lists of numbers such as `1-9:2,20`. The runner reads them too, so this needs only the standard library."""

import re

_SPAN = re.compile(r"([0-9]{1,9})(?:-([0-9]{1,9})(?::([1-9][0-9]{0,8}))?)?")


def spans_of(listed: str) -> list[range]:
    """Parse a list of task numbers such as `1-9:2,20` into ranges. An invalid entry gives an empty range."""
    found = map(_SPAN.fullmatch, listed.split(","))
    return [range(int(m[1]), int(m[2] or m[1]) + 1, int(m[3] or 1)) if m else range(0) for m in found]
