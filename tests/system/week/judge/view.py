"""A snapshot of the nodes, pods and queues, with a brute-force fit."""

import math
from collections import Counter, defaultdict
from typing import NamedTuple

from tests.system.week.objects import CORDONED, GPU, MODEL, UNREACHABLE


class Amounts(NamedTuple):
    gpus: int
    cpu: int
    memory_gi: int


def amounts(resources):
    return Amounts(int(resources.get(GPU, 0)), int(resources["cpu"]), int(resources["memory"].removesuffix("Gi")))


def _request(pod):
    return amounts(pod["spec"]["containers"][0]["resources"]["requests"])


def _added(free, placements, sign):
    free = dict(free)
    for node, pod in placements:
        free[node] = Amounts(*(has + sign * asks for has, asks in zip(free[node], _request(pod), strict=True)))
    return free


def released(free, pods):
    """Return the free resources by node once these bound pods have ended."""
    return _added(free, ((pod.node, pod.obj) for pod in pods), 1)


def occupied(free, pods):
    """Return the free resources by node less the requests of these bound pods."""
    return _added(free, ((pod.node, pod.obj) for pod in pods), -1)


def without_nominated(free, pods):
    """Return the free resources by node less the requests of those pending pods that are nominated to one."""
    return _added(free, ((node, pod.obj) for pod in pods if (node := pod.obj["status"].get("nominatedNodeName"))), -1)


class View:
    """`size`, `empty` and `free` give each node's allocatable resources, less its DaemonSet pod, and less all pods."""

    def __init__(self, cluster):
        self.now, self.nodes, self.queues = cluster.clock.now, cluster.nodes.list(), cluster.queues()
        self.jobs = list(cluster.jobs.values())
        self.waiting = [job for job in self.jobs if job.is_waiting]
        self.bound = [pod for job in self.jobs for pod in job.pods if pod.node]
        self.size = {name: amounts(node["status"]["allocatable"]) for name, node in self.nodes.items()}
        self.empty = _added(self.size, ((pod["spec"]["nodeName"], pod) for pod in cluster.nodes.daemon_pods), -1)
        self.free = occupied(self.empty, self.bound)
        self.taints = {name: {each["key"] for each in node["spec"]["taints"]} for name, node in self.nodes.items()}
        self.in_service = [name for name in self.nodes if not self.taints[name] & {CORDONED, UNREACHABLE}]
        self.gpus = sum(self.size[name].gpus for name in self.in_service)
        self.held = gpus_by_team(pod for pod in self.bound if not pod.is_terminating)

    def capability(self, team):
        return float(self.queues[team]["spec"].get("capability", {}).get(GPU, math.inf))

    def share(self, team):
        """Return the GPUs that a team owns by weight when all teams are busy."""
        weights = {name: queue["spec"]["weight"] for name, queue in self.queues.items()}
        return min(self.capability(team), self.gpus * weights[team] / sum(weights.values()))

    def exceeds_protected_share(self, job):
        """Return whether a job is not preemptable, and its team's share does not cover it beside others like it."""
        if not job.is_protected:
            return False
        by_type = self._nodes_by_type(job)
        covered = {node for nodes in by_type if self._share_covers(job, nodes, job.pending_gpus) for node in nodes}
        if not covered or not self._share_covers(job, set().union(*by_type), job.pending_gpus):
            return True
        return bool(self.fit(job, self.free)) and not self.fit(job, {node: self.free[node] for node in covered})

    def barred_nodes(self, job):
        """Return the nodes of the types of which a protected job's share does not cover even one pod."""
        by_type = self._nodes_by_type(job) if job.is_protected else []
        return {node for nodes in by_type if not self._share_covers(job, nodes, job.gpus) for node in nodes}

    def _nodes_by_type(self, job):
        by_type = defaultdict(set)
        for node in self.in_service:
            if self.size[node].gpus and self.allows(job, node):
                by_type[self.nodes[node]["metadata"]["labels"][MODEL]].add(node)
        return list(by_type.values())

    def _share_covers(self, job, nodes, gpus):
        part = sum(self.size[node].gpus for node in nodes) / self.gpus
        held = gpus_by_team(pod for pod in self.bound if pod.job.is_protected and pod.node in nodes)
        return held[job.team] + gpus <= part * self.share(job.team)

    def overfilled(self):
        """Return the nodes whose pods request more than their capacity. A running pod may keep an unhealthy GPU."""
        return [
            name
            for name, free in self.free.items()
            if min(free.cpu, free.memory_gi) < 0
            or self.size[name].gpus - free.gpus > amounts(self.nodes[name]["status"]["capacity"]).gpus
        ]

    def selects(self, job, node):
        return job.pods[0].obj["spec"]["nodeSelector"].items() <= self.nodes[node]["metadata"]["labels"].items()

    def allows(self, job, node):
        tolerated = {each["key"] for each in job.pods[0].obj["spec"]["tolerations"]}
        return self.taints[node] <= tolerated and self.selects(job, node)

    def usable_gpus(self, job):
        """Return the free GPUs on the nodes that allow a job."""
        return sum(max(0, free.gpus) for node, free in self.free.items() if self.allows(job, node))

    def fit(self, job, free, any_rack=False):
        """Return `free` less the job's pending pods, or None if they do not fit.

        The pods are equal, so counting their slots in each rack is exact. The fullest nodes are taken first.
        """

        def rack_of(node):
            return self.nodes[node]["metadata"]["labels"][job.topology] if job.topology and not any_rack else ""

        pods, slots = [pod.obj for pod in job.pending], defaultdict(list)
        request, racks = _request(pods[0]), {rack_of(pod.node) for pod in job.placed}
        for node in sorted(free, key=free.get):
            count = min(has // asks for has, asks in zip(free[node], request, strict=True) if asks)
            if count > 0 and self.allows(job, node) and racks <= {rack_of(node)}:
                slots[rack_of(node)] += [node] * count
        nodes = next((nodes for nodes in slots.values() if len(nodes) >= len(pods)), None)
        return nodes and _added(free, zip(nodes, pods, strict=False), -1)

    def mistake(self, job):
        """Return the mistake in a job's manifest that keeps it off every node, or ""."""
        if not any(self.selects(job, node) for node in self.nodes):
            return "selector"
        return "taint" if job.gpus and not job.tolerates else ""

    def causes(self, job):
        """Return why a job waits. A mistake in its manifest is the only cause, because no waiting removes it."""
        if mistake := self.mistake(job):
            return [mistake]
        is_limited = job.gpus and self.held[job.team] + job.pending_gpus > self.capability(job.team)
        found = ["capability"] if is_limited else []
        found += ["protection"] if self.exceeds_protected_share(job) else []
        if not self.fit(job, occupied(self.empty, job.placed)):
            return ["too few nodes in service", *found]
        if not self.fit(job, self.free):
            found.append("rack" if self.fit(job, self.free, any_rack=True) else "resources")
        return found or ["fits"]


def gpus_by_team(pods):
    gpus = Counter()
    for pod in pods:
        gpus[pod.job.team] += pod.job.gpus
    return gpus
