"""Stores uids in half the memory, since one is kept for each object of the cluster.

The API server assigns UUIDs, which are stored as integers. Any other uid stays a string.
"""

import re
from collections.abc import Hashable
from uuid import UUID

ShortUid = int | str

_is_uuid = re.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}").fullmatch


def shortened(uid: str) -> ShortUid:
    return int(uid.replace("-", ""), 16) if _is_uuid(uid) else uid


def digest(value: Hashable) -> int:
    """Return a 60-bit hash, which Python stores more compactly than a 64-bit one. Collisions are negligible."""
    return hash(value) & (1 << 60) - 1


def written_out(uid: ShortUid) -> str:
    return str(UUID(int=uid)) if isinstance(uid, int) else uid
