"""Prints the kept output of a job, each line after its rank and a space. `vcsched logs` runs this in a pod of its own.

The arguments are a plan, the job's UID, a rank or "", and a number of last lines or "".
"""

import os
import re
import sys
from collections import deque
from collections.abc import Iterator
from pathlib import Path

from vcsched.runner import volumes
from vcsched.runner.output import write_all
from vcsched.runner.plan import Plan

MOST_BYTES = 8 << 20
"""The most that is printed. A kubelet by default serves only the last 10 MiB of a container's log."""
_BYTES_OF_LINE = 50  # which the kubelet's file adds


def main(plan: str, uid: str, only: str, tail: str) -> int:
    by_rank: dict[int, list[Path]] = {}
    for rank, path in sorted(_files(Plan.from_text(plan), uid)):
        if only in ("", str(rank)):
            by_rank.setdefault(rank, []).append(path)
    for rank, paths in by_rank.items():
        lines, is_whole = _last_lines(paths, MOST_BYTES // len(by_rank))
        shown = list(deque(lines, int(tail) if tail else None))
        if not is_whole and len(shown) == len(lines):
            shown.insert(0, f"vcsched: earlier lines are left out; they are in {paths[0].parent}\n".encode())
        write_all(1, b"".join(b"%d %s" % (rank, line) for line in shown))
    if not by_rank:
        print(f"the volume has no output of it that user {os.getuid()} can read", file=sys.stderr, flush=True)
    return int(not by_rank)


def _files(plan: Plan, uid: str) -> Iterator[tuple[int, Path]]:
    if plan.log_file:
        folder, name = Path(plan.log_file).parent, re.escape(Path(plan.log_file).name).replace(r"\{rank\}", "([0-9]+)")
    else:
        folders = (each / volumes.kept_folder(plan.job, uid) for each in volumes.candidates(plan))
        folder, name = next(filter(Path.is_dir, folders), Path("/nonexistent")), r"([0-9]+)\..*\.log"
    for path in folder.glob("*"):
        if found := re.fullmatch(name, path.name):
            yield int(found[1]), path


def _last_lines(paths: list[Path], most: int) -> tuple[deque[bytes], bool]:
    """Return the last lines of some files that take at most `most` bytes in a log, and whether those are all."""
    lines: deque[bytes] = deque()
    for path in reversed(paths):
        with path.open("rb") as file:
            is_cut = file.seek(max(0, path.stat().st_size - most)) > 0
            own = file.read(most).removesuffix(b"\n").split(b"\n")
        for line in reversed(own):
            if (most := most - len(line) - _BYTES_OF_LINE) < 0 and lines:
                return lines, False
            lines.appendleft(line + b"\n")
        if is_cut:
            return lines, False
    return lines, True


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
