"""`vcsched top`: the tree of queues, live."""

import time

import click
from rich.console import Console
from rich.live import Live
from rich.text import Text

from vcsched.cli.client.asking import ask, asks, show
from vcsched.cli.queues import lines
from vcsched.cli.text.durations import Seconds


@click.command(epilog="Example: vcsched top --every 5")
@click.option("-r", "--resource", default="", help="The resource to show; by default GPUs, if the cluster has any.")
@click.option("--every", default=2.0, show_default=True, type=Seconds(min=0.2), help="Seconds between updates.")
@asks
def top(resource: str, every: float, daemon: str, token: str, output: str) -> None:
    """Show the tree of queues, live. Ctrl-C ends it; without a terminal it is shown once."""
    console = Console()

    def look() -> Text:
        answer = ask(daemon, token, "/queues", {"resource": resource})
        return Text("\n".join(list(lines(answer))[: console.height - 1]), no_wrap=True, overflow="crop")

    if not console.is_terminal or output not in ("table", "wide"):
        show(ask(daemon, token, "/queues", {"resource": resource}), output, lines)
        return
    with Live(look(), console=console, auto_refresh=False, screen=True) as live:
        try:
            while True:
                time.sleep(every)
                live.update(look(), refresh=True)
        except KeyboardInterrupt:
            return
