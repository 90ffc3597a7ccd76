"""`vcsched maintenance`: announce, list and clear the planned maintenance of nodes."""

from __future__ import annotations

import time
from datetime import datetime
from math import inf
from typing import Any

import click

from vcsched.cli.client.asking import OUTPUT, show
from vcsched.cli.client.cluster import Cluster, connected
from vcsched.cli.client.options import CLUSTER, SELECTOR, checked_name
from vcsched.cli.text.durations import distance_s, duration_s
from vcsched.cli.text.tables import table
from vcsched.kube.keys import MAINTENANCE
from vcsched.kube.objects import KINDS, Node
from vcsched.kube.printable import printable
from vcsched.kube.workloads.outline import Obj, at, items
from vcsched.model.maintenance import Window, window_of

NODE = KINDS[Node]
_YEAR_S = 366 * 86400


@click.command(epilog="Example: vcsched maintenance -l rack=r7 --at 2027-01-15T08:00 --for 4h")
@click.argument("names", nargs=-1, metavar="[NODE]...")
@SELECTOR
@click.option("--all", "everywhere", is_flag=True, help="All nodes.")
@click.option("--at", "start", metavar="TIME", help="When they go down: now, a wait such as 36h, or a local time.")
@click.option("--for", "duration", metavar="DURATION", help="How long they are down; by default until --clear.")
@click.option("--clear", is_flag=True, help="End or cancel their maintenance.")
@click.option("--dry-run", is_flag=True, help="Have the API server check it, and change nothing.")
@OUTPUT
@CLUSTER
def maintenance(
    names: tuple[str, ...],
    selector: str,
    everywhere: bool,
    start: str | None,
    duration: str | None,
    clear: bool,
    dry_run: bool,
    output: str,
) -> None:
    """Announce that nodes go down at a time. Without --at or --clear, list what is announced.

    Until that time the nodes take only jobs that are known to end before it, and from then on none. No pod is evicted.
    A node has one maintenance, which a new announcement replaces.
    """
    if (clear and start is not None) or (duration is not None and start is None):
        raise click.UsageError("give either --at, with or without --for, or --clear")
    window, choices = None if start is None else _window(start, duration), bool(names) + bool(selector) + everywhere
    if choices > 1 or (not choices and (window or clear)):
        raise click.UsageError("give either the names of nodes, or -l, or --all")
    with connected() as cluster:
        nodes = _chosen(cluster, names, selector)
        if window is None:
            nodes = [node for node in nodes if MAINTENANCE in _annotations(node)]
        if window or clear:
            patch = {"metadata": {"annotations": {MAINTENANCE: window.annotation() if window else None}}}
            query = {"dryRun": "All"} if dry_run else {}
            nodes = [
                cluster.request("PATCH", NODE.path(name=at(each, "metadata.name")), patch, query) for each in nodes
            ]
    show([_row(node) for node in nodes], output, _lines)
    if dry_run:
        click.echo("Nothing was changed (dry run).", err=True)


def _window(start: str, duration: str | None) -> Window:
    now, wait_s = time.time(), 0.0 if start == "now" else distance_s(start)
    try:
        begins = datetime.fromisoformat(start).timestamp() if wait_s is None else now + wait_s
    except (ValueError, OverflowError):
        raise click.UsageError(f"--at {start!r} is no time; write now, 36h or 2027-01-15T08:00") from None
    if not now - 60 <= begins <= now + _YEAR_S:
        raise click.UsageError(f"--at {start!r} must be between now and a year from now")
    if duration is None:
        return Window(begins)
    if not 1 <= (down_s := duration_s(duration) or 0.0) <= _YEAR_S:
        raise click.UsageError(f"--for {duration!r} must be a duration of up to a year, such as 4h or 2d")
    return Window(begins, begins + down_s)


def _chosen(cluster: Cluster, names: tuple[str, ...], selector: str) -> list[Obj]:
    """Return the nodes. All are read before one is changed, so that a wrong name changes nothing."""
    if names:
        checked = dict.fromkeys(checked_name(name.removeprefix("node/"), "node name") for name in names)
        return [cluster.request("GET", NODE.path(name=name)) for name in checked]
    nodes = items(cluster.request("GET", NODE.path(), query={"labelSelector": selector}), "items")
    if selector and not nodes:
        raise click.ClickException(printable(f"no node matches {selector}"))
    return nodes


def _annotations(node: Obj) -> dict[str, str]:
    return at(node, "metadata.annotations") or {}


def _row(node: Obj) -> dict[str, Any]:
    window, now = window_of(_annotations(node)), time.time()
    if window is None:
        state = "invalid" if MAINTENANCE in _annotations(node) else "cleared"
    else:
        state = "ended" if window.end <= now else "in progress" if window.start <= now else "planned"
    times = [
        None if each == inf else datetime.fromtimestamp(each).astimezone().isoformat() for each in window or (inf, inf)
    ]
    return {"node": at(node, "metadata.name"), "state": state, "start": times[0], "end": times[1]}


def _lines(rows: list[dict[str, Any]], _: bool) -> list[str]:
    if not rows:
        return ["No maintenance is announced."]
    return table([key.upper() for key in rows[0]], ([value or "-" for value in row.values()] for row in rows))
