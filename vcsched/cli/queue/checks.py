"""Checks of what `queue create` and `queue set` write, against the cluster and the other queues."""

import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator
from contextlib import suppress

import click

from vcsched.client.access.asking import ask
from vcsched.client.access.cluster import Cluster
from vcsched.client.errors import Error
from vcsched.client.text.gpu_types import type_advice
from vcsched.controllers import quota
from vcsched.controllers.admission.queues import Tree
from vcsched.kube.http.errors import ApiError
from vcsched.kube.keys import DEVICE_CLASS_PREFIX, NVIDIA_GPU, PODS
from vcsched.kube.objects import KINDS, Namespace, Queue
from vcsched.kube.printable import printable
from vcsched.kube.workloads.outline import Obj, at, items
from vcsched.model.amounts import resources
from vcsched.model.amounts.gpu_types import UNKNOWN, is_typed, split_name, typed_name
from vcsched.model.amounts.quantity import QuantityError, exact
from vcsched.model.queue_amounts import ABOVE_CLUSTER, above_cluster


def without_effect(fields: Obj) -> str:
    """Return why the scheduler would ignore one of a queue's `fields`, such as an unknown resource, or "".

    If no scheduler answers, print a warning and return "", because queues may be created before a scheduler runs.
    """
    amounts = {field: value for field, value in fields.items() if isinstance(value, dict)}
    settings = [(field, name) for field, value in amounts.items() for name in value if value[name] is not None]
    settings += [("weight", "")] if fields.get("weight", 1) != 1 else []
    try:
        answer = ask("/queues", {}) if settings else {}
        nodes = ask("/nodes", {}) if any(is_typed(name) for _, name in settings) else {}
        warnings = [] if answer.get("autoscaled") else list(_above_cluster(fields, answer.get("offered", [])))
    except Error as error:
        click.echo(f"Warning: the scheduler has not checked the queue: {error.message}", err=True)
        return ""
    for field, name in settings:
        offered = answer.get("offered", [name])
        if answer.get("autoscaled") and NVIDIA_GPU not in offered:
            offered = [*offered, NVIDIA_GPU]
        if name and (flaw := _not_offered(name, offered, nodes)):
            if not answer.get("autoscaled"):
                return f"--{field}: {flaw}"
            warnings.append(f"--{field}: at present {flaw}")
        is_required = field == "deserved" and "guarantee" in fields  # admission wants it to cover the guarantee
        if not is_required and (cause := answer.get("ignored", {}).get(field)):
            return f"--{field} would be ignored: {cause}"
    warn(warnings)
    return ""


def warn(warnings: Iterable[str]) -> None:
    for text in warnings:
        click.echo(printable(f"Warning: {text}"), err=True)


def _stated(fields: Obj, *wanted: str) -> list[tuple[str, str, str]]:
    return [(field, name, amount) for field in wanted for name, amount in fields.get(field, {}).items() if amount]


def _above_cluster(fields: Obj, offered: list[str]) -> Iterator[str]:
    """Yield a warning for each guarantee or deserved amount in `fields` that exceeds the cluster's total."""
    for field, name, amount in _stated(fields, *ABOVE_CLUSTER):
        counted = name if name in offered else split_name(name)[0]  # the only type is not counted separately
        if counted not in offered:
            continue
        total = ask("/queues", {"resource": counted})["total"]
        if warning := above_cluster(field, name, amount, total):
            yield f"--{warning}"


def fractions(fields: Obj) -> Iterator[str]:
    """Yield a warning for each fractional amount of pods or of an extended resource, such as GPUs."""
    for field, name, amount in _stated(fields, "capability", "deserved", "guarantee"):
        if (name == PODS or "/" in name) and exact(amount) % 1:
            yield f"--{field} {name}={amount} is not a whole number, and Kubernetes counts this resource in whole units"


def above_capability(made: Obj, changed: Obj) -> Iterator[str]:
    """Yield a warning for each guarantee or deserved amount of a queue that exceeds the queue's own capability.

    `made` is the Queue as the API server has returned it, and `changed` the spec fields that the command has set. The
    check runs only if one of the three amounts was set.

    The admission webhook has a similar check, but it is optional, and does not compare an amount for one GPU type with
    the capability for all GPUs.
    """
    if not changed.keys() & {"capability", "deserved", "guarantee"}:
        return
    with suppress(QuantityError):  # the scheduler reports an amount that cannot be read
        limits = quota.amounts(at(made, "spec.capability"))
        for field, path in ("guarantee", "spec.guarantee.resource"), ("deserved", "spec.deserved"):
            shares = quota.amounts(at(made, path))
            for names, limited in _comparable(shares, limits):
                if sum(shares[name] for name in names) > sum(limits[name] for name in limited):
                    excess = f"{field} {_terms(shares, names)} is more than the capability {_terms(limits, limited)}"
                    yield f"{excess}; the queue cannot use that much"


def _comparable(shares: quota.Amounts, limits: quota.Amounts) -> Iterator[tuple[list[str], list[str]]]:
    """Yield which of a queue's guaranteed or deserved amounts (`shares`) to compare with which capabilities.

    Each item is a pair of lists: resource names in `shares`, and resource names in `limits`. The sum over the first
    list must not exceed the sum over the second. For example, the amounts of all GPU types are compared with the
    capability for `nvidia.com/gpu`.
    """
    for name, limit in limits.items():
        if limit or name not in (resources.CPU, resources.MEMORY):  # 0 of these is no limit
            if name in shares:
                yield [name], [name]
            if typed := _typed(name, shares):
                yield typed, [name]
    for name in shares:
        if _typed(name, limits) and (typed := _offered_types(name)) and limits.keys() >= set(typed):
            yield [name], typed


def _typed(resource: str, names: Iterable[str]) -> list[str]:
    return sorted(name for name in names if is_typed(name) and split_name(name)[0] == resource)


def _terms(amounts: quota.Amounts, names: list[str]) -> str:
    return " + ".join(f"{name}={quota.quantity(name, amounts[name])}" for name in names)


def _offered_types(resource: str) -> list[str]:
    """Return a name such as `nvidia.com/gpu:Tesla-T4` for each GPU type of `resource` in the cluster.

    The list is empty if the scheduler does not answer.
    """
    try:
        offered, groups = (
            ask("/queues", {}).get("offered", []),
            ask("/nodes", {})["groups"],
        )
    except Error:
        return []
    return [typed_name(resource, [each]) for each in sorted(_types(resource, offered, groups))]


def _types(resource: str, offered: list[str], groups: list[Obj]) -> set[str]:
    """Return the GPU types of a resource that the cluster has.

    They are taken from names such as `nvidia.com/gpu:Tesla-T4` in `offered`. A cluster with a single type may have no
    such names. The types then come from `groups`, the rows of the scheduler's answer to `/nodes`.
    """
    types = {each for other, named in map(split_name, offered) if other == resource for each in named}
    return types or {each for group in groups for each in group["gpuType"].split(",") if each}


def tree_flaws(cluster: Cluster, made: Obj, changed: Obj) -> list[str]:
    """Return the conflicts between a newly written Queue (`made`) and its relatives in the tree of queues.

    The check runs only if the spec fields in `changed` include the parent or an amount. It repeats the check of the
    admission webhook, which may not be installed. The depth of the tree is not checked, because only the controllers
    know the maximum.
    """
    queues: dict[str, Obj] = {}
    if changed.keys() & {"parent", "capability", "deserved", "guarantee"}:
        with suppress(ApiError):  # the queue is written, even if the caller may not list the others
            listed = items(cluster.request("GET", KINDS[Queue].path()), "items")
            queues = {each["metadata"]["name"]: each for each in (*listed, made)}
    children: dict[str, list[Obj]] = defaultdict(list)
    for each in queues.values():
        children[at(each, "spec.parent")].append(each)
    return Tree(queues, lambda name: list(children[name])).flaws(made, sys.maxsize) if queues else []


def missing_namespaces(cluster: Cluster, spec: Obj) -> Iterator[str]:
    """Yield a warning for each allowed namespace that does not exist. It is no error, since it may be created later."""
    for name in spec.get("allowedNamespaces", []):
        with suppress(ApiError):  # the caller may not be allowed to read namespaces
            if name != "*" and cluster.find(KINDS[Namespace].path(name=name)) is None:
                yield f"--allowed-namespaces: there is no namespace {name}; create it, or correct the list"


def _not_offered(name: str, offered: list[str], nodes: Obj) -> str:
    """Return an error if no node or node pool offers the resource or GPU type `name`, or else "".

    `nodes` is the scheduler's answer to `/nodes`.
    """
    resource, wanted = split_name(name)
    # The scheduler may count a device class only once a pod claims it.
    if DEVICE_CLASS_PREFIX not in resource and resource not in offered:
        return f"no node offers {resource}; the resources are {', '.join(offered)}"
    types = _types(resource, offered, nodes.get("groups", [])).union(nodes.get("poolTypes") or ())
    if wanted and wanted[0] not in (*types, UNKNOWN):
        return f"no node offers {resource} of the type {wanted[0]}; {type_advice(wanted[0], types)}"
    return ""
