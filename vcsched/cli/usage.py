"""`vcsched usage`: GPU-hours, CPU-hours, waits and work lost, summed from the job history."""

from __future__ import annotations

import csv
import io
import re
from collections.abc import Sequence
from functools import partial
from typing import Any

import click

from vcsched.cli.client import suggestions
from vcsched.cli.client.asking import SCHEDULER, ask, show
from vcsched.cli.client.options import ALL_NAMESPACES, SELECTOR
from vcsched.cli.past.coverage import COLUMNS, TEMPORARY, Coverage
from vcsched.cli.past.questions import warn_of_gaps
from vcsched.cli.past.times import length, moment, period_options
from vcsched.cli.text.gpu_types import type_advice
from vcsched.cli.text.tables import table
from vcsched.kube.printable import printable

_HOURS = {"gpuHours": "GPU-HOURS", "cpuHours": "CPU-HOURS", "lostGpuHours": "LOST-GPU-H", "lostCpuHours": "LOST-CPU-H"}
_SUMS = ("jobs", *_HOURS, "evictions", "started")
_WAITS = ("meanWaitSeconds", "maxWaitSeconds")
_HARDWARE = {"hardwareLostGpuHours": "HW-LOST-GPU-H", "hardwareLostCpuHours": "HW-LOST-CPU-H"}


@click.command(epilog="Example: vcsched usage --by label:project --since 2026-03-01 --until 2026-04-01 -o csv")
@click.option(
    "--by", default="queue", show_default=True, help="Group by queue, namespace, user, gpu-type or label:KEY."
)
@period_options("30d")
@click.option("-n", "--namespace", default="", help="Only this namespace; by default all that you may see.")
@ALL_NAMESPACES
@SELECTOR
@click.option("-q", "--queue", default="", shell_complete=suggestions.queues, help="Only the jobs of this queue.")
@click.option("--user", default="", help="Only the jobs of this user.")
@click.option(
    "--gpu-type",
    default="",
    shell_complete=suggestions.gpu_types,
    help="Only the pods that had GPUs of this type, as `vcsched nodes` shows it.",
)
@SCHEDULER
@click.option(
    "-o", "--output", type=click.Choice(["table", "csv", "json", "yaml"]), default="table", help="Output format."
)
def usage(all_namespaces: bool, gpu_type: str, daemon: str, token: str, output: str, **query: str) -> None:
    """Sum GPU-hours, CPU-hours, waits and work lost over a period.

    Hours count what pods requested while they were on a node, running ones included. Lost hours are the part that
    evictions and hardware failures discarded; HW-LOST appears if there were any of the latter.
    A wait lasts from a job's submission to its first start.
    Every output format says whether records of the period are missing.
    """
    query |= {"namespace": ""} if all_namespaces else {}
    answer = ask(daemon, token, "/history/usage", query | {"gpuType": gpu_type})
    if gpu_type and not answer.get("gpuType"):
        raise click.ClickException("the job history is of a release that knows no GPU types; upgrade it")
    if gpu_type and not answer["rows"]:
        used = ask(daemon, token, "/history/usage", query | {"by": "gpu-type"})["rows"]
        if types := [row["key"] for row in used if row["key"]]:
            click.echo(
                printable(f"Warning: none of the jobs used {gpu_type}; {type_advice(gpu_type, types)}"), err=True
            )
    coverage = Coverage(answer, query)
    if output == "csv":
        click.echo(_csv(answer, coverage), nl=False)
    else:
        show(answer, output, partial(_lines, remarks=coverage.remarks()))
    warn_of_gaps(answer, query["since"])
    if answer.get("temporaryStorage"):
        click.echo(f"Warning: {TEMPORARY}", err=True)


def _lines(answer: dict[str, Any], _: bool, remarks: Sequence[str] = ()) -> list[str]:
    rows, span = answer["rows"], f"from {moment(answer['since'])} to {moment(answer['until'])}"
    span = f"on {answer['gpuType']} {span}" if answer.get("gpuType") else span
    span += f" ({'; '.join(remarks)})" if remarks else ""
    if not rows:
        return [f"No jobs found {span}."]
    hardware = [name for name in _HARDWARE if any(row.get(name) for row in rows)]
    titles = (
        answer["by"].removeprefix("label:").upper(),
        "JOBS",
        *_HOURS.values(),
        "EVICTIONS",
        "MEAN-WAIT",
        "MAX-WAIT",
        *(_HARDWARE[name] for name in hardware),
    )
    rows = [*rows, _total(rows)] if rows[1:] else rows
    cells = ((*_cells(row), *(f"{row[name]:,.2f}" for name in hardware)) for row in rows)
    return [f"Usage {span}", *table(titles, cells)]


def _total(rows: list[dict[str, Any]]) -> dict[str, Any]:
    sums = {name: sum(row.get(name, 0) for row in rows) for name in (*_SUMS, *_HARDWARE)}
    mean_s = sum(row["meanWaitSeconds"] * row["started"] for row in rows) / max(1, sums["started"])
    longest_s = max(row["maxWaitSeconds"] for row in rows)
    return {"key": "<total>", **sums, "meanWaitSeconds": mean_s, "maxWaitSeconds": longest_s}


def _cells(row: dict[str, Any]) -> tuple[object, ...]:
    waits = (length(row[name]) if row["started"] else "-" for name in _WAITS)
    return row["key"] or "<none>", row["jobs"], *(f"{row[name]:,.2f}" for name in _HOURS), row["evictions"], *waits


def _csv(answer: dict[str, Any], coverage: Coverage) -> str:
    """Return the sums, with the coverage at the end of each row. A comment or a footer would break CSV readers."""
    text, numbers, covered = io.StringIO(), (*_SUMS, *_WAITS, *_HARDWARE), [_inert(each) for each in coverage.cells()]
    rows = answer["rows"] or ([{"key": ""}] if coverage.remarks() else [])  # a header alone would claim zero usage
    writer = csv.writer(text, quoting=csv.QUOTE_NONNUMERIC, lineterminator="\n")
    writer.writerow([answer["by"], *numbers, *COLUMNS])
    for row in rows:
        writer.writerow([_inert(row["key"]), *(round(row.get(name, 0), 4) for name in numbers), *covered])
    return text.getvalue()


def _inert(text: str) -> str:
    """Return text with an apostrophe wherever a spreadsheet would see a formula, also after a `;` or a tab."""
    return re.sub(r"""(^|[;\t])(?=[\s"]*[-+=@])""", r"\1'", printable(text))
