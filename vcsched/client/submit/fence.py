"""Says what happens to a job's pod on an unreachable node, and where its pods may keep their records.

A pod on an unreachable node may still be running and writing to a volume, a bucket or a database. The *fence*
(`runner.fence`) stops the old pod before the replacement starts the user's program. Without a fence, the pod is
replaced only with `--force-delete`.
"""

import posixpath
import re
from collections.abc import Iterator
from pathlib import PurePosixPath

from vcsched.client.submit.spec import JobSpec

_MOST_FOLDERS = 16  # of one volume
_IF_CUT_OFF = "if a node becomes unreachable, this job's pod there"
_HOW = "give the image's command after --, to get a fence that stops the old copy"


def has_fence(spec: JobSpec) -> bool:
    """Return whether a job gets a fence. The image's own command is not known here, so the runner cannot start it."""
    return bool(spec.writable_volumes and (spec.script or spec.command)) and not spec.no_force_delete


def fence_warnings(spec: JobSpec) -> Iterator[str]:
    if not spec.writable_volumes or spec.no_force_delete or has_fence(spec):
        return
    if spec.force_delete:
        yield f"{_IF_CUT_OFF} is replaced, and the old copy may go on writing; {_HOW}"
    else:
        yield (
            f"{_IF_CUT_OFF} is not replaced, since the old copy could go on writing to its volume; "
            f"{_HOW}, or accept the risk with --force-delete"
        )


def folders_by_volume(spec: JobSpec) -> dict[str, list[str]]:
    """Return the folders of each writable volume that the pods may use. The volume that the job works on is first."""
    own = [PurePosixPath(spec.workdir), *([PurePosixPath(spec.workdir, spec.log_dir)] if spec.log_dir else [])]
    volumes = sorted(spec.writable_volumes, key=lambda volume: not any(path.is_relative_to(volume) for path in own))
    return {volume: _folders(PurePosixPath(volume), spec) for volume in volumes}


def _folders(volume: PurePosixPath, spec: JobSpec) -> list[str]:
    """Return the folders of a volume in which the pods may keep the fence's record, shallowest first.

    The volume's top folder may be writable only by root. So the candidates also include every folder on a path that the
    job mentions: for `/data/runs/a`, they are `/data`, `/data/runs` and `/data/runs/a`.

    Each pod uses the first candidate that is writable. A replacement pod makes the same choice as the old pod, because
    the job can create new folders only below a writable one, and those come later in the list.
    """
    script = spec.script.text if spec.script else ""
    texts = (posixpath.join(spec.workdir, spec.log_dir), *spec.command, *spec.env.values(), script)
    pattern = re.compile(re.escape(str(volume)) + r"(?:/\w[\w.+@-]*)+")
    paths = [volume, *(PurePosixPath(found) for text in texts for found in pattern.findall(text))]
    folders = dict.fromkeys(each for path in paths for each in (path, *path.parents) if each.is_relative_to(volume))
    writable = [each for each in folders if spec.is_on_volume(f"{each}/record")]
    return [str(each) for each in sorted(writable, key=lambda each: len(each.parts))[:_MOST_FOLDERS]]
