"""`vcsched explain` of a job that has ended: its timeline."""

from collections.abc import Iterator
from contextlib import suppress
from typing import Any

import click

from vcsched.cli.client.asking import NotAllowedError, NotFoundError, ask, namespace_or_default, show
from vcsched.cli.explain.words import number
from vcsched.cli.past.gpu_load import load_text
from vcsched.cli.past.questions import first_submission, warn_of_gaps
from vcsched.cli.past.times import moment
from vcsched.cli.text.tables import table
from vcsched.cli.workloads.targets import Target
from vcsched.conf.duration import length


def find_timeline(about: Target | None, own_namespace: str, daemon: str, token: str) -> Any:
    """Fetch from the history the timeline of the latest job with the given name. Raises `click.ClickException`.

    If nothing is found and the user gave no known kind, a plain name is also tried as a uid, and `A/B` as KIND/NAME
    instead of NAMESPACE/NAME.
    """
    if about is None or about.kind in ("queue", "node"):
        raise click.UsageError("--history needs the name of a job, such as job/train")
    namespace, _, name = about.key.partition("/")
    query = {"namespace": namespace, "name": name, "kind": about.owner or about.kind}
    try:
        return ask(daemon, token, "/history/job", query)
    except NotFoundError, NotAllowedError:
        own_namespace = namespace_or_default(own_namespace, daemon)
        other_readings = {
            "job": {"kind": ""},  # as for a live job, the kind is only preferred
            "pod": {"kind": "pods"},
            "": {"uid": name} if namespace == own_namespace else {"namespace": own_namespace, "kind": namespace},
        }
        with suppress(NotFoundError, NotAllowedError):
            if about.kind in other_readings:
                return ask(daemon, token, "/history/job", query | other_readings[about.kind])
        raise


def show_timeline(answer: dict[str, Any], output: str) -> None:
    """Print a job's timeline, and warn about gaps in the history. `-o wide` adds a row for each pod's run."""
    show(answer, output, lines)
    warn_of_gaps(answer, first_submission([answer["job"]]))


def lines(answer: dict[str, Any], wide: bool) -> Iterator[str]:
    """Yield a job's timeline as lines of text."""
    job, runs = answer["job"], answer["runs"]
    yield f"{job['name']}  queue {job['queue']}  priority {job['priority']}  {job['state']}"
    for entry in answer["entries"]:
        yield f"{moment(entry['at'])}  {entry['what']:<9}  {entry['message']}".rstrip()
    hours = f"{job['gpuHours']:,.2f} GPU-hours and {job['cpuHours']:,.2f} CPU-hours"
    hours += f"; {load}" if (load := load_text(job)) else ""
    yield f"{number(answer['runCount'], 'pod')} used {hours}" if runs else "no pod has started"
    if wide and runs:
        yield from table(("POD", "NODE", "STARTED", "RAN", "EXIT", "REASON"), map(_cells, runs))
        if more := answer["runCount"] - len(runs):
            yield f"and {more:,} more"


def _cells(run: dict[str, Any]) -> tuple[object, ...]:
    ran = "-" if run["ended"] is None else length(run["ended"] - run["started"])
    code = "-" if run["exitCode"] is None else run["exitCode"]
    return run["pod"], run["node"], moment(run["started"]), ran, code, run["reason"] or "-"
