"""The `vcsched` command: a group of subcommands, one file each, imported when it is called.

`vcsched explain` needs neither numpy nor an HTTP server, and a command at a prompt should answer at once.
"""

from __future__ import annotations

from importlib import import_module

import click

from vcsched.built import built

_COMMANDS = {
    "run": "Run the scheduler with the flags of vc-scheduler.",
    "controllers": "Run the controllers of vcjobs, queues, PodGroups, HyperNodes, CronJobs and JobFlows.",
    "demo": "Show the scheduler at work on an embedded cluster, in under a minute.",
    "simulate": "Serve a Kubernetes API from memory, with nodes and pods that run.",
    "explain": "Say why something waits: a PodGroup, a pod, or everything.",
    "ui": "Show the page of the scheduler in a cluster.",
    "when": "Estimate when a waiting job starts.",
    "queues": "Show who holds what: the tree of queues with their shares.",
    "top": "The same, live.",
    "plan": "Say what would happen with a job, other rules or other shares; nothing is written.",
    "record": "Have the scheduler record what happens in its cluster.",
    "replay": "Let a history run again under one or more configurations.",
    "migrate": "Say what changes when you come from Volcano, Kueue, KAI or YuniKorn, and write the queues.",
    "check-conf": "Check a scheduler configuration and say what is wrong, and where.",
}
"""Name -> the line in `vcsched --help`. The command is the function of that name in the module of that name."""


class Commands(click.Group):
    """Subcommands by name of their module."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        return list(_COMMANDS)

    def get_command(self, ctx: click.Context, name: str) -> click.Command | None:
        if name not in _COMMANDS:
            return None
        stem = name.replace("-", "_")
        command: click.Command = getattr(import_module(f"vcsched.cli.{stem}"), stem)
        return command

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        with formatter.section("Commands"):
            formatter.write_dl(list(_COMMANDS.items()))


def _say_version(ctx: click.Context, _: click.Parameter, wanted: bool) -> None:
    if wanted:
        click.echo(built())
        ctx.exit()


@click.group(cls=Commands)
@click.option(
    "--version", is_flag=True, is_eager=True, expose_value=False, callback=_say_version, help="Say what this is."
)
def main() -> None:
    """vcsched: a batch scheduler for Kubernetes that starts whole jobs or nothing."""
