"""Gives a job's pods the runner (`vcsched.runner`), if they need it."""

import base64
import posixpath
import re
from collections.abc import Iterator
from dataclasses import replace

from vcsched.client.errors import UsageError
from vcsched.client.submit import fence
from vcsched.client.submit.spec import JobSpec
from vcsched.kube import keys
from vcsched.kube.workloads import arrays
from vcsched.kube.workloads.outline import Obj, items, variable_of
from vcsched.runner import plan
from vcsched.runner.plan import FOLDER, INIT_CONTAINER, Plan

PROGRAMS = f"{FOLDER}/.runner"
_LONGEST_VARIABLE = 100_000  # Linux limits a variable to 128 KiB
_SHELL = re.compile(r"(.*/)?(ba|da|a|z|k)?sh|.*\.(ba)?sh")
_SLURM, _REMOTE = ("srun", "scontrol", "sbatch", "scancel"), ("ssh", "pdsh")


def plan_of(spec: JobSpec) -> Plan | None:
    """Return what the runner does in a job's pods, or None if they do without it. Raises `UsageError`."""
    needs = {
        "--file": spec.files, "--log-dir": spec.log_dir, "this --array": spec.array and spec.array.is_renumbered,
        "--signal": spec.signal, "--in-first-pod": spec.in_first_pod,
    }  # fmt: skip
    option = next(filter(needs.get, needs), "")
    if not (spec.script or spec.command):
        if option:
            raise UsageError(f"{option} needs a script or a command, since the image's own is not known here")
        return None
    keeps_output, has_fence = bool(spec.writable_volumes) and not spec.no_keep_output, fence.has_fence(spec)
    if not (option or spec.script or keeps_output or has_fence or _SHELL.fullmatch(spec.command[0])):
        return None
    script, folders = spec.script, fence.folders_by_volume(spec)
    named = [folder for each in folders.values() for folder in each]
    found = Plan(
        spec.name,
        pods=spec.pods,
        is_array=bool(spec.array),
        in_first_pod=spec.in_first_pod,
        script=None if script is None else plan.Script(script.path, list(script.interpreter), script.word),
        has_workdir=bool(spec.workdir),
        volumes=list(folders),
        folders=named * (named != list(folders)),
        has_fence=has_fence,
        keeps_output=keeps_output,
        log_file=_log_file(spec),
        max_runs=max_runs(spec),
        slurm=spec.slurm,
    )
    if signal := spec.signal:
        is_for_tasks = spec.in_first_pod and not signal.is_for_script
        found = replace(found, signal=signal.name, signal_lead_s=signal.lead_s, signals_tasks=is_for_tasks)
    return replace(found, grace_s=spec.grace_period_s or found.grace_s)


def max_runs(spec: JobSpec) -> int:
    """Return how many runs a job may ask for. A script for Slurm asks with `scontrol` or `sbatch`."""
    return spec.max_runs if spec.requeue or spec.slurm else 1


def _log_file(spec: JobSpec) -> str:
    path = posixpath.join(spec.workdir, spec.log_dir, f"{spec.name}-{{rank}}.log") * bool(spec.log_dir)
    if path and not spec.is_on_volume(path):
        raise UsageError("--log-dir must be on a writable volume: --volume CLAIM:/data --log-dir /data/logs")
    return path


def signal_warnings(spec: JobSpec) -> Iterator[str]:
    """Yield a warning if --signal would never be sent."""
    if not (signal := spec.signal):
        return
    if not spec.time_s:
        yield "--signal is not sent, since the job has no time limit; give --time"
    elif signal.lead_s >= spec.time_s:
        yield f"--signal is not sent, since the time limit is not above its {signal.lead_s} seconds; change one"
    elif spec.in_first_pod and spec.script and not (signal.is_for_script or spec.script.names("srun")):
        yield f"--signal goes only to the tasks of `srun`; for the script, write B:{signal.name}@{signal.lead_s}"


def fields(found: Plan) -> dict[str, str]:
    """Return the variables that tell the runner about its pod, each with its path in the downward API."""
    paths = {"POD": "metadata.name", "UID": f"metadata.labels['{keys.BATCH_CONTROLLER_UID}']"}
    annotations = {"TIME": keys.RUNNING_ESTIMATE} if found.signal or found.slurm else {}
    if found.has_fence:
        paths |= {"NAMESPACE": "metadata.namespace", "JOB": f"metadata.labels['{keys.BATCH_JOB_NAME}']"}
    if found.in_first_pod and found.pods > 1:
        paths["IP"] = "status.podIP"
    if found.slurm:
        annotations |= {"RESTARTS": keys.RESTARTS, "REQUEUES": keys.REQUEUES}
        annotations |= {"FAILURES": keys.INDEX_FAILURES, "EXCUSED": keys.INDEX_IGNORED_FAILURES}
    paths |= {name: f"metadata.annotations['{key}']" for name, key in annotations.items()}
    return {f"VCSCHED_{name}": path for name, path in paths.items()}


def variables(spec: JobSpec, found: Plan, archive: bytes) -> dict[str, str]:
    """Return the variables with the runner's inputs: its plan, an array's numbers, the script and the files."""
    values = {plan.PLAN: found.as_text()}
    values |= {arrays.VARIABLE: spec.array.text} if spec.array and spec.array.is_renumbered else {}
    values |= {plan.SCRIPT: spec.script.text} if spec.script else {}
    packed, size = base64.b64encode(archive).decode(), _LONGEST_VARIABLE
    return values | {f"{plan.FILES}{at // size}": packed[at : at + size] for at in range(0, len(packed), size)}


def add_to(pod: Obj, found: Plan, image: str) -> None:
    """Add the init container that copies the runner, and the mounts through which the main container finds it.

    Slurm's programs also get their usual paths, since a login shell or a script may set its own PATH.
    """
    mount = {"name": "files", "mountPath": FOLDER}
    usual = {f"slurm/{each}": "/usr/bin" for each in _SLURM if found.slurm}
    usual |= {f"remote/{each}": "/usr/local/bin" for each in _REMOTE if found.in_first_pod and found.pods > 1}
    pod["volumes"].append({"name": "files", "emptyDir": {}})
    pod["containers"][0]["volumeMounts"] += [
        mount,
        *(
            {"name": "files", "mountPath": f"{folder}/{posixpath.basename(path)}", "subPath": f".runner/{path}"}
            for path, folder in usual.items()
        ),
    ]
    command = ["python", "-m", "vcsched.runner.install"]
    pod["initContainers"] = [
        {"name": INIT_CONTAINER, "image": image, "command": command, "volumeMounts": [dict(mount)]}
    ]
    align(pod)


def align(pod: Obj) -> None:
    """Give the init container the user, CPU and memory of the main one, so that the same rules admit both."""
    main = pod["containers"][0]
    for init in (each for each in items(pod, "initContainers") if each["name"] == INIT_CONTAINER):
        sides = main.get("resources", {}).items()
        own = {side: {name: own[name] for name in (keys.CPU, keys.MEMORY) if name in own} for side, own in sides}
        init["resources"] = {side: amounts for side, amounts in own.items() if amounts}
        init |= {"securityContext": dict(main["securityContext"])} if "securityContext" in main else {}


def is_fenced(job: Obj) -> bool:
    """Return whether a Job has a fence, so that a later job with its name or fingerprint can stop its pods."""
    return variable_of(job, "VCSCHED_JOB") is not None
