"""The command-line options that describe a job. `client.submit.options` reads their values."""

from typing import Any, override

import click
from click.core import ParameterSource

from vcsched.cli.common import suggestions
from vcsched.cli.common.command import Command
from vcsched.cli.common.options import NAMESPACE, SCHEDULER, together
from vcsched.client.submit import defaults, directives
from vcsched.client.submit.options import OPTIONS
from vcsched.client.submit.spec import MAX_RUNS, RETRIES
from vcsched.kube import keys
from vcsched.runner.plan import FOLDER

POD = together(
    click.option("--image", help=f"The container image. Default: that in {defaults.FILE}, or of the namespace."),
    click.option("--name", help="Job name. Default: the script's or image's name with a random suffix."),
    click.option("--gpus", metavar="N", help="GPUs of each pod."),
    click.option(
        "--gpu-resource", default=keys.NVIDIA_GPU, show_default=True, help="Resource name that --gpus requests."
    ),
    click.option("--cpu", default="1", show_default=True, help="CPU request of each pod."),
    click.option("--memory", help="Memory request of each pod, such as 64Gi."),
    click.option("--cpu-limit", help="CPU limit of each pod."),
    click.option("--memory-limit", help="Memory limit of each pod, including /dev/shm."),
    click.option("--shm-size", help="Size of /dev/shm. Default: the memory limit."),
    click.option(
        "--run-as",
        metavar="UID[:GID]",
        help="Run as this user without privileges, as Pod Security restricted requires.",
    ),
    click.option(
        "--fs-group",
        metavar="GID",
        help="Give all files of the volumes to this group, and join it, as for a new volume that belongs to root.",
    ),
    click.option(
        "-q",
        "--queue",
        shell_complete=suggestions.queues,
        help="Default: the namespace's queue, or the default queue.",
    ),
    click.option("--priority-class", help="The name of a PriorityClass."),
    click.option(
        "--gpu-type",
        shell_complete=suggestions.gpu_types,
        help="Only nodes with this GPU-TYPE of `vcsched nodes`, or the only one that has this part, such as a100.",
    ),
    click.option(
        "--selector",
        multiple=True,
        metavar="KEY=VALUE",
        help="Only nodes with this label. Repeatable.",
    ),
    click.option(
        "--volume",
        multiple=True,
        metavar="CLAIM:PATH[:ro]",
        help="Mount a PersistentVolumeClaim. Repeatable.",
    ),
    click.option(
        "--secret",
        multiple=True,
        metavar="NAME[:PATH]",
        help="A Secret's keys as environment variables, or as files in PATH. Repeatable.",
    ),
    click.option("--workdir", metavar="PATH", help="Working directory of COMMAND."),
    click.option(
        "-e",
        "--env",
        multiple=True,
        metavar="KEY=VALUE",
        help="Environment variable of the pods. Repeatable.",
    ),
    click.option(
        "--label",
        multiple=True,
        metavar="KEY=VALUE",
        help="Label of the Job and its pods. Repeatable.",
    ),
    click.option(
        "--no-force-delete",
        is_flag=True,
        help="Do not replace a pod on an unreachable node, where it may still run. The job then needs no fence.",
    ),
    click.option(
        "--pull-secret", multiple=True, metavar="NAME", help="A Secret for pulling the job's images. Repeatable."
    ),
    click.option("--no-defaults", is_flag=True, help=f"Use neither {defaults.FILE} nor the namespace's defaults."),
    click.option("--scheduler-name", default="volcano", show_default=True, help="The scheduler's --scheduler-name."),
    click.option("--force", is_flag=True, help="Create a job that cannot run yet, as before its nodes are added."),
    NAMESPACE,
    SCHEDULER,
)
"""The options that `submit` and `shell` share."""

JOB = together(
    click.option(
        "--script",
        type=click.Path(dir_okay=False, allow_dash=True),
        help="Run this local script, also if the container has one of its name. COMMAND is then its arguments.",
    ),
    click.option(
        "--file",
        multiple=True,
        type=click.Path(),
        help=f"Send a small local file or folder to {FOLDER}, which becomes the default --workdir. Repeatable.",
    ),
    click.option("--pods", default="1", show_default=True, metavar="N", help="Number of pods, which start together."),
    click.option(
        "--in-first-pod",
        is_flag=True,
        help="Run COMMAND once, and let `srun` start tasks in all pods. The default for a script for Slurm.",
    ),
    click.option("--in-every-pod", is_flag=True, help="Run COMMAND in each pod. The default for any other."),
    click.option("--rack", metavar="LABEL", help="Keep all pods on nodes with one value of this label."),
    click.option("--time", help="Run time, such as 2h or 1-12:00:00; then its pods are stopped."),
    click.option("--requeue", is_flag=True, help="At the time limit, go to the back of the queue, and run again."),
    click.option(
        "--max-runs",
        default=str(MAX_RUNS),
        show_default=True,
        metavar="N",
        help="The most runs that --requeue, `scontrol requeue` or `sbatch` can ask for, with the first.",
    ),
    click.option(
        "--signal",
        metavar="[B:]SIGNAL[@SECONDS]",
        help="Send this signal before the end of --time, by default 60 seconds. In a script for Slurm it goes to the "
        "tasks of srun, or with B: to the script.",
    ),
    click.option(
        "--grace-period",
        metavar="DURATION",
        help="Time from SIGTERM to SIGKILL when a pod is stopped, such as 5m.  [default: 30s]",
    ),
    click.option(
        "--retries",
        metavar="N",
        help=f"Retries of each pod that fails by itself.  [default: {RETRIES}; with --time or #SBATCH 0]",
    ),
    click.option(
        "--array",
        metavar="TASKS[%AT_ONCE]",
        help="Run independent tasks instead of a gang, such as 100 or 1-10; each has its number in "
        "JOB_COMPLETION_INDEX.",
    ),
    click.option(
        "--after",
        multiple=True,
        shell_complete=suggestions.dependencies,
        metavar="[any:]JOB",
        help="Start after this job has succeeded, or with any: after it has ended in any way. Repeatable.",
    ),
    click.option(
        "--log-dir",
        metavar="PATH",
        help="Keep each rank's output in this folder of a --volume. Default: the hidden folder .vcsched there.",
    ),
    click.option("--no-keep-output", is_flag=True, help="Keep no output on a volume."),
    click.option(
        "--force-delete",
        is_flag=True,
        help="Replace a pod on an unreachable node even without a fence, so that two copies may run. A fence needs a "
        "writable --volume.",
    ),
    click.option(
        "--directive",
        multiple=True,
        metavar="NAME=VALUE",
        help="An option of sbatch that overrides the script's, such as ntasks-per-node=2. Repeatable.",
    ),
    click.option(
        "--skip-directive",
        multiple=True,
        metavar="NAME",
        help="Ignore an #SBATCH option, such as constraint. Repeatable.",
    ),
    click.option("--runner-image", metavar="IMAGE", help="The image of vcsched for the pods. Default: the cluster's."),
)
"""The options that only `submit` has."""


def given() -> dict[str, list[str]]:
    """Return the texts of the options that describe a job, as far as the running command's line has them."""
    ctx = click.get_current_context()
    typed = (name for name in ctx.params if ctx.get_parameter_source(name) is ParameterSource.COMMANDLINE)
    values = {name.replace("_", "-"): ctx.params[name] for name in typed}
    return {
        name: list(value) if isinstance(value, tuple) else [value]
        for name, value in values.items()
        if name in (*OPTIONS, "script")
    }


class CommandForSlurmUsers(Command):
    """A command that answers an unknown Slurm option with an error that names the equivalent vcsched option."""

    @override
    def make_context(self, *args: Any, **more: Any) -> click.Context:
        try:
            return super().make_context(*args, **more)
        except click.NoSuchOption as error:
            theirs = error.option_name
            name = directives.long_name(theirs)
            ours, known = directives.READ.get(name), {option for each in self.params for option in each.opts}
            if ours == "" and "--directive" in known:
                ours = f"--directive {name}=VALUE"
            elif ours not in known:
                raise
            raise click.UsageError(f"{theirs} is an option of Slurm; give {ours}", error.ctx) from None
