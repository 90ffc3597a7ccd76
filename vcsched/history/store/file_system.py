"""Keeps SQLite off network file systems, where its locks and shared memory do not work reliably.

The chart can judge only the StorageClasses that it sees and knows. This module looks at the mounted volume.
"""

import logging
import os
import re
from contextlib import suppress
from pathlib import Path

from sqlalchemy import Engine

log = logging.getLogger(__name__)

MOUNTS = Path("/proc/self/mountinfo")
_NETWORK = re.compile(r"nfs4?|cifs|smb3|fuse\.(glusterfs|gcsfuse|s3fs)")


def refusal(engine: Engine) -> str:
    """Return why no database may be started where `engine` points, or "".

    A database that exists is never refused, since its records would be lost. It gets a warning in the log.
    """
    path = Path(engine.url.database or "")
    if engine.name != "sqlite" or not _NETWORK.fullmatch(kind := _file_system(path.parent)):
        return ""
    flaw = (
        f"its volume is a network file system ({kind}), on which SQLite can corrupt it; an administrator can set"
        " custom.history_database_secret for PostgreSQL, or replace the claim with one whose"
        " custom.history_storage_class is block storage"
    )
    if path.exists():
        log.warning("the history is at risk: %s", flaw)
        return ""
    return f"job history is off: {flaw}"


def _file_system(folder: Path) -> str:
    """Return the type of a folder's file system, or "" where Linux does not tell it."""
    with suppress(OSError):
        device = folder.stat().st_dev
        for line in MOUNTS.read_text(errors="replace").splitlines():
            if line.split()[2] == f"{os.major(device)}:{os.minor(device)}":
                return line.partition(" - ")[2].split()[0]
    return ""
