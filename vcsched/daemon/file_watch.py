"""Notices that scheduler.conf or a plugin file has changed (spec 02 §6.5, W37).

The *directory* is watched, not the file. Editors replace a file instead of writing to it, and the kubelet updates a
mounted ConfigMap by replacing the symlink `..data`. A watch on the file would miss both.

Events in quick succession count as one change, and only if the content differs. The callback `changed` is then called
once, in a separate thread. It should only set a flag for the thread that loads the files.
"""

import hashlib
import logging
import threading
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import override

from watchdog.events import (
    DirCreatedEvent,
    DirMovedEvent,
    FileClosedEvent,
    FileCreatedEvent,
    FileDeletedEvent,
    FileModifiedEvent,
    FileMovedEvent,
    FileSystemEvent,
    FileSystemEventHandler,
)
from watchdog.observers import Observer

from vcsched import reading

log = logging.getLogger(__name__)

QUIET_S = 0.2
"""Files are compared once there has been no file system event for this many seconds."""

_OF_INTEREST = [
    DirCreatedEvent,
    DirMovedEvent,
    FileClosedEvent,
    FileCreatedEvent,
    FileDeletedEvent,
    FileModifiedEvent,
    FileMovedEvent,
]


class DirectoryWatch:
    """Watches one directory for changes of the content of some of its files.

    `files` returns the paths to check. It is called for every check, so the set of files may change. Raises
    FileNotFoundError if the directory does not exist.
    """

    def __init__(
        self,
        directory: Path,
        files: Callable[[], Iterable[Path]],
        changed: Callable[[], object],
        quiet_s: float = QUIET_S,
    ) -> None:
        if not directory.is_dir():
            raise FileNotFoundError(f"{directory} is not a directory, so changes in it cannot be watched")
        self._files = files
        self._changed = changed
        self._quiet_s = quiet_s
        self._seen = self._content()
        self._stirred = threading.Event()
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._run, name=f"watch {directory}", daemon=True)
        self._observer = Observer()
        handler = _Stir(self._stirred)
        self._observer.schedule(handler, str(directory), recursive=False, event_filter=_OF_INTEREST)

    def start(self) -> None:
        """Start watching. Changes since the object was created are noticed too."""
        self._observer.start()
        self._stirred.set()
        self._thread.start()

    def stop(self) -> None:
        """End the watch and its threads."""
        self._ended.set()
        self._stirred.set()
        self._observer.stop()
        self._observer.join()
        self._thread.join()

    def _run(self) -> None:
        while self._stirred.wait() and not self._ended.is_set():
            while self._stirred.is_set() and not self._ended.is_set():
                self._stirred.clear()
                self._ended.wait(self._quiet_s)
            content = self._content()
            if content == self._seen or self._ended.is_set():
                continue
            self._seen = content
            try:
                self._changed()
            except Exception:
                log.exception("a change was noticed, but acting on it failed")

    def _content(self) -> dict[str, bytes]:
        """Return the digest of each relevant file. A file that cannot be read gets an empty digest."""
        digests = {}
        for path in sorted(self._files()):
            try:
                digests[str(path)] = hashlib.sha256(reading.read_bytes(path, reading.MOST_BYTES)).digest()
            except OSError:
                digests[str(path)] = b""
        return digests


class _Stir(FileSystemEventHandler):
    """Sets a flag on any file system event in the watched directory.

    The event's file name is ignored, because an update of a mounted ConfigMap names only the symlink `..data`.
    """

    def __init__(self, stirred: threading.Event) -> None:
        self._stirred = stirred

    @override
    def on_any_event(self, event: FileSystemEvent) -> None:
        self._stirred.set()


def watch_configuration(path: str, changed: Callable[[], object], quiet_s: float = QUIET_S) -> DirectoryWatch:
    """Watch scheduler.conf at `path`."""
    file = Path(path)
    return DirectoryWatch(file.parent, lambda: [file], changed, quiet_s)


def watch_plugins(directory: str, changed: Callable[[], object], quiet_s: float = QUIET_S) -> DirectoryWatch:
    """Watch the Python files of the plugins directory."""
    folder = Path(directory)
    return DirectoryWatch(folder, lambda: folder.glob("*.py"), changed, quiet_s)
