"""`vcsched queues`: the tree of queues with what each holds, deserves, is guaranteed and may hold."""

from collections.abc import Iterator
from typing import Any

import click

from vcsched.cli.common.command import Command
from vcsched.cli.common.options import asks
from vcsched.cli.common.output import show
from vcsched.cli.text.queue_settings import ORDER, value_in
from vcsched.client.access.asking import ask
from vcsched.client.explain.words import outside
from vcsched.client.text.tables import table
from vcsched.conf.duration import short_duration
from vcsched.kube.printable import printable

_COLUMNS = ("used", "deserved", "guaranteed", "limit")
_REMARKS = {"lent": "unused", "borrowed": "borrowed"}


@click.command(cls=Command, epilog="Example: vcsched queues --resource cpu")
@click.option("-r", "--resource", default="", help="The resource to show; by default GPUs, if the cluster has any.")
@asks
def queues(resource: str, output: str) -> None:
    """Show the tree of queues with their usage and shares of one resource.

    A queue borrows what it uses beyond its share. Others may borrow the unused part of its share.
    With the plugin fairshare, AVERAGE is its recent average usage. A queue that is not open has its state at the end.
    A limit on pods is shown as "pods 3 of 20". On a cluster with several GPU types, a table for each type follows.
    A last table has the caps on users, time limits and idle times, if any are set.
    -o wide adds the protection limit that is in force.
    """
    answer = ask("/queues", {"resource": resource})
    show(answer, output, lines)
    for warning in answer.get("warnings", ()):
        click.echo(printable(f"Warning: {warning}"), err=True)


def lines(answer: dict[str, Any], wide: bool = False) -> Iterator[str]:
    """Yield the tables of `vcsched queues`: for the resource, for each GPU type, and for the queues' settings."""
    yield from _table(answer, ("jobs", "waits"), wide)
    yield from outside(answer, wide)
    for of_type in answer.get("types", ()):
        yield ""
        yield from _table(of_type, ())
    if rows := [row for row in answer["queues"] if row.get("settings")]:
        yield ""
        yield from _settings(rows)


def _settings(rows: list[dict[str, Any]]) -> list[str]:
    """Return a table with a column for each setting that is in force in some of these queues."""
    stated = {each["name"] for row in rows for each in row["settings"]}
    names = [name for name in ORDER if name in stated] + sorted(stated.difference(ORDER))

    def cell(row: dict[str, Any], name: str) -> str:
        return ", ".join(value_in(row["name"], each) for each in row["settings"] if each["name"] == name) or "-"

    return table(["QUEUE", *map(str.upper, names)], [[row["name"], *(cell(row, n) for n in names)] for row in rows])


def _table(answer: dict[str, Any], counts: tuple[str, ...], wide: bool = False) -> Iterator[str]:
    """Yield the table of queues for one resource.

    `counts` names the columns that count jobs. The table fits 80 columns unless names are long.
    """
    rows = answer["queues"]
    width = max([len("QUEUE"), *(2 * row["depth"] + len(row["name"]) for row in rows)])
    closed = f", {idle} of them idle on unavailable nodes" if (idle := answer.get("unavailable")) else ""
    yield f"{answer['resource']}: {answer['total']} in the cluster{closed}"
    columns = (*_COLUMNS, "average") if any("average" in row for row in rows) else _COLUMNS
    titles = "".join(f"{name.upper():>11}" for name in columns) + ("  PROTECTION-LIMIT" if wide else "")
    yield f"{'QUEUE':<{width}}{''.join(f' {key.upper():>5}' for key in counts):12}{titles}"
    for row in rows:
        name = "  " * row["depth"] + row["name"]
        amounts = "".join(f"{row.get(column, '-'):>11}" for column in columns)
        if wide:
            limit_s = row.get("protectionLimitSeconds")
            amounts += f"{'-' if limit_s is None else short_duration(limit_s):>18}"
        said = next((f"  {word} {row[key]}" for key, word in _REMARKS.items() if key in row), "")
        said += f"  pods {row['pods']} of {row['podLimit']}" if counts and "podLimit" in row else ""
        said += f"  {row['state']}" if "state" in row else ""
        yield f"{name:<{width}}{''.join(f' {row[key]:>5}' for key in counts):12}{amounts}{said}"
