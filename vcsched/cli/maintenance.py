"""`vcsched maintenance`: announce, list and clear the planned maintenance of nodes."""

import time
from datetime import datetime
from math import inf
from typing import Any

import click

from vcsched.cli.common.command import Command
from vcsched.cli.common.options import SELECTOR, asks
from vcsched.cli.common.output import show
from vcsched.client.access.asking import ask
from vcsched.client.access.cluster import Cluster, connected
from vcsched.client.access.connection import current
from vcsched.client.errors import Error
from vcsched.client.explain.words import listed
from vcsched.client.names import checked_name
from vcsched.client.notes import say
from vcsched.client.text.tables import table
from vcsched.conf.duration import distance_s, duration_s
from vcsched.kube.keys import MAINTENANCE
from vcsched.kube.objects import KINDS, Node
from vcsched.kube.printable import printable
from vcsched.kube.workloads.outline import Obj, at, items
from vcsched.model.maintenance import Window, window_of
from vcsched.model.work_kinds import BATCH, INTERACTIVE, SERVICE

NODE = KINDS[Node]
_YEAR_S = 366 * 86400
_MOST_NAMED = 10
_EFFECTS = {
    BATCH: "jobs, which lose their unsaved work",
    INTERACTIVE: "notebooks and shells, which lose their state",
    SERVICE: "services, whose pods are replaced",
}


@click.command(cls=Command, epilog="Example: vcsched maintenance -l rack=r7 --at 2027-01-15T08:00 --for 4h")
@click.argument("names", nargs=-1, metavar="[NODE]...")
@SELECTOR
@click.option("--all", "everywhere", is_flag=True, help="All nodes.")
@click.option("--at", "start", metavar="TIME", help="When they go down: now, a wait such as 36h, or a local time.")
@click.option("--for", "duration", metavar="DURATION", help="How long they are down; by default until --clear.")
@click.option("--clear", is_flag=True, help="End or cancel their maintenance.")
@click.option("--dry-run", is_flag=True, help="Have the API server check it, and change nothing.")
@asks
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

    Until then the nodes still take services, and jobs that will end in time. They stop taking jobs of unknown length a
    lead time earlier. No pod is evicted. A node has one maintenance, which a new announcement replaces.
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
    if window and nodes:
        _say_effects(window, [at(node, "metadata.name") for node in nodes])
    if dry_run:
        click.echo("Nothing was changed (dry run).", err=True)


def _say_effects(window: Window, names: list[str]) -> None:
    """Print which jobs a maintenance holds back and which it interrupts.

    If the scheduler does not answer, only warn.
    """
    now = time.time()
    current().deadline = time.monotonic()
    try:
        answer = ask("/maintenance", {"start": f"{window.start:.0f}"}, "\n".join(names))
    except Error as error:
        say(f"Warning: what this holds back and interrupts is unknown: {error.message}")
        return
    closes = window.start - answer["leadSeconds"]
    say("These nodes will not take:")
    if window.start > now:
        say("  from now: jobs whose time limit or estimate ends after the start")
        say(f"  from {_local(closes) if closes > now else 'now'}: notebooks, and jobs of unknown length")
    say(f"  from {_local(window.start) if window.start > now else 'now'}: any pod, also of a service")
    jobs = answer["interrupted"]
    say("A drain interrupts this work, unless it ends first:" if jobs else "A drain interrupts nothing that runs now.")
    for kind, effect in _EFFECTS.items():
        if found := [_described(job) for job in jobs if job["kind"] == kind]:
            say(f"  {effect}: {listed(found, _MOST_NAMED)}")


def _described(job: Obj) -> str:
    until = f", until {_local(job['ends'])}" if job["ends"] else ""
    return f"{job['job']} ({job['pods']:,} pod{'s' * (job['pods'] > 1)}{until})"


def _local(when: float) -> str:
    return datetime.fromtimestamp(when).astimezone().strftime("%Y-%m-%d %H:%M %Z")


def _window(start: str, duration: str | None) -> Window:
    now, wait_s = time.time(), 0.0 if start == "now" else distance_s(start)
    try:
        begins = datetime.fromisoformat(start).timestamp() if wait_s is None else now + wait_s
    except ValueError, OverflowError:
        raise click.UsageError(f"--at {start!r} is no time; write now, 36h or 2027-01-15T08:00") from None
    if not now - 60 <= begins <= now + _YEAR_S:
        raise click.UsageError(f"--at {start!r} must be between now and a year from now")
    if duration is None:
        return Window(begins)
    if not 1 <= (down_s := duration_s(duration) or 0.0) <= _YEAR_S:
        raise click.UsageError(f"--for {duration!r} must be a duration of up to a year, such as 4h or 2d")
    return Window(begins, begins + down_s)


def _chosen(cluster: Cluster, names: tuple[str, ...], selector: str) -> list[Obj]:
    """Fetch the nodes given by `names` or by `selector`, or all nodes if both are empty.

    An unknown name raises an error here, before the command has changed any node.
    """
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
