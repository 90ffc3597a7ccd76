"""Packs the local files that are sent with a job.

The files are embedded in the job's pod template, so they are deleted with the job and need no extra permission. Each
pod then stores a copy, which is why the size limit applies to all pods together.

A ConfigMap would avoid the copies, but the permission to create one can reach beyond the user's namespace: some tools
load labelled ConfigMaps from all namespaces.
"""

import hashlib
import io
import os
import tarfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any, override

from vcsched.client.errors import InvalidError
from vcsched.kube.printable import printable
from vcsched.runner.plan import FOLDER

MOST_BYTES, MOST_BYTES_IN_ALL = 256 << 10, 16 << 20
FREE_BYTES = 8 << 10
"""The size of script and files that is always allowed, however many pods store a copy."""
USE_A_VOLUME = "put large files on a PersistentVolumeClaim, and give --volume CLAIM:/data --workdir /data"


class _TooLargeError(Exception):
    pass


class _Bounded(io.BytesIO):
    """A buffer that raises `_TooLargeError` beyond `MOST_BYTES`, so that packing a huge folder stops early."""

    @override
    def write(self, data: Any) -> int:
        if self.tell() + len(data) > MOST_BYTES:
            raise _TooLargeError
        return super().write(data)


def place_of(name: str) -> Path:
    """Return the path under `FOLDER` that a local file gets in the container.

    A file under the current directory keeps its relative path. Any other file keeps only its base name.
    """
    path = Path(os.path.normpath(Path.cwd() / name))
    return path.relative_to(Path.cwd()) if path.is_relative_to(Path.cwd()) else Path(path.name)


def source_of(path: str, names: Sequence[str]) -> Path | None:
    """Return the local file or folder that --file sends to `path` in the container, or None.

    `path` must be normalized. `names` has the values of --file.
    """
    for name in names:
        if Path(path).is_relative_to(top := FOLDER / place_of(name)):
            rest = Path(path).relative_to(top)
            if os.path.exists(name / rest) and not any(map(_is_left_out, rest.parts)):
                return Path(os.path.abspath(name / rest))
    return None


def _is_left_out(name: str) -> bool:
    return name.startswith(".") or name == "__pycache__"


def pack(names: Sequence[str], script: str, pods: int) -> bytes:
    """Return the local files and folders in `names` as a tar.gz, or empty bytes if there are none.

    Raises `InvalidError` if a file cannot be read, or if the archive and the text of `script` together are too large
    to be stored in each of `pods` pods.
    """
    most = min(MOST_BYTES, max(FREE_BYTES, MOST_BYTES_IN_ALL // pods))
    try:
        packed = _archive(names) if names else b""
        if len(packed) + len(script.encode()) <= most:
            return packed
    except OSError as error:
        raise InvalidError(printable(f"{error.filename}: {error.strerror}")) from None
    except _TooLargeError:
        pass
    which = f" for {pods:,} pods" if most < MOST_BYTES else ""
    raise InvalidError(f"the script and the compressed files exceed {most >> 10} KiB{which}; {USE_A_VOLUME}")


def digest(archive: bytes) -> str:
    """Return a hash of the paths and contents in a result of `pack`. The times of the files do not count."""
    total = hashlib.sha256()
    if archive:
        with tarfile.open(fileobj=io.BytesIO(archive)) as packed:
            for entry in packed:
                file = packed.extractfile(entry) if entry.isfile() else None
                total.update(repr((entry.name, entry.linkname, file and file.read())).encode())
    return total.hexdigest()


def _archive(names: Sequence[str]) -> bytes:
    sources: dict[Path, Path] = {}
    for name in names:
        if sources.setdefault(place_of(name), source := Path(name).resolve()) != source:
            raise InvalidError(printable(f"two files would be {FOLDER}/{place_of(name)}; rename one"))
    buffer = _Bounded()
    with tarfile.open(fileobj=buffer, mode="w:gz", format=tarfile.GNU_FORMAT) as archive:
        for place, source in sources.items():
            _add(archive, source, place)
    return buffer.getvalue()


def _add(archive: tarfile.TarFile, source: Path, place: Path) -> None:
    """Add a tree without its hidden entries, such as .git and .env. Links stay links."""
    if not (source.is_symlink() or source.is_file() or source.is_dir()):
        raise InvalidError(printable(f"{source} is no file, folder or link; leave it out of --file"))
    if place.name:  # the container's user may not change `FOLDER` itself
        archive.add(source, place, recursive=False, filter=_without_owner)
    if source.is_dir() and not source.is_symlink():
        for child in sorted(source.iterdir()):
            if not _is_left_out(child.name):
                _add(archive, child, place / child.name)


def _without_owner(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "", ""
    entry.mode = 0o755 if entry.mode & 0o100 else 0o644
    return entry
