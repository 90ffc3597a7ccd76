"""What nodes can ever free: their resources without those of the pods that never end."""

from __future__ import annotations

from typing import TYPE_CHECKING

from vcsched.model.lengths import never_ends
from vcsched.plugins.reservation.trial import total_request
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.node import Node
    from vcsched.model.task import Request


class EndlessPods:
    """Cache for one session. Key: a node's row. Value: the requests of its pods that never end, by resource column. An
    entry in `room_log` invalidates a row."""

    def __init__(self, ssn: Session) -> None:
        self._alloc, self._log = ssn.node_table.cells.alloc, ssn.cluster.room_log
        self._position = self._log.position
        self._held: dict[int, dict[int, float]] = {}

    def refresh(self) -> None:
        """Invalidate the rows that have changed. Call it before `leave_enough`."""
        changed = self._log.since(self._position, len(self._held))
        self._position = self._log.position
        for row in list(self._held) if changed is None else changed:
            self._held.pop(row, None)

    def leave_enough(self, node: Node, request: Request) -> bool:
        """Return whether a request fits on a node beside these pods."""
        row = node.row
        held = self._held.get(row)
        if held is None:
            held = self._held[row] = total_request([task for task in node.tasks.values() if never_ends(task)])
        return all(
            self._alloc[column][row] - held.get(column, 0.0) > amount - EPSILON for column, amount in request.items
        )
