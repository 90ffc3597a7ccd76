"""`vcsched submit`: creates a gang or an array from a command line or a script, without a manifest."""

from contextlib import suppress
from typing import Any

import click
import yaml

from vcsched.cli.client import suggestions
from vcsched.cli.client.asking import ask, show
from vcsched.cli.client.cluster import connected
from vcsched.cli.logs.progress import Progress, say
from vcsched.cli.logs.streams import Logs
from vcsched.cli.plan import job_lines
from vcsched.cli.submit import checks, fence, files, manifest, options, policies, resubmission, time_signal
from vcsched.cli.submit.creation import create, name_user, say_start, user_of
from vcsched.cli.submit.directives import CommandForSlurmUsers
from vcsched.cli.submit.environment import variable_warnings
from vcsched.cli.submit.paths import path_warnings
from vcsched.cli.submit.sbatch import apply_directives
from vcsched.cli.submit.script import take_script, warn_of_late_options
from vcsched.cli.text.durations import Seconds
from vcsched.cli.workloads import deferral
from vcsched.cli.workloads.finding import Found
from vcsched.kube.printable import printable
from vcsched.kube.workloads.outline import Obj


@click.command(
    cls=CommandForSlurmUsers,
    context_settings={"allow_interspersed_args": False},
    epilog="Example: vcsched submit --image pytorch/pytorch --pods 4 --gpus 8 --time 2h -- torchrun train.py",
)
@click.argument("command", nargs=-1, shell_complete=click.Path().shell_complete)
@click.option("--image", required=True, help="The container image.")
@options.POD
@click.option(
    "--script",
    type=click.Path(dir_okay=False, allow_dash=True),
    help="Run this local script, also if the container has one of its name. COMMAND is then its arguments.",
)
@click.option(
    "--file",
    "files",
    multiple=True,
    type=click.Path(exists=True),
    help=f"Send a small local file or folder to {files.FOLDER}, which becomes the default --workdir. Repeatable.",
)
@click.option(
    "--pods",
    default=1,
    show_default=True,
    type=click.IntRange(1, options.MOST_PODS),
    help="Number of pods, which start together.",
)
@click.option(
    "--rack",
    default="",
    metavar="LABEL",
    callback=options.label_key,
    help="Keep all pods on nodes with one value of this label.",
)
@click.option(
    "--time",
    "time_s",
    default="",
    callback=options.seconds,
    help="Run time, such as 2h or 1-12:00:00; then its pods are stopped.",
)
@click.option(
    "--signal",
    callback=time_signal.parse,
    metavar="[B:]SIGNAL[@SECONDS]",
    help="Send this signal before the end of --time, by default 60 seconds. In a script for Slurm it goes to the tasks "
    "of srun, or with B: to the script.",
)
@click.option(
    "--grace-period",
    "grace_period_s",
    type=Seconds(1, 86400),
    help="Time from SIGTERM to SIGKILL when a pod is stopped, such as 5m.  [default: 30s]",
)
@click.option(
    "--retries",
    type=click.IntRange(0, 1000),
    help=f"Retries of each pod that fails by itself.  [default: {manifest.RETRIES}; with --time or #SBATCH 0]",
)
@click.option(
    "--array",
    callback=options.array,
    metavar="TASKS[%AT_ONCE]",
    help="Run independent tasks instead of a gang, such as 100 or 1-10; each has its number in JOB_COMPLETION_INDEX.",
)
@click.option(
    "--after",
    multiple=True,
    callback=options.dependencies,
    shell_complete=suggestions.dependencies,
    metavar="[any:]JOB",
    help="Start after this job has succeeded, or with any: after it has ended in any way. Repeatable.",
)
@click.option(
    "--log-dir", default="", metavar="PATH", help="Keep each rank's output in a file in this folder of a --volume."
)
@click.option(
    "--force-delete",
    is_flag=True,
    help="Replace a pod on an unreachable node even without a fence, so that two copies may run. A fence needs a "
    "writable --volume.",
)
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
def submit(follow: bool, dry_run: bool, output: str, **wanted: Any) -> None:
    """Start COMMAND in a gang of pods. `torchrun` needs no options: the pods have them in PET_* variables.

    COMMAND may be a local script with its arguments, or - for a script on standard input. Its #SBATCH lines are read,
    and options win over them.

    A job that can never run is refused. With --dry-run nothing is created, and the status is 1 if the job would wait.
    """
    if follow and (dry_run or output in ("json", "yaml", "name")):
        raise click.UsageError("--follow prints logs; leave out --dry-run and -o")
    wanted["script"] = take_script(wanted)
    objects = prepare(wanted)
    if dry_run:
        _try(objects, wanted, output)
        return
    found, planned = create(objects, wanted)
    show(found.obj, output, lambda *_: [f"job.batch/{wanted['name']}" + " created" * (output != "name")])
    try:
        say_start(wanted, planned)
        if follow:
            _follow(found)
    except KeyboardInterrupt:
        say(f"{found} goes on; `vcsched cancel {found} -n {wanted['namespace']}` ends it")
        raise SystemExit(130) from None


def prepare(wanted: Obj) -> list[Obj]:
    """Complete and check `wanted`, the parsed options of `submit`, and return the job's Kubernetes objects.

    `take_script` must have run first. Raises `ClickException`.
    """
    wanted["log_file"] = ""
    given_name, given_env = wanted["name"], dict(wanted["env"])  # directives add random values to both
    if wanted["script"]:
        warn_of_late_options(wanted["command"])
    options.expand_gpu_type(wanted)
    apply_directives(wanted)
    options.complete(wanted)
    wanted["inputs"] = "" if given_name else resubmission.inputs_of(wanted, given_env)
    for warning in (*path_warnings(wanted), *time_signal.signal_warnings(wanted)):
        say(f"Warning: {warning}")
    if on_outage := fence.decide(wanted):
        say(on_outage)
    objects = manifest.objects(wanted)
    for warning in variable_warnings(wanted["script"], objects[0]["spec"]["template"]["spec"]["containers"][0]):
        say(f"Warning: {warning}")
    return objects


def _follow(found: Found) -> None:
    with connected() as cluster:
        job = Progress(cluster.client, found)
        cluster.run(Logs(job, follow=True).print())
    status, sentence = job.outcome()
    say(sentence)
    raise SystemExit(status)


def _try(objects: list[Obj], wanted: Obj, output: str) -> None:
    daemon, token, refusals = wanted["daemon"], wanted["token"], []
    user = ""
    with suppress(click.ClickException), connected() as cluster:  # --daemon needs no kubeconfig
        refusals = policies.fit(cluster, objects[0])
        user = user_of(cluster)
        deferral.defer(cluster, objects[0])
    text = yaml.safe_dump_all(objects, sort_keys=False)
    if output == "json":
        show({"apiVersion": "v1", "kind": "List", "items": objects}, output, lambda *_: [])
    elif output == "name":
        click.echo(f"job.batch/{objects[0]['metadata']['name']}")
    else:
        click.echo(text, nl=False)
    name_user(objects[0], user)  # only now, because another user may apply the printed manifest
    tried = yaml.safe_dump_all(objects, sort_keys=False)
    planned = ask(daemon, token, "/plan", {"namespace": objects[0]["metadata"]["namespace"], "for": "submit"}, tried)
    for line in () if refusals else job_lines(planned, output == "wide"):
        click.echo(printable(line), err=True)
    if never := "; ".join(refusals) or planned[0].get("never"):
        say(f"the job cannot run: {checks.with_remedy(never, wanted)}")
    if never or not all(each["starts"] for each in planned):
        raise SystemExit(1)
