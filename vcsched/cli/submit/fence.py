"""Decides whether a pod on an unreachable node may be force-deleted, and where the fence against it is kept.

Such a pod may still run, and write to a volume, a bucket or a database. The launcher's fence (`sh/fence.sh`) stops
it before its successor starts the program. Without a fence, only `--force-delete` allows a successor.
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
    """Set `fence` to each volume's folders for the record, and `no_force_delete` without a fence or `force_delete`.

    Returns a sentence on what applies, or "" if the job has no writable volume. Raises `click.UsageError`.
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
    """Return a volume's top folder and those on the way to each path that the job names, as the top may be root's.

    Higher ones come first. The job cannot make a new one above the first that it may write to, so all pods agree on it.
    """
    script = wanted["script"].text if wanted["script"] else ""
    texts = (wanted["log_file"], wanted["workdir"], *wanted["command"], *wanted["env"].values(), script)
    pattern = re.compile(re.escape(str(volume)) + r"(?:/\w[\w.+@-]*)+")
    paths = [volume, *(PurePosixPath(found) for text in texts for found in pattern.findall(text))]
    folders = dict.fromkeys(each for path in paths for each in (path, *path.parents) if each.is_relative_to(volume))
    writable = [each for each in folders if is_on_volume(f"{each}/record", wanted)]
    return [str(each) for each in sorted(writable, key=lambda each: len(each.parts))[:_MOST_FOLDERS]]
