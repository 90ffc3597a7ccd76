"""Copies the output of a pod's command to the container's log and to files."""

import os
import shutil
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

from vcsched.runner.pod import FailureError, Pod
from vcsched.runner.volumes import KEPT, kept_folder

DRAIN_S = 5.0
"""How long the output may go on after the command's end. A process that is left behind keeps the pipe open."""
MOST_MOVED_BYTES = 64 << 20
"""The most kept output that a pod moves off a volume for a while, to leave that empty."""


def write_all(descriptor: int, data: bytes) -> None:
    """Write to a descriptor. An error loses the data and nothing else, so that a full volume ends no training."""
    with suppress(OSError):
        while data:
            data = data[os.write(descriptor, data) :]


def opened(path: Path, *, truncates: bool = False) -> BinaryIO:
    """Open a file for output, and make its folder. Raises `FailureError`."""
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        return path.open("wb" if truncates else "ab", buffering=0)
    except OSError as error:
        raise FailureError(
            f"cannot write {path} as user {os.getuid()}: {error.strerror}; on a new volume, --fs-group {os.getgid()} "
            "gives all its files to your group"
        ) from None


class KeptOutput:
    """The file that keeps a pod's output. Unless --log-dir names it, it is in the pod until `move_to` is called."""

    def __init__(self, pod: Pod) -> None:
        now = time.gmtime()
        self._stage, self._lock = pod.state_folder / "output", threading.Lock()
        self._name = kept_folder(pod.plan.job, pod.value("UID")) / (
            f"{pod.number}.{time.strftime('%Y%m%dT%H%M%SZ', now)}.{pod.value('POD')}.log"
        )
        self.is_staged = not pod.plan.log_file
        self._file = opened(Path(pod.plan.log_file.replace("{rank}", str(pod.number)) or self._stage / self._name))
        self._held = f"vcsched: {pod.value('POD')} starts at {time.strftime('%FT%TZ', now)}\n".encode()
        if self.is_staged:
            self.begin()

    def begin(self) -> None:
        """Write what was held back. The file of --log-dir is also that of the replaced pod, which must end first."""
        with self._lock:
            if self._held:
                write_all(self._file.fileno(), self._held)
            self._held = b""

    def write(self, data: bytes) -> None:
        with self._lock:
            if self._held:
                self._held += data
            elif not self._file.closed:
                write_all(self._file.fileno(), data)

    def take_from(self, folder: Path) -> None:
        """Move the kept output of earlier pods from a folder into this pod, until `move_to` puts it back."""
        with suppress(OSError):
            if 0 < sum(each.stat().st_size for each in (folder / KEPT).rglob("*")) <= MOST_MOVED_BYTES:
                shutil.copytree(folder / KEPT, self._stage / KEPT, dirs_exist_ok=True, copy_function=shutil.copyfile)
                shutil.rmtree(folder / KEPT)

    def move_to(self, folder: Path) -> None:
        """Go on in a file below a folder of the volume. Raises `OSError`, and then keeps nothing more.

        Each file is written once from its start, as a mounted bucket requires.
        """
        with self._lock:
            self.is_staged = False
            self._file.close()
            (self._stage / KEPT / ".gitignore").write_text("*\n")
            for source in (each for each in self._stage.rglob("*") if each.is_file()):
                target = folder / source.relative_to(self._stage)
                _make_folder(target.parent, folder)
                if source == self._stage / self._name:
                    self._file = target.open("wb", buffering=0)
                    write_all(self._file.fileno(), source.read_bytes())
                elif not target.exists():
                    with suppress(OSError):
                        shutil.copyfile(source, target)
            shutil.rmtree(self._stage)

    def close(self) -> None:
        with self._lock, suppress(OSError):
            self.is_staged = False
            self._file.close()


def _make_folder(folder: Path, top: Path) -> None:
    """Make a folder below `top`. Whoever may write to `top` may also add a job's folder to `KEPT`."""
    with suppress(OSError):
        (top / KEPT).mkdir()
        (top / KEPT).chmod(top.stat().st_mode)
    folder.mkdir(exist_ok=True)


class Output:
    """The destinations of a command's standard output and standard error, beside the container's log."""

    def __init__(self) -> None:
        self.kept: KeptOutput | None = None
        self.files: dict[int, BinaryIO] = {}
        """Slurm's output files, by the descriptor that each takes."""
        self._copiers: list[threading.Thread] = []

    def say(self, message: str) -> None:
        """Print a line of the runner's own. The container's log gets it even if the volume hangs."""
        line = os.fsencode(f"vcsched: {message}\n")
        write_all(2, line)
        self._start(threading.Thread(target=self._keep, args=(2, line), daemon=True))

    def descriptors(self) -> tuple[int, int]:
        """Return new descriptors for the command's output and errors. One pipe for both keeps their order."""
        if not (self.kept or self.files):
            return os.dup(1), os.dup(2)
        first = self._pipe_to(1)
        return first, os.dup(first) if self.files.get(1) is self.files.get(2) else self._pipe_to(2)

    def _pipe_to(self, descriptor: int) -> int:
        source, end = os.pipe()

        def copy() -> None:
            while data := os.read(source, 1 << 16):
                write_all(descriptor, data)
                self._keep(descriptor, data)

        self._start(threading.Thread(target=copy, daemon=True))
        return end

    def _start(self, copier: threading.Thread) -> None:
        self._copiers.append(copier)
        copier.start()

    def _keep(self, descriptor: int, data: bytes) -> None:
        if self.kept:
            self.kept.write(data)
        if descriptor in self.files:
            write_all(self.files[descriptor].fileno(), data)

    def drain(self) -> None:
        """Wait until all output so far has been copied."""
        give_up = time.monotonic() + DRAIN_S
        while self._copiers:
            self._copiers.pop().join(max(0.0, give_up - time.monotonic()))
