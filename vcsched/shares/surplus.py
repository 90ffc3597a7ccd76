"""The reclaim rules of fair shares (spec 05 §7).

A queue may reclaim up to what it deserves, from queues that hold more than they deserve.
"""

from collections.abc import Callable, Collection, Sequence
from typing import TYPE_CHECKING

from vcsched.columns.space import PODS
from vcsched.framework.plugin import PERMIT
from vcsched.framework.rule_points import Limit, TakesBack
from vcsched.queues.demand import total_of

if TYPE_CHECKING:
    from vcsched.columns.table import Cells
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task
    from vcsched.shares.contested_types import ContestedTypes
    from vcsched.shares.crowding import Crowding


class Surplus:
    """Decides in one session which queues may reclaim, and which pods they may evict.

    Amounts are by resource column and queue row.

    - `charged`: what each queue holds.
    - `terms`: for each resource, a tuple of what the queues hold, what they deserve, and the rounding tolerance.
    - `lasting`: the share up to which a queue may reclaim. It is lower than the current share while pods of other
      queues are being recreated.
    - `most`: the limits on what a queue may hold: first the current limit, then the limit once those pods are back.
    - `asked_for`: if True, a pod is a victim only if its queue holds too much of a resource that the pod requests. If
      False, too much of any resource suffices.
    - `rivals`: the rules for devices. If given, a job that requests devices is judged only by its queue's share of
      these devices.
    - `contested`: the columns of the resources of which the queues request more than the cluster has.
    - `crowding`: if given, a pod is also a victim if its CPUs or memory keep the reclaimer out of a node pool.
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
        rivals: ContestedTypes | None = None,
        contested: Collection[int] = (),
        crowding: Crowding | None = None,
    ) -> None:
        self._rivals, self._contested, self._crowding = rivals, contested, crowding
        self._charged = charged
        self._terms = terms
        self._lasting = lasting
        self._most = most
        self.is_open = is_open
        self._asked_for = asked_for

    def may_reclaim(self, queue: Queue, tasks: Sequence[Task]) -> bool:
        """Return whether a queue may reclaim for `tasks`: the queue is open, and stays within its share with them."""
        if not self.is_open(queue):
            return False
        wanted = total_of([task.request.as_pending() for task in tasks])
        if self._rivals is not None:
            wanted = self._rivals.columns.main(wanted)
        return all(amount <= self._owed(column, queue.row) for column, amount in wanted.items())

    def _owed(self, column: int, row: int) -> float:
        """Return how much more of a resource the queue in `row` may reclaim before it reaches its share.

        Computed shares have rounding errors, so a small tolerance is added, except under Volcano's rules.
        """
        error = 0.0 if self._rivals is None else self._terms[column][2]
        return self._lasting[column][row] - self._charged[column][row] + error

    def victims(self, reclaimer: Task, candidates: Sequence[Task]) -> tuple[Sequence[Task], int]:
        """Return the candidates that the reclaimer may evict, and the vote PERMIT.

        The candidates are judged in order. A candidate qualifies if its queue, without the victims chosen so far, holds
        more than it deserves or crowds the reclaimer out of a node pool.
        """
        left: dict[int, list[float]] = {}
        victims: list[Task] = []
        for task in candidates:
            job = task.job
            if job is None or job.queue is None:
                continue
            row = job.queue.row
            held = left.get(row)
            if held is None:
                held = left[row] = [charged[row] for charged in self._charged]
            if not (self._gives_way(reclaimer, task.request, held, row) or self._crowds(reclaimer, task, victims)):
                continue
            for column, amount in task.request.items:
                held[column] -= amount
            victims.append(task)
        return victims, PERMIT

    def could_spare(self, queue: Queue, request: Request, *, more: float = 0.0) -> bool:
        """Return whether a queue is so far above its share that a pod with this request could be reclaimed from it.

        With `more`, assume that the queue runs that many further pods with this request.
        """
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
        """Return whether the queue `home`, if it lost a pod with the request `victim`, could reclaim for that pod.

        The queue must be open. It must also be within its share of the pod's main resources, such as its GPUs.
        """
        if not self.is_open(home):
            return False
        deciding = total_of([victim.as_pending()]) if self._rivals is None else self._rivals.main(victim)
        return all(self._owed(column, home.row) >= 0 for column in deciding)

    def owes(self, queue: Queue, request: Request) -> bool:
        """Return whether starting a pod with this request would take a queue above its share.

        Another queue could then reclaim that pod.
        """
        if self._rivals is None:
            return self.could_spare(queue, request, more=1.0)
        main, row = self._rivals.main(request), queue.row
        return any(self._is_over(column, row, self._charged[column][row] + amount) for column, amount in main.items())

    def lacks(self, home: Queue, victim: Request) -> bool:
        """Return whether the queue `home` would fall below its share if it lost a pod with the request `victim`.

        Only the resources that the pod requests are checked, and a shortfall in one of them suffices.
        """
        for column, amount in victim.as_pending().items:
            left = self._charged[column][home.row] - amount
            if amount > 0 and column != PODS and self._lasting[column][home.row] - left >= self._terms[column][2]:
                return True
        return False

    def _gives_way(self, reclaimer: Task, victim: Request, held: list[float], row: int) -> bool:
        """Return whether the reclaimer may evict a pod with the request `victim`, because its queue is above its share.

        `row` is the row of the victim's queue, and `held` is that queue's usage by column.

        If both pods request the same devices, the victim's queue must normally exceed its share of these devices. An
        excess of another resource suffices only if the devices are not scarce, and the reclaimer's queue is below its
        share of that other resource.
        """
        rivals = self._rivals
        common = [] if rivals is None else rivals.common(reclaimer.request, victim)
        if rivals is None or not common:
            return self._relieves(victim.without_types(), held, row)

        def is_over(column: int) -> bool:
            return self._is_over(column, row, held[column])

        if any(rivals.gives_way(victim, column, is_over) for column in common):
            return True
        home = reclaimer.job.queue if reclaimer.job is not None else None
        if home is None:
            return False
        own = home.row
        for column in rivals.remaining(reclaimer, victim, lambda c: self._most[0][c][own] - self._charged[c][own]):
            if rivals.wins(reclaimer, victim, column, self._owed(column, own), is_over):
                return True
        if any(column in self._contested for column in common):
            return False
        others = total_of([victim.without_types()]).keys() - {rivals.columns.base_of(column) for column in common}
        return any(is_over(c) and self._charged[c][home.row] < self._lasting[c][home.row] for c in others)

    def _crowds(self, reclaimer: Task, victim: Task, earlier: list[Task]) -> bool:
        """Return whether `victim` may be evicted because its queue takes too much of a node pool's CPUs or memory.

        The answer is False if the victim could then evict the reclaimer in turn. `earlier` has the victims that were
        chosen before.
        """
        home = reclaimer.job.queue if reclaimer.job is not None else None
        if home is None or self._crowding is None or not self._crowding.gives_way(reclaimer, victim, earlier):
            return False
        request, held = self._crowding.in_place_of(reclaimer, home, victim)
        return not self._gives_way(victim, request, held, home.row)

    def _is_over(self, column: int, row: int, held: float) -> bool:
        _, deserved, least = self._terms[column]
        return held - deserved[row] >= least

    def _relieves(self, request: Request, held: list[float], row: int) -> bool:
        """Return whether the queue in `row`, with the usage `held`, holds more than it deserves of some resource.

        If the instance was created with `asked_for`, only the resources in `request` are checked.
        """
        if self._asked_for:
            columns = [column for column, amount in request.items if amount > 0 and column != PODS]
        else:
            columns = list(range(len(held)))
        return any(self._is_over(column, row, held[column]) for column in columns)
