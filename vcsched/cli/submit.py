"""`vcsched submit`: a gang in one line, as a plain Indexed Job and the headless Service that gives its pods names."""

from __future__ import annotations

import math
import random
import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import PurePosixPath
from typing import Any

import click
import yaml

from vcsched.cli.asking import ask, asks, show
from vcsched.cli.cluster import Cluster, connected
from vcsched.cli.options import NAMESPACE, checked_name, default_namespace
from vcsched.cli.plan import job_lines
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import KINDS, Node, Queue
from vcsched.kube.printable import printable
from vcsched.model.amounts.quantity import QuantityError, exact
from vcsched.model.gotext import parse_duration

Obj = dict[str, Any]

PORT = "29500"
RETRIES = 3
_NAME = re.compile(r"[a-z]([-a-z0-9]{0,55}[a-z0-9])?")  # of a Service, and with "-<index>" of a host
_LABEL_KEY = re.compile(r"([-a-z0-9.]{1,253}/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?")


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


def _label_key(_: click.Context, __: click.Parameter, text: str) -> str:
    if text and not _LABEL_KEY.fullmatch(text):
        raise click.BadParameter(f"{text!r} is not the key of a node label, such as nvidia.com/gpu.clique")
    return text


def _pairs(_: click.Context, __: click.Parameter, texts: tuple[str, ...]) -> dict[str, str]:
    if wrong := [text for text in texts if "=" not in text[1:]]:
        raise click.BadParameter(f"{wrong[0]!r} is not KEY=VALUE")
    return {name: value for name, _, value in (text.partition("=") for text in texts)}


def _seconds(_: click.Context, __: click.Parameter, text: str) -> int:
    if text and not 1 <= (parse_duration(text) or 0) < 2**31:
        raise click.BadParameter(f"{text!r} is no length of time; write 90s, 30m or 24h")
    return math.ceil(parse_duration(text) or 0) if text else 0


@click.command(
    context_settings={"allow_interspersed_args": False},
    epilog="Example: vcsched submit --image pytorch/pytorch --pods 4 --gpus 8 --time 2h -- torchrun train.py",
)
@click.argument("command", nargs=-1)
@click.option("--image", required=True, help="The container image.")
@click.option("--name", default="", help="Job name. Default: the image's name with a random suffix.")
@click.option(
    "--pods",
    default=1,
    show_default=True,
    type=click.IntRange(1, 100_000),
    help="Number of pods, which start together.",
)
@click.option("--gpus", default=0, type=click.IntRange(0), help="GPUs of each pod.")
@click.option("--gpu-resource", default=keys.NVIDIA_GPU, show_default=True, help="Resource name that --gpus requests.")
@click.option("--cpu", default="1", show_default=True, callback=_quantity, help="CPUs of each pod.")
@click.option("--memory", default="", callback=_memory, help="Memory of each pod, such as 64Gi.")
@click.option("-q", "--queue", default="", help="Default: the namespace's queue, or the default queue.")
@click.option("--priority-class", default="", help="The name of a PriorityClass.")
@click.option(
    "--rack",
    default="",
    metavar="LABEL",
    callback=_label_key,
    help="Keep all pods on nodes with one value of this label.",
)
@click.option(
    "--time", "time_s", default="", callback=_seconds, help="Run time, such as 2h; then its pods are stopped."
)
@click.option(
    "--retries", type=click.IntRange(0, 1000), help=f"Retries of each pod.  [default: {RETRIES}; with --time 0]"
)
@click.option(
    "-e",
    "--env",
    multiple=True,
    callback=_pairs,
    metavar="KEY=VALUE",
    help="Environment variable of the pods. Repeatable.",
)
@click.option(
    "--label",
    "labels",
    multiple=True,
    callback=_pairs,
    metavar="KEY=VALUE",
    help="Label of the Job and its pods. Repeatable.",
)
@click.option("--scheduler-name", default="volcano", show_default=True, help="The scheduler's --scheduler-name.")
@click.option("--dry-run", is_flag=True, help="Print the YAML, and say on stderr whether the job would start now.")
@NAMESPACE
@asks
def submit(dry_run: bool, daemon: str, token: str, output: str, **wanted: Any) -> None:
    """Start COMMAND in a gang of pods. `torchrun` needs no options in it: they are set in its PET_* variables.

    With --dry-run nothing is created, and the status is 1 if the job would wait.
    """
    wanted["namespace"] = checked_name(wanted["namespace"] or default_namespace(), "namespace")
    wanted["name"] = wanted["name"] or _name_after(wanted["image"])
    if not _NAME.fullmatch(wanted["name"]):
        raise click.BadParameter(
            "write at most 57 lower-case letters, digits and -, a letter first", param_hint="--name"
        )
    if wanted["queue"]:
        checked_name(wanted["queue"], "queue name")
    objects = [_job(wanted), *([_service(wanted)] if wanted["pods"] > 1 else [])]
    if dry_run:
        _try(objects, daemon, token, output)
        return
    with connected() as cluster:
        warnings = [*_check_queue(cluster, wanted["queue"]), *_check_rack(cluster, wanted["rack"])]
        job = _create(cluster, objects)
    for warning in warnings:
        click.echo(printable(f"Warning: {warning}"), err=True)
    show(job, output, lambda *_: [f"job.batch/{wanted['name']} created"])


def _name_after(image: str) -> str:
    stem = re.sub("[^a-z0-9]+", "-", re.split("[:@]", PurePosixPath(image).name)[0].lower())
    return f"{stem.lstrip('-0123456789')[:40].rstrip('-') or 'job'}-{random.randbytes(3).hex()}"


def _job(wanted: Obj) -> Obj:
    """The gang is said on the pod template, so that it holds whatever the scheduler's --gangs-from is."""
    name, pods, time_s = wanted["name"], wanted["pods"], wanted["time_s"]
    annotations = {
        keys.GROUP_MIN_MEMBER: str(pods),
        keys.QUEUE_NAME: wanted["queue"],
        keys.TOPOLOGY_REQUIRED: wanted["rack"],
        keys.RUNNING_ESTIMATE: f"{time_s}s" if time_s else "",
    }
    resources = {
        "requests": _set({keys.CPU: wanted["cpu"], keys.MEMORY: wanted["memory"]}),
        "limits": _set({wanted["gpu_resource"]: wanted["gpus"]}),
    }
    container = {
        "name": "main",
        "image": wanted["image"],
        "command": [word.replace("$", "$$") for word in wanted["command"]],  # Kubernetes would expand $(NAME) and $$
        "env": _environment(wanted),
        "resources": _set(resources),
        "volumeMounts": [{"name": "shm", "mountPath": "/dev/shm"}],  # the default of 64 MiB is too small for NCCL
    }
    pod = {
        "schedulerName": wanted["scheduler_name"],
        "restartPolicy": "Never",
        "subdomain": name if pods > 1 else "",
        "priorityClassName": wanted["priority_class"],
        "activeDeadlineSeconds": time_s,  # that of the Job would count the time in the queue
        "tolerations": [{"key": wanted["gpu_resource"], "operator": "Exists", "effect": "NoSchedule"}]
        * bool(wanted["gpus"]),
        "containers": [_set(container)],
        "volumes": [{"name": "shm", "emptyDir": {"medium": "Memory"}}],
    }
    retries = wanted["retries"] if wanted["retries"] is not None else 0 if time_s else RETRIES
    disrupted = {"action": "Ignore", "onPodConditions": [{"type": keys.DISRUPTION_TARGET, "status": "True"}]}
    spec = {
        "completionMode": "Indexed",
        "completions": pods,
        "parallelism": pods,
        "backoffLimit": retries * pods,
        "podFailurePolicy": {"rules": [disrupted]},
        "template": {
            "metadata": _set({"labels": dict(wanted["labels"]), "annotations": _set(annotations)}),
            "spec": _set(pod),
        },
    }
    meta = _set({"name": name, "namespace": wanted["namespace"], "labels": wanted["labels"]})
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": meta, "spec": spec}


def _environment(wanted: Obj) -> list[Obj]:
    """torchrun takes the default of each option --x from PET_X. The other names are for programs that do without it."""
    name = wanted["name"]
    first = f"{name}-0.{name}" if wanted["pods"] > 1 else "localhost"
    values = {"PET_NNODES": str(wanted["pods"]), "PET_NPROC_PER_NODE": str(wanted["gpus"] or 1)}
    values |= {"PET_MASTER_ADDR": first, "PET_MASTER_PORT": PORT, "MASTER_ADDR": first, "MASTER_PORT": PORT}
    index = f"metadata.annotations['{keys.COMPLETION_INDEX}']"
    ranks = [each for each in ("PET_NODE_RANK", "NODE_RANK") if each not in wanted["env"]]
    return [
        *({"name": each, "valueFrom": {"fieldRef": {"fieldPath": index}}} for each in ranks),
        *({"name": each, "value": value.replace("$", "$$")} for each, value in (values | wanted["env"]).items()),
    ]


def _service(wanted: Obj) -> Obj:
    spec = {"clusterIP": "None", "publishNotReadyAddresses": True, "selector": {keys.BATCH_JOB_NAME: wanted["name"]}}
    meta = {"name": wanted["name"], "namespace": wanted["namespace"]}
    return {"apiVersion": "v1", "kind": "Service", "metadata": meta, "spec": spec}


def _set(fields: Obj) -> Obj:
    return {name: value for name, value in fields.items() if value}


def _try(objects: list[Obj], daemon: str, token: str, output: str) -> None:
    manifest = yaml.safe_dump_all(objects, sort_keys=False)
    if output == "json":
        show({"apiVersion": "v1", "kind": "List", "items": objects}, output, lambda *_: [])
    else:
        click.echo(manifest, nl=False)
    planned = ask(daemon, token, "/plan", {"namespace": objects[0]["metadata"]["namespace"]}, manifest)
    for line in job_lines(planned, output == "wide"):
        click.echo(printable(line), err=True)
    if not all(each["starts"] for each in planned):
        raise SystemExit(1)


def _create(cluster: Cluster, objects: list[Obj]) -> Obj:
    """Create the Job, then its Service, which it owns. If that fails the Job is deleted, as its pods could not meet."""
    job, *services = objects
    name, namespace = job["metadata"]["name"], job["metadata"]["namespace"]
    jobs = f"/apis/batch/v1/namespaces/{namespace}/jobs"
    made: Obj = cluster.request("POST", jobs, job)
    for service in services:
        owner = {"apiVersion": "batch/v1", "kind": "Job", "name": name, "uid": made["metadata"]["uid"]}
        service["metadata"]["ownerReferences"] = [owner]
        try:
            cluster.request("POST", f"/api/v1/namespaces/{namespace}/services", service)
        except ApiError as error:
            cluster.request("DELETE", f"{jobs}/{name}", {"propagationPolicy": "Background"})
            raise click.ClickException(printable(f"the job is withdrawn: its Service is refused: {error}")) from None
    return made


def _check_queue(cluster: Cluster, queue: str) -> Iterator[str]:
    """Yield a warning if the queue is closed. Raises `click.ClickException` if it does not exist."""
    if not queue:
        return
    with _if_permitted():
        found = cluster.find(KINDS[Queue].path(name=queue))
        if found is None:
            raise click.ClickException(f"queue {queue} does not exist; `vcsched queues` lists those that do")
        if (state := (found.get("status") or {}).get("state")) in ("Closed", "Closing"):
            yield f"queue {queue} is {state}; the job waits until `vcsched queue open {queue}`"


def _check_rack(cluster: Cluster, label: str) -> Iterator[str]:
    """Yield a warning if no node has the label. That is no error, since an autoscaler may add such nodes."""
    if not label:
        return
    with _if_permitted():
        if not cluster.request("GET", KINDS[Node].path(), query={"labelSelector": label, "limit": "1"}).get("items"):
            yield f"no node has the label {label}; the job waits until one does"


@contextmanager
def _if_permitted() -> Iterator[None]:
    """Skip a check that the user has no right to make."""
    try:
        yield
    except ApiError as error:
        if error.status != 403:
            raise
