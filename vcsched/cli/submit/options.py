"""The options that describe a job's pods, and the checks of their values."""

import posixpath
import re
import secrets
from contextlib import suppress
from pathlib import PurePosixPath
from typing import NamedTuple

import click

from vcsched.cli.client import suggestions
from vcsched.cli.client.asking import SCHEDULER, ask
from vcsched.cli.client.options import NAMESPACE, checked_name, default_namespace, together
from vcsched.cli.submit import files, launcher, task_list
from vcsched.cli.text.durations import whole_seconds
from vcsched.kube import keys
from vcsched.kube.workloads.after import dependencies_in
from vcsched.kube.workloads.arrays import MOST_TASKS, Array, numbers_of
from vcsched.kube.workloads.outline import FieldError, Obj
from vcsched.model.amounts.quantity import QuantityError, exact

MOST_PODS = 100_000
_NAME = re.compile(r"[a-z]([-a-z0-9]{0,55}[a-z0-9])?")  # of a Service, and with "-<index>" of a host
_LABEL_KEY = re.compile(r"([-a-z0-9.]{1,253}/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?")


class Mount(NamedTuple):
    """A PersistentVolumeClaim or Secret to mount in the container.

    A Secret without a `path` becomes environment variables.
    """

    name: str
    path: str
    is_read_only: bool


def _quantity(_: click.Context, __: click.Parameter, text: str) -> str:
    try:
        if not text or exact(text) > 0:
            return text
    except QuantityError:
        pass
    raise click.BadParameter(f"{text!r} is no amount above 0; write 4, 500m or 16Gi")


def _memory(ctx: click.Context, option: click.Parameter, text: str) -> str:
    if _quantity(ctx, option, text) and exact(text) < 10**6:
        raise click.BadParameter(f"{text!r} is less than a megabyte; write it with a unit such as Mi or Gi")
    return text


def label_key(_: click.Context, __: click.Parameter, text: str) -> str:
    if text and not _LABEL_KEY.fullmatch(text):
        raise click.BadParameter(f"{text!r} is not the key of a node label, such as nvidia.com/gpu.clique")
    return text


def _pairs(_: click.Context, __: click.Parameter, texts: tuple[str, ...]) -> dict[str, str]:
    if wrong := [text for text in texts if "=" not in text[1:]]:
        raise click.BadParameter(f"{wrong[0]!r} is not KEY=VALUE")
    return {name: value for name, _, value in (text.partition("=") for text in texts)}


def seconds(_: click.Context, __: click.Parameter, text: str) -> int:
    return whole_seconds(text) if text else 0


def array(_: click.Context, __: click.Parameter, text: str | None) -> Array | None:
    """Parse the value of --array: a number of tasks, or a list of task numbers.

    An optional `%N` limits how many tasks run at once.
    """
    if text is None:
        return None
    if found := re.fullmatch(r"(?:([0-9]{1,6})|([^%]*[-,][^%]*))(?:%([1-9][0-9]{0,5}))?", text):
        listed = found[2] or f"0-{int(found[1]) - 1}"
        if numbers := numbers_of(listed):
            return Array(task_list.shortened(listed, numbers), numbers, min(len(numbers), int(found[3] or MOST_TASKS)))
    raise click.BadParameter(
        f"{text!r} is not 1 to {MOST_TASKS:,} different tasks; write 100, 1-10, 1-9:2,20 or 100%10"
    )


def _mounts(_: click.Context, option: click.Parameter, texts: tuple[str, ...]) -> list[Mount]:
    mounts = []
    for text in texts:
        found = re.fullmatch("([^:]+)(?::(/[^:]+)(:ro)?)?", text)
        if not found or (option.name == "volumes" and not found[2]):
            raise click.BadParameter(f"{text!r} is not {option.metavar} with an absolute path, such as data:/data")
        mounts.append(Mount(checked_name(found[1], "name of a claim or Secret"), found[2] or "", bool(found[3])))
    return mounts


def _user(_: click.Context, __: click.Parameter, text: str | None) -> tuple[int, int] | None:
    if text is None:
        return None
    if not (found := re.fullmatch("([1-9][0-9]{0,9})(?::([0-9]{1,10}))?", text)):
        raise click.BadParameter(f"{text!r} is not the number of a user other than root; write 1000 or 1000:100")
    return int(found[1]), int(found[2] or found[1])


def _directory(_: click.Context, __: click.Parameter, text: str) -> str:
    if text and not text.startswith("/"):
        raise click.BadParameter(f"{text!r} is no absolute path in the container, such as /data")
    return text


def _node_labels(ctx: click.Context, option: click.Parameter, texts: tuple[str, ...]) -> dict[str, str]:
    pairs = _pairs(ctx, option, tuple(each for text in texts for each in text.split(",")))
    return {label_key(ctx, option, key): value for key, value in pairs.items()}


POD = together(
    click.option("--name", default="", help="Job name. Default: the script's or image's name with a random suffix."),
    click.option("--gpus", default=0, type=click.IntRange(0), help="GPUs of each pod."),
    click.option(
        "--gpu-resource", default=keys.NVIDIA_GPU, show_default=True, help="Resource name that --gpus requests."
    ),
    click.option("--cpu", default="1", show_default=True, callback=_quantity, help="CPU request of each pod."),
    click.option("--memory", default="", callback=_memory, help="Memory request of each pod, such as 64Gi."),
    click.option("--cpu-limit", default="", callback=_quantity, help="CPU limit of each pod."),
    click.option("--memory-limit", default="", callback=_memory, help="Memory limit of each pod, including /dev/shm."),
    click.option("--shm-size", default="", callback=_memory, help="Size of /dev/shm. Default: the memory limit."),
    click.option(
        "--run-as",
        callback=_user,
        metavar="UID[:GID]",
        help="Run as this user without privileges, as Pod Security restricted requires.",
    ),
    click.option(
        "--fs-group",
        type=click.IntRange(0, 2**31 - 1),
        metavar="GID",
        help="Give all files of the volumes to this group, and join it, as for a new volume that belongs to root.",
    ),
    click.option(
        "-q",
        "--queue",
        default="",
        shell_complete=suggestions.queues,
        help="Default: the namespace's queue, or the default queue.",
    ),
    click.option("--priority-class", default="", help="The name of a PriorityClass."),
    click.option(
        "--gpu-type",
        default="",
        shell_complete=suggestions.gpu_types,
        help="Only nodes with this GPU-TYPE of `vcsched nodes`, or the only one that has this part, such as a100.",
    ),
    click.option(
        "--selector",
        multiple=True,
        callback=_node_labels,
        metavar="KEY=VALUE",
        help="Only nodes with this label. Repeatable.",
    ),
    click.option(
        "--volume",
        "volumes",
        multiple=True,
        callback=_mounts,
        metavar="CLAIM:PATH[:ro]",
        help="Mount a PersistentVolumeClaim. Repeatable.",
    ),
    click.option(
        "--secret",
        "secrets",
        multiple=True,
        callback=_mounts,
        metavar="NAME[:PATH]",
        help="A Secret's keys as environment variables, or as files in PATH. Repeatable.",
    ),
    click.option("--workdir", default="", callback=_directory, metavar="PATH", help="Working directory of COMMAND."),
    click.option(
        "-e",
        "--env",
        multiple=True,
        callback=_pairs,
        metavar="KEY=VALUE",
        help="Environment variable of the pods. Repeatable.",
    ),
    click.option(
        "--label",
        "labels",
        multiple=True,
        callback=_pairs,
        metavar="KEY=VALUE",
        help="Label of the Job and its pods. Repeatable.",
    ),
    click.option(
        "--no-force-delete",
        is_flag=True,
        help="Do not replace a pod on an unreachable node, where it may still run. The job then needs no fence.",
    ),
    click.option("--scheduler-name", default="volcano", show_default=True, help="The scheduler's --scheduler-name."),
    click.option("--force", is_flag=True, help="Create a job that cannot run yet, as before its nodes are added."),
    NAMESPACE,
    SCHEDULER,
)
"""The options that `submit` and `shell` share."""


def gpu_types(asked: str, wanted: Obj) -> tuple[set[str], set[str]]:
    """Return two sets: the cluster's GPU types that the short name `asked` may mean, and all of the cluster's types.

    For example, a100 may mean NVIDIA-A100-SXM4-80GB. Both sets are empty if the scheduler does not answer.
    """
    answer: Obj = {"groups": []}
    with suppress(click.ClickException):
        answer = ask(wanted["daemon"], wanted["token"], "/nodes", {})
    types = {each["gpuType"] for each in answer["groups"]}.union(answer.get("poolTypes") or ()) - {""}
    meant = {asked} & types or {each for each in types if _words(asked) <= _words(each)}
    if len(meant) != 1 and answer.get("poolTypes") is not None:  # the autoscaler may know it, so the job is not refused
        return {asked}, types
    return meant, types


def _words(gpu_type: str) -> set[str]:
    return set(re.split("[-_ ]", gpu_type.lower()))


def expand_gpu_type(wanted: Obj) -> None:
    """Replace the value of --gpu-type with the full name of the type, if exactly one type matches.

    With --force the value is kept, because it may refer to nodes that do not exist yet.
    """
    if wanted["gpu_type"] and not wanted["force"] and len(meant := gpu_types(wanted["gpu_type"], wanted)[0]) == 1:
        wanted["gpu_type"] = meant.pop()


def complete(wanted: Obj) -> None:
    """Fill in the defaults in `wanted`, the options of `submit`, and check the options that depend on each other.

    Raises `click.UsageError`.
    """
    wanted["namespace"] = checked_name(wanted["namespace"] or default_namespace(), "namespace")
    script = wanted["script"]
    wanted["name"] = wanted["name"] or name_after(
        PurePosixPath(script.path).stem if script else re.split("[:@]", PurePosixPath(wanted["image"]).name)[0]
    )
    if not _NAME.fullmatch(wanted["name"]):
        raise click.BadParameter(
            "write at most 57 lower-case letters, digits and -, a letter first", param_hint="--name"
        )
    if wanted["queue"]:
        checked_name(wanted["queue"], "queue name")
    if wanted["array"] and (wanted["pods"] > 1 or wanted["rack"]):
        raise click.UsageError("the tasks of --array are independent single pods; leave out --pods and --rack")
    if gpu_type := wanted["gpu_type"]:
        if not wanted["gpus"]:
            raise click.UsageError("--gpu-type requests no GPU by itself; add --gpus")
        if wanted["selector"].setdefault(keys.GPU_PRODUCT, gpu_type) != gpu_type:
            raise click.UsageError(f"--gpu-type and --selector give different values of {keys.GPU_PRODUCT}")
    for name in ("cpu", "memory"):
        if wanted[name] and (limit := wanted[f"{name}_limit"]) and exact(limit) < exact(wanted[name]):
            raise click.UsageError(f"--{name}-limit {limit} is below --{name} {wanted[name]}; change one")
    paths = [PurePosixPath(each.path) for each in (*wanted["volumes"], *wanted["secrets"]) if each.path]
    if twice := [path for path in paths if paths.count(path) > 1]:
        raise click.UsageError(f"two volumes are mounted at {str(twice[0])!r}; give each its own path")
    _complete_launch(wanted)


def _complete_launch(wanted: Obj) -> None:
    """Check the options that the container's launcher script implements, such as --file and --log-dir.

    Also store the working directory, the log file's path and the packed files in `wanted`.
    """
    script, is_renumbered = wanted["script"], wanted["array"] and wanted["array"].is_renumbered
    wrapping = {"--file": wanted["files"], "--log-dir": wanted["log_dir"], "this --array": is_renumbered}
    wrapping["--signal"] = wanted.get("signal")
    if not (script or wanted["command"]) and (option := next(filter(wrapping.get, wrapping), "")):
        raise click.UsageError(f"{option} needs a script or a command, since the image's own is not known here")
    if wanted["files"]:
        wanted["workdir"] = wanted["workdir"] or files.FOLDER
    if wanted["log_dir"]:
        name = f"{wanted['name']}-{launcher.RANK}.log"
        wanted["log_file"] = posixpath.join(wanted["workdir"], wanted["log_dir"], name)
        if not is_on_volume(wanted["log_file"], wanted):
            raise click.UsageError("--log-dir must be on a writable volume: --volume CLAIM:/data --log-dir /data/logs")
    pods = len(wanted["array"].numbers) if wanted["array"] else wanted["pods"]
    wanted["archive"] = files.pack(wanted["files"], script.text if script else "", pods)


def is_on_volume(path: str, wanted: Obj) -> bool:
    """Return whether a file of the container is on a claim that is mounted for writing."""
    folders = PurePosixPath(posixpath.normpath(path)).parents
    mounts = [each for each in wanted["volumes"] if PurePosixPath(each.path) in folders]
    return bool(mounts) and not max(mounts, key=lambda each: len(each.path)).is_read_only


def dependencies(_: click.Context, __: click.Parameter, values: tuple[str, ...]) -> str:
    """Convert the values of --after to the value of the annotation `vcsched.io/after`.

    A value may be the output of an earlier `submit`, such as "job.batch/train created".
    """
    if not all(map(str.strip, values)):  # as from an unset variable; the job must not start at once
        raise click.BadParameter("it is empty; name a job")
    text = re.sub(r"job\.batch/([^\s,]*)(?: created\b)?", r"job/\1", ",".join(values))
    try:
        return ",".join(each.text for each in dependencies_in(text))
    except FieldError as error:
        raise click.BadParameter(str(error)) from None


def name_after(text: str) -> str:
    """Return a valid job name that resembles a text, with a random suffix."""
    stem = re.sub("[^a-z0-9]+", "-", text.lower())
    return f"{stem.lstrip('-0123456789')[:40].rstrip('-') or 'job'}-{secrets.token_hex(3)}"
