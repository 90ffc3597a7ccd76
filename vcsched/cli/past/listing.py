"""`vcsched jobs --all`: prints the jobs of the history."""

import re
import time
from functools import partial
from typing import Any

import click

from vcsched.cli.common.output import show
from vcsched.client.past.gpu_load import load_cells, load_titles
from vcsched.client.past.questions import first_submission, warn_of_gaps
from vcsched.client.past.records import recorded_jobs
from vcsched.client.text.tables import table
from vcsched.client.text.times import moment
from vcsched.conf.duration import length
from vcsched.model.job_state import CANCELLED

_PROGRESS = re.compile(r"[\d,]+ of ([\d,]+) tasks succeeded[^;]*")
"""Matches the task counts at the start of an array's message, such as "2 of 6 tasks succeeded".

The total is the array's real size. The history's field `pods` counts only the pods that existed at the same time.
"""
_CANCELLATION = re.compile(r"it was cancelled:? (.+)")
"""Matches who has cancelled a job and why, such as "by ada: wrong data", in the job's message."""


def show_history(output: str, query: dict[str, str], limit: int) -> None:
    """Ask for the recorded jobs that match a query, and print them."""
    answer = recorded_jobs(query, limit)
    show(answer, output, partial(_lines, query["namespace"]))
    warn_of_gaps(answer, query["since"] or first_submission(answer["jobs"]))
    if answer["next"]:
        click.echo("There are more jobs; give --limit 0 for all, or narrow the list with --state or --since.", err=True)


def _lines(namespace: str, answer: dict[str, Any], wide: bool) -> list[str]:
    if not answer["jobs"]:
        return [f"No jobs found in namespace {namespace}." if namespace else "No jobs found."]
    has_gpus = any(job["gpus"] for job in answer["jobs"])
    titles = (
        "" if namespace else "NAMESPACE", "NAME", "QUEUE", "USER" if wide else "", "STATE", "PODS", "SUBMITTED",
        "WAITED", "ELAPSED", "GPU-HOURS" if wide or has_gpus else "", "CPU-HOURS" if wide or not has_gpus else "",
        *load_titles(answer["jobs"]), "EVICTIONS", "UID" if wide else "", "REASON",
    )  # fmt: skip
    return table(titles, (_cells(job, wide) for job in answer["jobs"]))


def _cells(job: dict[str, Any], wide: bool) -> tuple[object, ...]:
    until = job["ended"] or time.time()
    reason = job["reason"] + (f" (exit code {job['exitCode']})" if job["exitCode"] else "")
    if job["state"] == CANCELLED and (noted := _CANCELLATION.search(job["message"])):
        reason = noted[1]
    if array := _PROGRESS.match(job["message"]):
        reason = "; ".join(filter(None, (array[0], reason)))
    return (
        job["namespace"],
        f"{job['kind'].lower()}/{job['name']}",
        job["queue"] or "-",
        job["user"] or "-",
        job["state"],
        array[1] if array else job["pods"],
        moment(job["submitted"]),
        length((job["started"] or until) - job["submitted"]) if job["uid"] else "-",
        length(until - job["started"]) if job["started"] else "-",
        f"{job['gpuHours']:,.2f}",
        f"{job['cpuHours']:,.2f}",
        *load_cells(job),
        job["evictions"],
        job["uid"] or "-",
        (wide and job["message"]) or reason or "-",
    )
