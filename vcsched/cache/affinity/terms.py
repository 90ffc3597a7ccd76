"""The data types with which pods are counted for inter-pod affinity and topology spread.

- `PodCount`: counts the pods that match a selector.
- `Term`: counts the placed pods that have a certain affinity term. The term repels or attracts the new pods that it
  selects.
- `Needs`: the counts that a pod's own terms and spread constraints read.

Each `Term` and `Needs` has an id. A pod's *match* is a set of such ids: one for the pod's `Needs`, and one for each
term that selects the pod. The match is part of the pod's shape. Pods with equal matches get the same results from
affinity and spread rules, even if their labels differ. Spec 06 §2.12, §2.16, §3.6, §3.7.
"""

from typing import NamedTuple

from vcsched.cache.affinity.partitions import Inclusion
from vcsched.columns.counters import Clock, Tally
from vcsched.model.rules.selectors import Labels, Selector
from vcsched.model.rules.spread import Constraint
from vcsched.model.task import Task


class PodCount:
    """Counts, per node, the pods that match `selector`. If `living` is set, terminating pods do not count."""

    __slots__ = ("living", "number", "selector", "tally")

    def __init__(self, number: int, selector: Selector, living: bool, clock: Clock) -> None:
        self.number = number
        self.selector = selector
        self.living = living
        self.tally = Tally(clock)


class Term:
    """An affinity term, with a per-node count of the placed pods that have it.

    A `weight` of 0 means required anti-affinity. A positive weight means preferred affinity, a negative one preferred
    anti-affinity.
    """

    __slots__ = ("number", "selector", "tally", "topology_key", "weight")

    def __init__(self, number: int, selector: Selector, topology_key: str, weight: int, clock: Clock) -> None:
        self.number = number
        self.selector = selector
        self.topology_key = topology_key
        self.weight = weight
        self.tally = Tally(clock)


class Counted(NamedTuple):
    """One of a pod's own affinity terms, prepared for filters and scores.

    - `question`: counts the pods that the term selects.
    - `topology_key`: the node label over whose domains the counts are summed.
    - `weight`: the weight of a preferred term; 0 for a required term.
    """

    question: PodCount
    topology_key: str
    weight: int = 0


class SpreadBy(NamedTuple):
    """A spread constraint, with its pod counter and the nodes that the constraint takes into account.

    `counts_itself` is true if the pod being placed matches the constraint. The pod then adds to the count of its own
    domain.
    """

    constraint: Constraint
    question: PodCount
    inclusion: Inclusion
    counts_itself: bool


class Needs(NamedTuple):
    """The pod counters that one pod's own affinity terms and spread constraints read.

    - `together`: counts the pods that match all required affinity terms.
    - `together_keys`: the topology keys of those terms.
    - `may_start`: the pod matches its own required terms, so it may be placed while no other pod matches them.
    """

    together: PodCount | None
    together_keys: tuple[str, ...]
    may_start: bool
    apart: tuple[Counted, ...]
    preferred: tuple[Counted, ...]
    hard: tuple[SpreadBy, ...]
    soft: tuple[SpreadBy, ...]
    needs_all_keys: bool

    def counts(self) -> list[PodCount]:
        """Return all pod counters that the pod's terms and constraints read."""
        together = [self.together] if self.together is not None else []
        counted = [each.question for each in (*self.apart, *self.preferred)]
        return together + counted + [each.question for each in (*self.hard, *self.soft)]


NO_NEEDS = Needs(None, (), False, (), (), (), (), False)


class Relations:
    """How one pod relates to other pods by affinity and topology spread.

    - `needs`: the counters for the pod's own terms and constraints.
    - `keep_off`: the required anti-affinity terms of placed pods that select this pod.
    - `draw`: the preferred terms of placed pods that select this pod.
    """

    __slots__ = ("draw", "filtering", "keep_off", "needs", "scoring", "used")

    def __init__(self, terms: tuple[Term, ...], needs: Needs) -> None:
        self.keep_off = tuple(term for term in terms if not term.weight)
        self.draw = tuple(term for term in terms if term.weight)
        self.needs = needs
        together = (needs.together,) if needs.together is not None else ()
        self.filtering = (
            *(term.tally for term in self.keep_off),
            *(question.tally for question in together),
            *(counted.question.tally for counted in needs.apart),
        )
        self.scoring = (
            *(term.tally for term in self.draw),
            *(counted.question.tally for counted in needs.preferred),
        )
        self.used = 0


class PlacedPod:
    """The record of a pod that is counted on the node in `row`.

    It remembers the counters that the pod was added to, so that the pod is removed from the same ones later. `asked`
    has the counters whose selectors match the pod, and `owned` those of the pod's own affinity terms.
    """

    __slots__ = ("asked", "labels", "namespace", "owned", "row", "task", "terminating", "uid")

    def __init__(self, task: Task, row: int, asked: list[PodCount], owned: tuple[Term, ...]) -> None:
        self.task = task
        self.uid = task.uid
        self.namespace = task.namespace
        self.row = row
        self.labels: Labels = task.pod.metadata.labels
        self.terminating = task.pod.metadata.deletion_timestamp is not None
        self.asked = asked
        self.owned = owned

    def count(self, amount: int) -> None:
        """Add the pod to its counters, or remove it with -1."""
        for question in self.asked:
            if not (self.terminating and question.living):
                question.tally.add(self.row, amount)
        for term in self.owned:
            term.tally.add(self.row, amount)
