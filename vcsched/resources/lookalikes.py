"""Guesses which claims the lost pods of a gang had, from the name of a surviving pod's claim.

Controllers number such objects, as in `data-train-0` and `data-train-1`.
"""

import re
from collections.abc import Iterable

_NUMBER = re.compile(r"\d+")


def lookalikes(name: str, others: Iterable[str]) -> list[str]:
    """Return the names in `others` that differ from `name` only in its last number, sorted."""
    numbers = list(_NUMBER.finditer(name))
    if not numbers:
        return []
    before, after = name[: numbers[-1].start()], name[numbers[-1].end() :]
    pattern = re.compile(rf"{re.escape(before)}\d+{re.escape(after)}")
    return sorted(other for other in others if other != name and pattern.fullmatch(other))
