"""`vcsched queue`: create, open and close queues."""

from __future__ import annotations

import time
from typing import Any

import click

from vcsched.cli.asking import OUTPUT, show
from vcsched.cli.cluster import connected
from vcsched.cli.options import CLUSTER, checked_name
from vcsched.cli.targets import kind_of
from vcsched.cli.workloads import COMMAND, send_command
from vcsched.kube.objects import KINDS, Queue
from vcsched.kube.workloads.outline import at
from vcsched.model.amounts.quantity import QuantityError, exact

QUEUE = KINDS[Queue]
WAIT_S = 15.0
_AMOUNTS = "RESOURCE=AMOUNT,..."


def _name(_: click.Context, __: click.Parameter, word: str) -> str:
    kind, _slash, name = word.rpartition("/")
    return checked_name(name if kind_of(kind) == "queue" else word, "queue name")


def _amounts(_: click.Context, __: click.Parameter, text: str) -> dict[str, str]:
    found = {name.strip(): amount for name, _, amount in (each.partition("=") for each in text.split(",") if each)}
    try:
        if all(name and exact(amount) >= 0 for name, amount in found.items()):
            return found
    except QuantityError:
        pass
    raise click.BadParameter(f"{text!r} is not {_AMOUNTS}, such as cpu=64,memory=1Ti")


@click.group()
def queue() -> None:
    """Create, open and close queues. `vcsched queues` lists them."""


@queue.command(epilog="Example: vcsched queue create research --weight 2 --capability nvidia.com/gpu=64")
@click.argument("name", callback=_name)
@click.option(
    "--weight",
    default=1,
    show_default=True,
    type=click.IntRange(1, 65535),
    help="Weight of the queue, for the proportion plugin.",
)
@click.option("--parent", default="", help="Parent queue.")
@click.option("--capability", default="", callback=_amounts, metavar=_AMOUNTS, help="The most that the queue may use.")
@click.option(
    "--deserved", default="", callback=_amounts, metavar=_AMOUNTS, help="Deserved amount, for the capacity plugin."
)
@click.option(
    "--guarantee", default="", callback=_amounts, metavar=_AMOUNTS, help="Amount that is kept free for the queue."
)
@click.option("--reclaimable/--no-reclaimable", default=True, help="Whether other queues may reclaim what it borrowed.")
@click.option("--dry-run", is_flag=True, help="Have the API server check it, and create nothing.")
@CLUSTER
@OUTPUT
def create(name: str, guarantee: dict[str, str], reclaimable: bool, dry_run: bool, output: str, **fields: Any) -> None:
    """Create a queue."""
    spec = {field: value for field, value in fields.items() if value} | {"reclaimable": reclaimable}
    spec |= {"guarantee": {"resource": guarantee}} if guarantee else {}
    body = {"apiVersion": QUEUE.api_version, "kind": QUEUE.kind, "metadata": {"name": name}, "spec": spec}
    with connected() as cluster:
        made = cluster.request("POST", QUEUE.path(), body, {"dryRun": "All"} if dry_run else {})
    show(made, output, lambda *_: [f"queue/{name} created{' (dry run)' if dry_run else ''}"])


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
        if (found := cluster.find(path)) is None:
            raise click.ClickException(f"there is no queue {name}; `vcsched queues` lists those that exist")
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
