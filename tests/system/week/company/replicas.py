"""Whether a server's replica waits although it outranks the jobs of its queue that fill a node for it."""

from tests.system.week.judge.findings import SAMPLE_H
from tests.system.week.judge.manifests import annotations_of, is_terminating, node_of
from tests.system.week.judge.snapshot import Snapshot
from tests.system.week.objects import PREEMPTABLE

OUTRANKING = "of those, beside a job that it could preempt"


class Replicas:
    """Counts the hours of the replicas that could preempt at two samples in a row."""

    def __init__(self, cluster, findings):
        self._cluster, self._findings = cluster, findings
        self._waited = set()

    def sample(self):
        snapshot = Snapshot(self._cluster.api, self._cluster.clock.now)
        waiting = [pod for pod in snapshot.pods if not node_of(pod) and snapshot.needs_of(pod).is_server]
        found = {pod["metadata"]["name"] for pod in waiting if any(_could_preempt(snapshot, pod))}
        self._findings.add("replicas", OUTRANKING, SAMPLE_H * len(found & self._waited))
        self._waited = found


def _could_preempt(snapshot, pod):
    """Yield for each node with possible victims whether the pod would fit there without them, within all limits."""
    needs = snapshot.needs_of(pod)
    lower = [
        (node_of(other), snapshot.needs_of(other))
        for other in snapshot.pods
        if node_of(other) and not is_terminating(other) and other["spec"]["priority"] < pod["spec"]["priority"]
        if snapshot.needs_of(other).queue == needs.queue and annotations_of(other).get(PREEMPTABLE) != "false"
    ]
    for node in sorted({node for node, _ in lower}):
        victims = [victim for place, victim in lower if place == node]
        for victim in victims:
            snapshot.add(victim, node, -1)
        fits = not any(snapshot.broken_on_node(needs, node)) and not any(snapshot.broken_for_team(needs, node))
        for victim in victims:
            snapshot.add(victim, node)
        yield fits
