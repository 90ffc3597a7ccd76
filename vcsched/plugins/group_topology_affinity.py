"""group-topology-affinity: a PodGroup avoids the domains in which certain other PodGroups run (spec 12).

A term of `spec.topologyAffinity.podGroupAntiAffinity` selects PodGroups by their labels, and names a tier. It concerns
each domain of that tier in which a selected PodGroup has a pod. A required term forbids such a domain, and a preferred
term lowers the domain's score. A term restricts only the PodGroup that states it, and not the selected ones.
"""

from typing import TYPE_CHECKING, Any, override

import numpy as np

from vcsched.framework.plugin import Ledger, Op, Plugin
from vcsched.kube.keys import REASON_INVALID
from vcsched.kube.objects import HyperNode
from vcsched.model.rules.selectors import compile_label_selector, problem
from vcsched.model.waiting.notes import Invalid

if TYPE_CHECKING:
    from vcsched.columns.table import BoolArray, FloatArray
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.plugin import Ask, Nodes
    from vcsched.framework.session import Session
    from vcsched.kube.objects.scheduling import GroupAffinityTerm, GroupAntiAffinity
    from vcsched.model.job import Job
    from vcsched.model.subjob import SubJob

REASON = "node(s) in a domain of a PodGroup that this one must avoid"


def _terms(job: Job | None) -> GroupAntiAffinity | None:
    affinity = job.obj.spec.topology_affinity if job is not None and job.obj is not None else None
    return affinity.pod_group_anti_affinity if affinity is not None else None


class Rivals(Ledger):
    """Cache of the nodes that share a domain with a PodGroup that a job must avoid, for one session.

    The key is a job and one of its anti-affinity terms. An entry is dropped when a pod of a selected PodGroup is placed
    or evicted, and when such a step is undone.
    """

    def __init__(self, ssn: Session, labelled: dict[Job, None]) -> None:
        self._ssn, self._labelled = ssn, labelled
        self.version = 0
        self._near: dict[tuple[Job, int], BoolArray] = {}
        self._watchers: dict[Job, set[tuple[Job, int]]] = {}

    @override
    def apply(self, op: Op, again: Any = None) -> None:
        self.undo(op, None)

    @override
    def undo(self, op: Op, token: Any) -> None:
        for key in self._watchers.pop(op.task.job, ()):
            self._near.pop(key, None)
            self.version += 1

    def tier(self, term: GroupAffinityTerm) -> int | None:
        """Return the topology tier that an anti-affinity term names, or None if no domain has that tier."""
        tree = self._ssn.topology.tree
        tier = tree.tier_names.get(term.topology_tier_name) if term.topology_tier is None else term.topology_tier
        return tier if tier in tree.tiers[:-1] else None

    def near(self, job: Job, term: GroupAffinityTerm) -> BoolArray:
        """Return a mask of the nodes that a job's anti-affinity `term` tells it to avoid.

        These are the nodes in each domain of the term's tier in which a PodGroup that the term selects has a pod.
        """
        key = job, id(term)
        if key not in self._near:
            tree = self._ssn.topology.tree
            occupied, near = np.zeros(len(tree.leaf)), np.zeros(len(tree.leaf), dtype=np.bool_)
            for other in self._selected(job, term):
                self._watchers.setdefault(other, set()).add(key)
                occupied[[task.node.row for task in other.tasks.values() if task.node and not task.hidden]] = 1.0
            for index in ((tree.sums(occupied) > 0) & (tree.tier_of == self.tier(term))).nonzero()[0]:
                near[tree.domains[index].rows] = True
            self._near[key] = near
        return self._near[key]

    def _selected(self, job: Job, term: GroupAffinityTerm) -> list[Job]:
        rule, names = compile_label_selector(term.pod_group_selector), set(term.namespaces)
        if term.namespace_selector is not None:
            matches = compile_label_selector(term.namespace_selector).matches
            names |= {name for name, obj in self._ssn.cluster.namespaces.items() if matches(obj.metadata.labels)}
        elif not names:
            names = {job.namespace}
        return [
            other
            for other in (self._ssn.jobs.values() if rule.matches({}) else self._labelled)
            if other is not job and other.namespace in names and other.obj and rule.matches(other.obj.metadata.labels)
        ]


class GroupTopologyAffinity(Plugin):
    """Keeps a PodGroup out of the domains in which certain other PodGroups run.

    It tracks the PodGroups that have labels, and the pending ones that have anti-affinity terms. While no pending
    PodGroup has terms, it registers nothing.
    """

    name = "group-topology-affinity"
    kinds = (HyperNode,)

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self.weight = args.int("weight", 1, least=0, about="Factor of the score of preferred terms.")
        self._labelled: dict[Job, None] = {}
        self._asking: dict[Job, GroupAntiAffinity] = {}

    @override
    def open(self, ssn: Session) -> None:
        for job in (*ssn.cluster.departed.values(), *ssn.touched.values()):
            with ssn.isolate(job):
                self._labelled.pop(job, None)
                self._asking.pop(job, None)
                if job.attached and job.obj is not None and job.obj.metadata.labels:
                    self._labelled[job] = None
                if job.attached and job.pending and (terms := _terms(job)) is not None:
                    self._asking[job] = terms
        if not self._asking:
            return
        self._ssn, self._rivals = ssn, Rivals(ssn, self._labelled)
        ssn.ledgers.add(self, self._rivals)
        ssn.job_valid.add(self, self.flaw)
        if any(terms.required for terms in self._asking.values()):
            ssn.predicate.add(self, vector=self.filter, reads="job", version=self._version)
        if self.weight and any(terms.preferred for terms in self._asking.values()):
            ssn.node_order.add(self, vector=self.score, reads="candidates")
            ssn.hyper_node_order.add(self, self.of_domains)

    def flaw(self, job: Job) -> Invalid | None:
        """Return why a required anti-affinity term of a job is invalid, or None. A job with an invalid term waits."""
        terms = self._asking.get(job)
        for number, term in enumerate(terms.required if terms is not None else ()):
            field = f"spec.topologyAffinity.podGroupAntiAffinity.required[{number}]"
            if why := problem(term.pod_group_selector) or problem(term.namespace_selector):
                return Invalid(REASON_INVALID, f"{field}: {why}")
            if self._rivals.tier(term) is None:
                named = term.topology_tier_name if term.topology_tier is None else term.topology_tier
                return Invalid(REASON_INVALID, f'{field} names the tier "{named}", which no domain has')
        return None

    def _version(self, ask: Ask) -> object:
        return (ask.job, self._ssn.uid, self._rivals.version) if ask.job in self._asking else 0

    def filter(self, ask: Ask, nodes: Nodes, verdict: Any) -> None:
        """Filter out the nodes in the domains that a required anti-affinity term of the job forbids."""
        if ask.job is not None and ask.job in self._asking:
            for term in self._asking[ask.job].required:
                verdict.fail(self._rivals.near(ask.job, term)[nodes.rows], REASON)

    def score(self, ask: Ask, nodes: Nodes) -> Any:
        """Score each node by the negated sum of the weights of the preferred terms that it violates."""
        return -self._penalties(ask.job)[nodes.rows]

    def of_domains(self, sub: SubJob, names: list[str]) -> dict[str, float]:
        """Score each domain by the negated mean penalty of its nodes under the job's preferred terms."""
        tree = self._ssn.topology.tree
        means = tree.sums(self._penalties(sub.job)) / np.maximum(tree.sizes, 1)
        return {name: -float(means[tree.by_name[name].index]) for name in names}

    def _penalties(self, job: Job | None) -> FloatArray:
        penalties: FloatArray = np.zeros(self._ssn.node_table.n)
        if job is not None and job in self._asking:
            for term in self._asking[job].preferred:
                penalties += self.weight * min(max(term.weight, 1), 100) * self._rivals.near(job, term)
        return penalties
