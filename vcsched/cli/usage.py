"""`vcsched usage`: GPU-hours, CPU-hours, waits and work lost, summed from the job history."""

from collections import Counter
from collections.abc import Sequence
from functools import partial
from typing import Any

import click
from click.core import ParameterSource

from vcsched.cli.common import suggestions
from vcsched.cli.common.command import Command
from vcsched.cli.common.options import ALL_NAMESPACES, SCHEDULER, SELECTOR
from vcsched.cli.common.output import show
from vcsched.cli.past.times import month_bounds, period_options
from vcsched.client.access.asking import ask
from vcsched.client.past.gpu_load import load_cells, load_titles, total_load
from vcsched.client.past.questions import warn_of_gaps
from vcsched.client.text.gpu_types import type_advice
from vcsched.client.text.tables import table
from vcsched.client.text.times import moment
from vcsched.conf.duration import length
from vcsched.history.bill import Coverage, as_csv, gaps_text
from vcsched.kube.printable import printable

_HOURS = {"gpuHours": "GPU-HOURS", "cpuHours": "CPU-HOURS", "lostGpuHours": "LOST-GPU-H", "lostCpuHours": "LOST-CPU-H"}
_SUMS = ("jobs", *_HOURS, "evictions", "started")
_WAITS = ("meanWaitSeconds", "maxWaitSeconds")
_HARDWARE = {"hardwareLostGpuHours": "HW-LOST-GPU-H", "hardwareLostCpuHours": "HW-LOST-CPU-H"}
_TEMPORARY = (
    "the history is on temporary storage, and is erased whenever its pod is replaced; an administrator can give"
    " it a volume or a database"
)


@click.command(cls=Command, epilog="Example: vcsched usage --by queue --by gpu-type --month 2026-03 -o csv")
@click.option(
    "--by",
    default=["queue"],
    multiple=True,
    show_default=True,
    help="Group by queue, namespace, user, gpu-type or label:KEY. Repeat it to combine them.",
)
@period_options("30d")
@click.option("--month", default="", help="A calendar month in local time, such as 2026-03, as the period.")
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
def usage(
    by: tuple[str, ...],
    month: str,
    all_namespaces: bool,
    gpu_type: str,
    output: str,
    **query: str,
) -> None:
    """Sum GPU-hours, CPU-hours, waits and work lost over a period.

    Hours count what pods requested while they were on a node, running ones included. Lost hours are the part that
    evictions and hardware failures discarded; HW-LOST appears if there were any of the latter.
    GPU-UTIL and IDLE-GPU-H appear if the history has readings of GPUs from a Prometheus.
    Each accelerator resource gets a column if pods had more than whole GPUs of one resource.
    The queue <outside queues> has the accelerators of other schedulers' pods.
    A wait lasts from a job's submission to its first start.
    Every output format says whether records of the period are missing.
    """
    source = click.get_current_context().get_parameter_source
    if month and ParameterSource.COMMANDLINE in (source("since"), source("until")):
        raise click.UsageError("--month is a whole period; leave out --since and --until")
    query |= {"by": ",".join(dict.fromkeys(by))} | (month_bounds(month) if month else {})
    query |= {"namespace": ""} if all_namespaces else {}
    answer = ask("/history/usage", query | {"gpuType": gpu_type})
    if gpu_type and not answer["rows"]:
        used = ask("/history/usage", query | {"by": "gpu-type"})["rows"]
        if types := [row["key"] for row in used if row["key"]]:
            click.echo(
                printable(f"Warning: none of the jobs used {gpu_type}; {type_advice(gpu_type, types)}"), err=True
            )
    coverage = Coverage(answer, query)
    if output == "csv":
        click.echo(as_csv(answer, coverage), nl=False)
    else:
        show(answer, output, partial(_lines, remarks=_remarks(coverage)))
    warn_of_gaps(answer, query["since"])
    if answer["temporaryStorage"]:
        click.echo(f"Warning: {_TEMPORARY}", err=True)


def _remarks(coverage: Coverage) -> list[str]:
    """Return clauses that say why the usage sums may be too low: gaps in the records, or temporary storage."""
    since, until, remarks = coverage.since, coverage.until, []
    if coverage.missing:
        span = f"{moment(since)} to {moment(until)}" if since < until else "none of it"
        count = sum(since <= gap.since < until for gap in coverage.missing)
        remarks.append(f"incomplete: the records cover {span}" + (f", with {gaps_text(count)}" if count else ""))
    return remarks + (["the history is on temporary storage"] if coverage.storage == "temporary" else [])


def _lines(answer: dict[str, Any], _: bool, remarks: Sequence[str] = ()) -> list[str]:
    rows, span = answer["rows"], f"from {moment(answer['since'])} to {moment(answer['until'])}"
    span = f"on {answer['gpuType']} {span}" if answer.get("gpuType") else span
    span += f" ({'; '.join(remarks)})" if remarks else ""
    if not rows:
        return [f"No jobs found {span}."]
    groupings = [each.removeprefix("label:").upper() for each in answer["by"].split(",")]
    hardware = [name for name in _HARDWARE if any(row.get(name) for row in rows)]
    titles = (
        *groupings,
        "JOBS",
        *_HOURS.values(),
        "EVICTIONS",
        "MEAN-WAIT",
        "MAX-WAIT",
        *(_HARDWARE[name] for name in hardware),
        *load_titles(rows),
        *(f"{name.upper()}-H" for name in answer["resources"]),
    )
    if len(groupings) > 1:
        rows = sorted(rows, key=lambda row: row["keys"][:-1])  # within these, the most hours stay first
    rows = [*rows, _total(rows) | {"keys": ["<total>", *["-"] * len(groupings[1:])]}] if rows[1:] else rows
    return [f"Usage {span}", *table(titles, (_cells(row, hardware, answer["resources"]) for row in rows))]


def _total(rows: list[dict[str, Any]]) -> dict[str, Any]:
    sums = {name: sum(row.get(name, 0) for row in rows) for name in (*_SUMS, *_HARDWARE)}
    mean_s = sum(row["meanWaitSeconds"] * row["started"] for row in rows) / max(1, sums["started"])
    longest_s = max(row["maxWaitSeconds"] for row in rows)
    sums["resourceHours"] = sum((Counter(row["resourceHours"]) for row in rows), Counter[str]())
    return {**sums, **total_load(rows), "meanWaitSeconds": mean_s, "maxWaitSeconds": longest_s}


def _cells(row: dict[str, Any], hardware: list[str], resources: list[str]) -> tuple[object, ...]:
    waits = (length(row[name]) if row["started"] else "-" for name in _WAITS)
    keys = (key or "<none>" for key in row["keys"])
    hours, lost = ([f"{row[name]:,.2f}" for name in names] for names in (_HOURS, hardware))
    by_resource = (f"{row['resourceHours'].get(name, 0):,.2f}" for name in resources)
    return *keys, row["jobs"], *hours, row["evictions"], *waits, *lost, *load_cells(row), *by_resource
