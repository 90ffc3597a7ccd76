"""The command `vcsched wait`: its arguments, its output and its exit status."""

import math
from typing import Any

import click

from vcsched.cli.common import suggestions
from vcsched.cli.common.command import Command
from vcsched.cli.common.options import NAMESPACE, asks
from vcsched.cli.common.output import show
from vcsched.cli.text.durations import Seconds
from vcsched.client.access.connection import default_namespace
from vcsched.client.logs.finding import kind_and_name
from vcsched.client.names import checked_name
from vcsched.client.notes import say
from vcsched.client.wait.results import Result
from vcsched.client.wait.waiting import GOALS, wait_for
from vcsched.client.workloads.finding import named
from vcsched.client.workloads.identity import Job
from vcsched.kube.printable import printable
from vcsched.model.job_state import COMPLETED, RUNNING

TIMED_OUT = 124
"""The exit status when the time is up, the same as that of `timeout` in coreutils."""


@click.command(cls=Command, epilog="Example: vcsched wait job/train job/evaluate --timeout 2h")
@click.argument(
    "words", nargs=-1, required=True, shell_complete=suggestions.jobs, metavar="KIND/NAME... | [KIND] NAME..."
)
@click.option(
    "--for", "goal", type=click.Choice(list(GOALS)), default="end", show_default=True, help="What to wait for."
)
@click.option(
    "--timeout", "timeout_s", type=Seconds(0), help="Give up after this time, such as 90s or 2h; 0 looks once."
)
@click.option(
    "--uid", "uids", multiple=True, help="The uid of the job, to tell it from others of its name; once for each job."
)
@NAMESPACE
@asks
def wait(
    words: tuple[str, ...],
    goal: str,
    timeout_s: float | None,
    uids: tuple[str, ...],
    namespace: str,
    output: str,
) -> None:
    """Wait until all of these jobs have ended, or started. The result of a deleted job comes from the job history.

    The exit status is 0 if all jobs have completed or, with --for start, are running. It is 124 if the time is up.
    Otherwise the first unsuccessful job on the command line decides: the status is its failed pod's exit code, or 1.
    """
    if timeout_s is not None and not math.isfinite(timeout_s):
        raise click.BadParameter("write a length of time, such as 90s or 2h", param_hint="--timeout")
    namespace = checked_name(namespace or default_namespace(), "namespace")
    names = [kind_and_name((f"{kind}/{name}",)) for kind, name in named(words, "")[1]]
    if not names:
        raise click.UsageError(f"give the name of the {words[0]}")
    if uids and len(uids) != len(names):
        raise click.UsageError("give --uid once for each job, in the same order")
    jobs = [Job(namespace, *name, uid) for name, uid in zip(names, uids or [""] * len(names), strict=True)]
    is_text = output in ("table", "wide")

    def on_done(result: Result) -> None:
        if is_text:
            click.echo(printable(result.message))

    try:
        results = wait_for(jobs, goal, timeout_s, on_done)
    except KeyboardInterrupt:
        raise SystemExit(130) from None
    if not is_text:
        show(list(map(_fields, results)), output, lambda *_: [])
    if late := [each for each in results if each.state not in GOALS[goal]]:
        for each in late:
            say(f"Error: the time is up, and {each.message}")
        raise SystemExit(TIMED_OUT)
    if failed := [each for each in results if each.state not in (COMPLETED, RUNNING)]:
        raise SystemExit(_status(failed[0].exit_code))


def _status(code: int | None) -> int:
    """Convert a failed container's exit code to an exit status from 1 to 255.

    A missing or larger code, as Windows containers can have, becomes 1.
    """
    return code if code is not None and 0 < code < 256 else 1


def _fields(result: Result) -> dict[str, Any]:
    names = {"namespace": result.job.namespace, "name": str(result.job)}
    return names | {"state": result.state, "exitCode": result.exit_code, "message": result.message}
