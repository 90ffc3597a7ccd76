"""The reclaim rules of fair shares: a queue reclaims up to what it deserves, from queues that hold more than they
deserve (spec 05 §7)."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from vcsched.columns.space import PODS
from vcsched.framework.plugin import PERMIT
from vcsched.framework.rule_points import Limit, TakesBack

if TYPE_CHECKING:
    from vcsched.columns.table import Cells
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task


class Surplus:
    """Decides in one session which queues may reclaim and which pods they may evict.

    `terms` has the charged and deserved amounts by queue row and the tolerance, for each resource. `lasting` is the
    amount up to which a queue may reclaim. `most` has the limits on what it may hold, now and once restarting pods are
    back. With `asked_for`, a pod is a victim only if it requests a resource of which its queue holds too much.
    """

    def __init__(
        self,
        charged: Cells,
        terms: list[tuple[memoryview[float], memoryview[float], float]],
        lasting: Cells,
        most: Sequence[Cells],
        is_open: Callable[[Queue], bool],
        *,
        asked_for: bool,
    ) -> None:
        self._charged = charged
        self._terms = terms
        self._lasting = lasting
        self._most = most
        self.is_open = is_open
        self._asked_for = asked_for

    def may_reclaim(self, queue: Queue, tasks: Sequence[Task]) -> bool:
        """Return whether the queue is open and would stay within `lasting` with all these tasks."""
        if not self.is_open(queue):
            return False
        wanted: dict[int, float] = {}
        for task in tasks:
            for column, amount in task.request.items:
                wanted[column] = wanted.get(column, 0.0) + amount
        row, charged, deserved = queue.row, self._charged, self._lasting
        return not any(
            amount > 0 and column != PODS and charged[column][row] + amount > deserved[column][row]
            for column, amount in wanted.items()
        )

    def victims(self, reclaimer: Task, candidates: Sequence[Task]) -> tuple[Sequence[Task], int]:
        """Return the candidates whose queue still holds more than it deserves after the earlier victims are gone."""
        left: dict[int, list[float]] = {}
        victims = []
        for task in candidates:
            job = task.job
            if job is None or job.queue is None:
                continue
            row = job.queue.row
            held = left.get(row)
            if held is None:
                held = left[row] = [charged[row] for charged in self._charged]
            if not self._relieves(task.request, held, row):
                continue
            for column, amount in task.request.items:
                held[column] -= amount
            victims.append(task)
        return victims, PERMIT

    def could_spare(self, queue: Queue, request: Request, *, more: float = 0.0) -> bool:
        """Return whether a pod with this request could be reclaimed from the queue if it held `more` further ones."""
        held = [charged[queue.row] for charged in self._charged]
        for column, amount in request.items if more else ():
            held[column] += more * amount
        return self._relieves(request, held, queue.row)

    def under_limit(self, queue: Queue, task: Task) -> Limit | None:
        """Return the queue's own limit if the task would exceed it, otherwise None."""
        row, short = queue.row, set()
        for column, amount in task.request.items:
            if amount > 0 and column != PODS:
                held = self._charged[column][row] + amount
                if any(held > most[column][row] for most in self._most):
                    short.add(column)
        return Limit([queue], short) if short else None

    @property
    def takes_back(self) -> TakesBack:
        """The functions that predict whether a victim's queue would reclaim its resources back."""
        return TakesBack(self.claims, self.owes, self.lacks)

    def claims(self, home: Queue, victim: Request) -> bool:
        """Return whether a queue could reclaim for such a pod after losing one: it is open, and within `lasting` in the
        resources that the pod requests."""
        if not self.is_open(home):
            return False
        for column, amount in victim.items:
            if amount > 0 and column != PODS and self._charged[column][home.row] > self._lasting[column][home.row]:
                return False
        return True

    def owes(self, queue: Queue, request: Request) -> bool:
        """Whether a queue could lose such a pod if it held one more."""
        return self.could_spare(queue, request, more=1.0)

    def lacks(self, home: Queue, victim: Request) -> bool:
        """Whether a queue would hold less than it deserves of something without such a pod."""
        for column, amount in victim.items:
            left = self._charged[column][home.row] - amount
            if amount > 0 and column != PODS and self._lasting[column][home.row] - left >= self._terms[column][2]:
                return True
        return False

    def _relieves(self, request: Request, held: list[float], row: int) -> bool:
        """Return whether `held` exceeds what the queue in this row deserves of a requested resource, or without
        `asked_for` of any resource."""
        if self._asked_for:
            columns = [column for column, amount in request.items if amount > 0 and column != PODS]
        else:
            columns = list(range(len(held)))
        for column in columns:
            _, deserved, least = self._terms[column]
            if held[column] - deserved[row] >= least:
                return True
        return False
