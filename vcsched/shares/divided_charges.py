"""Keeps enough of a queue's limit unused for resources whose cost the queue splits with other queues.

An example is a claim that pods of several queues share. If the other queues' pods end first, this queue is charged for
the whole claim, and must still be within its limit.
"""

from typing import TYPE_CHECKING

from vcsched.model.amounts.resources import human
from vcsched.model.waiting import messages
from vcsched.model.waiting.notes import Why

if TYPE_CHECKING:
    from collections.abc import Callable

    from vcsched.columns.table import Cells
    from vcsched.framework.session import Session
    from vcsched.model.task import Task


def excess_by_divided_charges(
    ssn: Session, task: Task, owner: str, is_inside: Callable[[str], bool], held: Cells, limit: Cells
) -> Why | None:
    """Return why a pending pod would exceed the limit of queue `owner` if that queue paid its shared charges in full,
    or None. `is_inside(queue_name)` says whether a queue counts against the limit."""
    row = ssn.queues[owner].row
    for column, amount in task.request.items:
        most, name = limit[column][row], ssn.space.names[column]
        if amount > 0 and most < ssn.total[column]:
            rest = _paid_by_others(ssn, task, name, is_inside)
            if rest and held[column][row] + rest + amount > most:
                allowed, used, shared = [human(name, each) for each in (most, held[column][row], rest)]
                return messages.OVER_WITH_SHARED(queue=owner, resource=name, limit=allowed, used=used, shared=shared)
    return None


def _paid_by_others(ssn: Session, task: Task, name: str, is_inside: Callable[[str], bool]) -> float:
    """Return how much of the resource `name` other queues pay for charges that they share with queues under a limit.

    `is_inside(queue_name)` says whether a queue is under the limit. A charge that `task` would join is left out,
    because the task's own request includes that charge.
    """
    jobs, rest = ssn.cluster_state.jobs, 0.0
    for charge in ssn.cluster_state.held.divided.values():
        if name in charge.amounts and task.uid not in charge.users:
            own = sum([pods for key, pods in charge.payers.items() if key in jobs and is_inside(jobs[key].queue_name)])
            if own:
                count = sum(charge.payers.values())
                rest += charge.amounts[name] * (count - own) // count
    return rest
