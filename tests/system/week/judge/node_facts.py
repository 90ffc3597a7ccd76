"""Checks of the facts about nodes: which ones a job can use, and what they have in all and free.

`facts.py` says what a check gets and returns.
"""

import re

from tests.system.week.judge import manifests
from tests.system.week.judge.manifests import annotations_of, node_of
from tests.system.week.judge.phrases import has_name, name_for, says
from tests.system.week.objects import CORDONED, ESTIMATE, GPU, MAINTENANCE, TOPOLOGY, UNREACHABLE

_UNITS = {GPU: ("GPU", "GPUs"), "cpu": ("CPU", "CPUs"), "memory": ("memory", "memory")}
_OUTAGES = {CORDONED: "cordoned", UNREACHABLE: "not ready"}


def who(job):
    """Return the subject of a sentence about what a job needs."""
    return "one more pod" if job.has_minimum else "this gang" if job.minimum > 1 else "this pod"


def resource_called(units):
    """Return the resource for a plural such as "h100 GPUs"."""
    *models, word = units.replace(" or ", " ").split()
    plain = {plural: name for name, (_, plural) in _UNITS.items()}[word]
    return f"{plain}:{'|'.join(models)}" if models else plain


# -- free resources


def _supply(now, job, facts):
    """Return the facts that all shortages have, and the free amount."""
    resource = facts["resource"]
    nodes, total = now.offering(resource, job.allowed), now.size(resource, job.allowed)
    free, (unit, units) = sum(now.free(resource, node) for node in nodes), _UNITS[resource]
    is_everywhere = total == now.size(resource)
    return free, {
        "resource": job.asks(resource) > 0,
        "unit": unit,
        "units": units,
        "free": free,
        "total": total,
        "where": "" if is_everywhere else bool(facts["where"]) and says(facts["where"], *_unless_one(len(nodes))),
    }


def _unless_one(count):
    return [count] * (count != 1)


def _short_in_sum(now, job, facts):
    free, supply = _supply(now, job, facts)
    needs = job.missing * job.asks(facts["resource"])
    users = _users_are_right(now, job, facts["resource"], free, facts["users"]) if supply["where"] == "" else ""
    return supply | {"claim": needs > free, "users": users, "who": who(job), "needs": needs}


def _none_free(now, job, facts):
    found = _short_in_sum(now, job, facts)
    return found | {"claim": found["free"] == 0}


def _users_are_right(now, job, resource, free, text):
    total, uses = now.size(resource), {other: other.uses(resource) for other in now.running if other.asks(resource)}
    used = total - free
    if not uses:
        return says(text, used, total)
    return says(text, len(uses), used, total) or any(
        says(text, name_for(job, other), amount, *[used - amount] * (len(uses) > 1), total)
        for other, amount in uses.items()
        if amount == max(uses.values())
    )


def _on_single_nodes(now, job, facts):
    each = "each pod" if job.missing > 1 else who(job)
    return _supply(now, job, facts)[1] | {"each": each, "needs": job.asks(facts["resource"])}


def _scattered(now, job, facts):
    most = max(now.free(facts["resource"], node) for node in job.allowed)
    return _on_single_nodes(now, job, facts) | {"claim": most < job.asks(facts["resource"]), "most": most}


def _partly_scattered(now, job, facts):
    fitting = job.slots(job.allowed, [facts["resource"]])
    return _on_single_nodes(now, job, facts) | {"claim": fitting < job.missing, "fitting": fitting, "pods": job.missing}


def _not_together(now, job, facts):
    resource, others = facts["resource"], [resource_called(each) for each in facts["others"].split(" and ")]
    together = job.slots(job.allowed, [resource, *others])
    return _on_single_nodes(now, job, facts) | {
        "claim": together < job.missing,
        "others": resource not in others and job.slots(job.allowed, others) >= job.missing,
    }


# -- racks and zones


def _in_domain(job, facts, nodes):
    count, text = job.missing, facts["needs"]
    asked = [(job.asks(resource), resource) for resource in job.needs.amounts if resource != "pods"]
    phrases = [(count, "pods"), *((count, *each) for each in asked), *((*each, *_unless_one(count)) for each in asked)]
    return {
        "claim": job.slots(nodes) < count,
        "part": "",
        "needs": any(says(text, *data) for data in phrases),
        "verb": facts["verb"] in ("has", "fits"),
        "fitting": job.slots(nodes),
        "uncounted": None if facts["uncounted"] else "",
        "flaw": "",
    }


def _no_domain(now, job, facts):
    nodes, level = job.domains.get(facts["domain"], []), job.needs.annotations[TOPOLOGY].rpartition("/")[2]
    is_best = bool(nodes) and job.slots(nodes) == max(map(job.slots, job.domains.values()))
    return _in_domain(job, facts, nodes) | {"level": level, "domain": is_best}


def _own_domain(now, job, facts, is_too_small=False):
    (domain,) = {now.label(node_of(pod), job.needs.annotations[TOPOLOGY]) for pod in job.placed}
    nodes = job.domains.get(domain, [])
    found = _in_domain(job, facts, nodes) | {"domain": says(facts["domain"], domain)}
    capacity = job.slots(nodes, when_empty=True) - sum(node_of(pod) in nodes for pod in job.placed)
    return found | {"claim": found["claim"] and (capacity < job.missing) == is_too_small}


# -- nodes, even when they are empty


def _taints_against(now, job):
    """Return for each selected node that could hold a pod the keys of the taints that the job does not tolerate."""

    def is_tolerated(taint):
        return manifests.tolerates(job.needs, {"spec": {"taints": [taint]}})

    return {
        node: {taint["key"] for taint in now.nodes[node]["spec"]["taints"] if not is_tolerated(taint)}
        for node in job.selected
        if job.slots([node], when_empty=True)
    }


def _no_match(now, job, facts):
    labels = [f"{key}={value}" for key, value in job.needs.spec.get("nodeSelector", {}).items()]
    has_affinity = "nodeAffinity" in job.needs.spec.get("affinity", {})
    rule = facts["rule"]
    is_right = says(rule, *labels) and rule.count("=") == len(labels) and has_name(rule, "affinity") == has_affinity
    return {"claim": not job.selected, "rule": is_right}


def _tainted(now, job, facts):
    taints = _taints_against(now, job).values()
    return {"claim": all(taints), "taint": any(facts["taint"].partition("=")[0] in keys for keys in taints)}


def _out_of_service(now, job, facts):
    taints = _taints_against(now, job).values()
    return {"claim": all(taints) and any(keys & _OUTAGES.keys() for keys in taints)}


def _nodes_down(now, job, facts):
    down = sum(bool(keys) and keys <= _OUTAGES.keys() for keys in _taints_against(now, job).values())
    return {"nodes": down > 0 and says(facts["nodes"], down), "verb": "is" if down == 1 else "are"}


def _way_out(now, job, facts):
    taints, others = set().union(*_taints_against(now, job).values()), facts["others"]
    named = {key for key in taints if has_name(others, _OUTAGES.get(key, key))}
    advice = "return nodes to service, or add nodes" if named & _OUTAGES.keys() else "add nodes"
    return {"others": bool(named) if others else not taints & _OUTAGES.keys(), "advice": advice}


def _too_few_nodes(now, job, facts):
    pods = job.missing + sum(node_of(pod) in job.allowed for pod in job.placed)
    fitting = job.slots(job.allowed, when_empty=True)
    return _way_out(now, job, facts) | {"claim": fitting < pods, "fitting": fitting, "pods": pods}


def _cluster_too_small(now, job, facts):
    resource = facts["resource"]
    total, needs = now.size(resource, job.allowed), job.missing * job.asks(resource)
    return _way_out(now, job, facts) | {
        "claim": total < needs,
        "usable": " that it can use" * (total < now.size(resource)),
        "resource": needs > 0,
        "total": total,
        "who": who(job),
        "needs": needs,
    }


# -- maintenance


def _needs_closed_nodes(now, job, facts):
    pods = job.missing + len(job.placed) * (not job.has_minimum)
    return {"claim": job.slots(job.allowed, when_empty=True) < pods <= job.slots(job.tolerated, when_empty=True)}


def _maintenance(now, job, facts):
    closed = [node for node in job.tolerated if node not in job.allowed and job.slots([node], when_empty=True)]
    (node,) = [node for node in now.nodes if has_name(facts["nodes"], node)]
    start, _, end = annotations_of(now.nodes[node])[MAINTENANCE].partition("/")
    times = [start[:10], start[11:16], end[:10] * (end[:10] != start[:10]), end[11:16]]
    return {
        "nodes": node in closed and says(facts["nodes"], *[len(closed) - 1] * (len(closed) > 1)),
        "times": re.findall(r"\d[\d:-]*", facts["times"]) == list(filter(None, times)),
    }


def _states_run_time(job):
    return ESTIMATE in job.needs.annotations or "activeDeadlineSeconds" in job.needs.spec


CHECKS = {
    "NONE_FREE": _none_free,
    "TOO_FEW_FREE": _short_in_sum,
    "SCATTERED": _scattered,
    "PARTLY_SCATTERED": _partly_scattered,
    "NOT_TOGETHER": _not_together,
    "NO_DOMAIN": _no_domain,
    "OWN_DOMAIN_FULL": _own_domain,
    "OWN_DOMAIN_TOO_SMALL": lambda *case: _own_domain(*case, is_too_small=True),
    "NO_MATCH": _no_match,
    "TAINTED": _tainted,
    "OUT_OF_SERVICE": _out_of_service,
    "NODES_DOWN": _nodes_down,
    "TOO_FEW_NODES": _too_few_nodes,
    "CLUSTER_TOO_SMALL": _cluster_too_small,
    "NEEDS_CLOSED_NODES": _needs_closed_nodes,
    "MAINTENANCE_TOO_SOON": lambda now, job, facts: _maintenance(now, job, facts) | {"claim": _states_run_time(job)},
    "MAINTENANCE_NO_END": lambda now, job, facts: _maintenance(now, job, facts) | {"claim": not _states_run_time(job)},
}
