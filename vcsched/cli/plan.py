"""`vcsched plan`: what would happen with a job that is not submitted yet, another configuration, or other queue shares.

The running scheduler simulates the change on a copy of its cluster state. Nothing is written.
"""

import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import click

from vcsched.cli.common.command import Command
from vcsched.cli.common.options import asks
from vcsched.cli.common.output import show
from vcsched.cli.shipped import ConfigurationPath
from vcsched.cli.text.user_files import manifests, read_configuration
from vcsched.client.access.asking import ask
from vcsched.client.access.connection import namespace_or_default
from vcsched.client.explain.words import counted, listed
from vcsched.model.work import hours_text

SHOWN = 10  # nodes, queues or jobs that are named


@click.command(
    cls=Command, epilog="Example: vcsched plan -f job.yaml   or: vcsched plan --queue research.deserved.cpu=500"
)
@click.option(
    "-f",
    "--filename",
    multiple=True,
    metavar="FILE",
    help="A manifest, a directory or -, whose jobs are tried. Repeatable.",
)
@click.option("-R", "--recursive", is_flag=True, help="Also read the subdirectories of a directory given with -f.")
@click.option("-n", "--namespace", default="", help="For objects without one. Default: the kubeconfig's.")
@click.option(
    "--conf",
    type=ConfigurationPath(),
    help="A scheduler.conf, or `shipped`, to compare with the current configuration.",
)
@click.option("--queue", metavar="NAME.FIELD.RESOURCE=AMOUNT", help="A change of a queue's share to try.")
@asks
def plan(
    filename: tuple[str, ...],
    recursive: bool,
    namespace: str,
    conf: Path | None,
    queue: str | None,
    output: str,
) -> None:
    """Simulate a job, another configuration or another queue share. Nothing is written.

    Ends with status 0 if every job would start, 1 if not, 2 for what cannot be tried.
    """
    if sum(given is not None for given in (filename or None, conf, queue)) != 1:
        raise click.UsageError("give one of -f, --conf and --queue")
    if filename:
        namespace = namespace_or_default(namespace)
        jobs = ask("/plan", {"namespace": namespace}, manifests(filename, recursive=recursive))
        show(jobs, output, job_lines)
        if not all(job["starts"] for job in jobs):
            raise SystemExit(1)
        return
    if conf is not None:
        answer = ask("/plan", {"what": "configuration"}, read_configuration(conf) or "\n")
    else:
        answer = ask("/plan", {"what": "queue", **_share(queue or "")})
    show(answer, output, _difference)


def _share(text: str) -> dict[str, str]:
    """Parse a `--queue` value such as `research.deserved.cpu=500` or `research.weight=3`.

    Raises `click.BadParameter`.
    """
    place, equals, value = text.partition("=")
    name, _, rest = place.partition(".")
    field, _, resource = rest.partition(".")
    if not (equals and value and name and field and (resource or field == "weight")):
        raise click.BadParameter(f"{text!r} is not NAME.FIELD.RESOURCE=AMOUNT, such as research.deserved.cpu=500")
    return {"queue": name, "field": field, "resource": resource, "value": value}


def job_lines(jobs: list[dict[str, Any]], wide: bool) -> Iterator[str]:
    """Yield where each planned job would start, or why it would wait. The gangs of one workload are numbered."""
    most = sys.maxsize if wide else SHOWN
    gangs = Counter(job["job"] for job in jobs)
    seen: Counter[str] = Counter()
    for job in jobs:
        name = job["job"]
        seen[name] += 1
        if gangs[name] > 1:
            name += f" (gang {seen[name]} of {gangs[name]})"
        if job["queue"]:
            name += f"  queue {job['queue']}"
        notes = [f"       note: {job['note']}"] if job.get("note") else []
        notes += [f"       time: {job['timeLimit']}"] if job.get("timeLimit") else []
        if not job["starts"]:
            would = "may start" if job["stopped"] else "would wait"
            yield f"{name}  {would}: {(job['why'] or {}).get('sentence', 'its turn has not come')}"
            yield from notes
            continue
        if job["why"]:
            yield f"{name}  {job['why']['sentence']}: {counted(job['nodes'], most)}"
            continue
        placed = sum(pods for _, pods in job["nodes"])
        which = "" if placed == job["pods"] else f" with {placed:,} of its {job['pods']:,} pods"
        where = f" in {job['domain']}" if job.get("domain") else ""
        yield f"{name}  would start now{which}{where} on {counted(job['nodes'], most)}"
        yield from notes
        if job["evicts"]:
            yield f"       would evict: {counted(job['evicts'], most)}"
        if lost := hours_text(job.get("gpuHoursLost", 0.0), job.get("cpuHoursLost", 0.0)):
            yield f"       work lost: {lost}"


def _difference(answer: dict[str, Any], wide: bool) -> Iterator[str]:
    most = sys.maxsize if wide else SHOWN
    placed, evicted = answer["placed"], answer["evicted"]
    yield f"The next {answer['sessions']} sessions, without and with the change:"
    yield f"pods placed   {placed[0]:,}  {placed[1]:,}"
    yield f"pods evicted  {evicted[0]:,}  {evicted[1]:,}"
    for title, keys in (("would start", answer["starts"]), ("would wait", answer["waits"])):
        if keys:
            yield f"{title}: {listed(keys, most)}"
    queues = sorted(answer["queues"].items())
    for name, (before, after) in queues[:most]:
        changed = [
            f"{resource} {before.get(resource, '0')} -> {after.get(resource, '0')}"
            for resource in {**before, **after}
            if before.get(resource) != after.get(resource)
        ]
        yield f"queue {name} holds {', '.join(changed)}"
    if len(queues) > most:
        yield f"and {len(queues) - most:,} more queues"
    if not queues and placed[0] == placed[1] and evicted[0] == evicted[1]:
        yield "Nothing would be different."
    if answer.get("needsAutoscaler"):
        yield "This assumes that the autoscaler adds the nodes that jobs ask for."
