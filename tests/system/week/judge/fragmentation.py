"""GPU-hours in which enough GPUs are free for a waiting job, but not on the same nodes.

Create `Fragmentation(cluster, findings)`, and call its `sample()` every `SAMPLE_S`, like the other samplers. It adds
GPU-hours to the topic "fragmentation" of the findings, under the kinds `NODES` and `DOMAINS`, with examples.
"""

from tests.system.week.judge.findings import SAMPLE_H
from tests.system.week.judge.manifests import annotations_of
from tests.system.week.judge.snapshot import Snapshot
from tests.system.week.judge.workloads import waiting_gangs
from tests.system.week.objects import GPU, PREEMPTABLE, PROTECTION_LIMIT, TOPOLOGY

NODES = "the free GPUs are spread over too many nodes"
DOMAINS = "the free nodes are in different racks or zones"


class Fragmentation:
    """Counts what the jobs that wait at two samples in a row could take together, within all their limits.

    Jobs that fit take their GPUs first, because those are idle for another reason. A job that lacks only CPUs or
    memory does not count, nor does one that is not preemptable under a protection limit, whose share may stop it.
    """

    def __init__(self, cluster, findings):
        self._api, self._clock, self._findings = cluster.api, cluster.clock, findings
        self._waited = set()

    def sample(self, _view=None):
        """Add the hours of one sample. Returns the waiting gangs that fit together, which add none."""
        snapshot = Snapshot(self._api, self._clock.now)
        gangs = [gang for gang in waiting_gangs(self._api, snapshot) if gang.gpus and not _is_limited(snapshot, gang)]
        fitting = [gang for gang in gangs if _start(snapshot, gang)]
        for gang in gangs:
            if gang.name in self._waited and gang not in fitting:
                self._judge(snapshot, gang)
        self._waited = {gang.name for gang in gangs}
        return fitting

    def _judge(self, snapshot, gang):
        gpus_only = gang._replace(needs=gang.needs._replace(amounts={GPU: gang.needs.gpus}))
        large = [node for node in snapshot.nodes if snapshot.size[node].get(GPU, 0) >= gang.needs.gpus]
        nodes = [node for node in large if not any(snapshot.broken_on_node(gang.needs._replace(amounts={}), node))]
        free = {node: int(snapshot.free[node][GPU]) for node in nodes if snapshot.free[node][GPU] > 0}
        if sum(free.values()) < gang.gpus or _fit(snapshot, gpus_only, _domains(snapshot, gang), has_limits=False):
            return
        kind = DOMAINS if _fit(snapshot, gpus_only, [nodes], has_limits=False) else NODES
        single_gpus = gang._replace(needs=gang.needs._replace(amounts={GPU: 1}), missing=int(gang.gpus))
        if taken := _fit(snapshot, single_gpus, [nodes]):
            for node in taken:
                snapshot.add(single_gpus.needs, node)
            self._findings.add("fragmentation", kind, gang.gpus * SAMPLE_H, gang, f"free GPUs {free}")


def _is_limited(snapshot, gang):
    is_protected = gang.needs.annotations.get(PREEMPTABLE) == "false"
    return is_protected and PROTECTION_LIMIT in annotations_of(snapshot.queues[gang.needs.queue])


def _start(snapshot, gang):
    """Add a gang to the snapshot if it fits, and return whether it did."""
    nodes = _fit(snapshot, gang, _domains(snapshot, gang))
    for node in nodes:
        snapshot.add(gang.needs, node)
    return bool(nodes)


def _domains(snapshot, gang):
    """Return the sets of nodes of which a gang must stay in one."""
    label, domains = gang.needs.annotations.get(TOPOLOGY), {}
    for name, node in snapshot.nodes.items():
        domains.setdefault(node["metadata"]["labels"].get(label), []).append(name)
    return [nodes for nodes in domains.values() if not label or set(nodes) >= set(gang.placed)]


def _fit(snapshot, gang, domains, has_limits=True):
    """Return a node for each missing pod of a gang, or []. The pods are equal, so filling nodes in turn is exact."""

    def takes_one_more(node):
        is_refused = any(snapshot.broken_on_node(gang.needs, node))
        return not is_refused and not (has_limits and any(snapshot.broken_for_team(gang.needs, node)))

    for nodes in domains:
        taken = []
        roomy = [node for node in nodes if snapshot.free[node][GPU] >= gang.needs.gpus]
        for node in sorted(roomy, key=lambda node: snapshot.free[node][GPU]):
            while len(taken) < gang.missing and takes_one_more(node):
                snapshot.add(gang.needs, node)
                taken.append(node)
        for node in taken:
            snapshot.add(gang.needs, node, -1)
        if len(taken) == gang.missing:
            return taken
    return []
