"""The jobs of a cluster as API objects show them, for the checks of facts and of the order of starts."""

import math
from collections import defaultdict
from datetime import datetime
from functools import cached_property

from tests.system.week.judge import manifests
from tests.system.week.judge.manifests import (
    Needs,
    annotations_of,
    has_ended,
    is_terminating,
    node_of,
    owner_of,
    quantities,
)
from tests.system.week.judge.snapshot import Snapshot
from tests.system.week.judge.workloads import jobs_of, minimum_of
from tests.system.week.objects import GPU, MODEL, PREEMPTABLE, PROTECTION_LIMIT, TOPOLOGY

MIN_RUNTIME = "vcsched.io/min-runtime"
_UNITS_S = {"s": 1, "m": 60, "h": 3600}


def unix_time(text):
    return datetime.fromisoformat(text).timestamp()


def duration_s(text):
    """Return the seconds of a duration with one unit, such as "1h"."""
    return float(text[:-1]) * _UNITS_S[text[-1]]


def started(pod):
    """Return when a bound pod has started, or infinity if its kubelet has not reported that."""
    return unix_time(pod["status"]["startTime"]) if "startTime" in pod["status"] else math.inf


def key_of(obj):
    """Return "namespace/name" of the controller of a pod or PodGroup, or else of the object itself."""
    meta = obj["metadata"]
    return f"{meta['namespace']}/{owner_of(obj).get('name', meta['name'])}"


class Situation:
    """One moment of a cluster. `jobs` has each workload, and each PodGroup or pod without one, by "namespace/name".

    `holds`, `shares` and `actions` are the scheduler's own statements, from `cluster.answers.Answers`. No API object
    shows them, so a check that relies on them can only call a fact plausible.
    """

    def __init__(self, api, now, answers):
        self.api, self.now, self.snapshot, self._answers = api, now, Snapshot(api, now), answers
        self.nodes, self.queues = self.snapshot.nodes, self.snapshot.queues
        owners = {_own_key(job): job for job in jobs_of(api).values()}
        groups = {key_of(group): group for group in api.list("scheduling.volcano.sh/v1beta1", "PodGroup").values()}
        pods = defaultdict(list, {key: [] for key in owners | groups})
        for pod in api.list("v1", "Pod").values():
            if pod["spec"].get("schedulerName") == "volcano":
                pods[key_of(pod)].append(pod)
        self.jobs = {key: Workload(self, key, own, owners.get(key), groups.get(key)) for key, own in pods.items()}

    @cached_property
    def holds(self):
        return self._answers.holds()

    @cached_property
    def shares(self):
        return self._answers.shares()

    @cached_property
    def actions(self):
        return self._answers.actions()

    @cached_property
    def running(self):
        return [job for job in self.jobs.values() if job.placed]

    def size(self, resource, nodes=None):
        """Return what some nodes, or all, have of a resource. Its name may end with types: ":a100|h100"."""
        plain = resource.partition(":")[0]
        return sum(self.snapshot.size[node].get(plain, 0) for node in self.offering(resource, nodes))

    def offering(self, resource, nodes=None):
        """Return those of some nodes, or of all, that have a resource."""
        plain, _, models = resource.partition(":")
        having = [node for node in (self.nodes if nodes is None else nodes) if self.snapshot.size[node].get(plain)]
        return [node for node in having if not models or self.label(node, MODEL) in models.split("|")]

    def free(self, resource, node):
        return max(0, self.snapshot.free[node][resource])

    def label(self, node, name):
        return self.nodes[node]["metadata"]["labels"].get(name)

    def held(self, queue, resource):
        plain, colon, models = resource.partition(":")
        return sum(self.snapshot.held[queue][f"{plain}{colon}{model}"] for model in models.split("|"))

    def capability(self, queue):
        return quantities(self.queues[queue]["spec"].get("capability"))

    def protection_limit_s(self, queue):
        limits = (annotations_of(self.queues[each]).get(PROTECTION_LIMIT) for each in self.snapshot.path(queue))
        return min(map(duration_s, filter(None, limits)), default=math.inf)


class Workload:
    """A job with equal pods. It has `pending`, `placed` and `leaving` ones; those that have ended are only counted.

    Its age counts from a time between `submitted` and `queued`, which is when it got its PodGroup or was resumed.
    """

    def __init__(self, situation, key, pods, owner, group):
        self._situation, self.key, self.owner, self.group = situation, key, owner, group
        self.namespace, _, self.name = key.partition("/")
        self._pods, alive = pods, [pod for pod in pods if not has_ended(pod)]
        self.pending = [pod for pod in alive if not node_of(pod) and not is_terminating(pod)]
        self.placed = [pod for pod in alive if node_of(pod) and not is_terminating(pod)]
        self.leaving = [pod for pod in alive if is_terminating(pod)]
        self.succeeded = sum(pod["status"]["phase"] == "Succeeded" for pod in pods)
        self.failed = len(pods) - len(alive) - self.succeeded

    @cached_property
    def needs(self):
        """Those of one pod. Of a PodGroup without pods or a known owner, only the queue is known."""
        if not (self._pods or self.owner):
            return Needs(self.namespace, self.group["spec"].get("queue", "default"), {"pods": 1}, {}, {})
        spec = self.owner and self.owner["spec"]
        pod = (self.pending or self._pods or [spec.get("tasks", [spec])[0]["template"]])[0]
        return self._situation.snapshot.needs_of(pod, self.namespace)

    @property
    def queue(self):
        return self.needs.queue

    @cached_property
    def priority(self):
        named = self._situation.api.list("scheduling.k8s.io/v1", "PriorityClass")
        return named.get(self.needs.spec.get("priorityClassName"), {"value": 0})["value"]

    @cached_property
    def minimum(self):
        return minimum_of(self.owner)

    @cached_property
    def submitted(self):
        return min(unix_time(obj["metadata"]["creationTimestamp"]) for obj in self._objects())

    @cached_property
    def queued(self):
        times = [obj["metadata"]["creationTimestamp"] for obj in self._objects()]
        resumed = (self.owner or {}).get("status", {}).get("startTime")
        return max(map(unix_time, filter(None, [*times, resumed])))

    def _objects(self):
        return [obj for obj in (self.owner, self.group) if obj] or self._pods

    @property
    def has_minimum(self):
        return len(self.placed) + self.succeeded >= self.minimum

    @property
    def lacks_pods(self):
        return len(self.pending) + len(self.placed) + self.succeeded < self.minimum

    @property
    def missing(self):
        """The number of pods that it needs to start, or else one more."""
        return max(1, self.minimum - len(self.placed) - self.succeeded)

    @property
    def is_admitted(self):
        """Whether its PodGroup does not say otherwise."""
        return not self.group or self.group.get("status", {}).get("phase", "Pending") != "Pending"

    @property
    def is_protected(self):
        return self.needs.annotations.get(PREEMPTABLE) == "false"

    def asks(self, resource):
        """Return what one pod requests of a resource, whose name may end with a GPU type."""
        return self.needs.amounts.get(resource.partition(":")[0], 0)

    def uses(self, resource):
        nodes = set(self._situation.offering(resource))
        return self.asks(resource) * sum(node_of(pod) in nodes for pod in self.placed)

    @cached_property
    def selected(self):
        return [name for name, node in self._situation.nodes.items() if manifests.selects(self.needs, node)]

    @cached_property
    def tolerated(self):
        """The selected nodes whose taints it tolerates."""
        return [name for name in self.selected if manifests.tolerates(self.needs, self._situation.nodes[name])]

    @cached_property
    def allowed(self):
        """The nodes that it can use: the tolerated ones, unless it would run into their maintenance."""
        nodes, now = self._situation.nodes, self._situation.now
        return [name for name in self.tolerated if manifests.avoids_maintenance(self.needs, nodes[name], now)]

    @cached_property
    def domains(self):
        """The allowed nodes by the value of the label in which its nodes must agree; one entry if there is none."""
        label, domains = self.needs.annotations.get(TOPOLOGY), defaultdict(list)
        for node in self.allowed:
            domains[self._situation.label(node, label)].append(node)
        return dict(domains)

    @cached_property
    def models(self):
        """The GPU types of the selected nodes that are large enough for one of its pods."""
        nodes = [node for node in self.selected if self.needs.gpus and self.slots([node], when_empty=True)]
        return sorted({self._situation.label(node, MODEL) for node in nodes})

    @cached_property
    def charged(self):
        """The resources that its queue is sure to be charged: those that it requests, and last its set of GPU types."""
        return [*self.needs.amounts, f"{GPU}:{'|'.join(self.models)}"] if self.models else list(self.needs.amounts)

    def slots(self, nodes, resources=None, when_empty=False):
        """Return how many of its pods fit some nodes, judged by some resources or by all that it requests."""
        snapshot = self._situation.snapshot
        left = snapshot.size if when_empty else snapshot.free
        asked = {name: self.asks(name) for name in resources or self.needs.amounts if self.asks(name)}
        return sum(int(min(max(0, left[node].get(name, 0)) // asked[name] for name in asked)) for node in nodes)

    def __str__(self):
        return f"{self.key} ({self.minimum} x {self.needs.gpus:g} GPUs, priority {self.priority})"


def _own_key(obj):
    return f"{obj['metadata']['namespace']}/{obj['metadata']['name']}"
