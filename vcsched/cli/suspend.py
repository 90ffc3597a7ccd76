"""`vcsched suspend`: suspend jobs of any kind."""

from functools import partial
from typing import Any

import click

from vcsched.cli.workloads.finding import WORKLOADS, change_all, set_suspended


@click.command(epilog="Example: vcsched suspend pytorchjob/train")
@WORKLOADS
def suspend(**given: Any) -> None:
    """Stop the pods of jobs and free their resources. The jobs stay, until they are resumed or cancelled."""
    change_all(partial(set_suspended, value=True), "suspended", **given)
