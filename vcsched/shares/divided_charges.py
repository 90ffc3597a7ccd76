"""Keeps a queue within its limit when it splits the charge for a resource with other queues.

An example is a ResourceClaim that pods of several queues use. If the other queues' pods end first, this queue is
charged for the whole claim. So the amount that the other queues pay now must stay unused in this queue's limit.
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
    """Return why a pending pod does not fit the limit of queue `owner` once shared claims count in full, or None.

    Queues split the charge for a claim that their pods share. A queue is charged for all of it if the other queues'
    pods end first.

    `is_inside(queue_name)` returns whether a queue's pods count against the limit. `held` and `limit` are by resource
    column and queue row.
    """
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
    """Return how much of the resource `name` other queues pay for claims that they share with a limited queue.

    `is_inside(queue_name)` returns whether a queue is one of those under the limit. A claim that `task` uses is left
    out, because the task's own request includes that charge.
    """
    jobs, rest = ssn.cluster_state.jobs, 0.0
    for charge in ssn.cluster_state.held.divided.values():
        if name in charge.amounts and task.uid not in charge.users:
            own = sum([pods for key, pods in charge.payers.items() if key in jobs and is_inside(jobs[key].queue_name)])
            if own:
                count = sum(charge.payers.values())
                rest += charge.amounts[name] * (count - own) // count
    return rest
