"""Why no node takes a task, as counts of reasons that tasks of one shape share (spec 01 §10,
docs/design.md#blocked-jobs).

The texts of a record are built on first use.
"""

from __future__ import annotations

from typing import Any

from vcsched.columns.table import BoolArray

INSUFFICIENT = "Insufficient "
"""Begins the reason of a node that has too little of the resource named after it."""


def histogram(counts: dict[str, int]) -> str:
    """Format counts as `2 Insufficient cpu, 3 node(s) were unschedulable`, sorted as text."""
    return ", ".join(sorted(f"{count} {reason}" for reason, count in counts.items()))


class FitRecord:
    """The reasons of `n` examined nodes, with the number of nodes for each. `unresolvable[row]` marks nodes where
    eviction cannot help."""

    __slots__ = ("_summary", "_text", "base", "counts", "hypernode", "is_for_room", "n", "unresolvable")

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
        self._summary: tuple[str, str] | None = None
        self._text: str | None = None

    @property
    def summary(self) -> tuple[str, str]:
        """The most common reason, and all reasons as `5 nodes: 3 Insufficient cpu · 2 …`. Requires at least one
        reason."""
        if self._summary is None:
            parts = sorted([(-count, reason) for reason, count in self.counts.items()])
            listed = " · ".join([f"{-count:,} {reason}" for count, reason in parts])
            self._summary = parts[0][1], f"{self.n:,} nodes: {listed}"
        return self._summary

    @property
    def clause(self) -> str:
        """The start of Volcano's message, without the reasons: `0/5 nodes are unavailable`."""
        return self.base or f"0/{self.n} nodes are unavailable"

    @property
    def text(self) -> str:
        """Volcano's whole message, with the count of each reason (spec 01 §10)."""
        if self._text is None:
            self._text = self.clause
            if self.counts:
                prefix = f"In hyperNode {self.hypernode}: " if self.hypernode else ""
                self._text = f"{prefix}{self.clause}: {histogram(self.counts)}."
        return self._text

    def and_also(self, reason: str, count: int) -> FitRecord:
        """Return a copy with one more reason, for `count` nodes that were not examined."""
        return FitRecord(self.n + count, {**self.counts, reason: count}, self.unresolvable, base=self.base)

    def within(self, hypernode: str) -> FitRecord:
        """Return a copy whose text names the HyperNode that was searched."""
        return FitRecord(self.n, self.counts, self.unresolvable, base=self.base, hypernode=hypernode)


def everywhere(reason: str, n: int, unresolvable: Any = None) -> FitRecord:
    """Return a record in which all `n` nodes have the same reason, as after a failed pre-filter."""
    return FitRecord(n, {reason: n} if n else {}, unresolvable)
