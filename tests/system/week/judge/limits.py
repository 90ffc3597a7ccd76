"""Whether a bind or an eviction has broken a limit.

Create `Limits(cluster, findings)` before the cluster runs, and call its `check()` after every session. It adds to
two topics of the findings: "limits" counts the binds and evictions that broke each kind in `KINDS`, with examples,
and "checked" counts all `BINDS` and `EVICTIONS`. It sets no timer, so it changes no decision.
"""

from tests.system.week.judge import snapshot as limit
from tests.system.week.judge.manifests import condition_of, is_ready, is_terminating, node_of, owner_of
from tests.system.week.judge.snapshot import Snapshot
from tests.system.week.judge.workloads import Gang, jobs_of, minimum_of
from tests.system.week.objects import EVICTED_FOR, TOPOLOGY

BINDS, EVICTIONS = "binds", "evictions"
MINIMUM = "a gang's minimum"
DOMAIN = "a gang's rack or zone"
BUDGET = "a disruption budget"
KINDS = (
    *(limit.SIZE, limit.SELECTOR, limit.TAINT, limit.MAINTENANCE, limit.CAPABILITY, limit.GUARANTEE, limit.QUOTA),
    *(MINIMUM, DOMAIN, BUDGET),
)


class Limits:
    """Watches the pods in the API server, so it also sees writes that the scheduler does not report."""

    def __init__(self, cluster, findings):
        self._api, self._clock, self._findings = cluster.api, cluster.clock, findings
        self._bound, self._evicted = [], []
        self._before_eviction = {}  # pods by UID; the scheduler marks a victim as unready before it deletes it
        self._api.watch("v1", "Pod", self._pod_changed)

    def check(self):
        """Judge the binds and evictions since the last call."""
        if self._bound or self._evicted:
            snapshot = Snapshot(self._api, self._clock.now)
            self._check_binds(snapshot)
            self._check_evictions(snapshot)
            self._bound, self._evicted = [], []

    def _pod_changed(self, old, new):
        if old and new and node_of(new) and not node_of(old):
            self._bound.append(new)
        elif old and new and condition_of(new, EVICTED_FOR) and not condition_of(old, EVICTED_FOR):
            self._before_eviction[old["metadata"]["uid"]] = old
        elif old and (not new or is_terminating(new)) and old["metadata"]["uid"] in self._before_eviction:
            self._evicted.append(self._before_eviction.pop(old["metadata"]["uid"]))

    def _check_binds(self, snapshot):
        """Take the new pods off their nodes and add them again in turn, so that only those beyond a limit count."""
        bound = {pod["metadata"]["uid"] for pod in self._bound}
        pods = [pod for pod in snapshot.pods if pod["metadata"]["uid"] in bound and not is_terminating(pod)]
        for pod in pods:
            snapshot.add(snapshot.needs_of(pod), node_of(pod), -1)
        jobs = jobs_of(self._api)
        for pod in pods:
            needs, node = snapshot.needs_of(pod), node_of(pod)
            broken = [*snapshot.broken_on_node(needs, node), *snapshot.broken_for_team(needs, node)]
            self._add(snapshot, BINDS, pod, [*broken, *self._broken_for_gang(snapshot, pod, jobs)])
            snapshot.add(needs, node)

    def _broken_for_gang(self, snapshot, pod, jobs):
        owner = owner_of(pod).get("uid")
        ranks = [each for each in snapshot.pods if owner_of(each).get("uid") == owner and not is_terminating(each)]
        nodes = [snapshot.nodes[node] for node in map(node_of, ranks) if node in snapshot.nodes]
        if len(nodes) < minimum_of(jobs.get(owner)):
            yield MINIMUM
        label = snapshot.needs_of(pod).annotations.get(TOPOLOGY)
        if label and len({node["metadata"]["labels"].get(label) for node in nodes}) > 1:
            yield DOMAIN

    def _check_evictions(self, snapshot):
        """Count an eviction if it left fewer ready pods than a budget desires, after those that came before it."""
        budgets = self._api.list("policy/v1", "PodDisruptionBudget").values()
        for number, pod in enumerate(self._evicted, 1):
            ready = list(filter(is_ready, [*snapshot.pods, *self._evicted[number:]]))
            is_beyond = is_ready(pod) and any(
                sum(_covers(budget, each) for each in ready) < budget["status"]["desiredHealthy"]
                for budget in budgets
                if _covers(budget, pod)
            )
            self._add(snapshot, EVICTIONS, pod, [BUDGET] * is_beyond)

    def _add(self, snapshot, write, pod, broken):
        self._findings.add("checked", write)
        for kind in broken:
            gang = Gang(pod["metadata"]["name"], snapshot.needs_of(pod), 1)
            self._findings.add("limits", kind, 1, gang, f"on {node_of(pod)}")


def _covers(budget, pod):
    is_selected = budget["spec"]["selector"]["matchLabels"].items() <= pod["metadata"].get("labels", {}).items()
    return is_selected and budget["metadata"]["namespace"] == pod["metadata"]["namespace"]
