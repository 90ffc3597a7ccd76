"""The undo journal: operations, and ledgers that take part in them.

An operation is undone by the inverse change, not by restoring a copy: it remembers the status and node that its task
had, and moves the task back. Sums follow the task, so operations of several open transactions may be undone in any
order (docs/design.md#undo-journal).
"""

from collections.abc import Sequence
from typing import Any, ClassVar, Final, override

from mypy_extensions import mypyc_attr

ALLOCATE: Final = "allocate"
PIPELINE: Final = "pipeline"
EVICT: Final = "evict"

OPEN: Final = "open"
COMMITTED: Final = "committed"
UNDONE: Final = "undone"


@mypyc_attr(native_class=False)
class Refused(Exception):
    """Raised by a ledger that does not allow an operation. The operation is undone, and the text is the reason."""


class Op:
    """One operation on one task. `was_*` is the state of the task before."""

    __slots__ = (
        "after_eviction", "kind", "ledgers", "node", "reason", "state", "task",
        "was_after_eviction", "was_hidden", "was_node", "was_op", "was_status",
    )  # fmt: skip

    def __init__(self, kind: str, task: Any, node: Any, *, after_eviction: bool = False, reason: str = "") -> None:
        self.kind = kind
        self.task = task
        self.node = node
        self.after_eviction = after_eviction
        self.reason = reason
        self.was_status: int = task.status
        self.was_node = task.node
        self.was_hidden: bool = task.hidden
        self.was_after_eviction: bool = task.after_eviction
        self.was_op = task.op
        self.state = OPEN
        self.ledgers: Sequence[tuple[Ledger, Any]] = ()  # that took part, each with its token


@mypyc_attr(allow_interpreted_subclasses=True)
class Ledger:
    """The base class for plugin state that is updated with each operation (allocate, pipeline, evict) of a statement.

    `apply` runs for every operation of a statement, and again when a plan is replayed; `undo` must be its exact
    inverse and must not raise. Unless a ledger is `lasting`, `reset` clears its state at the end of the session.
    """

    lasting: ClassVar[bool] = False

    def apply(self, op: Op, again: Any = None) -> Any:
        """Update the ledger for an operation, and return a token that `undo` gets back. When a plan is replayed,
        `again` is the `decision` of the original token. To reject the operation, raise `Refused` without changing
        anything.
        """
        raise NotImplementedError

    def undo(self, op: Op, token: Any) -> None:
        """Take back what `apply` did for this operation."""
        raise NotImplementedError

    def count(self, task: Any, sign: float) -> None:
        """Add (`sign` 1) or subtract (`sign` -1) the request of a task that holds resources.

        When a task's request changes, for example because devices were chosen, this is called twice: with -1 before the
        change, and with 1 after it. Only a ledger that sums up amounts of devices needs to implement it.
        """

    def decision(self, token: Any) -> Any:
        """Return what a plan must store of a token so that a replay makes the same decision, or None if nothing is
        needed.
        """
        return None

    def reset(self) -> None:
        """Clear the state at the end of a session; not called for lasting ledgers."""


@mypyc_attr(allow_interpreted_subclasses=True)
class SumLedger(Ledger):
    """A ledger that only keeps sums. Subclasses implement `count`, which is called to add a placed task and to subtract
    a victim.
    """

    @override
    def apply(self, op: Op, again: Any = None) -> None:
        self.count(op.task, -1.0 if op.kind == EVICT else 1.0)

    @override
    def undo(self, op: Op, token: Any) -> None:
        self.count(op.task, 1.0 if op.kind == EVICT else -1.0)
