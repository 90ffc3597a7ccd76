"""`vcsched record`: the scheduler records what happens in its cluster, for `vcsched replay`."""

from typing import Any

import click

from vcsched.cli.common.command import Command
from vcsched.cli.common.options import asks
from vcsched.cli.common.output import show
from vcsched.cli.text.durations import whole_seconds
from vcsched.client.access.asking import ask


@click.command(cls=Command, epilog="Example: vcsched record --for 24h")
@click.option("--for", "length", default="1h", show_default=True, help="How long, such as 90s, 30m or 2d.")
@asks
def record(length: str, output: str) -> None:
    """Record the cluster's history in a file in the scheduler's --cache-dump-dir.

    The recording contains only the fields that the scheduler reads.
    """
    answer = ask("/record", {"seconds": str(whole_seconds(length))}, method="POST")

    def lines(answer: dict[str, Any], _: bool) -> list[str]:
        return [f"recording for {length} to {answer['file']} on the scheduler's machine"]

    show(answer, output, lines)
