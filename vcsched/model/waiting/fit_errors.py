"""Records why no node can take a task, as the number of nodes for each reason.

Tasks of one shape share a record. Its texts are built on first use (spec 01 §10, docs/design.md#blocked-jobs).
"""

from collections import Counter
from typing import Any, NamedTuple

from vcsched.columns.table import BoolArray
from vcsched.model.waiting.notes import Why

INSUFFICIENT = "Insufficient "
"""The prefix of the reason for a node that has too little of a resource. The resource's name follows."""


def histogram(counts: dict[str, int]) -> str:
    """Format counts as `2 Insufficient cpu, 3 node(s) were unschedulable`, sorted as text."""
    return ", ".join(sorted(f"{count} {reason}" for reason, count in counts.items()))


class Excluded(NamedTuple):
    """The nodes that a task cannot use whatever runs on them, for example because of their labels or taints.

    `mask` is true for the rows of these nodes, and `reasons` has the filters' reasons. `position` and `epoch` say how
    far the log of node changes had got when the filters ran, so that a reader can tell whether the mask is outdated.
    """

    mask: BoolArray
    position: int
    epoch: int
    reasons: list[str]


class FitRecord:
    """Why a task fits none of `n` examined nodes.

    - `counts`: the number of nodes for each reason. A node counts under the first check that fails, in Volcano's order.
    - `excluded`: the nodes that the task cannot use whatever runs on them, for example because of a taint.
    - `decisive`: like `counts`, but an `excluded` node counts under the reason for its exclusion, even if the node is
      also full. The reasons for exclusion come last.
    - `unresolvable[row]`: true for a node where evictions cannot help.
    - `closed_to_job`: the rows of the nodes that only job filters have refused. These are the filters that read the
      task's job, such as the filter for reservations.
    - `job_reasons`: the reasons that the job filters gave.
    - `at_limit`: the rows in `closed_to_job` that a queue limit refuses, whether or not another filter does too.
    - `unmet`: what a pre-filter found wrong with the pod, regardless of the node.
    """

    __slots__ = (
        "_summary", "_text", "at_limit", "base", "closed_to_job", "counts", "decisive", "excluded", "hypernode",
        "is_for_room", "job_reasons", "n", "unmet", "unresolvable",
    )  # fmt: skip

    def __init__(
        self,
        n: int = 0,
        counts: dict[str, int] | None = None,
        unresolvable: BoolArray | None = None,
        *,
        base: str = "",
        hypernode: str = "",
    ) -> None:
        self.n = n
        self.counts = counts or {}
        self.unresolvable = unresolvable
        self.base = base
        self.hypernode = hypernode
        # whether some node would take the task if it had more free
        self.is_for_room = any(reason.startswith(INSUFFICIENT) for reason in self.counts)
        self.decisive = self.counts
        self.excluded: Excluded | None = None
        self.closed_to_job: frozenset[int] = frozenset()
        self.job_reasons: frozenset[str] = frozenset()
        self.at_limit: frozenset[int] = frozenset()
        self.unmet: Why | None = None
        self._summary: tuple[str, str] | None = None
        self._text: str | None = None

    @property
    def usable_are_full(self) -> bool:
        """Whether some node that the task could otherwise use, and so is not `excluded`, lacks free resources."""
        return any(reason.startswith(INSUFFICIENT) for reason in self.decisive)

    @property
    def summary(self) -> tuple[str, str]:
        """Two texts: the first reason in `decisive`, and a list of all its reasons.

        The list has the form `5 nodes: 3 Insufficient cpu · 2 …`.
        """
        if self._summary is None:
            listed = " · ".join([f"{count:,} {reason}" for reason, count in self.decisive.items()])
            self._summary = next(iter(self.decisive), ""), f"{self.n:,} node{'' if self.n == 1 else 's'}: {listed}"
        return self._summary

    @property
    def clause(self) -> str:
        """Volcano's message without its counts of nodes, such as "suitable nodes are unavailable".

        Tools match on these words. The counts are left out because they go stale.
        """
        return self.base or "suitable nodes are unavailable"

    @property
    def text(self) -> str:
        """Volcano's whole message, with the count of each reason (spec 01 §10)."""
        if self._text is None:
            self._text = self.base or f"0/{self.n} nodes are unavailable"
            if self.counts:
                prefix = f"In hyperNode {self.hypernode}: " if self.hypernode else ""
                self._text = f"{prefix}{self._text}: {histogram(self.counts)}."
        return self._text

    def and_also(self, reason: str, count: int) -> FitRecord:
        """Return a copy with one more reason, for `count` nodes that were not examined."""
        return self._copy(self.n + count, {reason: count}, "")

    def within(self, hypernode: str) -> FitRecord:
        """Return a copy whose text names the HyperNode that was searched."""
        return self._copy(self.n, {}, hypernode)

    def with_limits(self, reasons: dict[int, str]) -> FitRecord:
        """Return a copy that records which rows a queue limit has refused. `reasons` maps each such row to its reason.

        If a limit has refused every row in `closed_to_job`, these reasons replace the reasons of the other job filters.
        """
        copy = self._copy(self.n, {}, self.hypernode)
        copy.at_limit = frozenset(reasons)
        if copy.at_limit == self.closed_to_job:
            others = {reason: count for reason, count in self.decisive.items() if reason not in self.job_reasons}
            copy.decisive = dict(Counter(reasons.values())) | others
        return copy

    def _copy(self, n: int, more: dict[str, int], hypernode: str) -> FitRecord:
        copy = FitRecord(n, self.counts | more, self.unresolvable, base=self.base, hypernode=hypernode)
        copy.decisive, copy.excluded, copy.closed_to_job = more | self.decisive, self.excluded, self.closed_to_job
        copy.unmet, copy.job_reasons, copy.at_limit = self.unmet, self.job_reasons, self.at_limit
        return copy


def everywhere(reason: str, n: int, unresolvable: Any = None) -> FitRecord:
    """Return a record in which all `n` nodes have the same reason, as after a failed pre-filter."""
    return FitRecord(n, {reason: n} if n else {}, unresolvable)
