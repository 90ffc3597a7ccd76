"""The undo journal: the operations of a statement (allocate, pipeline, evict), and the ledgers that follow them.

An operation remembers the status and node that its task had, and is undone by moving the task back. No saved copy of
the cluster state is restored: moving the task back also corrects the sums that count it. The operations of several open
statements can therefore be undone in any order (docs/design.md#undo-journal).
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
    """One operation on one task. It allocates, pipelines or evicts the task.

    The `was_*` attributes keep the task's previous state, so that the operation can be undone.
    """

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
        """Update the ledger for an operation, and return any value that `undo` will need. `undo` gets that value as
        `token`.

        A saved plan may replay the operation later. `again` is then what `decision` returned for the first token, and
        is otherwise None. To reject the operation, raise `Refused` without changing anything.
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
        """Return the choice that `apply` made for an operation, such as which devices a pod got, or None if it made
        none.

        `token` is what `apply` returned. A saved plan stores the result, and passes it to `apply` as `again` when it
        replays the operation.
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
