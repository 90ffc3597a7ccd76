"""The advice for a mistyped GPU type."""

from collections.abc import Collection
from difflib import get_close_matches


def type_advice(wrong: str, types: Collection[str]) -> str:
    """Return advice for the unknown GPU type `wrong`: "did you mean …?", or else a list of all types.

    Types that contain `wrong` are preferred to similar spellings, so that A100 suggests NVIDIA-A100 and not H100.
    """
    close = [each for each in sorted(types) if wrong and wrong.lower() in each.lower()]
    if close := close or get_close_matches(wrong, types, 1, 0.8):
        return f"did you mean {' or '.join(close)}?"
    return f"the types are {', '.join(sorted(types))}" if types else "no type is known"
