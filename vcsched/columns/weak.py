"""Dicts that hold nothing alive.

Forms, shapes and grounds are looked up in one for each pod that comes or is refused. The library's `get` is plain
Python, so compiled code would go through the interpreter each time.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar
from weakref import WeakValueDictionary

K = TypeVar("K")
V = TypeVar("V")


def alive(kept: WeakValueDictionary[K, V], key: K) -> V | None:
    """`kept.get(key)`."""
    references: dict[K, Callable[[], V | None]] = kept.data  # type: ignore[attr-defined]
    reference = references.get(key)
    return None if reference is None else reference()
