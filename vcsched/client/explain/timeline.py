"""Finds a job's timeline in the history, and puts it into lines."""

from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from vcsched.client.access.asking import ask
from vcsched.client.access.connection import namespace_or_default
from vcsched.client.errors import NotAllowedError, NotFoundError, UsageError
from vcsched.client.explain.words import number
from vcsched.client.past.gpu_load import load_text
from vcsched.client.text.tables import table
from vcsched.client.text.times import moment
from vcsched.client.workloads.targets import Target
from vcsched.conf.duration import length


def find_timeline(about: Target | None, own_namespace: str) -> Any:
    """Fetch from the history the timeline of the latest job with the given name. Raises `Error`.

    If nothing is found and the user gave no known kind, a plain name is also tried as a uid, and `A/B` as KIND/NAME
    instead of NAMESPACE/NAME.
    """
    if about is None or about.kind in ("queue", "node"):
        raise UsageError("--history needs the name of a job, such as job/train")
    namespace, _, name = about.key.partition("/")
    query = {"namespace": namespace, "name": name, "kind": about.owner or about.kind}
    try:
        return ask("/history/job", query)
    except NotFoundError, NotAllowedError:
        own_namespace = namespace_or_default(own_namespace)
        other_readings = {
            "job": {"kind": ""},  # as for a live job, the kind is only preferred
            "pod": {"kind": "pods"},
            "": {"uid": name} if namespace == own_namespace else {"namespace": own_namespace, "kind": namespace},
        }
        with suppress(NotFoundError, NotAllowedError):
            if about.kind in other_readings:
                return ask("/history/job", query | other_readings[about.kind])
        raise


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
