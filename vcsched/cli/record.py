"""`vcsched record`: the scheduler records what happens in its cluster, for `vcsched replay`."""

from __future__ import annotations

from typing import Any

import click

from vcsched.cli.asking import ask, asks, show
from vcsched.model.gotext import parse_duration


@click.command(epilog="Example: vcsched record --for 24h")
@click.option("--for", "length", default="1h", show_default=True, help="How long, such as 90s, 30m or 24h.")
@asks
def record(length: str, daemon: str, token: str, output: str) -> None:
    """Record the cluster's history in a file in the scheduler's --cache-dump-dir.

    The recording contains only the fields that the scheduler reads.
    """
    seconds = parse_duration(length)
    if seconds is None or seconds < 1:
        raise click.BadParameter(f"{length!r} is no length of time; write 90s, 30m or 24h", param_hint="--for")
    answer = ask(daemon, token, "/record", {"seconds": str(round(seconds))}, method="POST")

    def lines(answer: dict[str, Any], _: bool) -> list[str]:
        return [f"recording for {length} to {answer['file']} on the scheduler's machine"]

    show(answer, output, lines)
