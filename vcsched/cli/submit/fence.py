"""Decides whether a job's pod on an unreachable node may be force-deleted, and where the job's fence keeps its record.

A pod on an unreachable node may still be running and writing to a volume, a bucket or a database. The *fence*
(`sh/fence.sh`) is the launcher's protection against two such writers. Through a record on a shared volume, the fence
stops the old pod before the replacement starts the user's program. Without a fence, the pod is replaced only with
`--force-delete`.
"""

import re
from pathlib import PurePosixPath

import click

from vcsched.cli.submit import launcher
from vcsched.cli.submit.options import is_on_volume
from vcsched.kube.workloads.outline import Obj

_MOST_FOLDERS = 16  # of one volume
_IF_CUT_OFF = "if a node becomes unreachable, this job's pod there"
_HOW = "if the image has sh, add --log-dir to get a fence that stops the old copy"


def decide(wanted: Obj) -> str:
    """Decide whether a job's pods may be force-deleted on an unreachable node, and whether the job gets a fence.

    The decision is stored in `wanted`, the options of `submit`:

    - `wanted["fence"]`: for each writable volume, the folders that may hold the fence's record; empty for no fence.
    - `wanted["no_force_delete"]`: set if the job has neither a fence nor --force-delete.

    Return a sentence that tells the user the decision. Return "" if the job has no writable volume or has
    --no-force-delete. Raises `click.UsageError`.
    """
    wanted["fence"] = {}
    if wanted["force_delete"] and wanted["no_force_delete"]:
        raise click.UsageError("--force-delete and --no-force-delete contradict each other; give one")
    volumes = [each.path for each in wanted["volumes"] if not each.is_read_only]
    if wanted["no_force_delete"] or not volumes:  # a fence keeps its record on a volume
        wanted["no_force_delete"] = not wanted["force_delete"]
        return ""
    if launcher.shell_for(wanted):
        own = (wanted["log_file"], wanted["workdir"])
        volumes.sort(key=lambda volume: not any(PurePosixPath(path).is_relative_to(volume) for path in own))
        wanted["fence"] = {volume: _folders(PurePosixPath(volume), wanted) for volume in volumes}
        return f"{_IF_CUT_OFF} is replaced, and a fence on the volume stops the old copy"
    if wanted["force_delete"]:
        return f"Warning: {_IF_CUT_OFF} is replaced, and the old copy may go on writing; {_HOW}"
    wanted["no_force_delete"] = True
    return (
        f"Warning: {_IF_CUT_OFF} is not replaced, since the old copy could go on writing to its volume; "
        f"{_HOW}, or accept the risk with --force-delete"
    )


def _folders(volume: PurePosixPath, wanted: Obj) -> list[str]:
    """Return the folders of a volume in which the pods may keep the fence's record, shallowest first.

    The volume's top folder may be writable only by root. So the candidates also include every folder on a path that the
    job mentions: for `/data/runs/a`, they are `/data`, `/data/runs` and `/data/runs/a`.

    Each pod uses the first candidate that is writable. A replacement pod makes the same choice as the old pod, because
    the job can create new folders only below a writable one, and those come later in the list.
    """
    script = wanted["script"].text if wanted["script"] else ""
    texts = (wanted["log_file"], wanted["workdir"], *wanted["command"], *wanted["env"].values(), script)
    pattern = re.compile(re.escape(str(volume)) + r"(?:/\w[\w.+@-]*)+")
    paths = [volume, *(PurePosixPath(found) for text in texts for found in pattern.findall(text))]
    folders = dict.fromkeys(each for path in paths for each in (path, *path.parents) if each.is_relative_to(volume))
    writable = [each for each in folders if is_on_volume(f"{each}/record", wanted)]
    return [str(each) for each in sorted(writable, key=lambda each: len(each.parts))[:_MOST_FOLDERS]]
