"""Checks of the facts about queues: capabilities, shares, borrowers, and what protects running pods.

`facts.py` says what a check gets and returns.
"""

import math
import re

from tests.system.week.clock import DAY, HOUR
from tests.system.week.judge.manifests import node_of, quantities
from tests.system.week.judge.node_facts import resource_called, who
from tests.system.week.judge.phrases import (
    Plausible,
    has_name,
    is_minute_of,
    minute_in,
    name_for,
    number,
    numbers,
    says,
)
from tests.system.week.judge.situation import MIN_RUNTIME, duration_s, started
from tests.system.week.objects import GPU, PREEMPTABLE

_PROTECTION = f'{PREEMPTABLE}: "false"'
_PATIENCE_S = DAY
_NAMED_BORROWERS = 2

# -- capabilities


def _over_capability(now, job, facts):
    queue = facts["queue"].split()[0]
    limits, usage, stated, needs, missing, is_alone = now.capability(queue), [], [], [], [], False
    for resource in sorted(limits.keys() & set(job.charged), key=facts["limits"].find):
        limit, taken, asked = limits[resource], now.held(queue, resource), job.missing * job.asks(resource)
        if taken + asked > limit:
            usage += [resource, limit, *[taken] * (taken > 0)]
            stated += [resource, limit]
            needs += [asked]
            missing += [resource, taken + asked - limit]
            is_alone |= asked > limit
    return {
        "claim": bool(needs),
        "queue": queue in now.snapshot.path(job.queue) and has_name(facts["queue"], job.queue),
        "usage": says(facts["usage"], *usage),
        "limits": says(facts["limits"], *stated),
        "who": who(job),
        "needs": says(facts["needs"], *needs),
        "alone": " on its own" * is_alone,
        "missing": says(facts["missing"], *missing),
    }


def _type_capability(now, job, facts):
    queue, resource, needs = facts["queue"].split()[0], resource_called(facts["units"]), job.missing * job.needs.gpus
    limit, used = now.capability(queue)[resource], now.held(queue, resource)
    return {
        "claim": used + needs > limit,
        "queue": queue in now.snapshot.path(job.queue) and has_name(facts["queue"], job.queue),
        "limit": limit,
        "units": resource.partition(":")[2] in job.models,
        "used": used,
        "who": who(job),
        "needs": needs,
    }


def _type_guaranteed(now, job, facts):
    queue, resource = facts["queue"], resource_called(facts["units"])
    guarantee = quantities(now.queues[queue]["spec"]["guarantee"]["resource"])[resource]
    return {
        "claim": now.held(queue, resource) < guarantee,
        "queue": queue not in now.snapshot.path(job.queue),
        "guarantee": guarantee,
        "units": resource.partition(":")[2] in job.models,
        "used": now.held(queue, resource),
    }


def _no_new_nodes(now, job, facts):
    queue, resource = facts["queue"], facts["resource"]
    below = [other for other in now.jobs.values() if other.pending and queue in now.snapshot.path(other.queue)]
    wanted = now.held(queue, resource) + sum(len(other.pending) * other.asks(resource) for other in below)
    limit = now.capability(queue)[resource]
    return {"claim": wanted > limit, "queue": job in below, "resource": job.asks(resource) > 0, "limit": limit}


# -- shares


def _own_share_at_least(now, queue, resource):
    """Return a lower limit of what a queue owns when all are busy. It is 0 unless weights alone divide the cluster."""
    specs = {name: each["spec"] for name, each in now.queues.items() if name not in ("root", "default")}
    if any(spec.get("deserved") for spec in specs.values()):
        return 0
    plain, in_service = resource.partition(":")[0], now.snapshot.in_service
    by_weight = now.size(plain, in_service) * specs[queue]["weight"] / sum(spec["weight"] for spec in specs.values())
    part = now.size(resource, in_service) / now.size(plain, in_service)
    capability = now.capability(queue)
    return min(part * min(by_weight, capability.get(plain, math.inf)), capability.get(resource, math.inf))


def _share(now, queue, resource):
    """Return the current share that the scheduler states. Raises `ValueError` if no division could give it."""
    share = now.shares[queue][resource]
    least = min(now.held(queue, resource), _own_share_at_least(now, queue, resource)) if GPU in resource else 0
    if not least - 0.01 <= share <= now.size(resource):
        raise ValueError(f"queue {queue} cannot have a share of {share} {resource}")
    return share


def _beyond_shares(now, resource):
    """Return by how much queues exceed their shares of a resource."""
    queues = {job.queue for job in now.running}
    beyond = {queue: now.held(queue, resource) - _share(now, queue, resource) for queue in queues}
    return {queue: amount for queue, amount in beyond.items() if amount > 0.001}


def _shared(now, job):
    return [resource for resource in job.charged if resource != "pods" and resource in now.shares[job.queue]]


def _is_within_share(now, job, resource):
    return now.held(job.queue, resource) + job.missing * job.asks(resource) <= _share(now, job.queue, resource) + 0.001


def _borrowed(now, job, facts):
    text, named = facts["borrowers"], re.findall(r"queue ([\w.-]+)", facts["borrowers"])

    def is_right_for(resource):
        beyond = _beyond_shares(now, resource)
        largest = sorted(beyond.values(), reverse=True)[:_NAMED_BORROWERS]
        more = [len(beyond) - len(largest)] * (len(beyond) > len(largest))
        is_named = len(set(named)) == len(largest) > 0 and says(text, *(beyond.get(each, -1) for each in named), *more)
        return Plausible(is_named and says(text, *largest, *more))

    owed = [resource for resource in _shared(now, job) if _is_within_share(now, job, resource)]
    resource = resource_called(facts["units"])
    return {"claim": bool(owed), "queue": job.queue, "units": resource in owed, "borrowers": is_right_for(resource)}


def _would_borrow(now, job, facts):
    resource = resource_called(facts["units"])
    return {
        "claim": not _is_within_share(now, job, resource),
        "queue": job.queue,
        "units": resource in job.charged,
        "used": now.held(job.queue, resource),
        "total": now.held(job.queue, resource) + job.missing * job.asks(resource),
        "share": Plausible(says(facts["share"], _share(now, job.queue, resource))),
    }


def _reclaim_off(now, job, facts):
    return {"claim": not {"reclaim", "gangreclaim"} & set(now.actions)}


def _no_victims(now, job, facts):
    is_borrowed = any(_beyond_shares(now, resource) for resource in _shared(now, job))
    return {"claim": is_borrowed and not _reclaim_off(now, job, facts)["claim"]}


# -- protected jobs


def _protected_use(now, job, resource):
    return sum(other.uses(resource) for other in now.running if other.queue == job.queue and other.is_protected)


def _is_own_share(now, job, resource, amount):
    return _own_share_at_least(now, job.queue, resource) - 0.06 <= amount <= now.size(resource)


def _under_protection_limit(now, job):
    is_limited = job.is_protected and now.protection_limit_s(job.queue) < math.inf
    return {"claim": is_limited, "protection": _PROTECTION, "queue": job.queue}


def _over_protected_share(now, job, facts):
    resource, _, on_some_nodes = facts["resource"].partition(" ")
    used, needs, share = _protected_use(now, job, resource), job.missing * job.asks(resource), number(facts["share"])
    if on_some_nodes:
        return _under_protection_limit(now, job) | {"resource": needs > 0, "needs": needs}
    return _under_protection_limit(now, job) | {
        "resource": resource in job.charged,
        "share": Plausible(share < used + needs and _is_own_share(now, job, resource, share)),
        "used": used,
        "needs": needs,
    }


def _over_protected_types(now, job, facts):
    types = [f"{GPU}:{model}" for model in job.models]
    left = dict(zip(types, (amount for amount, _ in numbers(facts["left"])), strict=True))
    is_right = says(facts["left"], *types, *left.values()) and all(
        _is_own_share(now, job, each, amount + _protected_use(now, job, each)) for each, amount in left.items()
    )
    return _under_protection_limit(now, job) | {
        "resource": "each GPU type",
        "left": Plausible(is_right and sum(amount // job.needs.gpus for amount in left.values()) < job.missing),
        "pods": job.missing,
        "needs": job.needs.gpus,
    }


# -- what stops an eviction


def _budgets_of(now, job):
    labels = job.placed[0]["metadata"].get("labels", {}).items()
    budgets = now.api.list("policy/v1", "PodDisruptionBudget").values()
    own = [budget for budget in budgets if budget["metadata"]["namespace"] == job.namespace]
    return [budget for budget in own if budget["spec"]["selector"]["matchLabels"].items() <= labels]


def _is_protected_by(now, job, other, text):
    """Return whether a running job has the protection that a text names, or None for an unknown kind."""
    if has_name(text, _PROTECTION):
        return other.is_protected
    if has_name(text, "PodDisruptionBudget"):
        for budget in _budgets_of(now, other):
            name = [budget["metadata"]["name"]] * (other.namespace == job.namespace)
            left = budget["status"]["disruptionsAllowed"] * ("allows" in text)
            if says(text, *name, *[left] * (left > 0)):
                return True
        return False
    if has_name(text, "guarantee"):
        guarantee = quantities(now.queues[other.queue]["spec"].get("guarantee", {}).get("resource"))
        is_needed = any(now.held(other.queue, name) - other.uses(name) < guarantee[name] for name in guarantee)
        return is_needed and says(text, f"queue {other.queue}")
    return None


def _any_is_protected(now, job, others, text):
    results = {_is_protected_by(now, job, other, text) for other in others}
    return None if None in results else True in results


def _queue_protected(now, job, facts):
    others = [other for other in now.running if other.queue == facts["queue"] != job.queue]
    return {"queue": bool(others), "protection": _any_is_protected(now, job, others, facts["protection"])}


def _owner_protected(now, job, facts):
    in_the_way = [other for other in now.running if any(node_of(pod) in job.allowed for pod in other.placed)]
    others = [other for other in in_the_way if other.queue == facts["queue"] != job.queue]
    return {"queue": bool(others), "protection": _any_is_protected(now, job, others, facts["protection"])}


def _cannot_evict(now, job, facts):
    outranked = [other for other in now.running if other.queue != job.queue or other.priority < job.priority]
    others = [other for other in outranked if says(facts["victim"], name_for(job, other))]
    return {"victim": bool(others), "protection": _any_is_protected(now, job, others, facts["protection"])}


def _too_young(now, job, facts):
    minute = minute_in(facts["time"], now.now)
    ends = [
        started(pod) + min(duration_s(other.needs.annotations[MIN_RUNTIME]), now.protection_limit_s(other.queue))
        for other in now.running
        if MIN_RUNTIME in other.needs.annotations
        for pod in other.placed
    ]
    return {"time": any(end >= now.now and is_minute_of(minute, end) for end in ends)}


def _lost_work(now, job, text):
    """The victims are not named, so they lose at most what the pods of all other queues have done since their start."""
    resource = GPU if has_name(text, "GPU-hours") else "cpu"
    others = [other for other in now.running if other.queue != job.queue]
    most = sum(each.asks(resource) * max(0, now.now - started(pod)) for each in others for pod in each.placed) / HOUR
    return Plausible(most > 0 if text == "work" else 0 < number(text) <= most + 0.05)


def _within_a_day(now, text):
    return Plausible(now.now - 60 < minute_in(text, now.now) <= now.now + _PATIENCE_S)


def _patient(now, job, facts):
    return {"work": _lost_work(now, job, facts["work"]), "time": _within_a_day(now, facts["time"])}


def _crashed(now, job, facts):
    return {"claim": bool((job.owner or {}).get("status", {}).get("failed")), "time": _within_a_day(now, facts["time"])}


def _beyond_own_share(now, job, facts):
    return {"work": _lost_work(now, job, facts["work"]), "queue": job.queue}


CHECKS = {
    "OVER_CAPABILITY": _over_capability,
    "RAISE_CAPABILITY": _over_capability,
    "TYPE_CAPABILITY": _type_capability,
    "TYPE_GUARANTEED": _type_guaranteed,
    "NO_NEW_NODES": _no_new_nodes,
    "BORROWED": _borrowed,
    "WOULD_BORROW": _would_borrow,
    "RECLAIM_OFF": _reclaim_off,
    "NO_VICTIMS": _no_victims,
    "OVER_PROTECTED_SHARE": _over_protected_share,
    "OVER_PROTECTED_TYPES": _over_protected_types,
    "BORROWER_PROTECTED": _queue_protected,
    "OWNER_PROTECTED": _owner_protected,
    "PROTECTED": _cannot_evict,
    "TOO_YOUNG": _too_young,
    "PATIENT": _patient,
    "CRASHED": _crashed,
    "BEYOND_OWN_SHARE": _beyond_own_share,
}
