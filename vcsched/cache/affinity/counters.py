"""Pod counters: for each node, how many of its pods an affinity term or a spread constraint selects.

`sums.accounting` reports every task that is put on a node or taken off it. A pod that a session evicts counts as taken
off. Filters and scores read the counts as sums over topology domains.

Nothing is counted until a placed pod has an affinity term or a pending pod needs a count. At that point all placed pods
are indexed once. Each counter is filled from the index when the counter is first needed.

Counters follow allocations, evictions and their undoing at once. Volcano's counters are partly frozen at the start of
its cycle (spec 06 §2.12 rule 4, §11 no. 1, 2).
"""

import math
from itertools import count
from typing import TYPE_CHECKING
from weakref import WeakKeyDictionary

from vcsched.cache.affinity.label_index import PodIndex, SelectorIndex
from vcsched.cache.affinity.needs import PodNeeds
from vcsched.cache.affinity.partitions import Topology
from vcsched.cache.affinity.terms import NO_NEEDS, PlacedPod, PodCount, Relations, Term
from vcsched.cache.affinity.workloads import WorkloadSelectors
from vcsched.columns.counters import Clock
from vcsched.kube.keys import HOSTNAME
from vcsched.model.rules.pod_affinity import PodAffinityRule, PodTerm, pod_affinity_rule
from vcsched.model.rules.selectors import LabelRule, Selector

if TYPE_CHECKING:
    from vcsched.cache.sums.tables import Cluster
    from vcsched.model.form import Form
    from vcsched.model.task import Task

NOTHING: frozenset[int] = frozenset()
SWEEP_EVERY = 64  # sessions
MOST_PREFERRED = 32
"""The maximum number of a pod's preferred affinity terms that count.

A pod may have any number, and each term is compared with all other pods.
"""


class PodCounters:
    """Counts, per node, the pods that affinity terms and spread constraints select.

    To get the counters that matter for a pod, call `relations(match(task))`. `version` changes whenever the result of
    `match` may have changed for some pod. The cache reports changes of pods, nodes, namespaces and workloads through
    `placed`, `removed` and the like.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._clock = Clock()
        self.topology = Topology(cluster, self._clock)
        self.version = 0
        self.active = False  # something is counted
        self._workloads = WorkloadSelectors(cluster)
        self._pods: PodIndex[PlacedPod] = PodIndex()
        self._numbers = count()
        self._questions: dict[tuple[Selector, bool], PodCount] = {}
        self._asked: SelectorIndex[PodCount] = SelectorIndex()
        self._terms: dict[tuple[Selector, str, int], Term] = {}
        self._meant: SelectorIndex[Term] = SelectorIndex()
        self._term_of: dict[int, Term] = {}
        self._needs = PodNeeds(self._question, self.rule_of, self._workloads, self._numbers)
        self._relations: dict[frozenset[int], Relations] = {NOTHING: Relations((), NO_NEEDS)}
        self._rules: WeakKeyDictionary[Form, PodAffinityRule] = WeakKeyDictionary()
        self._most_preferred = float(MOST_PREFERRED)
        self._by_namespace_labels = False  # some rule found its namespaces by their labels
        self._scopes_are_old = False  # the namespaces that terms select by label may have changed
        self._round = 0

    # ------------------------------------------------------------------ called by accounting and handlers

    def placed(self, task: Task, row: int) -> None:
        """Start counting a task that was put on the node in `row`, or whose eviction from that node was undone."""
        if not self.active:
            if task.form.spec.affinity is None or not self._owned_terms(task.form):
                return
            self._activate()
        if task.uid not in self._pods.by_uid:
            self._place(task, row)

    def removed(self, task: Task, row: int) -> None:
        """Stop counting a task that was taken off the node in `row`, or that the current session has evicted."""
        if self.active:
            pod = self._pods.pop(task.uid)
            if pod is not None:
                pod.count(-1)

    def terminating(self, task: Task) -> None:
        """Recount a pod that got or lost its deletion timestamp, since topology spread ignores terminating pods."""
        self._place_again(task.uid)

    def nodes_changed(self) -> None:
        """Invalidate the topology domains after a node was added or deleted, or its labels or taints changed.

        The tasks of a deleted node must have been removed first.
        """
        self.topology.nodes_changed()

    def rows_renumbered(self) -> None:
        """Index all pods again after the nodes got new row numbers."""
        self.topology.nodes_changed()
        for uid in list(self._pods.by_uid):
            pod = self._pods.pop(uid)
            if pod is not None:
                pod.count(-1)
        if self.active:
            self._activate()

    def namespace_changed(self, name: str) -> None:
        """Invalidate the terms that select namespaces by label, after a namespace was added, deleted or relabelled."""
        if self._by_namespace_labels:
            self._by_namespace_labels = False
            self._read_rules_again()

    def workload_changed(self, namespace: str) -> None:
        """Note that a Service or workload controller in a namespace was added or deleted, or changed its selector."""
        self._workloads.changed(namespace)
        if self._needs.spreads_by_default:
            self.version += 1

    def use_default_spread(self) -> None:
        """Start counting pods for the default topology spread, which applies to pods without spread constraints."""
        if not self._needs.spreads_by_default:
            self._needs.spreads_by_default = True
            self.version += 1

    def count_all_preferred(self, wanted: bool) -> None:
        """Set whether all preferred affinity terms of a pod count, or only the `MOST_PREFERRED` heaviest ones."""
        most = math.inf if wanted else MOST_PREFERRED
        if most != self._most_preferred:
            self._most_preferred = most
            self._read_rules_again()

    def _read_rules_again(self) -> None:
        self._rules.clear()
        self._needs.invalidate_terms()
        self._scopes_are_old = True
        self.version += 1

    # ------------------------------------------------------------------ read by the framework and plugins

    def match(self, task: Task) -> frozenset[int]:
        """Return a set of ids for the affinity terms and spread constraints that concern a pod.

        It is called the pod's *match*. One id stands for all of the pod's own terms and constraints (`Needs`). Each
        further id stands for a term of other pods that selects this pod (`Term`). Pods with equal matches get equal
        results from affinity and spread rules.
        """
        if self._scopes_are_old:
            self._find_scopes()
        numbers: list[int] = []
        needs = self._needs.of(task)
        if needs is not None:
            numbers.append(needs)
            if task.form.spec.affinity is not None:
                # registered before the first pod of a gang is placed, so that the shape of the others does not change
                for said in self._owned_terms(task.form):
                    self._term(said)
        if self._terms:
            numbers += [t.number for t in self._meant.find(task.namespace, task.pod.metadata.labels)]
        return frozenset(numbers) if numbers else NOTHING

    def relations(self, match: frozenset[int]) -> Relations:
        """Return the pod counters that decide about a pod's inter-pod affinity and topology spread.

        `match` is the result of the method `match` for that pod.
        """
        found = self._relations.get(match)
        if found is None:
            terms = [self._term_of[number] for number in sorted(match) if number in self._term_of]
            needs = next((each for number in match if (each := self._needs.at(number))), NO_NEEDS)
            found = self._relations[match] = Relations(tuple(terms), needs)
        found.used = self._round
        return found

    def repelling(self, match: frozenset[int], row: int) -> list[Task]:
        """Return the pods on other nodes that keep a new pod off the node in `row` by required anti-affinity.

        An example is a pod in the same zone, if the term's topology key is the zone. `match` is the result of the
        method `match` for the new pod.
        """
        relations = self.relations(match)
        found: dict[Task, None] = {}
        counters: list[tuple[Term | PodCount, str]] = [(term, term.topology_key) for term in relations.keep_off]
        counters += [(counted.question, counted.topology_key) for counted in relations.needs.apart]
        for counter, key in [each for each in counters if each[1] != HOSTNAME]:
            domains = self.topology.by_label(key).of
            for other in (domains == domains[row]).nonzero()[0].tolist() if domains[row] >= 0 else ():
                node = self._cluster.node_at[other]
                if other != row and node is not None and other in counter.tally.rows:
                    pods = [pod for uid in node.tasks if (pod := self._pods.by_uid.get(uid)) is not None]
                    found.update({pod.task: None for pod in pods if counter in pod.asked or counter in pod.owned})
        return list(found)

    def rule_of(self, form: Form) -> PodAffinityRule:
        """Return a form's affinity terms, with namespace selectors resolved against the current namespaces."""
        rule = self._rules.get(form)
        if rule is None:
            rule = pod_affinity_rule(form.spec, form.namespace, self._namespaces_with)
            rule = self._rules[form] = rule.with_heaviest(self._most_preferred)
            self._by_namespace_labels |= any(term.by_namespace_labels for term in rule.terms)
        return rule

    def sweep(self) -> None:
        """Free memory between sessions: drop the cached sums of pod counts per domain, which are recomputed when read.

        Every `SWEEP_EVERY` sessions, also drop the counters that were not read during that period.
        """
        self.topology.forget_sums()
        self._round += 1
        if self._round % SWEEP_EVERY:
            return
        self.topology.forget_counted()
        self._pods.forget_unused_keys()
        self._needs.invalidate_terms()
        since = self._round - SWEEP_EVERY
        self._relations = {match: each for match, each in self._relations.items() if each.used >= since}
        needs = {relations.needs for relations in self._relations.values()}
        wanted = {question for each in needs for question in each.counts()}
        unasked = [question for question in self._questions.values() if question not in wanted]
        met = {term for each in self._relations.values() for term in (*each.keep_off, *each.draw)}
        unowned = [term for term in self._terms.values() if not term.tally.rows and term not in met]
        for question in unasked:
            del self._questions[question.selector, question.living]
            self._asked.remove(question.selector, question)
        for term in unowned:
            del self._terms[term.selector, term.topology_key, term.weight], self._term_of[term.number]
            self._meant.remove(term.selector, term)
        if self._needs.keep(needs) or unasked or unowned:
            self.version += 1

    # ------------------------------------------------------------------ pods on nodes

    def _activate(self) -> None:
        """Index all pods that are on nodes."""
        self.active = True
        for node in self._cluster.node_at:
            if node is not None:
                for task in node.tasks.values():
                    if not task.hidden:
                        self._place(task, node.row)

    def _place(self, task: Task, row: int) -> None:
        asked = self._asked.find(task.namespace, task.pod.metadata.labels)
        owned = self._owned_terms(task.form) if task.form.spec.affinity is not None else ()
        pod = PlacedPod(task, row, asked, tuple(self._term(term) for term in owned))
        self._pods.add(pod)
        pod.count(1)

    def _place_again(self, uid: str) -> None:
        pod = self._pods.pop(uid)
        if pod is not None:
            pod.count(-1)
            self._place(pod.task, pod.row)

    def _find_scopes(self) -> None:
        """Recount the pods that have affinity terms, using the namespaces that the terms select now."""
        self._scopes_are_old = False
        for uid in [uid for uid, pod in self._pods.by_uid.items() if pod.owned]:
            self._place_again(uid)

    # ------------------------------------------------------------------ registry

    def _owned_terms(self, form: Form) -> tuple[PodTerm, ...]:
        """Return the affinity terms by which a placed pod of this form attracts or repels other pods.

        Required affinity is left out, because Volcano gives it weight 0 (spec 06 §3.6).
        """
        rule = self.rule_of(form)
        return (*rule.anti_affinity, *rule.preferred)

    def _namespaces_with(self, rule: LabelRule) -> frozenset[str]:
        namespaces = self._cluster.namespaces
        return frozenset(name for name, obj in namespaces.items() if rule.matches(obj.metadata.labels))

    def _term(self, said: PodTerm) -> Term:
        key = (said.selector, said.topology_key, said.weight)
        term = self._terms.get(key)
        if term is None:
            term = self._terms[key] = Term(next(self._numbers), *key, self._clock)
            self._term_of[term.number] = term
            self._meant.add(said.selector, term)
            self.version += 1
        return term

    def _question(self, selector: Selector, *, living: bool = False) -> PodCount:
        question = self._questions.get((selector, living))
        if question is None:
            if not self.active:
                self._activate()
            question = PodCount(next(self._numbers), selector, living, self._clock)
            self._questions[selector, living] = question
            self._asked.add(selector, question)
            for pod in self._pods.find(selector):
                pod.asked.append(question)
                if not (living and pod.terminating):
                    question.tally.add(pod.row, 1)
        return question

    # ------------------------------------------------------------------ verification

    def verify(self) -> None:
        """Recompute all counts from the tasks on the nodes, and raise `AssertionError` if a stored count differs."""
        if not self.active:
            return
        if self._scopes_are_old:
            self._find_scopes()
        standing = {
            task.uid: (task, node.row)
            for node in self._cluster.node_at
            if node is not None
            for task in node.tasks.values()
            if not task.hidden
        }
        counted = {uid: (pod.task, pod.row) for uid, pod in self._pods.by_uid.items()}
        _same("pods on nodes", counted, standing)
        for question in self._questions.values():
            rows: dict[int, int] = {}
            for task, row in standing.values():
                meta = task.pod.metadata
                if question.living and meta.deletion_timestamp is not None:
                    continue
                if question.selector.selects(task.namespace, meta.labels):
                    rows[row] = rows.get(row, 0) + 1
            _same(f"pods meant by {question.selector}", question.tally.rows, rows)
        owners: dict[tuple[Selector, str, int], dict[int, int]] = {key: {} for key in self._terms}
        for task, row in standing.values():
            for said in self._owned_terms(task.form):
                rows = owners[said.selector, said.topology_key, said.weight]
                rows[row] = rows.get(row, 0) + 1
        for key, term in self._terms.items():
            _same(f"owners of {key}", term.tally.rows, owners[key])
        self.topology.verify()


def _same(what: str, kept: object, recomputed: object) -> None:
    if kept != recomputed:
        raise AssertionError(f"{what}: kept {kept}, recomputed {recomputed}")
