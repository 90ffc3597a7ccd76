"""`vcsched submit`: creates a gang or an array from a command line or a script, without a manifest."""

from typing import Any

import click

from vcsched.cli.common.log_lines import print_line
from vcsched.cli.common.output import show
from vcsched.cli.submit import options
from vcsched.cli.submit.dry_run import try_only
from vcsched.client.access.cluster import connected
from vcsched.client.logs.progress import Progress
from vcsched.client.logs.streams import Logs
from vcsched.client.notes import say
from vcsched.client.submit.options import OPTIONS, described
from vcsched.client.submit.submission import create, prepare
from vcsched.client.workloads.finding import Found


@click.command(
    cls=options.CommandForSlurmUsers,
    context_settings={"allow_interspersed_args": False},
    epilog="Example: vcsched submit --image pytorch/pytorch --pods 4 --gpus 8 --time 2h -- torchrun train.py",
)
@click.argument("command", nargs=-1, shell_complete=click.Path().shell_complete)
@options.POD
@options.JOB
@click.option("-f", "--follow", is_flag=True, help="Stream the logs, and end with the job's exit code.")
@click.option("--dry-run", is_flag=True, help="Print the YAML, and say on stderr whether the job would start now.")
@click.option(
    "-o",
    "--output",
    type=click.Choice(["table", "wide", "json", "yaml", "name"]),
    default="table",
    show_default=True,
    help="Output format; name prints only the job's name, as for --after.",
)
def submit(command: tuple[str, ...], follow: bool, dry_run: bool, output: str, **_: Any) -> None:
    """Start COMMAND in a gang of pods. `torchrun` needs no options: the pods have them in PET_* variables.

    COMMAND may be a local script with its arguments, or - for a script on standard input. Its #SBATCH lines are read,
    and options win over them.

    A job that can never run is refused. With --dry-run nothing is created, and the status is 1 if the job would wait.
    """
    if follow and (dry_run or output in ("json", "yaml", "name")):
        raise click.UsageError("--follow prints logs; leave out --dry-run and -o")
    spec = described(given := options.given(), command, may_read_input=True)
    for option in {each.partition("=")[0] for each in spec.command if spec.script and each.startswith("--")}:
        if option[2:] in (*OPTIONS, "follow", "dry-run") and option[2:] not in given:
            say(f"Warning: {option} goes to the script; if it is meant for `submit`, put it before the script")
    if dry_run:
        try_only(spec, output)
        return
    with connected() as cluster:
        submitted = create(prepare(spec, cluster), cluster)
    found, spec = submitted.found, submitted.spec
    show(found.obj, output, lambda *_: [f"job.batch/{spec.name}" + " created" * (output != "name")])
    try:
        submitted.say_start()
        if follow:
            _follow(found)
    except KeyboardInterrupt:
        say(f"{found} goes on; `vcsched cancel {found} -n {spec.namespace}` ends it")
        raise SystemExit(130) from None


def _follow(found: Found) -> None:
    with connected() as cluster:
        job = Progress(cluster.client, found)
        cluster.run(Logs(job, print_line, follow=True).print())
    status, sentence = job.outcome()
    say(sentence)
    raise SystemExit(status)
