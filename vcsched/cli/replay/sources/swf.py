"""Reads the Standard Workload Format 2.2 of the Parallel Workloads Archive as the source of a replay.

Each line is a job with 18 numbers, where -1 means unknown. Field 15 gives the job's queue. The cluster consists of
identical nodes, whose number and CPUs follow from `MaxNodes` and `MaxProcs` in the file's header.
"""

import math
import re
from pathlib import Path
from typing import NamedTuple

from vcsched.cli.replay.sources.errors import SourceError
from vcsched.cli.replay.sources.text import Remarks, lines_of_table
from vcsched.cli.replay.sources.values import LONGEST_S
from vcsched.cli.replay.workload import MOST_PODS, MOST_PODS_IN_ALL, Maker, Workload, in_order, node, queue
from vcsched.kube.objects import Object

_COLUMNS = 18
_PARTIAL = (2, 3, 4)
"""Statuses of a line that is one run of a job that was checkpointed or swapped out."""
_CANCELLED = 5


class _Job(NamedTuple):
    line: int
    number: int
    at_s: float
    runs_s: float
    allocated: int
    requested: int
    status: int
    queue: str

    @property
    def processors(self) -> int:
        """The number of processors that the job requested or, if that is unknown, was allocated."""
        return self.requested if self.requested > 0 else self.allocated


def read(path: Path) -> Workload:
    """Read a workload from a file in the Standard Workload Format (`.swf`), which may be compressed."""
    header, lines = _parse(path)
    remarks = Remarks(path)
    jobs = []
    for job in _whole(lines, remarks):
        if job.runs_s < 0 or (job.status == _CANCELLED and job.runs_s == 0):
            remarks.skip(job.line, "never ran")
        elif job.processors <= 0 or job.at_s < 0:
            remarks.skip(job.line, "without processors or submit time")
        else:
            jobs.append(job)
    if not jobs:
        raise SourceError("; ".join([f"{path}: it has no jobs", *remarks.notes()]))
    processors = header.get("maxprocs") or header.get("maxnodes") or max(job.processors for job in jobs)
    nodes = min(processors, header.get("maxnodes") or processors)
    if nodes > MOST_PODS:
        raise SourceError(f"{path}: {nodes:,} nodes, but at most {MOST_PODS:,} can be replayed; set MaxNodes")
    counts = [math.ceil(job.processors * nodes / processors) for job in jobs]  # as few pods as possible
    if sum(counts) > MOST_PODS_IN_ALL or max(counts) > MOST_PODS:
        line = jobs[counts.index(max(counts))].line
        raise SourceError(f"{path}:{line}: too many pods; a job may have {MOST_PODS:,}, and all {MOST_PODS_IN_ALL:,}")
    per_node = _cpu(math.ceil(processors * 1000 / nodes))
    cluster: list[Object] = [
        *map(queue, dict.fromkeys(["default", *(job.queue for job in jobs)])),
        *(node(f"n-{number}", {"cpu": per_node}) for number in range(nodes)),
    ]
    maker, seen, arrivals = Maker(), set(), []
    for job, pods in zip(jobs, counts, strict=True):
        name = f"j{job.number}_{job.line}" if job.number in seen else f"j{job.number}"
        seen.add(job.number)
        amounts = {"cpu": _cpu(job.processors * 1000 // pods)}
        arrivals.append(maker.job(name, job.at_s, job.runs_s, amounts, pods=pods, queue=job.queue))
    origin = "its header" if header else "its largest job, as MaxNodes and MaxProcs are missing"
    used = f"{path.name}: fields 2, 4, 8 (else 5), 11 and 15; {processors:,} CPUs on {nodes:,} nodes, by {origin}"
    return Workload(path.name, cluster, in_order(arrivals), notes=(used, *remarks.notes()))


def _parse(path: Path) -> tuple[dict[str, int], list[_Job]]:
    header: dict[str, int] = {}
    jobs = []
    for number, line in enumerate(lines_of_table(path), 1):
        data, _, comment = line.partition(";")
        if size := re.match(r"[;\s]*(maxnodes|maxprocs)\s*:\s*([1-9][\d,]{0,14})", comment.lower()):
            header.setdefault(size[1], int(size[2].replace(",", "")))
        if not data.strip():
            continue
        try:
            fields = [float(text) for text in data.split()[:_COLUMNS]]
        except ValueError:
            raise SourceError(f"{path}:{number}: not a line of numbers") from None
        if len(fields) < _COLUMNS:
            raise SourceError(f"{path}:{number}: {len(fields)} columns instead of {_COLUMNS}")
        for column in (1, 2, 4, 5, 8, 11, 15):
            if not abs(fields[column - 1]) <= LONGEST_S:
                raise SourceError(f"{path}:{number}: field {column} is {fields[column - 1]:g}, which is out of range")
        name = f"queue-{int(fields[14])}" if fields[14] >= 0 else "default"
        jobs.append(
            _Job(number, int(fields[0]), fields[1], fields[3], int(fields[4]), int(fields[7]), int(fields[10]), name)
        )
    return header, jobs


def _whole(lines: list[_Job], remarks: Remarks) -> list[_Job]:
    """Merge the lines of an SWF file into one entry for each job.

    A job that was checkpointed has a line for each partial run, and may also have a summary line. The summary line is
    used if there is one. Otherwise the run times are added up.
    """
    jobs = [job for job in lines if job.status not in _PARTIAL]
    summarized = {job.number for job in jobs}
    sums: dict[int, _Job] = {}
    for part in lines:
        if part.status not in _PARTIAL:
            continue
        if part.number in summarized:
            remarks.skip(part.line, "a partial run of a job that has a summary line")
        elif (first := sums.get(part.number)) is not None:
            sums[part.number] = first._replace(runs_s=max(first.runs_s, 0.0) + max(part.runs_s, 0.0))
            remarks.add(part.line, "added to the first partial run of the job")
        else:
            sums[part.number] = part
    return sorted([*jobs, *sums.values()])


def _cpu(milli: int) -> str | int:
    return f"{milli}m" if milli % 1000 else milli // 1000
