"""The advice for a mistyped GPU type."""

from __future__ import annotations

from collections.abc import Collection
from difflib import get_close_matches


def type_advice(wrong: str, types: Collection[str]) -> str:
    """Return the types that were probably meant, or else all. A100 is close to H100, so a part of a name goes first."""
    close = [each for each in sorted(types) if wrong and wrong.lower() in each.lower()]
    if close := close or get_close_matches(wrong, types, 1, 0.8):
        return f"did you mean {' or '.join(close)}?"
    return f"the types are {', '.join(sorted(types))}" if types else "no type is known"
