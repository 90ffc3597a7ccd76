"""`vcsched resume`: resume jobs of any kind."""

from functools import partial
from typing import Any

import click

from vcsched.cli.workloads.finding import WORKLOADS, change_all, set_suspended


@click.command(epilog="Example: vcsched resume pytorchjob/train")
@WORKLOADS
def resume(**given: Any) -> None:
    """Let suspended jobs create their pods again, which then wait in their queue."""
    change_all(partial(set_suspended, value=False), "resumed", **given)
