"""The judge of a week with pools that scale. It asks what the cluster could hold, and not only what it holds now."""

import re
from types import SimpleNamespace

from tests.system.week.clock import HOUR, stamp
from tests.system.week.judge.findings import SAMPLE_H, SAMPLE_S, Episodes, Findings
from tests.system.week.judge.gangs import BrokenGangs, Releases
from tests.system.week.judge.idle import reserved_nodes
from tests.system.week.judge.view import Amounts, View

EVICTED = "jobs evicted by the scheduler"
NEEDLESS = "of those, while the pool could grow"
BESIDE_RESERVED = "of the latter, only with nodes reserved for others"
CONSOLIDATED = "ranks evicted by the autoscaler"
LEFTOVER = "leftover request pods"

_NAMES = {"selector": r"selector|affinity|no node matches", "taint": r"taint", "capability": r"capability"}
_GPUS_OF_A_NODE = 8


def grown_view(cluster):
    """Return the view in which all nodes have booted, and each pool that is in stock has reached its maximum."""
    cloud, nodes, daemon_pods = cluster.cloud, cluster.nodes.list(), list(cluster.nodes.daemon_pods)
    for pool in cloud.pools:
        (zone,), machines = pool.zones, cloud.machines_of(pool)
        names = [machine.name for machine in machines if machine.is_in_stock and not machine.ready_at]
        if zone not in cloud.sold_out:
            names += [f"{pool.name}-unbought-{number}" for number in range(len(machines), pool.maximum)]
        daemon_pods += [{"spec": daemon_pods[0]["spec"] | {"nodeName": name}} for name in names if name not in nodes]
        nodes |= {name: pool.template(zone, name) for name in names}
    grown = SimpleNamespace(list=lambda: nodes, daemon_pods=daemon_pods)
    return View(SimpleNamespace(clock=cluster.clock, queues=cluster.queues, jobs=cluster.jobs, nodes=grown))


class ScalingJudge:
    """Looks at each eviction, and at the cluster every five minutes. Each pool must have a single zone."""

    def __init__(self, cluster, seed=0):
        self.findings = findings = Findings()
        self._cluster, self._seed = cluster, seed
        self._broken, self._releases = BrokenGangs(cluster, findings), Releases(cluster, findings)
        self._waits = Episodes(findings.hours["could hold"])
        self._wrong_reasons, self._surplus, self._leftover = set(), set(), set()
        cluster.on_session = self._after_session

    def finish(self):
        """Add the figures that are counted at the end."""
        findings = self.findings
        for machine, start, end in self._cluster.cloud.empty_periods():
            findings.where, hours = f"seed {self._seed} at {stamp(start)}", (end - start) / HOUR
            findings.hours["empty"].append(hours)
            findings.add("empty", machine.pool.name, _GPUS_OF_A_NODE * hours, machine, "empty")
        findings.add("scaling", CONSOLIDATED, len(self._cluster.autoscaler.evicted))
        findings.add("scaling", LEFTOVER, len(self._leftover))

    def _after_session(self, evicted, nominated):
        now = self._cluster.clock.now
        self.findings.where = f"seed {self._seed} at {stamp(now)}"
        if victims := self._releases.judge(evicted):
            self._judge_evictions(victims, nominated)
        if now % SAMPLE_S == 0:
            self._sample(grown_view(self._cluster))

    def _judge_evictions(self, victims, nominated):
        view, preemptors = grown_view(self._cluster), dict.fromkeys(pod.job for pod in nominated if pod.job.pending)
        reserved = reserved_nodes(self._cluster, [job for job in view.waiting if job not in preemptors])
        free, unreserved = view.free, view.free | dict.fromkeys(reserved, Amounts(0, 0, 0))
        for job in preemptors:
            free, unreserved = (each and view.fit(job, each) for each in (free, unreserved))
        for victim in dict.fromkeys(pod.job for pod in victims):
            for kind in [EVICTED] + [NEEDLESS] * bool(free) + [BESIDE_RESERVED] * bool(free and not unreserved):
                self.findings.add("scaling", kind, 1, victim, f"for {', '.join(map(str, preemptors))}")

    def _sample(self, view):
        cluster, add = self._cluster, self.findings.add
        assert not view.overfilled(), f"{self.findings.where}: overfilled nodes: {view.overfilled()}"
        ready = sum(bool(machine.ready_at) for machine in cluster.cloud.machines.values())
        add("GPU-hours", "bought", ready * _GPUS_OF_A_NODE * SAMPLE_H)
        add("GPU-hours", "working", sum(job.gpus * job.size for job in view.jobs if job.is_running) * SAMPLE_H)
        causes = {job: view.causes(job) for job in view.waiting}
        for job in self._waits.sample([job for job in causes if job.gpus and causes[job] == ["fits"]]):
            add("could hold", "gangs" if job.size > 1 else "single pods", SAMPLE_H, job, cluster.why(job))
        self._broken.sample(view)
        self._sample_reasons(causes)
        self._sample_request_pods(view)

    def _sample_reasons(self, causes):
        """Count the faults that two samples in a row show. Advice about a booting node's taint counts at once."""
        earlier, self._wrong_reasons = self._wrong_reasons, set()
        for job in causes:
            why = self._cluster.explain(job).why
            stage, sentence = (why.stage, why.sentence) if why else ("", "")
            self.findings.add("explain", "samples")
            if re.search(r"not-ready|karpenter.sh/disrupted|ToBeDeleted", sentence) and "tolerat" in sentence:
                self.findings.add("explain faults", "blames the taint of a node that comes or goes", 1, job, sentence)
            elif fault := self._fault_of(causes[job], stage, sentence):
                self._wrong_reasons.add((job, fault))
                if (job, fault) in earlier:
                    self.findings.add("explain faults", fault, 1, job, sentence)

    def _fault_of(self, causes, stage, sentence):
        if stage == "waiting for nodes" and all(each.ready_at for each in self._cluster.cloud.machines.values()):
            return "waits for nodes, and none is ordered"
        if len(causes) == 1 and not re.search(_NAMES.get(causes[0], "."), sentence):
            return f"does not name the cause: {causes[0]}"
        if causes == ["fits"] and re.search(r"no node (offers|matches)|add nodes|never", sentence):
            return "calls a job impossible that the pool could hold"
        return ""

    def _sample_request_pods(self, view):
        """Request pods are left over if, at two samples in a row, there are more than ranks that need a node."""
        marked = {name for name, machine in self._cluster.cloud.machines.items() if machine.is_marked}
        lasting = set(view.in_service) - marked
        gangs = [job for job in view.jobs if not job.state and (job.size > 1 or not job.pending)]
        needed = sum(job.size - sum(pod.node in lasting for pod in job.placed) for job in gangs)
        newest_first = [pod["metadata"]["uid"] for pod in reversed(self._cluster.request_pods())]
        earlier, self._surplus = self._surplus, set(newest_first[needed:])
        self._leftover |= earlier & self._surplus
