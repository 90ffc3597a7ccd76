"""`vcsched cancel`: delete jobs of any kind, with their pods."""

from typing import Any

import click

from vcsched.cli.common.changing import WORKLOADS, change_all
from vcsched.cli.common.command import Command
from vcsched.client.workloads.cancellation import cancellation


@click.command(cls=Command, epilog="Example: vcsched cancel job/train   or: vcsched cancel -l sweep=17")
@click.option("--reason", default="", help="Why the jobs are cancelled; their timelines show it with your name.")
@WORKLOADS
def cancel(reason: str, **given: Any) -> None:
    """Delete jobs of any kind, with their pods and their logs. Ends with status 1 if one is not found."""
    change_all(cancellation(reason), "cancelled", **given)
