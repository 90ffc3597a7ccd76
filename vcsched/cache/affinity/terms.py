"""Relations between pods, as values that can be counted and numbered.

A `PodCount` counts the pods that match a selector. A `Term` counts the placed pods that have a certain affinity term,
which repels or attracts new pods that match it. `Needs` are the counts that a pod's own terms and constraints
require. A pod's match (the second half of its shape) consists of the numbers of the terms that match it and of its
needs, so pods with equal matches get the same answers whatever their other labels are. Spec 06 §2.12, §2.16, §3.6,
§3.7.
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
    """A `PodCount` with the topology key over which it is summed, and the weight of its term (0 if required)."""

    question: PodCount
    topology_key: str
    weight: int = 0


class SpreadBy(NamedTuple):
    """A spread constraint with its pod counter and the nodes that it takes into account.

    `counts_itself` says that the pod being placed matches the constraint, and so adds to its domain's count.
    """

    constraint: Constraint
    question: PodCount
    inclusion: Inclusion
    counts_itself: bool


class Needs(NamedTuple):
    """The pod counters that one pod's own affinity terms and spread constraints read.

    `together` counts the pods that match all its required affinity terms, summed over each of `together_keys`.
    `may_start` says that the pod matches these terms itself, so it may be placed while no other pod matches.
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
        """Return all counters that these needs read."""
        together = [self.together] if self.together is not None else []
        counted = [each.question for each in (*self.apart, *self.preferred)]
        return together + counted + [each.question for each in (*self.hard, *self.soft)]


NO_NEEDS = Needs(None, (), False, (), (), (), (), False)


class Relations:
    """How a pod relates to other pods: its own `needs`, and the terms of placed pods that select it.

    `keep_off` has the required anti-affinity terms, and `draw` the preferred terms.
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
    """A pod that is counted on a row, with the counters that it was added to, so that removing it is exact."""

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
