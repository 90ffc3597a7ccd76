"""What the manifest of a pod asks for, and the rules of Kubernetes and of maintenance that keep a pod off a node."""

import math
import re
from datetime import datetime
from functools import cache
from typing import NamedTuple

from tests.system.week.clock import DAY, MINUTE
from tests.system.week.objects import ESTIMATE, GPU, MAINTENANCE

_FACTORS = {"": 1, "m": 0.001, "Ki": 2**10, "Mi": 2**20, "Gi": 2**30, "Ti": 2**40}


class Needs(NamedTuple):
    """A pod or a pod template. `queue` is "" for a pod of another scheduler."""

    namespace: str
    queue: str
    amounts: dict[str, float]
    spec: dict
    annotations: dict[str, str]
    is_server: bool = False

    @property
    def gpus(self):
        return self.amounts.get(GPU, 0)


@cache
def _quantity(text):
    number, suffix = re.fullmatch(r"([\d.]+)(\D*)", text).groups()
    return float(number) * _FACTORS[suffix]


def quantities(resources):
    """Return a resource list with numbers instead of texts such as "48Gi"."""
    return {name: _quantity(str(text)) for name, text in (resources or {}).items()}


def requests_of(spec):
    amounts = {"pods": 1}
    for container in spec["containers"]:
        for name, amount in quantities(container["resources"]["requests"]).items():
            amounts[name] = amounts.get(name, 0) + amount
    return amounts


def annotations_of(obj):
    return obj["metadata"].get("annotations") or {}


def owner_of(obj):
    return next(iter(obj["metadata"].get("ownerReferences") or ()), {})


def condition_of(obj, kind):
    return next((each for each in obj.get("status", {}).get("conditions") or () if each.get("type") == kind), {})


def node_of(pod):
    return pod["spec"].get("nodeName")


def has_ended(pod):
    return pod["status"]["phase"] in ("Succeeded", "Failed")


def is_terminating(pod):
    return "deletionTimestamp" in pod["metadata"]


def is_ready(pod):
    return condition_of(pod, "Ready").get("status") == "True" and not is_terminating(pod)


def selects(needs, node):
    """Return whether a node matches a pod's node selector and its required node affinity."""
    labels = node["metadata"]["labels"]
    affinity = needs.spec.get("affinity", {}).get("nodeAffinity", {})
    terms = affinity.get("requiredDuringSchedulingIgnoredDuringExecution", {}).get("nodeSelectorTerms", [{}])
    return needs.spec.get("nodeSelector", {}).items() <= labels.items() and any(
        all(_matches(rule, labels) for rule in term.get("matchExpressions", ())) for term in terms
    )


def _matches(rule, labels):
    is_listed = labels.get(rule["key"]) in rule["values"]
    return {"In": is_listed, "NotIn": not is_listed}[rule["operator"]]


def tolerates(needs, node):
    return all(
        any(_is_tolerated(taint, toleration) for toleration in needs.spec.get("tolerations", ()))
        for taint in node["spec"]["taints"]
        if taint["effect"] != "PreferNoSchedule"
    )


def _is_tolerated(taint, toleration):
    has_value = toleration.get("operator") == "Exists" or toleration.get("value") == taint.get("value")
    return has_value and all(toleration.get(field, taint[field]) == taint[field] for field in ("key", "effect"))


def avoids_maintenance(needs, node, now):
    """Return whether a node's maintenance is over, or a pod may start before it: a server until it begins, a job
    that is known to end a minute before, and any other until a day before."""
    if not (window := annotations_of(node).get(MAINTENANCE)):
        return True
    start, end = (datetime.fromisoformat(text).timestamp() if text else math.inf for text in window.partition("/")[::2])
    estimate_s = float(needs.annotations.get(ESTIMATE, "inf").removesuffix("s"))
    length_s = min(estimate_s, needs.spec.get("activeDeadlineSeconds", math.inf))
    needed_s = 0 if needs.is_server else DAY if length_s == math.inf else length_s + MINUTE
    return now >= end or now + needed_s <= start
