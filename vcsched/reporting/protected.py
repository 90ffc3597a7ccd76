"""Explains which eviction protection keeps a job from reclaiming its queue's share from borrowers."""

from typing import TYPE_CHECKING, Final

from vcsched.model.protection import SYSTEM_NAMESPACE, protected_units, stated_protection
from vcsched.model.status import EVICTABLE
from vcsched.model.waiting import messages
from vcsched.queues.demand import total_of
from vcsched.shares.borrowing import heeds_groups

if TYPE_CHECKING:
    from collections.abc import Hashable, Sequence

    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task
    from vcsched.model.waiting.notes import Why
    from vcsched.reporting.supply import PodKind

MOST_EXAMINED: Final = 2_000
"""The most pods to examine for one queue or one kind of pod. Beyond this limit, no protection is reported."""


class ProtectedBorrowers:
    """Finds the pods of other queues that prevent reclaim because they are protected from eviction, for example by a
    PodDisruptionBudget.

    An instance is valid for the results of one session. It caches:

    - the reclaimable amounts, by queue, resource and amount;
    - the notes on blocked nodes, by kind of pod;
    - the protected pods, by node and by job.
    """

    def __init__(self, ssn: Session) -> None:
        self._by_group, self._has_budget, self._cools_down = heeds_groups(ssn), ssn.has_budget, ssn.cools_down
        self._known: dict[tuple[Queue, str, float], tuple[float, str]] = {}
        self._state = ssn.cluster_state
        self._blocking: dict[Hashable, list[Why]] = {}
        self._on_node: dict[int, dict[Queue, tuple[list[Task], list[Task]]]] = {}
        self._covered: dict[Job, dict[Task, str]] = {}

    def notes(self, home: Queue, owing: dict[Queue, float], name: str, amount: float) -> list[Why]:
        """Return a note that names an eviction protection, if too few pods are unprotected to reclaim `amount` of the
        resource `name`.

        `home` is the queue that would reclaim, and `owing` has the borrowed amount of each borrowing queue. The list is
        empty if enough can be reclaimed.
        """
        notes: list[Why] = []
        for queue, borrowed in owing.items():
            if queue.is_reclaimable_within(home.protectors):
                key = queue, name, min(borrowed, amount)
                if key not in self._known:
                    self._known[key] = self._unprotected(*key)
                found, protection = self._known[key]
                amount -= found
                if amount <= 0:
                    return []
                if protection and not notes:
                    notes.append(messages.BORROWER_PROTECTED(queue=queue.name, protection=protection))
        return notes

    def on_nodes(self, home: Queue, owing: dict[Queue, float], kinds: Sequence[PodKind]) -> list[Why]:
        """Return a note if reclaim could free enough nodes for a job, were it not for protected pods of other queues on
        them.

        `home` is the job's queue, and `kinds` are the pods that it needs. `owing` has the borrowed amount of each
        borrowing queue.
        """
        for kind in kinds:
            key = home, tuple(owing), kind.nodes, kind.task.request, kind.count
            if key not in self._blocking:
                self._blocking[key] = self._blocks(home, owing, kind)
            if self._blocking[key]:
                return self._blocking[key]
        return []

    def _blocks(self, home: Queue, owing: dict[Queue, float], kind: PodKind) -> list[Why]:
        request = kind.task.request.without_types()
        notes: list[Why] = []
        beside = without = examined = 0
        for row in kind.nodes.slots(self._state.nodes.alloc[:, : len(kind.nodes.mask)], request).nonzero()[0].tolist():
            node = self._state.node_at[row]
            others = self._in_the_way(home, owing, row)
            least = self._slots(request, row, [task for task, _, protection in others if not protection])
            is_blocked = any(protection for _, _, protection in others)
            most = self._slots(request, row, [task for task, _, _ in others]) if is_blocked else least
            beside, without = beside + least, without + most
            examined += 0 if node is None else len(node.tasks)
            if beside >= kind.count or examined > MOST_EXAMINED:
                return []
            if most > least and not notes:
                queue, protection = next((queue, text) for _, queue, text in others if text)
                message = messages.BORROWER_PROTECTED if queue in owing else messages.OWNER_PROTECTED
                notes = [message(queue=queue.name, protection=protection)]
        return notes if without >= kind.count else []

    def _in_the_way(self, home: Queue, owing: dict[Queue, float], row: int) -> list[tuple[Task, Queue, str]]:
        """Return the pods of other queues that may have to leave the node in `row`, so that a job of the queue `home`
        can use it.

        For a borrowing queue (one in `owing`), all evictable pods are listed. For any other queue, only the protected
        pods are. Each entry is (pod, its queue, name of its protection or "").
        """
        if row not in self._on_node:
            self._on_node[row] = self._by_queue(row)
        return [
            (task, queue, self._covering(task))
            for queue, (tasks, protected) in self._on_node[row].items()
            if queue.is_reclaimable_by(home)
            for task in (tasks if queue in owing else protected)
        ]

    def _by_queue(self, row: int) -> dict[Queue, tuple[list[Task], list[Task]]]:
        """Return the pods on the node in `row` by reclaimable queue, as (pods whose status allows an eviction, the
        protected ones among them).
        """
        node = self._state.node_at[row]
        found: dict[Queue, list[Task]] = {}
        for task in [] if node is None else node.tasks.values():
            queue = None if task.job is None else task.job.queue
            if queue is not None and queue.reclaimable and task.status in EVICTABLE:
                found.setdefault(queue, []).append(task)
        return {queue: (tasks, [task for task in tasks if self._protection(task)]) for queue, tasks in found.items()}

    def _covering(self, task: Task) -> str:
        """Return the name of the protection that keeps a pod from being evicted, or "".

        The pods of a gang's minimum can only be evicted together, so the protection of one of them covers them all.
        """
        job = task.job
        assert job is not None
        if job not in self._covered:
            units = protected_units(job, self._protection)
            self._covered[job] = {each: self._protection(unit[0]) for unit in units for each in unit}
        return self._covered[job].get(task, "")

    def _slots(self, request: Request, row: int, gone: list[Task]) -> int:
        free, freed = self._state.nodes.cells.future, total_of([task.request for task in gone])
        slots = [(free[c][row] + freed.get(c, 0.0)) // amount for c, amount in total_of([request]).items()]
        return max(0, int(min(slots, default=0.0)))

    def _unprotected(self, queue: Queue, name: str, most: float) -> tuple[float, str]:
        """Return (the amount of the resource `name` that a queue's unprotected pods use, the name of a protection of
        its other pods).

        The name is "" if no pod with that resource is protected. Counting stops at the amount `most`, or after
        `MOST_EXAMINED` pods, and the result is then (`most`, "").
        """
        found, protection, examined = 0.0, "", 0
        for job in queue.jobs.values():
            if job.is_all_pending():
                continue
            held = {task for task in job.tasks.values() if task.status in EVICTABLE and task.request.get(name)}
            for unit in protected_units(job, self._protection) if held else []:
                examined += len(unit)
                if not held.isdisjoint(unit):
                    held.difference_update(unit)
                    protection = protection or self._protection(unit[0])
            found += sum([task.request.get(name) for task in held])
            if found >= most or examined > MOST_EXAMINED:
                return most, ""
        return found, protection

    def _protection(self, task: Task) -> str:
        if task.namespace == SYSTEM_NAMESPACE:
            return f"namespace {SYSTEM_NAMESPACE}"
        if self._cools_down(task):
            return "a cooldown time"
        if task.is_sheltered:
            return "the rule that spares notebooks"
        if task.is_exposed:
            return ""
        has_budget = self._has_budget(task)
        return stated_protection(task, by_group=self._by_group) or ("a PodDisruptionBudget" if has_budget else "")
