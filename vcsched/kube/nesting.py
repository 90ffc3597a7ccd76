"""Reads JSON that is nested more deeply than Python can decode.

The API server stores 10,000 levels in a field without a schema. One such object must not end the watch of its kind.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import TypeVar

import msgspec

T = TypeVar("T")

KEPT_LEVELS = 100
_TOKEN = re.compile(rb'"(?:[^"\\]++|\\.)*+"|(?P<open>[\[{])|(?P<close>[\]}])')


def read_nested(read: Callable[[bytes | msgspec.Raw], T], raw: bytes | msgspec.Raw) -> T:
    """Return `read(raw)`. If that runs out of stack, read again with null for all that lies below `KEPT_LEVELS`."""
    try:
        return read(raw)
    except RecursionError:
        return read(_pruned(bytes(raw)))


def _pruned(raw: bytes) -> bytes:
    parts, depth, start = [], 0, 0
    for token in _TOKEN.finditer(raw):
        if token.lastgroup == "open":
            if depth == KEPT_LEVELS:
                parts.append(raw[start : token.start()])
            depth += 1
        elif token.lastgroup == "close":
            depth -= 1
            if depth == KEPT_LEVELS:
                start = token.end()
    return b"null".join([*parts, raw[start:]])
