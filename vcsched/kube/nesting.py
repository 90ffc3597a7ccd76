"""Decodes JSON that is nested too deeply for Python, or has invalid Unicode or null fields.

The API server accepts such JSON in any field without a schema. One such object must not break the watch of its kind.
"""

import re
from collections.abc import Callable
from typing import Any

import msgspec

KEPT_LEVELS = 100
_TOKEN = re.compile(rb'"(?:[^"\\]++|\\.)*+"|(?P<open>[\[{])|(?P<close>[\]}])')
_ESCAPE = re.compile(rb"(\\\\|\\ud[89ab]\w\w\\ud[c-f]\w\w)|\\ud[89a-f]\w\w", re.IGNORECASE)
"""Matches an escaped backslash or a surrogate pair (in group 1), or a lone surrogate."""


def read_nested[T](read: Callable[[bytes | msgspec.Raw], T], raw: bytes | msgspec.Raw) -> T:
    """Decode JSON with `read(raw)`, repairing the JSON if necessary.

    If decoding overflows the stack, values nested deeper than `KEPT_LEVELS` are replaced by null. Invalid characters
    are replaced too, as Go's decoder does.
    """
    try:
        return _read_pruned(read, raw)
    except msgspec.DecodeError, UnicodeDecodeError:
        valid = _ESCAPE.sub(lambda found: found[1] or rb"\ufffd", bytes(raw)).decode(errors="replace").encode()
        if valid == bytes(raw):
            raise
        return _read_pruned(read, valid)


def _read_pruned[T](read: Callable[[bytes | msgspec.Raw], T], raw: bytes | msgspec.Raw) -> T:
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


def without_nulls(value: Any) -> Any:
    """Return a deep copy without null fields. Go clients send them, and schemaless parts of a CRD keep them."""
    if isinstance(value, dict):
        return {name: without_nulls(item) for name, item in value.items() if item is not None}
    if isinstance(value, list):
        return [without_nulls(item) for item in value]
    return value
