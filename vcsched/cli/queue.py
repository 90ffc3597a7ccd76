"""`vcsched queue`: create, change, open, close and delete queues."""

from __future__ import annotations

import re
import sys
import time
from collections import defaultdict
from collections.abc import Iterable, Iterator
from contextlib import suppress
from typing import Any

import click

from vcsched.cli.asking import OUTPUT, WrongUseError, ask, asks, show
from vcsched.cli.cluster import Cluster, connected
from vcsched.cli.durations import duration_s
from vcsched.cli.gpu_types import type_advice
from vcsched.cli.options import CLUSTER, checked_name, together
from vcsched.cli.targets import kind_of
from vcsched.cli.workloads import COMMAND, send_command
from vcsched.controllers import quota
from vcsched.controllers.admission.queues import Tree
from vcsched.kube.http.errors import ApiError
from vcsched.kube.keys import DEVICE_CLASS_PREFIX, PODS, PROTECTION_LIMIT
from vcsched.kube.objects import KINDS, Namespace, Queue
from vcsched.kube.printable import printable
from vcsched.kube.workloads.outline import Obj, at, items
from vcsched.model.amounts import resources
from vcsched.model.amounts.gpu_types import UNKNOWN, is_gpu, is_typed, split_name, typed_name
from vcsched.model.amounts.quantity import QuantityError, exact
from vcsched.model.gotext import parse_duration

QUEUE = KINDS[Queue]
WAIT_S = 15.0
_AMOUNTS = "RESOURCE=AMOUNT,..."
_NAMESPACE = re.compile(r"\*|[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?")
_ABOVE_CLUSTER = {
    "guarantee": "other queues can start no pod that needs it",
    "deserved": "the queue cannot get that much",
}


def _name(_: click.Context, __: click.Parameter, word: str) -> str:
    kind, _slash, name = word.rpartition("/")
    return checked_name(name if kind_of(kind) == "queue" else word, "queue name")


def _amounts(ctx: click.Context, _: click.Parameter, text: str) -> dict[str, str | None]:
    """For `set`, RESOURCE- is None, which removes it in a merge patch."""
    words = [each.strip() for each in text.split(",") if each]
    removed = [each for each in words if ctx.command.name == "set" and each.endswith("-") and "=" not in each]
    found = {name.strip(): amount for name, _, amount in (each.partition("=") for each in words if each not in removed)}
    for name in filter(is_typed, found):
        resource, _colon, gpu_type = name.partition(":")
        if not is_gpu(resource) or not re.fullmatch(r"[A-Za-z0-9_.-]+", gpu_type):
            raise click.BadParameter(f"{name!r} is not a GPU resource with one type, such as nvidia.com/gpu:Tesla-T4")
    try:
        if all(name and exact(amount) >= 0 for name, amount in found.items()):
            return {**found, **{each[:-1]: None for each in removed}}
    except QuantityError:
        pass
    raise click.BadParameter(f"{text!r} is not {_AMOUNTS}, such as cpu=64,memory=1Ti")


def _limit(ctx: click.Context, _: click.Parameter, text: str | None) -> Obj:
    """Return the metadata that sets a protection limit. For `set`, `none` removes it."""
    if text is None:
        return {}
    if text == "none":
        return {"annotations": {PROTECTION_LIMIT: None}} if ctx.command.name == "set" else {}
    if parse_duration(text) is None and (length_s := duration_s(text)) is not None:
        text = f"{length_s:.0f}s" if length_s % 3600 else f"{length_s // 3600:.0f}h"  # every release reads this
    if (seconds := parse_duration(text)) is None or seconds < 0:
        raise click.BadParameter(f"{text!r} is not a duration such as 30m or 24h, or none")
    return {"annotations": {PROTECTION_LIMIT: text}}


def _namespaces(_: click.Context, __: click.Parameter, text: str | None) -> list[str] | None:
    """Return the list of allowed namespaces, which is empty for `-`."""
    if text is None:
        return None
    names = [] if text == "-" else [each.strip() for each in text.split(",")]
    if not all(map(_NAMESPACE.fullmatch, names)):
        raise click.BadParameter(f"{text!r} is no list of namespaces, such as vision,speech; - allows all")
    return list(dict.fromkeys(names))


@click.group()
def queue() -> None:
    """Create, change, open, close and delete queues. `vcsched queues` lists them."""


_FIELDS = together(
    click.argument("name", callback=_name),
    click.option("--weight", type=click.IntRange(1, 65535), help="Weight, for the proportion plugin; at first 1."),
    click.option("--parent", default="", help="Parent queue."),
    click.option(
        "--capability", default="", callback=_amounts, metavar=_AMOUNTS, help="The most that the queue may use."
    ),
    click.option(
        "--deserved", default="", callback=_amounts, metavar=_AMOUNTS, help="Deserved amount, for the capacity plugin."
    ),
    click.option(
        "--guarantee",
        default="",
        callback=_amounts,
        metavar=_AMOUNTS,
        help="Amount that is kept free for the queue. Its deserved amount is raised to cover it.",
    ),
    click.option(
        "--reclaimable/--no-reclaimable", default=None, help="Whether other queues may reclaim what it borrowed."
    ),
    click.option(
        "--allowed-namespaces",
        callback=_namespaces,
        metavar="NAMESPACE,...|-",
        help="The only namespaces that may use the queue. It replaces the list, and - allows all.",
    ),
    click.option(
        "--protection-limit",
        "metadata",
        callback=_limit,
        metavar="DURATION|none",
        help="Longest minimum run time; other protections from reclaim then hold only within the queue's own share.",
    ),
    click.option("--dry-run", is_flag=True, help="Have the API server check it, and change nothing."),
    click.option(
        "--force", is_flag=True, help="Accept what has no effect yet, such as a resource that no node offers."
    ),
    asks,
)


@queue.command(epilog="Example: vcsched queue create research --weight 2 --capability nvidia.com/gpu=64")
@_FIELDS
def create(name: str, metadata: Obj, dry_run: bool, output: str, **fields: Any) -> None:
    """Create a queue. A setting that the scheduler would ignore is refused.

    A RESOURCE may have a GPU type that `vcsched nodes` shows, as in nvidia.com/gpu:Tesla-T4=8.
    """
    spec = {"weight": 1, "reclaimable": True} | _covering_guarantee(_spec(**fields), {})
    body = {"apiVersion": QUEUE.api_version, "kind": QUEUE.kind, "metadata": {"name": name} | metadata, "spec": spec}
    with connected() as cluster:
        made = cluster.request("POST", QUEUE.path(), body, {"dryRun": "All"} if dry_run else {})
        _warn(_above_capability(made, spec, fields["daemon"], fields["token"]))
        _warn([*_tree_flaws(cluster, made, spec), *_missing_namespaces(cluster, spec)])
    show(made, output, lambda *_: [f"queue/{name} created{' (dry run)' if dry_run else ''}"])


@queue.command("set", epilog="Example: vcsched queue set research --capability nvidia.com/gpu=96,cpu-")
@_FIELDS
def set_queue(name: str, metadata: Obj, dry_run: bool, output: str, **fields: Any) -> None:
    """Change a queue. Fields and resources that are not named stay; RESOURCE- removes one."""
    if not (spec := _spec(**fields)) and not metadata:
        raise click.UsageError("give what is to change, such as --weight 2")
    with connected() as cluster:
        deserved = at(_existing(cluster, name), "spec.deserved") or {}
        patch = {"metadata": metadata, "spec": _covering_guarantee(spec, deserved)}
        made = cluster.request("PATCH", QUEUE.path(name=name), patch, {"dryRun": "All"} if dry_run else {})
        _warn(_above_capability(made, spec, fields["daemon"], fields["token"]))
        _warn([*_tree_flaws(cluster, made, spec), *_missing_namespaces(cluster, spec)])
    show(made, output, lambda *_: [f"queue/{name} changed{' (dry run)' if dry_run else ''}"])


def _spec(force: bool, daemon: str, token: str, allowed_namespaces: list[str] | None, **fields: Any) -> Obj:
    """Return the given fields as a Queue's spec, after checking them."""
    spec = {field: value for field, value in fields.items() if value or value is False}
    if not force and (flaw := _without_effect(spec, daemon, token)):
        raise WrongUseError(printable(f"{flaw} (--force sets it anyway)"))
    _warn(_fractions(spec))
    if allowed_namespaces is not None:
        spec["allowedNamespaces"] = allowed_namespaces
    return spec | ({"guarantee": {"resource": spec["guarantee"]}} if "guarantee" in spec else {})


def _covering_guarantee(spec: Obj, deserved: Obj) -> Obj:
    """Return a spec that raises the present `deserved` to its guarantee, as admission requires, also Volcano's. Both
    plugins give a queue that much anyway. Amounts that the spec states stay."""
    raised = {
        name: amount
        for name, amount in (at(spec, "guarantee.resource") or {}).items()
        if amount is not None and (name not in deserved or exact(deserved[name]) < exact(amount))
    }
    return spec | {"deserved": raised | spec.get("deserved", {})} if raised else spec


def _without_effect(fields: Obj, daemon: str, token: str) -> str:
    """Return why the scheduler would ignore one of these fields, or "". Queues may be created before it runs."""
    amounts = {field: value for field, value in fields.items() if isinstance(value, dict)}
    settings = [(field, name) for field, value in amounts.items() for name in value if value[name] is not None]
    settings += [("weight", "")] if fields.get("weight", 1) != 1 else []
    try:
        answer = ask(daemon, token, "/queues", {}) if settings else {}
        groups = ask(daemon, token, "/nodes", {})["groups"] if any(is_typed(name) for _, name in settings) else []
        excesses = list(_above_cluster(fields, answer.get("offered", []), daemon, token))
    except click.ClickException as error:
        click.echo(f"Warning: the scheduler has not checked the queue: {error.message}", err=True)
        return ""
    for field, name in settings:
        if name and (flaw := _not_offered(name, answer.get("offered", [name]), groups)):
            return f"--{field}: {flaw}"
        is_required = field == "deserved" and "guarantee" in fields  # admission wants it to cover the guarantee
        if not is_required and (cause := answer.get("ignored", {}).get(field)):
            return f"--{field} would be ignored: {cause}"
    _warn(excesses)
    return ""


def _warn(warnings: Iterable[str]) -> None:
    for text in warnings:
        click.echo(printable(f"Warning: {text}"), err=True)


def _stated(fields: Obj, *wanted: str) -> list[tuple[str, str, str]]:
    """Return the field, the resource and the amount of everything that the `wanted` fields set."""
    return [(field, name, amount) for field in wanted for name, amount in fields.get(field, {}).items() if amount]


def _above_cluster(fields: Obj, offered: list[str], daemon: str, token: str) -> Iterator[str]:
    """Yield a warning for each share that all nodes together do not have. It is no error, since nodes may be added."""
    for field, name, amount in _stated(fields, *_ABOVE_CLUSTER):
        counted = name if name in offered else split_name(name)[0]  # the only type is not counted separately
        if counted not in offered:
            continue
        total = ask(daemon, token, "/queues", {"resource": counted})["total"]
        rounded = resources.human(name, resources.amounts({name: amount}).get(name, 0.0))  # as the total is
        if rounded != total and exact(amount) > exact(total):
            yield f"--{field} {name}={amount} is more than the cluster has ({total}); {_ABOVE_CLUSTER[field]}"


def _fractions(fields: Obj) -> Iterator[str]:
    """Yield a warning for each fractional amount of pods or of an extended resource, such as GPUs."""
    for field, name, amount in _stated(fields, "capability", "deserved", "guarantee"):
        if (name == PODS or "/" in name) and exact(amount) % 1:
            yield f"--{field} {name}={amount} is not a whole number, and Kubernetes counts this resource in whole units"


def _above_capability(made: Obj, changed: Obj, daemon: str, token: str) -> Iterator[str]:
    """Yield a warning for each share that the queue's own capability rules out, if amounts are among the `changed`
    fields. Admission is optional, and compares only equal names."""
    if not changed.keys() & {"capability", "deserved", "guarantee"}:
        return
    with suppress(QuantityError):  # the scheduler reports an amount that cannot be read
        limits = quota.amounts(at(made, "spec.capability"))
        for field, path in ("guarantee", "spec.guarantee.resource"), ("deserved", "spec.deserved"):
            shares = quota.amounts(at(made, path))
            for names, limited in _comparable(shares, limits, daemon, token):
                if sum(shares[name] for name in names) > sum(limits[name] for name in limited):
                    excess = f"{field} {_terms(shares, names)} is more than the capability {_terms(limits, limited)}"
                    yield f"{excess}; the queue cannot use that much"


def _comparable(
    shares: quota.Amounts, limits: quota.Amounts, daemon: str, token: str
) -> Iterator[tuple[list[str], list[str]]]:
    """Yield names of shares with the names of the capabilities that limit their sum."""
    for name, limit in limits.items():
        if limit or name not in (resources.CPU, resources.MEMORY):  # 0 of these is no limit
            if name in shares:
                yield [name], [name]
            if typed := _typed(name, shares):
                yield typed, [name]
    for name in shares:
        if _typed(name, limits) and (typed := _offered_types(name, daemon, token)) and limits.keys() >= set(typed):
            yield [name], typed


def _typed(resource: str, names: Iterable[str]) -> list[str]:
    return sorted(name for name in names if is_typed(name) and split_name(name)[0] == resource)


def _terms(amounts: quota.Amounts, names: list[str]) -> str:
    return " + ".join(f"{name}={quota.quantity(name, amounts[name])}" for name in names)


def _offered_types(resource: str, daemon: str, token: str) -> list[str]:
    """Return the names of a resource's GPU types that nodes have; none if the scheduler does not answer."""
    try:
        offered, groups = (
            ask(daemon, token, "/queues", {}).get("offered", []),
            ask(daemon, token, "/nodes", {})["groups"],
        )
    except click.ClickException:
        return []
    return [typed_name(resource, [each]) for each in sorted(_types(resource, offered, groups))]


def _types(resource: str, offered: list[str], groups: list[Obj]) -> set[str]:
    """Return the GPU types of a resource. The scheduler may count them only once there are several."""
    types = {each for other, named in map(split_name, offered) if other == resource for each in named}
    return types or {each for group in groups for each in group["gpuType"].split(",") if each}


def _tree_flaws(cluster: Cluster, made: Obj, changed: Obj) -> list[str]:
    """Return how a queue whose amounts or parent are among the `changed` fields conflicts with its relatives. The
    webhook refuses the same, but it is optional. The depth is left to the controllers, which have its limit."""
    queues: dict[str, Obj] = {}
    if changed.keys() & {"parent", "capability", "deserved", "guarantee"}:
        with suppress(ApiError):  # the queue is written, even if the caller may not list the others
            listed = items(cluster.request("GET", QUEUE.path()), "items")
            queues = {each["metadata"]["name"]: each for each in (*listed, made)}
    children: dict[str, list[Obj]] = defaultdict(list)
    for each in queues.values():
        children[at(each, "spec.parent")].append(each)
    return Tree(queues, lambda name: list(children[name])).flaws(made, sys.maxsize) if queues else []


def _missing_namespaces(cluster: Cluster, spec: Obj) -> Iterator[str]:
    """Yield a warning for each allowed namespace that does not exist. It is no error, since it may be created later."""
    for name in spec.get("allowedNamespaces", []):
        with suppress(ApiError):  # the caller may not be allowed to read namespaces
            if name != "*" and cluster.find(KINDS[Namespace].path(name=name)) is None:
                yield f"--allowed-namespaces: there is no namespace {name}; create it, or correct the list"


def _not_offered(name: str, offered: list[str], groups: list[Obj]) -> str:
    """Return that no node offers a resource or its type, or "". `groups` are those of `vcsched nodes`."""
    resource, wanted = split_name(name)
    # The scheduler may count a device class only once a pod claims it.
    if DEVICE_CLASS_PREFIX not in resource and resource not in offered:
        return f"no node offers {resource}; the resources are {', '.join(offered)}"
    types = _types(resource, offered, groups)
    if wanted and wanted[0] not in (*types, UNKNOWN):
        return f"no node offers {resource} of the type {wanted[0]}; {type_advice(wanted[0], types)}"
    return ""


@queue.command()
@click.argument("name", callback=_name)
@click.option("--force", is_flag=True, help="Do not check for jobs. Pending ones then wait for a queue of this name.")
@asks
def delete(name: str, force: bool, daemon: str, token: str, output: str) -> None:
    """Delete a queue that has no jobs and no queues below it."""
    if name in ("root", "default"):
        raise click.UsageError(f"the {name} queue cannot be deleted")
    with connected() as cluster:
        found = _existing(cluster, name)
        for each in items(cluster.request("GET", QUEUE.path()), "items"):
            if at(each, "spec.parent") == name != (child := each["metadata"]["name"]):
                raise click.ClickException(f"queue {name} is the parent of {child}; delete or move that first")
        if not force and ask(daemon, token, "/jobs", {"queue": name})["count"]:
            step = "close it and let them end, or give --force"
            raise click.ClickException(f"queue {name} has jobs, which `vcsched jobs -A -q {name}` lists; {step}")
        cluster.request("DELETE", QUEUE.path(name=name))
    show(found, output, lambda *_: [f"queue/{name} deleted"])


def _existing(cluster: Cluster, name: str) -> Any:
    if (found := cluster.find(QUEUE.path(name=name))) is None:
        raise click.ClickException(f"there is no queue {name}; `vcsched queues` lists those that exist")
    return found


@queue.command("open")
@click.argument("name", callback=_name)
@CLUSTER
@OUTPUT
def open_queue(name: str, output: str) -> None:
    """Open a queue, so that it starts jobs again."""
    _set_state(name, "OpenQueue", ("Open",), output)


@queue.command("close")
@click.argument("name", callback=_name)
@CLUSTER
@OUTPUT
def close_queue(name: str, output: str) -> None:
    """Close a queue, so that it starts no more jobs. Running jobs continue."""
    _set_state(name, "CloseQueue", ("Closed", "Closing"), output)


def _set_state(name: str, action: str, states: tuple[str, ...], output: str) -> None:
    """Ask the queue controller, which also changes the queues below. Where none runs, write the state."""
    path = QUEUE.path(name=name)
    with connected() as cluster:
        found = _existing(cluster, name)
        has_controller = at(cluster.find(QUEUE.path(name="root")), "status.state") is not None
        if name == "root" and action == "CloseQueue":
            raise click.UsageError("the root queue cannot be closed; close the queues below it")
        if not has_controller:
            found = cluster.request("PATCH", f"{path}/status", {"status": {"state": states[0]}})
        elif at(found, "status.state") not in states:
            command = send_command(cluster, action, QUEUE, found, {})["metadata"]
            until = time.monotonic() + WAIT_S
            while at(found := cluster.request("GET", path), "status.state") not in states:
                if time.monotonic() > until:
                    if cluster.find(sent := COMMAND.path(command["namespace"], command["name"])) is None:
                        raise click.ClickException(f"the queue controller refused; see `kubectl describe queue {name}`")
                    cluster.request("DELETE", sent)
                    raise click.ClickException(f"no queue controller answered in {WAIT_S:g} s; check that one runs")
                time.sleep(0.1)
    show(found, output, lambda *_: [f"queue/{name} is {found['status']['state']}"])
