"""Finds the folder on a job's volumes in which a pod keeps its fence's record and its output."""

import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from vcsched.runner.plan import Plan

KEPT = ".vcsched"
"""The name of the folder with the kept output."""


def candidates(plan: Plan) -> Iterator[Path]:
    """Yield the folders that a pod may use, in an order that is the same for the pod that replaces it.

    A volume's top folder may belong to root. The folders that the job names come first. A user's own folder, such as
    /data/ada or /data/users/ada, may be named only inside the program, so two levels are searched after those.
    """
    yield from map(Path, plan.folders or plan.volumes)
    for volume in map(Path, plan.volumes):
        yield from (tops := _subfolders(volume))
        for top in tops:
            yield from _subfolders(top)


def writable(plan: Plan) -> Iterator[Path]:
    return (each for each in candidates(plan) if each.is_dir() and os.access(each, os.W_OK | os.X_OK))


def _subfolders(folder: Path) -> list[Path]:
    """Return the visible folders in a folder. A link may lead off the volume, and is left out."""
    with suppress(OSError), os.scandir(folder) as entries:
        return sorted(Path(each) for each in entries if each.is_dir(follow_symlinks=False) and each.name[0] != ".")
    return []


def is_unused(folder: Path) -> bool:
    """Return whether a folder holds nothing but kept output."""
    with suppress(OSError), os.scandir(folder) as entries:
        return all(each.name == KEPT for each in entries)
    return False


def kept_folder(job: str, uid: str) -> Path:
    """Return the folder of a job's kept output, relative to a folder of its volume. It has a file for each pod."""
    return Path(KEPT, f"{job}-{uid[:8]}")
