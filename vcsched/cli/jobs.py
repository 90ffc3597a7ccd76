"""`vcsched jobs`: running and pending jobs, with queue, position, expected start and reason."""

from functools import partial
from typing import Any

import click

from vcsched.cli.common import suggestions
from vcsched.cli.common.command import Command
from vcsched.cli.common.options import ALL_NAMESPACES, NAMESPACE, SELECTOR, asks
from vcsched.cli.common.output import show
from vcsched.cli.past.times import period_options
from vcsched.client.access.asking import ask
from vcsched.client.access.connection import namespace_or_default
from vcsched.client.past.gpu_load import load_cells, load_titles, running_loads
from vcsched.client.text.tables import table
from vcsched.conf.duration import age, length
from vcsched.model.waiting.codes import DEPENDENCY

_LIVE = ("pending", "running", "suspended")


@click.command(cls=Command, epilog="Example: vcsched jobs -A --queue research --state pending")
@NAMESPACE
@ALL_NAMESPACES
@SELECTOR
@click.option("-q", "--queue", default="", shell_complete=suggestions.queues, help="Only the jobs of this queue.")
@click.option(
    "--state",
    type=click.Choice([*_LIVE, "ended", "completed", "failed", "cancelled", "unknown"], case_sensitive=False),
    help="Only jobs in this state; running includes starting and failing, and ended the four after it.",
)
@click.option("--start/--no-start", default=True, help="Show when pending jobs are expected to start.")
@click.option("--all", "with_ended", is_flag=True, help="Also list ended and deleted jobs, from the job history.")
@period_options()
@click.option("--user", default="", help="Only the jobs of this user.")
@click.option(
    "--limit", type=click.IntRange(0), default=200, show_default=True, help="The most jobs of the history; 0 for all."
)
@asks
def jobs(
    all_namespaces: bool,
    state: str | None,
    start: bool,
    with_ended: bool,
    limit: int,
    output: str,
    **query: str,
) -> None:
    """List pending, running and suspended jobs of any kind. --since, --until, --user and an ended state imply --all.

    POS is a pending job's place in its queue. START is when it is expected to start: "in 2h" follows from stated run
    times and deadlines, "in ~2h" is a guess from how long other jobs ran, and ? means that too little is known.
    GPU-UTIL and IDLE-GPU-H cover a job's whole life, and appear if the job history reads a Prometheus.
    """
    query["namespace"] = "" if all_namespaces else namespace_or_default(query["namespace"])
    query["state"] = (state or "").title()
    if with_ended or query["since"] or query["until"] or query["user"] or state not in (None, *_LIVE):
        from vcsched.cli.past.listing import show_history  # a plain list does without these imports

        show_history(output, query, limit)
    else:
        show_jobs(output, query | {"start": "yes" if start else ""})


def show_jobs(output: str, query: dict[str, str]) -> None:
    """Ask for the jobs that match a query, and print them."""
    answer, namespace = ask("/jobs", query), query.get("namespace", "")
    if placed := [job for job in answer.get("jobs", ()) if job.get("placed")]:
        loads = running_loads(namespace=namespace)
        for job in placed:
            job |= loads.get((job["namespace"], job["kind"], job["name"]), {})
    show(answer, output, partial(_lines, namespace))


def _lines(namespace: str, answer: dict[str, Any], wide: bool) -> list[str]:
    if not answer["jobs"]:
        return [f"No jobs found in namespace {namespace}." if namespace else "No jobs found."]
    resource = answer["resource"].rpartition("/")[2].upper()
    titles = (
        "" if namespace else "NAMESPACE", "NAME", "QUEUE", "STATE", "PODS", resource, *load_titles(answer["jobs"]),
        "PRIORITY" if wide else "", "AGE", "POS", "START",
        *(title if wide else "" for title in ("USER", "TIME-LEFT", "NODES")), "REASON",
    )  # fmt: skip
    more = answer["count"] - len(answer["jobs"])
    lines = table(titles, (_cells(job, wide) for job in answer["jobs"]))
    lines += [f"and {more:,} more; narrow the list with -n, -q or -l"] if more else []
    return lines + (
        ["START is not estimated for all jobs yet; ask again in a moment"] if answer.get("isEstimating") else []
    )


def _reason(why: dict[str, str], wide: bool) -> str:
    """Return the text for a job's reason for waiting: the whole sentence if `wide`, or else the reason's code.

    For a job that waits for another job, the code is followed by the sentence's first clause, from which the user can
    see whether the dependency can still be met.
    """
    if wide:
        return why["sentence"]
    return f"{DEPENDENCY}: {why['sentence'].partition(';')[0]}" if why["stage"] == DEPENDENCY else why["stage"]


def _cells(job: dict[str, Any], wide: bool) -> tuple[object, ...]:
    seconds, why = job["startsInSeconds"], job.get("trouble") or job["why"]
    nodes = job.get("nodes", [])[:3]
    more = job.get("nodeCount", 0) - len(nodes)
    mark = "~" if job.get("startIsGuessed") or job.get("needsAutoscaler") else ""
    start = "?" if seconds is None else f"in {mark}{age(seconds)}" if seconds or mark else "now"
    idle = job.get("idleWarning") and (job["idleWarning"] if wide else "idle GPUs")
    return (
        job["namespace"],
        f"{job['kind'].lower()}/{job['name']}",
        job["queue"] or "-",
        job["state"],
        f"{job['placed']}/{job['pods']}",
        job["requests"] if job.get("requestsKnown", True) else "?",
        *load_cells(job),
        job["priority"],
        age(job["ageSeconds"]),
        job["position"] or "-",
        start if job["state"] == "Pending" else "-",
        job.get("user") or "-",
        "-" if job.get("secondsLeft") is None else length(job["secondsLeft"]),
        ",".join(nodes) + (f",+{more}" if more else "") or "-",
        "; ".join(filter(None, (why and _reason(why, wide), job.get("progress"), idle))) or "-",
    )
