"""`vcsched plan`: what would happen with a job that is not submitted yet, or with another configuration, share or node.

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
from vcsched.client.explain.words import listed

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
@click.option("--drain", multiple=True, metavar="NODE,...", help="Nodes whose drain is tried. Repeatable.")
@click.option("--add-nodes", multiple=True, metavar="NODE=COUNT", help="Try more nodes like this one. Repeatable.")
@asks
def plan(
    filename: tuple[str, ...],
    recursive: bool,
    namespace: str,
    conf: Path | None,
    queue: str | None,
    drain: tuple[str, ...],
    add_nodes: tuple[str, ...],
    output: str,
) -> None:
    """Simulate a job, another configuration or queue share, a drain, or more nodes. Nothing is written.

    Ends with status 0 if every job would start, 1 if not, 2 for what cannot be tried.
    """
    if sum(given is not None for given in (filename or None, conf, queue, drain or add_nodes or None)) != 1:
        raise click.UsageError("give one of -f, --conf and --queue, or else --drain or --add-nodes")
    if filename:
        namespace = namespace_or_default(namespace)
        jobs = ask("/plan", {"namespace": namespace}, manifests(filename, recursive=recursive))
        show(jobs, output, job_lines)
        if not all(job["starts"] for job in jobs):
            raise SystemExit(1)
        return
    if conf is not None:
        answer = ask("/plan", {"what": "configuration"}, read_configuration(conf) or "\n")
    elif queue is not None:
        answer = ask("/plan", {"what": "queue", "share": queue})
    else:
        answer = ask("/plan", {"what": "nodes", "drain": ",".join(drain), "add": ",".join(add_nodes)})
    show(answer, output, _difference)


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
        for number, said in enumerate(job["says"]):
            yield f"{' ' * 5 if number else name}  {said['text']} {listed(said['items'], most)}".rstrip()


def _difference(answer: dict[str, Any], wide: bool) -> Iterator[str]:
    most = sys.maxsize if wide else SHOWN
    for said in answer["says"]:
        yield said["text"]
        yield from (f"  {item}" for item in said["items"][:most])
        if len(said["items"]) > most:
            yield f"  and {len(said['items']) - most:,} more; -o wide lists all"
    if answer["command"]:
        yield f"To make it so: {answer['command']}"
