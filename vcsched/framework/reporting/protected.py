"""Tells a job whose share is borrowed which protection keeps it from reclaiming that share."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from vcsched.framework.protected_share import heeds_groups
from vcsched.model.protection import SYSTEM_NAMESPACE, protected_units, stated_protection
from vcsched.model.status import EVICTABLE
from vcsched.model.waiting import messages

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.model.waiting.notes import Why

MOST_EXAMINED: Final = 2_000
"""A queue with more protected pods than this is not judged."""


class ProtectedBorrowers:
    """The protections of borrowers after one session. What a queue can give back is cached by resource and amount."""

    def __init__(self, ssn: Session) -> None:
        self._by_group, self._has_budget, self._cools_down = heeds_groups(ssn), ssn.has_budget, ssn.cools_down
        self._known: dict[tuple[Queue, str, float], tuple[float, str]] = {}

    def notes(self, owing: dict[Queue, float], name: str, amount: float) -> list[Why]:
        """Return a note if the unprotected pods of the borrowers have less than this amount of a resource."""
        notes: list[Why] = []
        for queue, borrowed in owing.items():
            if queue.reclaimable:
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

    def _unprotected(self, queue: Queue, name: str, most: float) -> tuple[float, str]:
        """Return how much a queue's unprotected pods hold, up to `most`, and if that is less, what protects others."""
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
        if self._cools_down is not None and self._cools_down(task):
            return "a cooldown time"
        if task.is_exposed:
            return ""
        has_budget = self._has_budget is not None and self._has_budget(task)
        return stated_protection(task, by_group=self._by_group) or ("a PodDisruptionBudget" if has_budget else "")
