"""The `vcsched` command, a group of subcommands with one module each.

A subcommand's module is imported only when it is run, so that `vcsched explain`, for example, does not wait for numpy
or an HTTP server to load.
"""

from difflib import get_close_matches
from importlib import import_module
from typing import Any, override

import click

from vcsched.built import built
from vcsched.cli.common.command import WrongUseError

_COMMANDS = {
    "run": "Run the scheduler with the flags of vc-scheduler.",
    "controllers": "Run the controllers of vcjobs, queues, PodGroups, HyperNodes, CronJobs and JobFlows.",
    "history": "Run the process that records job history.",
    "demo": "Run a demonstration on an embedded cluster, in under a minute.",
    "sandbox": "Open a shell on a simulated GPU cluster.",
    "simulate": "Serve a Kubernetes API from memory, with nodes and pods that run.",
    "submit": "Submit a gang of pods.",
    "shell": "Open a shell in a running job, or in a new one that ends with it.",
    "logs": "Print or follow the logs of all pods of a job.",
    "wait": "Wait until jobs have started or ended, and exit with their result.",
    "jobs": "List jobs with queue, position, expected start and reason; --all adds ended ones.",
    "usage": "Sum GPU-hours, CPU-hours, waits and work lost over a period.",
    "update": "Change the queue, priority or time limit of a waiting job.",
    "cancel": "Delete jobs of any kind, with their pods.",
    "suspend": "Stop the pods of jobs, and keep the jobs.",
    "resume": "Let suspended jobs start again.",
    "nodes": "Show free and used resources by GPU type and domain.",
    "maintenance": "Announce that nodes go down at a time, or list or clear that.",
    "evictions": "Pause or resume all evictions and force deletions.",
    "team": "Add, list and remove teams, each with its namespace, queue and members.",
    "queue": "Create, change, open, close and delete queues.",
    "explain": "Explain why a job, a pod or a queue is pending.",
    "ui": "Serve the web page of a cluster's scheduler.",
    "when": "Estimate when a waiting job starts.",
    "queues": "Show the tree of queues with their usage and shares.",
    "top": "Show the tree of queues, live.",
    "plan": "Simulate a job, a configuration, a share or a drain; nothing is written.",
    "record": "Record the cluster's history for a later replay.",
    "replay": "Replay a history under one or more configurations.",
    "migrate": "Report what changes on a move from Volcano, Kueue, KAI or YuniKorn, and write the queues.",
    "check-conf": "Check a scheduler configuration and report errors with their positions.",
    "bug-report": "Collect versions, configuration, logs, metrics and a dump in one archive.",
    "examples": "List the example manifests, or print one.",
    "completion": "Print the completion script for a shell.",
}
"""Name -> the line in `vcsched --help`. The command is the function of that name in the module of that name."""

_ANYWHERE = (
    "--kubeconfig",
    "--context",
    "--as",
    "--as-group",
    "--as-uid",
    "-n",
    "--namespace",
    "-A",
    "--all-namespaces",
)


class Commands(click.Group):
    """The click group of `vcsched`, which imports the module of a subcommand only when that is used."""

    @override
    def list_commands(self, ctx: click.Context) -> list[str]:
        return list(_COMMANDS)

    @override
    def get_command(self, ctx: click.Context, name: str) -> click.Command | None:
        if name not in _COMMANDS:
            return None
        stem = name.replace("-", "_")
        command: click.Command = getattr(import_module(f"vcsched.cli.{stem}"), stem)
        return command

    @override
    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse the arguments, after moving kubectl's global options from before the subcommand's name to after it."""
        at = 0
        while at < len(args) and args[at].partition("=")[0] in _ANYWHERE:
            at += 1 if "=" in args[at] or args[at] in ("-A", "--all-namespaces") else 2
        after = at + (2 if args[at : at + 1] in (["queue"], ["team"]) else 1)
        return super().parse_args(ctx, args[at:after] + args[:at] + args[after:] if at < len(args) else args)

    @override
    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        if args[0] not in _COMMANDS and not ctx.resilient_parsing:
            close = "".join(f" Did you mean {each}?" for each in get_close_matches(args[0], _COMMANDS, 1))
            ctx.fail(f"No such command {args[0]!r}.{close}")
        return super().resolve_command(ctx, args)

    @override
    def invoke(self, ctx: click.Context) -> Any:
        """Run a subcommand, and report a usage error in one line instead of with the whole usage text."""
        try:
            return super().invoke(ctx)
        except click.UsageError as error:
            if isinstance(error, click.exceptions.NoArgsIsHelpError):
                raise
            said = " ".join(error.format_message().split())
            raise WrongUseError(f"{said} (see `{(error.ctx or ctx).command_path} -h`)") from None

    @override
    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        with formatter.section("Commands"):
            formatter.write_dl(list(_COMMANDS.items()))


def _say_version(ctx: click.Context, _: click.Parameter, wanted: bool) -> None:
    if wanted:
        click.echo(built())
        ctx.exit()


@click.group(cls=Commands, context_settings={"help_option_names": ["-h", "--help"]})
@click.option(
    "--version",
    is_flag=True,
    is_eager=True,
    expose_value=False,
    callback=_say_version,
    help="Print the version and exit.",
)
def main() -> None:
    """vcsched: a batch scheduler for Kubernetes that starts whole jobs or nothing."""


def kubectl_plugin() -> None:
    """The program `kubectl-vcsched`, which kubectl runs for `kubectl vcsched`."""
    main(prog_name="kubectl vcsched")
