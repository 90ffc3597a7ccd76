"""The command: starts the processes, submits the objects, waits for the expected result, and prints a summary."""

import asyncio
import json
import shlex
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import asdict
from pathlib import Path
from typing import Any

import click
from rich.console import Console

from vcsched.cli.common.command import Command
from vcsched.cli.demo.audience import Audience, Row
from vcsched.cli.demo.stage import Program, check_running, controllers_arguments, scheduler_arguments, submit
from vcsched.cli.demo.story import LEAST_NODES, Story
from vcsched.cli.demo.view import View, summary, view_for
from vcsched.client.polling import poll_async
from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError
from vcsched.kube.http.login import Login
from vcsched.kube.objects import Pod, PodGroup
from vcsched.kube.watch.reflector import Reflector
from vcsched.simulator.process import ApiServerProcess

PATIENCE_S = 120.0


@click.command(cls=Command, epilog="Example: vcsched demo --nodes 1000 --json summary.json")
@click.option(
    "--nodes", type=click.IntRange(min=LEAST_NODES), default=300, show_default=True, help="Size of the cluster."
)
@click.option("--fast", is_flag=True, help="Run sessions ten times as often, and do not pause for the viewer.")
@click.option("--json", "json_file", type=click.Path(dir_okay=False, path_type=Path), help="Write the summary here.")
def demo(nodes: int, fast: bool, json_file: Path | None) -> None:
    """Run a demonstration on an embedded cluster, in under a minute.

    The scheduler and the controllers run as the chart installs them. They get gangs in two queues of weight 2 and 1,
    a queue at its limit, a gang that cannot fit, one with a disk for each pod, a Job, a vcjob, a ReplicaSet and plain
    pods. Exits with status 0 only if exactly the expected pods were placed.
    """
    if json_file is not None and not json_file.parent.is_dir():
        raise click.BadParameter(f"there is no directory {json_file.parent}", param_hint="--json")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the processes and their files are cleaned up
    console = Console()
    story = Story(nodes)
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="vcsched-demo-")))
        kubeconfig = stack.enter_context(ApiServerProcess(story.nodes)).write_kubeconfig(folder / "kubeconfig")
        try:
            result = asyncio.run(_perform(story, kubeconfig, stack, console, fast))
        except ApiError as error:
            raise click.ClickException(f"the embedded API server refused: {error}") from None
    if json_file is not None:
        json_file.write_text(json.dumps(result, indent=2) + "\n")
    if not result["ok"]:
        raise SystemExit(1)


async def _perform(story: Story, kubeconfig: Path, stack: ExitStack, console: Console, fast: bool) -> dict[str, Any]:
    """Run the demo and return its summary. `stack` stops the programs after the event loop has ended."""
    folder = kubeconfig.parent
    controllers = stack.enter_context(Program("controllers", controllers_arguments(kubeconfig), folder))
    client = Client(Login.load(str(kubeconfig)), qps=100_000, burst=100_000)
    await client.open()
    audience = Audience(story)
    following = [asyncio.create_task(Reflector(client, kind, audience.take).run()) for kind in (Pod, PodGroup)]

    async def is_grouped() -> bool:
        check_running(controllers)
        return audience.is_grouped()

    try:
        with view_for(console) as view:
            began = time.monotonic()
            view.show((), f"{len(story.nodes):,} nodes; submitting {story.pods:,} pods")
            await submit(client, story.submitted)
            await poll_async(is_grouped, PATIENCE_S)
            view.show(audience.rows(), f"submitted in {time.monotonic() - began:.1f} s; starting the scheduler")
            scheduler = stack.enter_context(Program("scheduler", scheduler_arguments(kubeconfig, fast), folder))
            rows = await _watch(audience, view, scheduler, controllers, console, fast)
        return _sum_up(story, audience, rows, console)
    finally:
        for task in following:
            task.cancel()
        await asyncio.gather(*following, return_exceptions=True)
        await client.close()


async def _watch(
    audience: Audience, view: View, scheduler: Program, controllers: Program, console: Console, fast: bool
) -> Sequence[Row]:
    """Show the demo's progress until the expected result is reached and stable, or until a timeout.

    Return the final rows of the demo's table.
    """
    settled_s, look_s = (0.5, 0.1) if fast else (3.0, 0.5)
    began = good_since = shown = time.monotonic()
    bound, page = 0, ""
    while True:
        await asyncio.sleep(look_s)
        now = time.monotonic()
        rows = audience.rows()
        if not page and (page := scheduler.page()):
            console.print(f"Web page, while the demo runs: {page}", highlight=False, soft_wrap=True)
        if not all(row.good and (row.reason or row.bound == row.pods) for row in rows):
            good_since = now
        if now - shown >= 1.0 or now - good_since >= settled_s:
            count = len(audience.binds)
            rate = (count - bound) / (now - shown)
            view.show(rows, f"{now - began:5.1f} s  {count:,} pods bound  {rate:,.0f} pods/s")
            shown, bound = now, count
        check_running(scheduler, controllers)
        if now - good_since >= settled_s or now - began > PATIENCE_S:
            return rows


def _sum_up(story: Story, audience: Audience, rows: Sequence[Row], console: Console) -> dict[str, Any]:
    binds = audience.binds
    took_s = binds[-1] - binds[0] if binds else 0.0
    ok = all(row.good for row in rows)
    console.print(summary(rows))
    console.print(
        f"{len(binds):,} pods bound on {len(story.nodes):,} nodes in {took_s:.1f} s, "
        f"{audience.rate():,.0f} in the best second",
        highlight=False,
    )
    if not ok:
        console.print("[red]Some results differ from what was expected.[/]")
    program = "vcsched" if shutil.which("vcsched") else shlex.quote(str(Path(sys.executable).with_name("vcsched")))
    console.print("Next, try `vcsched submit` and `vcsched explain` (docs/tasks/tutorial.md) in:", highlight=False)
    console.print(f"  {program} sandbox", highlight=False, markup=False, soft_wrap=True)
    return {
        "ok": ok,
        "nodes": len(story.nodes),
        "podsSubmitted": audience.submitted,
        "podsBound": len(binds),
        "bindSeconds": round(took_s, 3),
        "podsPerSecondBest": audience.rate(),
        "sets": [asdict(row) for row in rows],
    }
