"""Computes what pods count against ResourceQuotas, and which quotas' scopes select a pod, as the API server does."""

from collections.abc import Iterable, Iterator, Mapping
from fractions import Fraction
from typing import TYPE_CHECKING, NamedTuple

from vcsched.kube.keys import CPU, EPHEMERAL_STORAGE, HUGEPAGES_PREFIX, MEMORY, PODS
from vcsched.model.amounts import resources
from vcsched.model.amounts.quantity import QuantityError, exact
from vcsched.model.amounts.requests import is_restartable

if TYPE_CHECKING:
    from vcsched.kube.objects import PodSpec, Quantity, ResourceQuota

Amounts = dict[str, Fraction]
NONE = Fraction(0)
POD_OBJECTS = "count/pods"
KEEPS_PLACE_S = 600.0
"""The seconds that a job must wait for a ResourceQuota, or for its user's cap, before these are reserved for the job.

Younger jobs can then no longer take everything that becomes free.
"""
_REQUESTS, _LIMITS = "requests.", "limits."
_NATIVE = (CPU, MEMORY, EPHEMERAL_STORAGE)


class Traits(NamedTuple):
    """The properties of a pod by which ResourceQuota scopes select it. None means unknown, and matches no scope."""

    priority_class: str | None = None
    is_best_effort: bool | None = None
    is_terminating: bool | None = None
    crosses_namespaces: bool | None = None


def read(quantities: Mapping[str, Quantity]) -> Amounts:
    """Parse a resource list into exact amounts, sorted by name. Invalid quantities are left out."""
    amounts: Amounts = {}
    for name in sorted(quantities):
        try:
            amounts[name] = exact(quantities[name])
        except QuantityError:
            continue
    return amounts


def charged_as(name: str) -> str:
    """Return the key of `pod_usage` that the ResourceQuota entry `name` limits; "" if the entry does not apply to pods.

    For example, `cpu` gives `requests.cpu`. An entry for an extended resource must already have the prefix `requests.`.
    """
    if name in _NATIVE or name.startswith(HUGEPAGES_PREFIX):
        return _REQUESTS + name
    if name in (PODS, POD_OBJECTS) or name.removeprefix(_LIMITS) in _NATIVE:
        return name
    resource = name.removeprefix(_REQUESTS)
    is_of_pods = resource in _NATIVE or resource.startswith(HUGEPAGES_PREFIX) or "/" in resource
    return name if is_of_pods and resource != name else ""


def minimum_usage(listed: Mapping[str, Quantity], pods: int) -> Amounts:
    """Return what a gang is charged against quotas, with the same keys as `pod_usage`.

    `listed` is the gang's `minResources`, and `pods` its number of pods.
    """
    usage = {PODS: Fraction(pods), POD_OBJECTS: Fraction(pods)}
    for name, amount in read(listed).items():
        key = charged_as(name) or _REQUESTS + name
        usage[key] = max(amount, usage.get(key, NONE))
    return usage


def pod_usage(spec: PodSpec) -> Amounts:
    """Return what a pod counts against ResourceQuotas until it ends, under keys such as `pods` and `requests.cpu`."""
    usage = {PODS: Fraction(1), POD_OBJECTS: Fraction(1)}
    usage |= {_REQUESTS + name: amount for name, amount in _total(spec, "requests").items()}
    usage |= {_LIMITS + name: amount for name, amount in _total(spec, "limits").items() if name in _NATIVE}
    return usage


def add(total: Amounts, more: Amounts, times: int = 1) -> Amounts:
    """Add `more`, multiplied by `times`, to `total` in place. Return `total`."""
    for name, amount in more.items():
        total[name] = total.get(name, NONE) + times * amount
    return total


def _total(spec: PodSpec, side: str) -> Amounts:
    """Return the `requests` or `limits` of a pod: the most that its containers need at a time, plus its overhead."""
    sidecars: Amounts = {}
    peaks: list[Amounts] = []
    for container in spec.init_containers:
        peaks.append(add(read(getattr(container.resources, side)), sidecars))
        if is_restartable(container):
            sidecars = peaks[-1]
    total = dict(sidecars)
    for container in spec.containers:
        add(total, read(getattr(container.resources, side)))
    for peak in peaks:
        total |= {name: amount for name, amount in peak.items() if amount > total.get(name, NONE)}
    if spec.resources is not None:
        total |= read(getattr(spec.resources, side))
    return add(total, {name: n for name, n in read(spec.overhead).items() if side == "requests" or name in total})


def traits_of(spec: PodSpec) -> Traits:
    """Return the properties of a pod by which ResourceQuota scopes select it."""
    listed = [container.resources for container in (*spec.init_containers, *spec.containers)]
    listed += [spec.resources] if spec.resources is not None else []
    asked = [read(side) for each in listed for side in (each.requests, each.limits)]
    is_best_effort = not any(amounts.get(CPU) or amounts.get(MEMORY) for amounts in asked)
    kinds = (spec.affinity.pod_affinity, spec.affinity.pod_anti_affinity) if spec.affinity is not None else ()
    terms = [t for kind in kinds if kind for t in (*kind.required, *[p.pod_affinity_term for p in kind.preferred])]
    crosses = any(term.namespaces or term.namespace_selector is not None for term in terms)
    return Traits(spec.priority_class_name, is_best_effort, spec.active_deadline_seconds is not None, crosses)


def applies(quota: ResourceQuota, traits: Traits) -> bool:
    """Return whether pods with these traits are known to match all scopes of a quota."""
    selector = quota.spec.scope_selector
    if not all(_matches(scope, "Exists", (), traits) for scope in quota.spec.scopes):
        return False
    return selector is None or all(
        _matches(each.scope_name, each.operator, each.values, traits) for each in selector.match_expressions
    )


def selects_by_class(quota: ResourceQuota) -> bool:
    """Return whether a quota has the scope PriorityClass."""
    selected = () if quota.spec.scope_selector is None else quota.spec.scope_selector.match_expressions
    return "PriorityClass" in (*quota.spec.scopes, *[each.scope_name for each in selected])


def of_template(quotas: Iterable[ResourceQuota], spec: PodSpec) -> dict[str, ResourceQuota]:
    """Return, by name, the quotas that are certain to apply to a future pod with this spec.

    If the spec names no priority class, the class counts as unknown, because admission may add a default one.
    """
    traits = traits_of(spec)._replace(priority_class=spec.priority_class_name or None)
    return {each.metadata.name: each for each in quotas if applies(each, traits)}


def shortfall(
    quotas: Mapping[str, ResourceQuota],
    specs: Iterable[PodSpec],
    times: int = 1,
    promised: Mapping[str, Amounts] | None = None,
) -> str:
    """Return a message if a quota has too little left to create `times` copies of the pods in `specs`; otherwise "".

    `promised` has further amounts that count as used, by quota name.
    """
    for name, entry, asked, hard in _charges(quotas, specs):
        if times * asked > hard:
            return _allows_only(name, quotas[name], entry)
        kept = promised.get(name, {}).get(charged_as(entry), NONE) if promised else NONE
        if (total := read(quotas[name].status.used).get(entry, NONE) + times * asked) + kept > hard:
            beside = "" if total > hard else "beside what is held for other jobs, "
            return f"{beside}ResourceQuota {name} has too little {entry} left"
    return ""


def shortfall_amounts(quotas: Mapping[str, ResourceQuota], spec: PodSpec) -> str:
    """Describe the first quota entry that has too little left for one pod, as in "21 of 28 used, 8 asked".

    Return "" if the pod fits all quotas.
    """
    for name, entry, asked, hard in _charges(quotas, [spec]):
        if (used := read(quotas[name].status.used).get(entry, NONE)) + asked > hard:
            return "{} of {} used, {} asked".format(*[human(entry, quantity_of(each)) for each in (used, hard, asked)])
    return ""


def too_small(quotas: Mapping[str, ResourceQuota], spec: PodSpec, count: int) -> str:
    """Return a message if some quota could not hold `count` copies of a pod even if nothing else used it;
    otherwise "".
    """
    for name, entry, asked, hard in _charges(quotas, [spec]):
        if count * asked > hard:
            return _allows_only(name, quotas[name], entry)
    return ""


def quantity_of(amount: Fraction) -> str:
    """Return an amount as a Kubernetes quantity."""
    return str(amount) if amount.denominator == 1 else f"{round(amount * 1000)}m"


def human(entry: str, quantity: Quantity) -> str:
    """Format the quantity of a ResourceQuota entry for people.

    The quantity is returned unchanged if the entry is not a resource of nodes, as with `count/pods`.
    """
    resource = entry.removeprefix(_REQUESTS).removeprefix(_LIMITS)
    amount = resources.amounts({resource: quantity}).get(resource)
    return str(quantity) if amount is None else resources.human(resource, amount)


def _charges(
    quotas: Mapping[str, ResourceQuota], specs: Iterable[PodSpec]
) -> Iterator[tuple[str, str, Fraction, Fraction]]:
    """Yield (quota name, entry, charged amount, limit) for each quota entry that the pods in `specs` count against."""
    pods = [(traits_of(spec), pod_usage(spec)) for spec in specs]
    for name, quota in quotas.items():
        usages = [usage for traits, usage in pods if applies(quota, traits)]
        for entry, hard in read(quota.status.hard).items():
            if asked := sum([usage.get(charged_as(entry), NONE) for usage in usages], NONE):
                yield name, entry, asked, hard


def _allows_only(name: str, quota: ResourceQuota, entry: str) -> str:
    return f"ResourceQuota {name} allows only {entry} {quota.status.hard[entry]} in all, too little"


def _matches(scope: str, operator: str, values: Iterable[str], traits: Traits) -> bool:
    if scope == "PriorityClass":
        name = traits.priority_class
        is_in = name is not None and name != "" and name in values
        answers = {"In": is_in, "NotIn": not is_in, "Exists": bool(name), "DoesNotExist": not name}
        return name is not None and answers.get(operator, False)
    return {
        "Terminating": traits.is_terminating is True,
        "NotTerminating": traits.is_terminating is False,
        "BestEffort": traits.is_best_effort is True,
        "NotBestEffort": traits.is_best_effort is False,
        "CrossNamespacePodAffinity": traits.crosses_namespaces is True,
    }.get(scope, False)
