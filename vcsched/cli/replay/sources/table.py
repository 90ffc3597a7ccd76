"""Reads a job trace in delimited text, such as CSV, as the source of a replay.

A trace is a file of jobs and a file of nodes. The latter is given with `--nodes`, or lies next to the file of jobs.
Columns are recognised by their titles: generic ones such as `submit` and `gpus`, those of Slurm's `sacct -P` and
`sinfo -N`, and those of Alibaba's cluster-trace-gpu-v2023.
"""

import math
import re
import unicodedata
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from vcsched.cli.replay.sources import sinfo, slurm
from vcsched.cli.replay.sources.errors import SourceError
from vcsched.cli.replay.sources.gpu_types import TraceTypes
from vcsched.cli.replay.sources.sheet import Role, Row, Sheet
from vcsched.cli.replay.sources.values import BYTES, LONGEST_S, SECONDS
from vcsched.cli.replay.workload import MOST_PODS, MOST_PODS_IN_ALL, Maker, Workload, in_order, node, queue
from vcsched.kube.keys import GPU_PRODUCT, NVIDIA_GPU
from vcsched.kube.objects import Node

_AMOUNTS = {
    "cpu": Role("cpu cpus cores cpucores vcpu vcpus numcpu numcpus cpucount cpuperpod", "cpu core proc", ("milli",)),
    "memory": Role("memory mem ram memoryperpod", "mem", tuple(BYTES)),
    "gpu": Role("gpu gpus numgpu numgpus ngpu ngpus gpucount gpunum nvidiacomgpu gpuperpod", "gpu gres accel"),
}
_TIME_UNITS = tuple(SECONDS)
_SERIAL_DAYS = 36_526, 73_051  # the years 2000 and 2100 in a spreadsheet
_JOBS = {
    "name": Role("jobid jobidraw name jobname job id", is_text=True),
    "submit": Role(
        "submit submittime submitted submittedat submittedtime submission submissiontime arrival arrivaltime "
        "creationtime created createdat",
        units=_TIME_UNITS,
    ),
    "runs": Role("runs runtime duration elapsed elapsedtime elapsedraw", "durat runtime elapsed", _TIME_UNITS),
    "start": Role("start starttime started startedat scheduledtime", units=_TIME_UNITS),
    "end": Role("end endtime ended endedat finished finishedat finishtime deletiontime", units=_TIME_UNITS),
    "pods": Role("pods numpods podcount replicas workers", "pods replica worker nodes nodecount instances gang"),
    "queue": Role("queue queuename partition", "queue", is_text=True),
    "user": Role("user username userid", is_text=True),
    **_AMOUNTS,
    "gpu type": Role("gputype gputypes gpumodel gpuspec", is_text=True),
    **slurm.ROLES,
}
_NODES = {
    "name": Role("name node nodename hostname host sn nodelist hostnames", is_text=True),
    **_AMOUNTS,
    "model": Role("model gpumodel gputype", is_text=True),
    "gres": Role("gres", is_text=True),
    "count": Role("count nodes", "count quantity"),
}


class _Job(NamedTuple):
    """One job of a trace, as read from its row. `runs_s` is None for a job that had not ended."""

    row: Row
    at_s: float
    runs_s: float | None
    pods: int
    amounts: dict[str, str | int]


def read(path: Path, nodes: Path | None) -> Workload:
    """Read a trace and its file of nodes, and shift the times so that the first job is submitted at 0."""
    sheet = Sheet(path, _JOBS)
    beside = nodes or next(
        (each for each in sorted(path.parent.glob("[Nn]ode*.[ctCT][sS][vV]*")) if each != path), None
    )
    if beside is None:
        raise SourceError(f"{path}: no file of nodes (node*.csv) lies beside it; name one with --nodes")
    _check_columns(sheet)
    jobs = list(_jobs(sheet))
    if not jobs:
        raise SourceError("; ".join([f"{path}: it has no jobs", *sheet.remarks.notes()]))
    _refuse_serial_dates(sheet, jobs)
    if sum(job.pods for job in jobs) > MOST_PODS_IN_ALL:
        raise SourceError(f"{path}: it has more than {MOST_PODS_IN_ALL:,} pods; replay a part of it")
    first_s, last_s = min(job.at_s for job in jobs), max(job.at_s + (job.runs_s or 0.0) for job in jobs)
    if "end" in sheet.columns:
        last_s = max(last_s, *(_moment(sheet, job.row, "end") or 0.0 for job in jobs))
    if last_s - first_s > 2 * LONGEST_S:
        raise SourceError(f"{path}: its times span more than 200 years; look for a mistyped date")
    of_nodes, types = Sheet(beside, _NODES), TraceTypes()
    machines = _nodes(of_nodes, types)
    maker, names, arrivals = Maker(), set(), []
    for row, at_s, runs_s, pods, amounts in jobs:
        name = re.sub(r"[^a-z0-9.-]", "-", sheet.text(row, "name").lower())
        name = name if name and name not in names else f"{name}_{row.line}"
        names.add(name)
        length_s = last_s - at_s if runs_s is None else runs_s
        accepted = types.of_job(sheet, row) if NVIDIA_GPU in amounts else ()
        home, user = _queue(sheet, row), sheet.text(row, "user")
        arrivals.append(
            maker.job(name, at_s - first_s, length_s, amounts, pods=pods, queue=home, gpu_types=accepted, user=user)
        )
    queues = dict.fromkeys(["default", *(_queue(sheet, job.row) for job in jobs)])
    notes = [*sheet.notes(), *of_nodes.notes()]
    requested = {name for job in jobs for name in job.amounts}
    offered = {name for machine in machines for name in machine.status.allocatable}
    notes += [f"jobs request {name}, but no node offers it" for name in sorted(requested - offered)]
    if NVIDIA_GPU in offered - requested:
        notes.append(f"nodes offer {NVIDIA_GPU}, but no job requests it")
    return Workload(path.name, [*map(queue, queues), *machines], in_order(arrivals), notes=tuple(notes))


def _check_columns(sheet: Sheet) -> None:
    columns, is_sacct = sheet.columns, slurm.is_sacct(sheet)
    advice = f" (use {slurm.COMMAND})" if is_sacct else ""
    if "submit" not in columns:
        raise sheet.lacks(f"submit{advice}")
    if "runs" not in columns and not {"start", "end"} <= columns.keys() and not _is_alibaba(sheet):
        raise sheet.lacks(f"runs, nor start and end{advice}")
    if is_sacct:
        slurm.check_columns(sheet)
        return
    sheet.refuse_lookalikes()
    if "gpu type" in columns and "gpu" not in columns:
        raise sheet.lacks("gpu for the number of GPUs of that type")
    if _AMOUNTS.keys().isdisjoint(columns):
        raise sheet.lacks("cpu, memory or gpu")


def _refuse_serial_dates(sheet: Sheet, jobs: list[_Job]) -> None:
    """Raise `SourceError` if the submit times look like spreadsheet dates that were exported as numbers.

    Such a number counts days since 1900, and would be mistaken for seconds.
    """
    times = [job.at_s for job in jobs]
    is_near_today = _SERIAL_DAYS[0] <= min(times) and max(times) <= _SERIAL_DAYS[1]
    are_days = is_near_today and max(times) - min(times) < 1_000 and any(time % 1 for time in times)
    if are_days and not sheet.columns["submit"].unit:
        advice = 'export it as a date, or give its unit in the header, as in "submit (s)"'
        raise sheet.error(jobs[0].row, "submit", f"that may be a spreadsheet's count of days; {advice}")


def _is_alibaba(sheet: Sheet) -> bool:
    """Return whether a table of jobs is Alibaba's trace, which needs no start times.

    A pod that was never scheduled in that trace is replayed with the time from its creation to its deletion as its run
    time.
    """
    return "end" in sheet.columns and sheet.columns["end"].title == "deletion_time"


def _jobs(sheet: Sheet) -> Iterator[_Job]:
    values, is_sacct = sheet.values, slurm.is_sacct(sheet)
    has_dates: set[bool] = set()
    for row in sheet.rows:
        if is_sacct and slurm.is_step(sheet, row):
            sheet.remarks.skip(row.line, "a step of a job")
            continue
        runs_s = sheet.read(row, "runs", lambda text, unit: values.duration(text, unit, slurm=is_sacct))
        lacks_start = "start" in sheet.columns and not sheet.text(row, "start") and not _is_alibaba(sheet)
        if (lacks_start and not runs_s) or (is_sacct and runs_s == 0):
            sheet.remarks.skip(row.line, "never ran")
            continue
        at_s = _moment(sheet, row, "submit")
        if at_s is None:
            raise sheet.error(row, "submit", "a job needs the time of its submission")
        has_dates.add(sheet.read(row, "submit", lambda text, _: values.date(text)) is not None)
        if len(has_dates) > 1:
            raise sheet.error(row, "submit", "the column mixes dates and numbers")
        if runs_s is None:
            runs_s = _from_start_to_end(sheet, row, at_s)
        if is_sacct:
            yield _Job(row, at_s, runs_s, *slurm.pods_of(sheet, row))
        else:
            sheet.note_empty(row, ("pods",), 1)
            pods = sheet.read(row, "pods", lambda text, _: values.whole(text, MOST_PODS)) or 1
            yield _Job(row, at_s, runs_s, pods, _amounts(sheet, row))


def _moment(sheet: Sheet, row: Row, role: str) -> float | None:
    """Parse a row's cell as a point in time: a date gives Unix time, and a number or duration gives seconds.

    Return None for an empty cell.
    """

    def parse(text: str, unit: str) -> float:
        date = sheet.values.date(text)
        return sheet.values.duration(text, unit) if date is None else date

    return sheet.read(row, role, parse)


def _from_start_to_end(sheet: Sheet, row: Row, at_s: float) -> float | None:
    if "end" not in sheet.columns:
        raise sheet.error(row, "runs", "a job needs its run time")
    start_s, end_s = _moment(sheet, row, "start"), _moment(sheet, row, "end")
    if end_s is None:
        sheet.remarks.add(row.line, "without an end, run until the trace ends")
        return None
    runs_s = end_s - (at_s if start_s is None else start_s)
    if runs_s < 0:
        raise sheet.error(row, "end", "that is before the job's start")
    return runs_s


def _queue(sheet: Sheet, row: Row) -> str:
    return queue_name(sheet.text(row, "queue"))


def queue_name(text: str) -> str:
    """Return the Kubernetes queue name for a queue or partition of a trace.

    The name is lower-cased, so spellings that differ only in case are one queue. A slash becomes a dash, because the
    scheduler would take the part before a slash for a namespace.
    """
    name = unicodedata.normalize("NFKC", text)
    return name.lower().rstrip(".").replace("/", "-") or "default"


def _amounts(sheet: Sheet, row: Row, memory_unit: str = "") -> dict[str, str | int]:
    """Return the resources that a job's row requests or a node's row offers. Fractions of a GPU are rounded up."""
    values = sheet.values
    sheet.note_empty(row, _AMOUNTS, 0)
    found: dict[str, str | int] = {}
    if cpu := sheet.read(row, "cpu", values.cpu):
        found["cpu"] = f"{round(cpu * 1000)}m"
    if memory := sheet.read(row, "memory", lambda text, unit: values.memory(text, unit or memory_unit)):
        found["memory"] = memory
    if gpus := sheet.read(row, "gpu", lambda text, _: values.number(text)):
        if gpus % 1:
            sheet.remarks.add(row.line, "with a part of a GPU, rounded up")
        found[NVIDIA_GPU] = math.ceil(gpus)
    return found


def _nodes(sheet: Sheet, types: TraceTypes) -> list[Node]:
    sheet.refuse_lookalikes()
    if {*_AMOUNTS, "gres"}.isdisjoint(sheet.columns):
        raise sheet.lacks("cpu, memory or gpu")
    found: dict[str, Node] = {}
    is_sinfo = sinfo.is_sinfo(sheet)
    for row in sheet.rows:
        if is_sinfo:
            sinfo.check_name(sheet, row)
        sheet.note_empty(row, ("count",), 1)
        stem = sheet.text(row, "name").lower() or f"line-{row.line}"
        count = sheet.read(row, "count", lambda text, _: sheet.values.whole(text, MOST_PODS - len(found))) or 1
        amounts, model = _amounts(sheet, row, "mib" if is_sinfo else ""), sheet.text(row, "model")
        gpus, gres_model = (0, "") if "gpu" in sheet.columns else sinfo.gpus_of(sheet, row)
        if gpus:
            amounts[NVIDIA_GPU], model = gpus, model or gres_model
        model = types.add(model)
        for name in [stem] if count == 1 else [f"{stem}-{number}" for number in range(count)]:
            made = node(name, amounts, {GPU_PRODUCT: model} if model else {})
            if is_sinfo and found.get(name) == made:
                sheet.remarks.skip(row.line, "the same node in another partition")
            elif name in found:
                raise sheet.error(row, "name", "an earlier node has the same name")
            found[name] = made
    if not found:
        raise SourceError(f"{sheet.path}: it has no nodes")
    return list(found.values())
