"""`vcsched top`: the tree of queues, live."""

import time

import click
from rich.console import Console
from rich.live import Live
from rich.text import Text

from vcsched.cli.common.command import Command
from vcsched.cli.common.options import asks
from vcsched.cli.common.output import show
from vcsched.cli.queues import lines
from vcsched.cli.text.durations import Seconds
from vcsched.client.access.asking import ask


@click.command(cls=Command, epilog="Example: vcsched top --every 5")
@click.option("-r", "--resource", default="", help="The resource to show; by default GPUs, if the cluster has any.")
@click.option("--every", default=2.0, show_default=True, type=Seconds(min=0.2), help="Seconds between updates.")
@asks
def top(resource: str, every: float, output: str) -> None:
    """Show the tree of queues, live. Ctrl-C ends it; without a terminal it is shown once."""
    console = Console()

    def look() -> Text:
        answer = ask("/queues", {"resource": resource})
        return Text("\n".join(list(lines(answer))[: console.height - 1]), no_wrap=True, overflow="crop")

    if not console.is_terminal or output not in ("table", "wide"):
        show(ask("/queues", {"resource": resource}), output, lines)
        return
    with Live(look(), console=console, auto_refresh=False, screen=True) as live:
        try:
            while True:
                time.sleep(every)
                live.update(look(), refresh=True)
        except KeyboardInterrupt:
            return
