"""The scheduling simulation of an autoscaler: requests, selectors, required node affinity and tolerations.

Of pod affinity, it has only required anti-affinity on the hostname. Like the real ones, it knows nothing of gangs,
queues or held resources.
"""

import re
from collections import Counter
from copy import copy
from functools import cache

from vcsched.simulator.storage.selectors import matches

SELECTOR, TAINT = "selector", "taint"
_REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
_UNITS = {"": 1, "m": 1e-3, "k": 1e3, "M": 1e6, "G": 1e9, "Ki": 2**10, "Mi": 2**20, "Gi": 2**30, "Ti": 2**40}


@cache
def _quantity(text):
    number, unit = re.fullmatch(r"([\d.]+)(\w*)", str(text)).groups()
    return float(number) * _UNITS[unit]


def requests(pod):
    total = Counter(pods=1)
    for container in pod["spec"]["containers"]:
        resources = container.get("resources", {})
        for name, text in (resources.get("limits", {}) | resources.get("requests", {})).items():
            total[name] += _quantity(text)
    return total


def controller_of(pod):
    return next(iter(pod["metadata"].get("ownerReferences", ())), {"apiVersion": "", "kind": ""})


def is_unschedulable(pod):
    conditions = {(each["type"], each["status"], each.get("reason")) for each in pod["status"].get("conditions", ())}
    return ("PodScheduled", "False", "Unschedulable") in conditions


class Bin:
    """A node, or the template of one that is to come, with its free resources."""

    def __init__(self, node, pods):
        self.name, self.labels = node["metadata"]["name"], node["metadata"]["labels"]
        self.size = {name: _quantity(text) for name, text in node["status"]["allocatable"].items()}
        self.free, self._pods = Counter(self.size), ()
        self._taints = [each for each in node["spec"]["taints"] if each["effect"] != "PreferNoSchedule"]
        for pod in pods:
            self.add(pod)

    def copy(self):
        other = copy(self)
        other.free = self.free.copy()
        return other

    def add(self, pod):
        self.free.subtract(requests(pod))
        self._pods += (pod,)

    def obstacle(self, pod):
        """Return `TAINT`, `SELECTOR` or the resource that keeps a pod off the node, and "" if it fits."""
        spec = pod["spec"]
        if not all(any(_tolerates(each, taint) for each in spec.get("tolerations", ())) for taint in self._taints):
            return TAINT
        affinity = spec.get("affinity", {}).get("nodeAffinity", {})
        terms = affinity.get(_REQUIRED, {}).get("nodeSelectorTerms", [{}])
        if not any(matches(term | {"matchLabels": spec.get("nodeSelector", {})}, self.labels) for term in terms):
            return SELECTOR
        if lacking := [name for name, amount in requests(pod).items() if amount > self.free[name]]:
            return lacking[0]
        return SELECTOR * any(_repels(pod, other) or _repels(other, pod) for other in self._pods)


def place(pod, bins):
    """Add a pod to the first bin that it fits, and return that bin or None."""
    if found := next((each for each in bins if not each.obstacle(pod)), None):
        found.add(pod)
    return found


def _repels(pod, other):
    meta = other["metadata"]
    return any(
        term["topologyKey"] == "kubernetes.io/hostname"
        and ("namespaceSelector" in term or meta["namespace"] in term.get("namespaces", [pod["metadata"]["namespace"]]))
        and matches(term.get("labelSelector"), meta.get("labels", {}))
        for term in pod["spec"].get("affinity", {}).get("podAntiAffinity", {}).get(_REQUIRED, ())
    )


def _tolerates(toleration, taint):
    has_value = toleration.get("operator") == "Exists" or toleration.get("value", "") == taint.get("value", "")
    return has_value and all(toleration.get(field, "") in ("", taint[field]) for field in ("key", "effect"))
