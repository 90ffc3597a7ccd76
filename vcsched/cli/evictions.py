"""`vcsched evictions`: pause and resume all evictions and force deletions."""

import time
from typing import Any

import click

from vcsched.cli.common.command import Command
from vcsched.cli.common.options import CLUSTER, OUTPUT
from vcsched.cli.common.output import show
from vcsched.client.access.cluster import connected
from vcsched.kube.keys import EVICTIONS_PAUSED
from vcsched.kube.objects import KINDS, Queue
from vcsched.kube.workloads.outline import mapping
from vcsched.model.eviction_pause import LONGEST_NOTE, pause_of

_ROOT = KINDS[Queue].path(name="root")


@click.command(cls=Command, epilog='Example: vcsched evictions pause --reason "storage is down, checkpoints fail"')
@click.argument(
    "action", type=click.Choice(["pause", "resume", "status"]), default="status", metavar="[pause|resume|status]"
)
@click.option("--reason", default="", help="A note for the pause, which all users see.")
@OUTPUT
@CLUSTER
def evictions(action: str, reason: str, output: str) -> None:
    """Pause or resume all evictions and force deletions, or show whether they are paused.

    Jobs still start on free resources. The pause is stored on the Queue root, so it needs no running scheduler and
    lasts over restarts and upgrades.
    """
    if reason and action != "pause":
        raise click.UsageError("--reason goes with pause")
    since = time.strftime("since %Y-%m-%d %H:%M UTC", time.gmtime())
    note = f"{since}: {reason}" if reason else since
    if len(note) > LONGEST_NOTE:
        raise click.UsageError(f"--reason may have {LONGEST_NOTE - len(since) - 2} characters; shorten it")
    with connected() as cluster:
        if (root := cluster.find(_ROOT)) is None:
            raise click.ClickException("there is no Queue root, which the scheduler creates; check --context")
        is_paused = bool(pause_of(mapping(root, "metadata.annotations")))
        if action == "resume" or (action == "pause" and (reason or not is_paused)):
            annotations = {EVICTIONS_PAUSED: note if action == "pause" else None}
            root = cluster.request("PATCH", _ROOT, {"metadata": {"annotations": annotations}})
    pause = pause_of(mapping(root, "metadata.annotations"))
    show({"paused": bool(pause), "message": pause or "evictions are not paused"}, output, _lines)


def _lines(answer: dict[str, Any], _: bool) -> list[str]:
    return [answer["message"], *(["`vcsched evictions resume` ends the pause"] if answer["paused"] else [])]
