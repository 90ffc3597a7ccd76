"""Whether a gang would fit if every pod that it might evict were gone."""

from collections import deque
from typing import TYPE_CHECKING, Final

import numpy as np

from vcsched.actions.eviction.whole_gangs.slots import wanted_pods
from vcsched.actions.placement.domain_search import pods_wanted
from vcsched.actions.placement.dry_run import DryRun
from vcsched.actions.placement.placer import GangPlacer
from vcsched.actions.placement.pod_run import AFTER_EVICTIONS
from vcsched.framework.orders import waiting_tasks
from vcsched.model.status import EVICTABLE

if TYPE_CHECKING:
    from collections.abc import Iterable

    from vcsched.columns.table import FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task

MOST_REMOVED: Final = 2_000
"""The most victims that a dry run for admission removes.

If the dry run would need more, the job is assumed to fit and is admitted. The eviction actions then find out whether it
does.
"""


class BestCase:
    """Checks whether pending gangs would fit if all evictable pods of the jobs in `losers` were gone.

    An instance is valid until a pod is placed or evicted.
    """

    def __init__(self, ssn: Session, losers: Iterable[Job]) -> None:
        self._ssn = ssn
        self._free: FloatArray = ssn.node_table.future[:, : ssn.node_table.n].copy()
        self._victims: dict[int, list[Task]] = {}  # by node row
        for task in [task for job in losers for task in job.tasks.values()]:
            if task.node is not None and task.status in EVICTABLE and (task.preemptable or task.is_exposed):
                self._victims.setdefault(task.node.row, []).append(task)
                for column, amount in task.request.items:
                    self._free[column, task.node.row] += amount

    def may_fit(self, job: Job) -> bool:
        """Return whether the job's minimum might be placed if all possible victims were gone.

        Also return True if the answer cannot be known. That is the case if pods of the job are missing or gated, if
        they have a pod affinity that a victim might satisfy, or if there are too many victims to try.
        """
        ssn = self._ssn
        tasks, wanted = waiting_tasks(ssn, job), pods_wanted(ssn, job)
        if len(tasks) < wanted or any(_seeks_neighbours(task) for task in tasks):
            return True
        slots = self._slots(tasks)
        if not self._has_slots(job, slots, wanted):
            return False
        # Nodes are cleared in growing batches, so that a small gang costs little. Those without a slot come last:
        # their pods matter only for limits.
        rows, size = sorted(self._victims, key=lambda row: not slots[row]), wanted
        trial, placer = DryRun(ssn), GangPlacer(ssn, AFTER_EVICTIONS)
        removed = 0
        try:
            while True:
                removed += sum([len(self._victims[row]) for row in rows[:size]])
                if removed > MOST_REMOVED:
                    return True
                for row in rows[:size]:
                    for victim in self._victims[row]:
                        trial.remove(victim)
                if (statement := placer.place(job, deque(tasks)).statement) is not None:
                    statement.rollback()
                    return True
                rows, size = rows[size:], 4 * size
                if not rows:
                    return False
        finally:
            trial.close()

    def _slots(self, tasks: list[Task]) -> FloatArray:
        """Return, by node row, an upper bound on how many of these pods would fit once all possible
        victims are gone.
        """
        slots: FloatArray = np.zeros(self._free.shape[1])
        for alike in wanted_pods(self._ssn, tasks):
            slots += alike.at_most(alike.slots(self._free))
        return slots

    def _has_slots(self, job: Job, slots: FloatArray, wanted: int) -> bool:
        layout = self._ssn.topology.layout(job)
        constraint = None if layout is None or layout.is_implied else layout.gang.constraint
        if constraint is None:
            return bool(slots.sum() >= wanted)
        return bool((constraint.tree.sums(slots)[constraint.allowed] >= wanted).any())


def _seeks_neighbours(task: Task) -> bool:
    affinity = task.form.spec.affinity
    return affinity is not None and affinity.pod_affinity is not None
