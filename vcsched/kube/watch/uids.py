"""Uids in half the room, since one is kept for each object of the cluster.

The API server gives UUIDs, and such a text says no more than a number. Any other uid stays as it is.
"""

import re
from collections.abc import Hashable
from uuid import UUID

ShortUid = int | str

_is_uuid = re.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}").fullmatch


def shortened(uid: str) -> ShortUid:
    return int(uid.replace("-", ""), 16) if _is_uuid(uid) else uid


def digest(value: Hashable) -> int:
    """Return a hash that fits Python's smaller integers. With 60 bits, two values have the same one only in theory."""
    return hash(value) & (1 << 60) - 1


def written_out(uid: ShortUid) -> str:
    return str(UUID(int=uid)) if isinstance(uid, int) else uid
