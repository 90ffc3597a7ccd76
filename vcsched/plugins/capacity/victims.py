"""Decides which tasks a queue may reclaim from other queues (spec 05 §8.4-8.5, §9.5).

A queue can lose what it holds beyond its deserved amount, in the resources that the reclaimer requests. A queue never
drops below its guarantee. A task may also be evicted if its queue deserves none of the task's resources. In a tree,
`ancestorReclaimLevel` also protects the deserved amounts of the ancestors of the victim's queue.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from vcsched.actions.eviction.victims.candidates import as_things_stand
from vcsched.columns.space import PODS
from vcsched.framework.plugin import PERMIT, REJECT
from vcsched.framework.rule_points import Limit
from vcsched.model.queue import ROOT
from vcsched.shares.contested_types import ContestedTypes

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray
    from vcsched.framework.points import EvictionContext
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task
    from vcsched.plugins.capacity.amounts import QueueAmounts
    from vcsched.shares.crowding import Crowding

type Victims = tuple[Sequence[Task], int]
Rest = list[float]  # what a queue still holds after the victims so far, one amount per column


class Reclaim:
    """Decides which pods may be reclaimed under `capacity`, for one session.

    - `level`: the argument `ancestorReclaimLevel`, which is the number of ancestors whose deserved amounts count.
    - `parts`: the deserved amounts with an entry for each GPU type, from `limits.deserved_by_gpu_type`. A queue that
      exceeds its amount of a type loses pods to a queue that is below its own amount.
    """

    def __init__(self, ssn: Session, amounts: QueueAmounts, level: int, parts: FloatArray, crowding: Crowding) -> None:
        self._ssn, self._parts, self._crowding = ssn, parts, crowding
        self._has_parts = parts is not amounts.limits.deserved
        self._amounts, self._rivals = amounts, ContestedTypes(ssn)
        self._level = level if amounts.tree.levels else 0
        root = amounts.tree.paths.get(ROOT)
        self._root = root[0] if root else -1

    def victims(self, reclaimer: Task, candidates: Sequence[Task]) -> Victims:
        """Return the candidates that may be evicted, in the order of eviction, and the plugin's vote."""
        home = reclaimer.job.queue if reclaimer.job is not None else None
        if home is None or home.name not in self._amounts.ways:
            return (), REJECT
        least = self._amounts.least
        asked = reclaimer.request.most or reclaimer.request
        wanted = {column for column, amount in asked.items if amount >= least[column] and column != PODS}
        helps: dict[Request, bool] = {}  # many pods ask for the same
        helping = []
        for task in candidates:
            request = task.request
            if request not in helps:
                helps[request] = any(column in wanted and amount >= least[column] for column, amount in request.items)
            if helps[request]:
                helping.append(task)
        rests: dict[int, Rest] = {}
        chosen: list[Task] = []
        for task in as_things_stand(self._ssn, reclaimer, helping):
            queue = task.job.queue if task.job is not None else None
            if queue is None or queue.name not in self._amounts.tree.paths:
                continue
            rest = self._rest(rests, queue.row)
            if not self._keeps_guarantee(task.request, queue.row, rest):
                continue
            if self._is_undeserved(task.request, queue.row):
                if self._is_spared_as_relative(reclaimer, home, queue):
                    continue
            elif not (
                self._gives_way(reclaimer.request, task.request, queue.row, rest)
                or self._loses_type(reclaimer, home, task.request, queue.row, rest)
                or self._crowds(reclaimer, home, task, chosen)
            ):
                continue
            above = self._ancestors(rests, reclaimer, task, queue, home)
            if above is None:
                continue
            for each in (rest, *above):
                _take(each, task)
            chosen.append(task)
        return chosen, PERMIT

    def gang_victims(self, evictor: EvictionContext, candidates: Sequence[Task]) -> Victims:
        """Return the candidates that the gang actions may evict, and the plugin's vote.

        `gangpreempt` may evict all of them. For `gangreclaim`, a pod's queue must hold more than it deserves, and must
        keep its guarantee.

        If the evictor lacks CPUs or memory in a node pool, only the guarantee is checked here. The method `victims`,
        which is asked too, then decides whether a pod's queue takes too much of that pool.
        """
        if evictor.kind == "gangpreempt":
            return candidates, PERMIT
        if evictor.job.queue is None or evictor.job.queue.name not in self._amounts.ways:
            return (), REJECT
        rests: dict[int, Rest] = {}
        chosen = []
        for task in candidates:
            queue = task.job.queue if task.job is not None else None
            if queue is None or queue.name not in self._amounts.tree.paths:
                continue
            row, rest = queue.row, self._rest(rests, queue.row)
            if not self._keeps_guarantee(task.request, row, rest):
                continue
            if self._has_surplus(task.request, row, rest) or self._crowding.concerns(evictor.job):
                _take(rest, task)
                chosen.append(task)
        return chosen, PERMIT

    def could_spare(self, queue: Queue, request: Request) -> bool:
        """Return whether some reclaimer could now evict a pod with this request from the queue."""
        row = queue.row
        if queue.name not in self._amounts.tree.paths:
            return False
        rest = self._amounts.copy_of(row)
        return self._keeps_guarantee(request, row, rest) and self._has_surplus(request, row, rest)

    def owes(self, queue: Queue, request: Request) -> bool:
        """Return whether a pod with this request, if `queue` started it by reclaiming, could be reclaimed in turn.

        The later reclaimer is assumed to be the pod that has just been evicted, and so to request the same resources.
        """
        amounts, row = self._amounts, queue.row
        if queue.name not in amounts.tree.paths:
            return False
        rest = amounts.copy_of(row)
        for column, amount in request.items:
            rest[column] += amount
        if not self._keeps_guarantee(request, row, rest):
            return False
        return self._is_undeserved(request, row) or self._gives_way(request, request, row, rest)

    def under_limit(self, queue: Queue, task: Task) -> Limit | None:
        """Return the limit that keeps a task from being placed, or None.

        The task's queue and its ancestors are checked. The `Limit` holds:

        - the nearest of these queues that refuses the task, with all its descendants;
        - each resource in which the task's queue or an ancestor refuses the task.
        """
        amounts = self._amounts
        short = [
            (row, column)
            for row in amounts.ways.get(queue.name, ())
            for column, amount in task.request.items
            if amount > 0 and column != PODS and amounts.held[column][row] + amount > amounts.most[column][row]
        ]
        if not short:
            return None
        first, paths = short[0][0], amounts.tree.paths
        below = [each for each in self._ssn.queues.values() if first in paths.get(each.name, ())]
        return Limit(below, {column for _, column in short})

    # ------------------------------------------------------------------ tests of one candidate

    def _rest(self, rests: dict[int, Rest], row: int) -> Rest:
        rest = rests.get(row)
        if rest is None:
            rest = rests[row] = self._amounts.copy_of(row)
        return rest

    def _keeps_guarantee(self, request: Request, row: int, rest: Rest) -> bool:
        """Return whether the queue in `row`, whose usage is `rest`, would keep its guarantee without `request`."""
        amounts = self._amounts
        for column, guarantee in enumerate(amounts.guarantee):
            due = guarantee[row]
            if due > 0 and column in self._rivals.columns.typed and column not in dict(request.items):
                continue  # the guarantee of one GPU type protects no other
            if due > 0 and due - (rest[column] - dict(request.items).get(column, 0.0)) >= amounts.least[column]:
                return False
        return True

    def _is_undeserved(self, request: Request, row: int) -> bool:
        """Return whether the queue in `row` deserves none of the resources in `request`.

        `pods` counts as a resource, so the result is False for a queue that deserves a number of pods.
        """
        deserved, least = self._amounts.deserved, self._amounts.least
        for column, amount in request.items:
            if amount >= least[column] and deserved[column][row] >= least[column]:
                return False
        return True

    def _gives_way(self, reclaimer: Request, victim: Request, row: int, rest: Rest) -> bool:
        """Return whether the victim's queue holds more than it deserves of a resource that matters to the reclaimer.

        `row` is the victim's queue, and `rest` is its usage without the victims chosen so far.

        If that queue's spec names GPU types, only the types that the reclaimer accepts count. For example, if the queue
        is within its amount of A100s but borrows H100s, only its pods on H100s are evicted.
        """
        rivals, amounts = self._rivals, self._amounts
        common = rivals.common(reclaimer, victim) if victim.types is not None else []
        if not any(amounts.named[each][row] for column in common for each in rivals.columns.members(column)):
            return self._exceeds(victim, row, rest)

        def is_over(column: int) -> bool:
            return rest[column] > amounts.deserved[column][row]

        return any(rivals.gives_way(victim, c, is_over) and not rivals.has_own_type(victim, c, is_over) for c in common)

    def _loses_type(self, reclaimer: Task, home: Queue, victim: Request, row: int, rest: Rest) -> bool:
        """Return whether the victim's queue must give up GPUs of some type to the reclaimer's queue, `home`.

        That is so if the victim's queue holds more of the type than it deserves, and `home` stays within what it
        deserves. `row` is the victim's queue, and `rest` is its usage without the victims chosen so far.
        """
        if not self._has_parts:
            return False
        rivals, parts, held = self._rivals, self._parts, self._amounts.held
        columns = [column for column in rivals.common(reclaimer.request, victim) if column in rivals.columns.typed]
        way, most = self._amounts.ways[home.name], self._amounts.most
        columns += rivals.remaining(reclaimer, victim, lambda c: min([most[c][r] - held[c][r] for r in way]))
        for column in columns:
            owed = float(parts[column, home.row]) - held[column][home.row]
            if rivals.wins(reclaimer, victim, column, owed, lambda c: bool(rest[c] > parts[c, row])):
                return True
        return False

    def _crowds(self, reclaimer: Task, home: Queue, victim: Task, earlier: list[Task]) -> bool:
        """Return whether `victim` may be evicted because its queue takes too much of a node pool's CPUs or memory.

        The answer is False if the victim could then evict the reclaimer in turn. `home` is the reclaimer's queue, and
        `earlier` has the victims that were chosen before.
        """
        if not self._crowding.gives_way(reclaimer, victim, earlier):
            return False
        request, held = self._crowding.in_place_of(reclaimer, home, victim)
        pending = victim.request.as_pending()
        if self._is_undeserved(request, home.row) or self._gives_way(pending, request, home.row, held):
            return False
        return not any(held[c] > float(self._parts[c, home.row]) for c in self._rivals.common(pending, request))

    def _has_surplus(self, request: Request, row: int, rest: Rest) -> bool:
        """Return whether the queue in `row`, whose usage is `rest`, holds more than it deserves of a pod's resources.

        Some reclaimer could then evict a pod with this request. An excess in one resource or GPU type suffices.
        """
        if self._is_undeserved(request, row) or self._exceeds(request, row, rest):
            return True
        if not (self._has_parts and self._ssn.eviction_policy.protects):  # only then is `victims` always asked, too
            return False
        return any(c in self._rivals.columns.typed and rest[c] > float(self._parts[c, row]) for c, _ in request.items)

    def _exceeds(self, request: Request, row: int, rest: Rest) -> bool:
        """Return whether the queue in `row`, whose usage is `rest`, holds more than it deserves of a resource.

        Only the resources that are both in `request` and named in the queue's spec are checked.
        """
        deserved, named = self._amounts.deserved, self._amounts.named
        for column, amount in request.items:
            if amount > 0 and column != PODS and named[column][row] and rest[column] > deserved[column][row]:
                return True
        return False

    def _is_spared_as_relative(self, reclaimer: Task, home: Queue, queue: Queue) -> bool:
        """Return whether to spare a pod although its `queue` deserves none of the pod's resources.

        The pod is spared if both conditions hold:

        - `queue` and the reclaimer's queue, `home`, have a common ancestor within `ancestorReclaimLevel`.
        - `home` also deserves none of the resources that the reclaimer requests.
        """
        if not self._level or queue is home:
            return False
        near = self._amounts.tree.near
        shared = set(near(home, self._level)).intersection(near(queue, self._level))
        return bool(shared) and self._is_undeserved(reclaimer.request, home.row)

    def _ancestors(
        self, rests: dict[int, Rest], reclaimer: Task, task: Task, queue: Queue, home: Queue
    ) -> list[Rest] | None:
        """Check that the ancestors of the victim's `queue` also hold more than they deserve.

        If one of them does not, the victim `task` is protected, and the result is None. Otherwise return the usage of
        each checked ancestor, from which the caller subtracts the victim.

        Ancestors are checked up to `ancestorReclaimLevel`. The root is skipped, and so is an ancestor that the
        reclaimer's queue, `home`, has at the same level.
        """
        asked: list[Rest] = []
        tree = self._amounts.tree
        for level in range(1, self._level + 1):
            row = tree.ancestor(queue, level)
            if row is None or row == self._root or row == tree.ancestor(home, level):
                continue
            rest = self._rest(rests, row)
            is_over = self._is_undeserved(task.request, row) or self._exceeds(task.request, row, rest)
            if not is_over and not self._loses_type(reclaimer, home, task.request, row, rest):
                return None
            asked.append(rest)
        return asked


def _take(rest: Rest, task: Task) -> None:
    for column, amount in task.request.items:
        rest[column] = rest[column] - amount  # in the compiled extension -= would make objects
