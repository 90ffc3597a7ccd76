"""`vcsched nodes`: free and used resources by GPU type and domain."""

from typing import Any

import click

from vcsched.cli.common.command import Command
from vcsched.cli.common.options import SELECTOR, asks
from vcsched.cli.common.output import show
from vcsched.client.access.asking import ask
from vcsched.client.explain.words import listed, outside
from vcsched.client.text.tables import table
from vcsched.kube.keys import ZONE
from vcsched.kube.printable import printable


@click.command(cls=Command, epilog="Example: vcsched nodes --by nvidia.com/gpu.clique")
@click.option(
    "--by", default=ZONE, show_default=True, metavar="LABEL", help="The node label whose values are the domains."
)
@SELECTOR
@asks
def nodes(by: str, selector: str, output: str) -> None:
    """Show free and used resources by GPU type and domain.

    IDLE nodes have all their GPUs free, or all their CPUs in a cluster without GPUs. DOWN nodes are cordoned, not
    ready, set aside, in maintenance or marked for removal, and nothing on them counts as free. HELD is the part of FREE
    that is withheld for waiting jobs. Nodes that boot, have a fault or await maintenance are named below the table, as
    are the namespaces that use GPUs outside any queue.
    """
    answer = ask("/nodes", {"by": by, "selector": selector})
    show(answer, output, _lines)
    domains = {each.get("domain") for each in answer.get("groups", ())}
    if domains == {""} and answer.get("by") != ZONE:
        click.echo(printable(f"Warning: none of these nodes has a value for the label {by}"), err=True)


def _lines(answer: dict[str, Any], wide: bool) -> list[str]:
    if not answer["groups"]:
        return ["No nodes found."]
    columns = [(name, part) for name in answer["resources"] for part in ("free", "used", "total")[: 2 + wide]]
    columns.insert(2, (answer["resources"][0], "held"))
    titles = ["GPU-TYPE", answer["by"].rpartition("/")[2].upper(), "NODES", "IDLE", "DOWN"]
    titles += [f"{name.rpartition('/')[2]}-{part}".upper() for name, part in columns]
    rows = (
        [each["gpuType"] or "<none>", each["domain"] or "<none>", each["nodes"], each["idle"], each["down"]]
        + [each[part][name] for name, part in columns]
        for each in answer["groups"]
    )
    marked = [f"{mark}: {listed(names, len(names) if wide else 5)}" for mark, names in answer.get("marked", {}).items()]
    footer = marked + outside(answer, wide)
    return table(titles, rows) + (["", *footer] if footer else [])
