"""`vcsched resume`: resume jobs of any kind."""

from functools import partial
from typing import Any

import click

from vcsched.cli.common.changing import WORKLOADS, change_all
from vcsched.cli.common.command import Command
from vcsched.client.workloads.finding import set_suspended


@click.command(cls=Command, epilog="Example: vcsched resume pytorchjob/train")
@WORKLOADS
def resume(**given: Any) -> None:
    """Let suspended jobs create their pods again, which then wait in their queue."""
    change_all(partial(set_suspended, value=False), "resumed", **given)
