"""`vcsched queue`: create, change, open, close and delete queues."""

import re
from typing import Any

import click

from vcsched.cli.common.command import Group
from vcsched.cli.common.options import CLUSTER, OUTPUT, asks, together
from vcsched.cli.common.output import show
from vcsched.cli.queue import checks, settings, stranding
from vcsched.client.access.asking import ask
from vcsched.client.access.cluster import Cluster, connected
from vcsched.client.errors import InvalidError
from vcsched.client.names import checked_name
from vcsched.client.polling import poll
from vcsched.client.workloads.finding import COMMAND, send_command
from vcsched.client.workloads.targets import kind_of
from vcsched.conf.duration import duration_s
from vcsched.kube.keys import MAX_GPUS_PER_USER, MAX_JOBS_PER_USER, PROTECTION_LIMIT
from vcsched.kube.merge_patch import merge_patch
from vcsched.kube.objects import KINDS, Queue
from vcsched.kube.printable import printable
from vcsched.kube.workloads.outline import Obj, at, items
from vcsched.model.amounts.gpu_types import is_gpu, is_typed
from vcsched.model.amounts.quantity import QuantityError, exact
from vcsched.model.gotext import parse_duration

QUEUE = KINDS[Queue]
WAIT_S = 15.0
_AMOUNTS = "RESOURCE=AMOUNT,..."
_NAMESPACE = re.compile(r"\*|[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?")


def _name(_: click.Context, __: click.Parameter, word: str) -> str:
    kind, _slash, name = word.rpartition("/")
    return checked_name(name if kind_of(kind) == "queue" else word, "queue name")


def _amounts(ctx: click.Context, _: click.Parameter, text: str) -> dict[str, str | None]:
    """Parse an option value such as `cpu=64,memory=1Ti`.

    For `queue set`, an entry `RESOURCE-` gets the value None, which removes that resource in a merge patch.
    """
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
    """Parse `--protection-limit` into the Queue metadata that sets it. For `queue set`, `none` removes the limit."""
    if text is None:
        return {}
    if text == "none":
        return {"annotations": {PROTECTION_LIMIT: None}} if ctx.command.name == "set" else {}
    if parse_duration(text) is None and (length_s := duration_s(text)) is not None:
        text = f"{length_s:.0f}s" if length_s % 3600 else f"{length_s // 3600:.0f}h"  # the annotation has no days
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


@click.group(cls=Group)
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
    settings.OPTIONS,
    click.option("--dry-run", is_flag=True, help="Have the API server check it, and change nothing."),
    click.option(
        "--force", is_flag=True, help="Accept a resource that no node offers yet, or that jobs can no longer start."
    ),
    asks,
)


@queue.command(epilog="Example: vcsched queue create research --weight 2 --capability nvidia.com/gpu=64")
@_FIELDS
def create(name: str, metadata: Obj, dry_run: bool, output: str, **fields: Any) -> None:
    """Create a queue. A setting that the scheduler would ignore is refused.

    A RESOURCE may have a GPU type that `vcsched nodes` shows, as in nvidia.com/gpu:Tesla-T4=8.
    """
    given = settings.take(fields)
    spec = {"weight": 1, "reclaimable": True} | _covering_guarantee(_spec(given, **fields), {})
    metadata = settings.with_settings(metadata, given)
    body = {"apiVersion": QUEUE.api_version, "kind": QUEUE.kind, "metadata": {"name": name} | metadata, "spec": spec}
    with connected() as cluster:
        made = cluster.request("POST", QUEUE.path(), body, {"dryRun": "All"} if dry_run else {})
        checks.warn(checks.above_capability(made, spec))
        checks.warn([*checks.tree_flaws(cluster, made, spec), *checks.missing_namespaces(cluster, spec)])
        checks.warn(settings.contradictions(cluster, made, given))
        checks.warn(settings.without_readings(given))
    show(made, output, lambda *_: [f"queue/{name} created{' (dry run)' if dry_run else ''}"])


@queue.command("set", epilog="Example: vcsched queue set research --capability nvidia.com/gpu=96,cpu-")
@_FIELDS
def set_queue(name: str, metadata: Obj, dry_run: bool, output: str, **fields: Any) -> None:
    """Change a queue. Fields and resources that are not named stay.

    RESOURCE- removes a resource from a list of amounts, and the value `none` removes a setting.
    """
    given = settings.take(fields)
    if not (spec := _spec(given, **fields)) and not metadata and not given:
        raise click.UsageError("give what is to change, such as --weight 2")
    with connected() as cluster:
        deserved = at(existing := _existing(cluster, name), "spec.deserved") or {}
        patch = {
            "metadata": settings.with_settings(metadata, given, existing),
            "spec": _covering_guarantee(spec, deserved),
        }
        changed, asking = merge_patch(existing, patch), ()
        if spec.keys() & {"allowedNamespaces", "parent"}:
            access = stranding.present_access(cluster)
            stranding.check(access, access.changed(changed, {}), *asking, force=fields["force"])
        if (spec | given).keys() & {"capability", "parent", MAX_GPUS_PER_USER, MAX_JOBS_PER_USER}:
            stranding.check_limits(changed, *asking, force=fields["force"])
        made = cluster.request("PATCH", QUEUE.path(name=name), patch, {"dryRun": "All"} if dry_run else {})
        checks.warn(checks.above_capability(made, spec))
        checks.warn([*checks.tree_flaws(cluster, made, spec), *checks.missing_namespaces(cluster, spec)])
        checks.warn(settings.contradictions(cluster, made, given))
        checks.warn(settings.without_readings(given))
    show(made, output, lambda *_: [f"queue/{name} changed{' (dry run)' if dry_run else ''}"])


def _spec(given: Obj, force: bool, allowed_namespaces: list[str] | None, **fields: Any) -> Obj:
    """Build a Queue's spec from the command's options, and check that the scheduler would not ignore any of them.

    `given` has the settings that are stored as annotations. They are checked too, but are not part of the result.
    """
    spec = {field: value for field, value in fields.items() if value or value is False}
    if not force and (flaw := checks.without_effect(spec | settings.named_gpus(given))):
        raise InvalidError(printable(f"{flaw} (--force sets it anyway)"))
    checks.warn(checks.fractions(spec))
    if allowed_namespaces is not None:
        spec["allowedNamespaces"] = allowed_namespaces
    return spec | ({"guarantee": {"resource": spec["guarantee"]}} if "guarantee" in spec else {})


def _covering_guarantee(spec: Obj, deserved: Obj) -> Obj:
    """Return a queue's `spec` with its deserved amounts raised to at least its guarantee.

    The webhooks of vcsched and Volcano require that. It does not change the queue's share, since the scheduler gives a
    queue its guarantee anyway. `deserved` has the existing Queue's amounts. A deserved amount that `spec` itself sets
    is not raised.
    """
    raised = {
        name: amount
        for name, amount in (at(spec, "guarantee.resource") or {}).items()
        if amount is not None and (name not in deserved or exact(deserved[name]) < exact(amount))
    }
    return spec | {"deserved": raised | spec.get("deserved", {})} if raised else spec


@queue.command()
@click.argument("name", callback=_name)
@click.option("--force", is_flag=True, help="Do not check for teams and jobs. Jobs then wait for a queue of this name.")
@asks
def delete(name: str, force: bool, output: str) -> None:
    """Delete a queue that has no jobs, no team and no queues below it."""
    if name in ("root", "default"):
        raise click.UsageError(f"the {name} queue cannot be deleted")
    with connected() as cluster:
        found = _existing(cluster, name)
        for each in items(cluster.request("GET", QUEUE.path()), "items"):
            if at(each, "spec.parent") == name != (child := each["metadata"]["name"]):
                raise click.ClickException(f"queue {name} is the parent of {child}; delete or move that first")
        team = next((each for each, own in stranding.present_access(cluster).teams.items() if own == name), None)
        if team and not force:
            raise click.ClickException(f"queue {name} is that of team {team}; run `vcsched team remove {team}` first")
        if not force and ask("/jobs", {"queue": name})["count"]:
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
    """Open or close a queue through a Command to the queue controller, which also changes child queues.

    If no controller runs, write the state directly.
    """
    path = QUEUE.path(name=name)

    def is_set(queue: Obj) -> bool:
        return at(queue, "status.state") in states

    with connected() as cluster:
        found = _existing(cluster, name)
        has_controller = at(cluster.find(QUEUE.path(name="root")), "status.state") is not None
        if name == "root" and action == "CloseQueue":
            raise click.UsageError("the root queue cannot be closed; close the queues below it")
        if not has_controller:
            found = cluster.request("PATCH", f"{path}/status", {"status": {"state": states[0]}})
        elif not is_set(found):
            command = send_command(cluster, action, QUEUE, found, {})["metadata"]
            found = poll(lambda: cluster.request("GET", path), WAIT_S, until=is_set)
            if not is_set(found):
                if cluster.find(sent := COMMAND.path(command["namespace"], command["name"])) is None:
                    raise click.ClickException(f"the queue controller refused; see `kubectl describe queue {name}`")
                cluster.request("DELETE", sent)
                raise click.ClickException(f"no queue controller answered in {WAIT_S:g} s; check that one runs")
    show(found, output, lambda *_: [f"queue/{name} is {found['status']['state']}"])
