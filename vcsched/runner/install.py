"""The command of a job's init container: copies the runner from this image into the pod."""

import os
import shutil
from pathlib import Path

from vcsched.runner.bundle import IN_IMAGE, IN_POD


def install(source: Path, target: Path) -> None:
    """Copy the bundle, and date it to the start of the pod, from which its time limit counts.

    The kubelet has made the volume above `target` then, before it pulled any image.
    """
    started = (target if target.exists() else target.parent).stat().st_mtime
    shutil.copytree(source, target, dirs_exist_ok=True)
    os.utime(target, (started, started))


if __name__ == "__main__":
    install(Path(IN_IMAGE), Path(IN_POD))
