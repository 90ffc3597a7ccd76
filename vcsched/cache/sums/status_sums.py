"""Which sums a task counts in, by its status: those of its node, its job and its queue (spec 01 §5.2).

`accounting` adds them up as tasks change their status, `tests/support/verify` recomputes them from the objects.
"""

from typing import TYPE_CHECKING

from vcsched.model.status import (
    ALLOCATED,
    BINDING,
    BOUND,
    PENDING,
    PIPELINED,
    RELEASING,
    RUNNING,
    STATUSES,
    TERMINATED,
)  # fmt: skip

if TYPE_CHECKING:
    from vcsched.model.task import Task

# what a task on a node does to the node's sums, by status (spec 01 §5.2)
NOTHING, OCCUPIES, LEAVES, PROMISED = range(4)
ON_NODE = [OCCUPIES] * STATUSES
ON_NODE[RELEASING] = LEAVES
ON_NODE[PIPELINED] = PROMISED
for _status in TERMINATED:
    ON_NODE[_status] = NOTHING
SIGNS: tuple[dict[str, int], ...] = (
    {},
    {"idle": -1, "used": 1, "future": -1},
    {"idle": -1, "used": 1, "releasing": 1},
    {"pipelined": 1, "future": -1},
)
"""The factor with which a request counts in each sum of its node, indexed by the effect from `ON_NODE`."""

# which sums of its job and queue a task counts in, by status
HOLDS = [status in (ALLOCATED, BINDING, BOUND, RUNNING) for status in range(STATUSES)]
CHARGED = [holds or status == PIPELINED for status, holds in enumerate(HOLDS)]
REQUESTED = [holds or status == PENDING for status, holds in enumerate(HOLDS)]
COUNTS_IN = [
    {"alloc": int(HOLDS[status]), "charged": int(CHARGED[status]), "requested": int(REQUESTED[status])}
    for status in range(STATUSES)
]


def status_on_node(task: Task) -> int:
    """Return the status by which a task counts in its node's sums. An overdue terminating task counts as Running."""
    return RUNNING if task.lingers else task.status
