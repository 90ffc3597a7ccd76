"""`vcsched shell`: opens a terminal with `kubectl exec`, in a running job or in a new job whose pod only sleeps."""

import shutil
import signal
import subprocess
import sys
import time
from contextlib import suppress
from datetime import datetime
from typing import Any, override

import click

from vcsched.cli.common import suggestions
from vcsched.cli.submit import options
from vcsched.client.access.cluster import connected
from vcsched.client.access.connection import current, default_namespace
from vcsched.client.logs.finding import find_job, kind_and_name
from vcsched.client.logs.progress import Progress
from vcsched.client.names import checked_name
from vcsched.client.notes import say
from vcsched.client.submit import manifest, runner
from vcsched.client.submit.options import spec_from
from vcsched.client.submit.submission import create, prepare_session
from vcsched.client.workloads.finding import Found
from vcsched.conf.duration import age
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.workloads.outline import Obj, at
from vcsched.runner.plan import HOME, PLAN, USER

_OWN_HOME = (
    f'[ "$HOME" = {HOME} ] && [ -r /etc/passwd ] && uid=$(id -u 2>/dev/null) && '
    'while IFS=: read -r name rest id rest rest home rest; do [ "$id" = "$uid" ] && [ -d "$home" ] && '
    f'[ -w "$home" ] && HOME=$home && {{ [ "$USER" != {USER} ] || USER=$name; break; }}; done </etc/passwd'
)
"""Takes the home and the name that the image has for the user, as the runner does for a job's command."""
_SHELL = ("sh", "-c", f"{_OWN_HOME}; command -v bash >/dev/null && exec bash; exec sh")
_LIMIT = "1h"


class _Command(options.CommandForSlurmUsers):
    @override
    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse the arguments so that options may stand before or after JOB, but not after the start of COMMAND."""
        values, _, _ = self.make_parser(ctx).parse_args(list(args))
        if "image" not in values and isinstance(words := values.get("command"), tuple) and words[1:]:
            job, *after = words
            rest = self.make_parser(ctx).parse_args(list(after))[0].get("command")
            command = rest if isinstance(rest, tuple) else ()
            flags = [*args[: -len(words)], *after[: len(after) - len(command)]]
            args = [*(word for word in flags if word != "--"), "--", job, *command]
        return super().parse_args(ctx, args)


@click.command(
    cls=_Command,
    context_settings={"allow_interspersed_args": False},
    epilog="Example: vcsched shell --image pytorch/pytorch --gpus 1 --volume data:/data --time 4h",
)
@click.argument("command", nargs=-1, metavar="[JOB] [COMMAND]...", shell_complete=suggestions.jobs)
@click.option("--rank", type=click.IntRange(0), help="The pod of JOB to enter. Default: the first that runs.")
@options.POD
@click.option("--time", default=_LIMIT, show_default=True, help="Then the session is ended.")
def shell(command: tuple[str, ...], rank: int | None, namespace: str, **_: Any) -> None:
    """Open a shell, or run COMMAND, in the running JOB. With --image, or without JOB, it is a new job of one pod that
    is deleted afterwards.

    The status is that of the shell. This needs kubectl, and for a new job `sleep` in the image.
    """
    spec = spec_from({"time": [_LIMIT]} | (given := options.given()))
    if not spec.time_s:
        raise click.BadParameter("a session needs a limit, such as 4h", param_hint="--time")
    if (kubectl := shutil.which("kubectl")) is None:
        raise click.ClickException("kubectl is not on the PATH; install it, since it provides the terminal")
    if command and not spec.image:
        if given.keys() - {"namespace"}:
            raise click.UsageError(
                "give --image for a new job, or the name of a running one without options for its pods"
            )
        raise SystemExit(_enter(kubectl, command, rank, namespace))
    if rank is not None:
        raise click.UsageError("--rank is for a running job; name one, and leave out --image")
    for name in {"SIGTERM", "SIGHUP"} & set(dir(signal)):  # a closed terminal must free the resources, too
        signal.signal(getattr(signal, name), _leave)
    with connected() as cluster:
        submitted = create(prepare_session(spec, cluster), cluster)
    found = submitted.found
    status = None
    try:
        say(f"{found} created")
        submitted.say_start()
        with connected() as cluster:
            pod = cluster.run(_running_pod(Progress(cluster.client, found)))
        say(f"{found} runs on {pod['spec']['nodeName']} for at most {age(spec.time_s)}")
        status = _attach(kubectl, pod, manifest.CONTAINER, command or _SHELL)
        if status and time.time() >= datetime.fromisoformat(pod["status"]["startTime"]).timestamp() + spec.time_s:
            say(f"{found} reached its time limit; --time sets it")
    finally:
        _delete(found, status)
        with suppress(OSError):  # the terminal may be gone
            say(f"{found} deleted")
    raise SystemExit(status)


def _enter(kubectl: str, words: tuple[str, ...], rank: int | None, namespace: str) -> int:
    """Open a terminal in an existing job, once the job has started. Return the exit status."""
    kind, name = kind_and_name(words[:1])
    with connected() as cluster:
        found = find_job(cluster, kind, checked_name(namespace or default_namespace(), "namespace"), name)
        job = Progress(cluster.client, found, rank)
        pod = cluster.run(_running_pod(job, follows_update=True))
    say(f"entering pod {pod['metadata']['name']} on {pod['spec']['nodeName']}; {found} goes on when you leave")
    entering = [f"{runner.PROGRAMS}/enter"] if job.variable(PLAN) else []  # for the variables and the directory
    return _attach(kubectl, pod, manifest.CONTAINER * job.is_submitted, (*entering, *(words[1:] or _SHELL)))


def _attach(kubectl: str, pod: Obj, container: str, command: tuple[str, ...]) -> int:
    flags = current().kubectl_flags()
    flags += ["-n", pod["metadata"]["namespace"], f"--container={container}", "-it" if sys.stdin.isatty() else "-i"]
    return subprocess.call([kubectl, "exec", *flags, pod["metadata"]["name"], "--", *command])


def _delete(found: Found, status: int | None) -> None:
    """Delete the Job that `vcsched shell` has created.

    If the shell has an exit `status`, first record it in an annotation for the job history. The pod only runs `sleep`,
    so its own status does not show how the shell ended.
    """
    with connected() as cluster:
        if at(cluster.find(found.path), "metadata.uid") != found.obj["metadata"]["uid"]:
            return
        if status is not None:
            with suppress(ApiError):  # a user who may not patch must still free the resources
                cluster.request("PATCH", found.path, {"metadata": {"annotations": {keys.EXIT_CODE: str(status)}}})
        cluster.request("DELETE", found.path, {"propagationPolicy": "Background"})


def _leave(number: int, _: object) -> None:
    """Exit on a signal, and ignore repeats of that signal.

    A closed terminal may send its signal twice, and the second would interrupt the deletion of the shell's job.
    """
    signal.signal(number, signal.SIG_IGN)
    raise SystemExit(128 + number)


async def _running_pod(job: Progress, *, follows_update: bool = False) -> Obj:
    while True:
        await job.fetch(follows_update=follows_update)
        if job.end:
            say(job.outcome()[1])
            raise click.ClickException("the job ended before the session began")
        for pod in job.pods:
            if at(pod, "status.phase") == "Running" and not at(pod, "metadata.deletionTimestamp"):
                return pod
        if job.only_rank is not None and job.pods and at(job.pods[-1], "status.phase") in ("Succeeded", "Failed"):
            raise click.ClickException(f"the pod of rank {job.only_rank} has ended; `vcsched logs` has its output")
        await job.say_why_it_waits()
