"""`vcsched suspend`: suspend jobs of any kind."""

from functools import partial
from typing import Any

import click

from vcsched.cli.common.changing import WORKLOADS, change_all
from vcsched.cli.common.command import Command
from vcsched.client.workloads.finding import set_suspended


@click.command(cls=Command, epilog="Example: vcsched suspend pytorchjob/train")
@WORKLOADS
def suspend(**given: Any) -> None:
    """Stop the pods of jobs and free their resources. The jobs stay, until they are resumed or cancelled."""
    change_all(partial(set_suspended, value=True), "suspended", **given)
