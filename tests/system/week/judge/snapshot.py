"""The nodes, pods, queues and quotas as API objects show them, and the limits that a further pod would break.

Unlike a `View`, a snapshot knows every kind of workload, trees of queues and GPU types. It assumes that a queue's
`parent` counts, as under `capacity` with a hierarchy, and that no node pool scales, which would lend guarantees.
"""

import math
from collections import Counter, defaultdict

from tests.system.week.judge import manifests
from tests.system.week.judge.manifests import Needs, annotations_of, has_ended, is_terminating, node_of, quantities
from tests.system.week.objects import CORDONED, GPU, MODEL, QUEUE_NAME, UNREACHABLE

SIZE = "a node's size"
SELECTOR = "a node selector or affinity"
TAINT = "a taint"
MAINTENANCE = "a maintenance window"
CAPABILITY = "a queue's capability"
GUARANTEE = "another queue's guarantee"
QUOTA = "a ResourceQuota"


class Snapshot:
    """`free` has what each node has left, and `held` what each queue holds with its descendants, also by GPU type.

    A terminating pod still occupies its node, but no longer counts for its queue. `add` changes only the snapshot.
    """

    def __init__(self, api, now):
        self.now, self.nodes = now, api.list("v1", "Node")
        self.queues = api.list("scheduling.volcano.sh/v1beta1", "Queue")
        self.pods = [pod for pod in api.list("v1", "Pod").values() if not has_ended(pod)]
        self.size = {name: quantities(node["status"]["allocatable"]) for name, node in self.nodes.items()}
        self.free = {name: Counter(size) for name, size in self.size.items()}
        self.held = defaultdict(Counter)
        self.in_service = [name for name, node in self.nodes.items() if _is_in_service(node)]
        self._namespaces, self._quotas = api.list("v1", "Namespace"), api.list("v1", "ResourceQuota").values()
        self._terminating = defaultdict(Counter)  # by node
        self._bound = defaultdict(Counter)  # by namespace
        self._read_queues()
        for pod in self.pods:
            if (node := node_of(pod)) in self.nodes:
                needs = self.needs_of(pod)
                self.add(needs._replace(queue="") if is_terminating(pod) else needs, node)
                if is_terminating(pod):
                    self._terminating[node].update(needs.amounts)

    def _read_queues(self):
        specs = {name: queue["spec"] for name, queue in self.queues.items() if name != "root"}
        self._parent = {name: spec.get("parent") or "root" for name, spec in specs.items()}
        self._children = defaultdict(list)
        for name, parent in self._parent.items():
            self._children[parent].append(name)
        self._capability = {name: quantities(spec.get("capability")) for name, spec in specs.items()}
        self._guarantee = {name: quantities(spec.get("guarantee", {}).get("resource")) for name, spec in specs.items()}
        self._guaranteed = {resource for amounts in self._guarantee.values() for resource in amounts}

    def needs_of(self, pod, namespace=""):
        """Return the needs of a pod, or of a pod template in a namespace."""
        namespace, annotations = namespace or pod["metadata"]["namespace"], annotations_of(pod)
        queue = (annotations_of(self._namespaces[namespace]) | annotations).get(QUEUE_NAME, "default")
        is_ours = pod["spec"].get("schedulerName") == "volcano"
        is_server = any(each["kind"] == "ReplicaSet" for each in pod.get("metadata", {}).get("ownerReferences", ()))
        amounts = manifests.requests_of(pod["spec"])
        return Needs(namespace, queue * is_ours, amounts, pod["spec"], annotations, is_server)

    def path(self, queue):
        """Return a queue and its ancestors, without the root."""
        return [queue, *self.path(self._parent[queue])] if queue in self._parent else []

    def add(self, needs, node, count=1):
        """Put pods on a node, or take them off it with a negative count."""
        for resource, amount in needs.amounts.items():
            self.free[node][resource] -= count * amount
            self._bound[needs.namespace][resource] += count * amount
        charged = self._with_type(needs.amounts, node)
        for queue in self.path(needs.queue):
            for resource, amount in charged.items():
                self.held[queue][resource] += count * amount

    def broken_on_node(self, needs, node):
        """Yield the limits of a node that one further pod would break."""
        if any(amount > self.free[node][resource] for resource, amount in needs.amounts.items() if amount):
            yield SIZE
        if not manifests.selects(needs, self.nodes[node]):
            yield SELECTOR
        if not manifests.tolerates(needs, self.nodes[node]):
            yield TAINT
        if not manifests.avoids_maintenance(needs, self.nodes[node], self.now):
            yield MAINTENANCE

    def broken_for_team(self, needs, node):
        """Yield the limits of queues and namespaces that one further pod on a node would break."""
        charged, path = self._with_type(needs.amounts, node), self.path(needs.queue)
        if any(amount > self._headroom(queue, resource) for queue in path for resource, amount in charged.items()):
            yield CAPABILITY
        elif any(self._takes_guarantee(path, name, charged[name]) for name in charged.keys() & self._guaranteed):
            yield GUARANTEE
        if self.exceeds_quota(needs.namespace, self._bound[needs.namespace], needs.amounts):
            yield QUOTA

    def exceeds_quota(self, namespace, used, more):
        """Return whether further amounts exceed a ResourceQuota of a namespace, beside those that are used."""
        return any(
            used[resource] + more[resource] > hard
            for quota in self._quotas
            if quota["metadata"]["namespace"] == namespace
            for name, hard in quantities(quota["spec"]["hard"]).items()
            if (resource := name.removeprefix("requests.")) in more
        )

    def _with_type(self, amounts, node):
        """Return amounts on a node, with their GPUs once more under the name of the node's type."""
        model = self.nodes[node]["metadata"]["labels"].get(MODEL)
        return {**amounts, f"{GPU}:{model}": amounts[GPU]} if model and amounts.get(GPU) else amounts

    def _headroom(self, queue, resource):
        return self._capability[queue].get(resource, math.inf) - self.held[queue][resource]

    def _takes_guarantee(self, path, resource, amount):
        """Return whether an amount leaves too little for the unused guarantees of other queues.

        They are kept free within the capability of each common ancestor, and on the nodes in service. If those
        nodes are smaller than all guarantees together, each guarantee shrinks by the same fraction.
        """
        size = sum(self._with_type(self.size[node], node).get(resource, 0) for node in self.in_service)
        promised = self._unused("root", resource, 1, defaultdict(Counter))
        part = min(1, size / promised) if promised else 1
        if self.held[path[0]][resource] + amount <= part * self._guarantee[path[0]].get(resource, 0):
            return False
        kept = 0
        for queue in path:
            if amount + kept > self._headroom(queue, resource):
                return True
            siblings = [each for each in self._children[self._parent[queue]] if each != queue]
            kept += sum(self._unused(each, resource, part, self.held) for each in siblings)
        soon = ((self.free[node] + self._terminating[node], node) for node in self.in_service)
        return kept > 0 and amount + kept > sum(self._with_type(*each).get(resource, 0) for each in soon)

    def _unused(self, queue, resource, part, held):
        """Return what is kept free for a queue: the rest of its guarantee, or of its descendants' if that is more."""
        own = part * self._guarantee.get(queue, {}).get(resource, 0) - held[queue][resource]
        return max(own, sum(self._unused(child, resource, part, held) for child in self._children[queue]))


def _is_in_service(node):
    return not any(taint["key"] in (CORDONED, UNREACHABLE) for taint in node["spec"]["taints"])
