"""The victim index: what the possible victims on each node hold, and a lower bound on the cost of evicting there.

A dry run on a node costs about a thousand times as much as reading the index. So the index is used to rule out the
nodes where evictions cannot help, and to try the cheapest of the other nodes first.

The index knows only resource requests. If a pod needs something else, such as a host port or a volume attachment, the
index lets through every node that has a victim, and the filters decide in the dry run.
"""

from bisect import bisect_right
from collections.abc import Callable, Iterable, Iterator
from math import inf
from typing import TYPE_CHECKING

import numpy as np

from vcsched.actions.eviction.search.cost import victim_priority
from vcsched.actions.eviction.search.work_bounds import WorkBounds
from vcsched.actions.eviction.victims import gangs
from vcsched.columns.change_log import Cursor
from vcsched.columns.rowlog import RowLog
from vcsched.columns.space import PODS
from vcsched.columns.table import cells
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from collections.abc import Collection, Hashable

    from vcsched.columns.table import BoolArray, FloatArray, IntArray
    from vcsched.framework.session import Session
    from vcsched.model.form import Shape
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Request, Task
    from vcsched.search.rules import Ask

PRIORITY_STEPS = 8
"""The most job priorities that the victim index tells apart.

If the cluster has more, adjacent priorities form a range, and each counts as the lowest of its range.
"""

FEW = 8
"""Up to this many outdated nodes are indexed again at once, even if a search may not need them all.

If more are outdated, they are indexed in batches of growing size.
"""

LOGGED = 10_000
"""How many entries of `VictimIndex.log` are kept."""

type Victim = tuple[Task, int]
"""A pod that could be evicted, and its kind: a small number by which an action ranks its victims.

Pods of a lower kind are evicted first. `preempt` has only kind 0, and `over_share` defines the kinds of `reclaim`.
"""

type _Groups = dict[tuple[int, float, Request, int], int]  # (kind, priority, request, size of its broken gang) -> pods
_ALL, _SPARED, _LARGEST = range(3)


class VictimIndex:
    """Cache of the resources that the possible victims hold on each node. A subclass says which pods are victims.

    Victims are ranked in *levels*: first by their kind (see `Victim`), and within a kind by their priority. For each
    node and level, the index has three amounts, which cover the victims of that level and all lower ones:

    - what all these victims hold;
    - what those hold whose eviction breaks no gang;
    - the most that a single one holds whose eviction breaks no gang.

    A node's entry becomes outdated when its pods change, or when the subclass calls `invalidate`. It is recomputed only
    when it could change an answer, so nodes that no task wants cost nothing.

    `log` lists the nodes that have changed so that a failed search might succeed there now. A dry run that was undone
    adds nothing to `log`.
    """

    def __init__(self, ssn: Session, kinds: int) -> None:
        self._state = ssn.cluster_state
        self._whole_gangs = ssn.eviction_policy.whole_gangs
        self.kinds = kinds
        self.log = RowLog()
        self._outdated: BoolArray = np.zeros(ssn.node_table.n, dtype=np.bool_)
        self._room_at, self._freed_at = self._state.room_log.position, self._state.freed_log.position
        self._groups: dict[int, _Groups] = {}
        self._work = WorkBounds()
        self._gang_sizes: dict[Job, int] = {}  # during one read
        self._places: dict[int, int] = {}  # row of a node -> its position in the arrays
        self._rows: IntArray = np.zeros(0, dtype=np.int64)
        self._steps: list[float] = []
        self._sums: FloatArray = np.zeros((3, 0, 0, 0))  # [_ALL or _SPARED or _LARGEST, level, resource, place]
        self._least: FloatArray = np.zeros((2, 0))  # [priority, size of a gang; place]
        self._fits: dict[tuple[Shape, int], IntArray] = {}
        self._fits_at = -1

    # ------------------------------------------------------------------ supplied by a subclass

    def victims_on(self, node: Node) -> list[Victim]:
        """Return the pods of a node that could be evicted. The list may contain pods that a plugin will refuse."""
        raise NotImplementedError

    def covered(self, rows: Collection[int]) -> Collection[int]:
        """Return those of the node `rows` that this index needs to track. A subclass may leave out nodes that have no
        victims.
        """
        return rows

    def changed_since(self, position: int) -> list[int] | None:
        """Return the nodes on which a failed search may succeed now, or None if any node may have changed.

        `position` is what the method `position` returned when the search failed.
        """
        return self.log.since(position, LOGGED)

    def position(self) -> int:
        """Return the current end of `log`, to pass to `changed_since` later."""
        return self.log.position

    def version(self) -> Hashable:
        """Return a value that changes when more pods may have become victims on any node, for example because shares
        have changed.

        `log` does not record such changes.
        """
        return None

    # ------------------------------------------------------------------ upkeep

    def invalidate(self, rows: Collection[int]) -> None:
        """Mark the entries of these nodes as outdated, and have failed searches retried there.

        Call this when the nodes' possible victims have really changed, and not for a dry run.
        """
        self._mark(rows)
        self.log.rows.extend(rows)

    def follow_nodes(self) -> None:
        """Mark as outdated the entries of the nodes whose pods have changed since the last call. Call this before using
        the index.
        """
        room, freed, n = self._state.room_log, self._state.freed_log, self._state.nodes.n
        if self._room_at != room.position:
            moved = room.since(self._room_at, n)
            self._mark(self.covered(range(n) if moved is None else moved))
            self._room_at = room.position
        if self._freed_at != freed.position:
            left = freed.since(self._freed_at, n)
            self.log.rows.extend(self.covered(range(n) if left is None else left))
            self.log.trim(LOGGED)
            self._freed_at = freed.position
        if self._sums.shape[2] != self._state.space.width:
            self._lay_out()

    def read_all(self) -> None:
        """Recompute the entries of all outdated nodes now."""
        self.follow_nodes()
        if self._outdated.any():
            self._read(self._outdated.nonzero()[0].tolist())

    def _mark(self, rows: Collection[int]) -> None:
        if (missing := self._state.nodes.n - len(self._outdated)) > 0:
            self._outdated = np.concatenate((self._outdated, np.zeros(missing, dtype=np.bool_)))
        if rows:
            self._outdated[list(rows)] = True
            self._fits.clear()
            if not set(self._steps).issuperset(_priority_steps(self._state.priorities.counts)):
                self._lay_out()

    def _read(self, rows: list[int]) -> None:
        self._fits.clear()
        self._outdated[rows] = False
        self._work.forget(rows)
        nodes = self._state.node_at
        self._gang_sizes.clear()
        changed = [row for row in rows if self._regroup(row, self.victims_on(node) if (node := nodes[row]) else [])]
        if changed:
            self._write(changed)

    def _regroup(self, row: int, victims: list[Victim]) -> bool:
        """Count a node's `victims` by kind, priority, request and gang size. Store the counts, and return whether they
        have changed.
        """
        groups: _Groups = {}
        sizes = self._gang_sizes
        for task, kind in victims:
            job = task.job
            assert job is not None
            gang = 0 if job.min_available < 2 and not job.is_indivisible() else sizes.get(job)
            if gang is None:
                gang = self.gang_size(task)
                if not (job.role_minimum or job.policies):  # else it differs from pod to pod
                    sizes[job] = gang
            key = kind, victim_priority(task), task.request, gang
            groups[key] = groups.get(key, 0) + 1
        if groups == self._groups.get(row, {}):
            return False
        self._groups[row] = groups
        return True

    def gang_size(self, task: Task) -> int:
        """Return how many pods are lost if evicting this pod breaks its gang. Return 0 if the gang can spare the pod.

        With the switch `singlePodVictims`, a gang's other pods are not evicted with the victim. The result for a pod
        that breaks its gang is then always 2, so that it still sorts after the pods that their gangs can spare.
        """
        if not gangs.breaks(task):
            return 0
        return gangs.loss(task) if self._whole_gangs else 2

    def _lay_out(self) -> None:
        """Rebuild the arrays after the priorities or the resource columns have changed."""
        self._steps = _priority_steps(self._state.priorities.counts)
        self._sums = np.zeros((3, self.kinds * len(self._steps), self._state.space.width, self._least.shape[1]))
        if self._groups:
            self._write(list(self._groups))

    def _write(self, rows: list[int]) -> None:
        if new := [row for row in rows if row not in self._places]:
            self._places.update(zip(new, range(len(self._rows), len(self._rows) + len(new)), strict=True))
            self._rows = np.concatenate((self._rows, new))
        if len(self._rows) > (capacity := self._least.shape[1]):
            more = max(len(self._rows) - capacity, capacity)
            self._sums = np.concatenate((self._sums, np.zeros((*self._sums.shape[:3], more))), axis=3)
            self._least = np.concatenate((self._least, np.zeros((2, more))), axis=1)
        steps, levels, width = self._steps, self._sums.shape[1], self._sums.shape[2]
        block = np.zeros((len(rows), 3, levels, width))
        flat: memoryview[float] = cells(block.reshape(-1))
        least, table = [], levels * width
        for number, row in enumerate(rows):
            lowest = smallest_gang = inf
            for (kind, priority, request, gang), count in self._groups[row].items():
                lowest = min(lowest, priority)
                if gang:
                    smallest_gang = min(smallest_gang, gang)
                level = kind * len(steps) + max(0, bisect_right(steps, priority) - 1)
                first = (3 * number * levels + level) * width
                for column, amount in request.items:
                    cell = first + column
                    flat[cell] += count * amount
                    if not gang:
                        flat[cell + table] += count * amount
                        if flat[cell + 2 * table] < amount:
                            flat[cell + 2 * table] = amount
            least.append((lowest, smallest_gang))
        np.add.accumulate(block[:, :_LARGEST], axis=2, out=block[:, :_LARGEST])
        np.maximum.accumulate(block[:, _LARGEST], axis=1, out=block[:, _LARGEST])
        places = [self._places[row] for row in rows]
        self._sums[..., places] = block.transpose(1, 2, 3, 0)
        self._least[:, places] = np.array(least).T

    # ------------------------------------------------------------------ questions

    def is_empty(self) -> bool:
        """Return whether no node has a victim. Call `read_all` first."""
        return not any(self._groups.values())

    def could_fit(self, ssn: Session, ask: Ask, kinds: int) -> bool:
        """Return whether the task could fit some node after evictions.

        Only victims whose kind (see `Victim`) is below `kinds` count.
        """
        return len(self.possible_rows(ssn, ask, kinds)) > 0

    def possible_rows(self, ssn: Session, ask: Ask, kinds: int) -> IntArray:
        """Return the nodes that the task might fit after evictions. Only victims whose kind (see `Victim`) is below
        `kinds` count.

        If the result is not empty, it may also have outdated nodes that were not checked. It is cached by shape, until
        the index or the cluster state changes.
        """
        if self._fits_at != self._state.changes or not self._state.uses_caches:
            self._fits_at = self._state.changes
            self._fits.clear()
        fits = self._fits.get((ask.shape, kinds))
        batch = 1
        while fits is None:
            places, outdated = self._with_enough(ask.request, kinds), self._outdated_for(ask.request)
            if len(places) or len(outdated) > FEW:  # the filters cost more than the sums, so they are asked last
                allowed = self._mask(ssn.search.openable(ask))
                places, outdated = places[allowed[self._rows[places]]], outdated[allowed[outdated]]
            if len(places) or not len(outdated):
                fits = self._fits[ask.shape, kinds] = np.concatenate((self._rows[places], outdated))
            else:
                self._read(outdated[:batch].tolist())
                batch *= 4
        return fits

    def rows_that_could_fit(self, request: Request, kinds: int) -> IntArray:
        """Return the nodes that have victims, and on which the request would fit if all of these were evicted.

        Only victims whose kind (see `Victim`) is below `kinds` count. Call `read_all` first.
        """
        return self._rows[self._with_enough(request, kinds)]

    def rows_with_victims(self, kinds: int) -> IntArray:
        """Return the nodes that have a victim whose kind (see `Victim`) is below `kinds`. Call `read_all` first."""
        if not len(self._rows):
            return self._rows
        return self._rows[self._sums[_ALL, kinds * len(self._steps) - 1, PODS, : len(self._rows)] > 0]

    def free_by_level(self, kinds: int) -> list[FloatArray]:
        """Return, for each level of victims, what would be free if all victims up to that level were evicted.

        Each array has the amounts by resource and node row. Only victims whose kind is below `kinds` count. Call
        `read_all` first.
        """
        future = self._state.nodes.future[: self._sums.shape[2], : self._state.nodes.n]
        free: list[FloatArray] = []
        for held in self._sums[_ALL, : kinds * len(self._steps), :, : len(self._rows)]:
            free.append(future.copy())
            free[-1][:, self._rows] += held
        return free or [future]

    def smallest_gangs(self, rows: IntArray) -> FloatArray:
        """Return, for each row, the size of the smallest gang that an eviction there would break, or 0 if there is
        none.
        """
        sizes = self._least[1, [self._places[row] for row in rows.tolist()]]
        return np.where(np.isinf(sizes), 0.0, sizes)

    def least_work(self, ssn: Session, rows: IntArray, request: Request) -> FloatArray:
        """Return, for each of these nodes, a lower bound on the work that evictions destroy to make the request fit
        there.

        Each node must have victims. Call `read_all` first.
        """
        places = np.array([self._places[row] for row in rows.tolist()], dtype=np.int64)
        return Bounds(self, places, request, self._sums.shape[1]).work(ssn)

    def priority(self, level: int) -> float:
        """Return the lowest job priority that the victims of a level can have, or infinity if there is
        no such level.
        """
        return self._steps[level % len(self._steps)] if level < self._sums.shape[1] else inf

    def cheapest_first(
        self,
        request: Request,
        kinds: int,
        rows: IntArray,
        lower_bound: Callable[[Bounds], list[FloatArray]],
        scores: Callable[[], FloatArray],
    ) -> Iterator[Candidate]:
        """Yield the nodes among `rows` where evicting victims of a kind below `kinds` could make the request fit.

        The node with the lowest bound on the eviction cost comes first, and the best score breaks ties. The caller must
        undo its dry run before asking for the next node.

        - `lower_bound`: returns that bound for some nodes, as one array for each field of the cost. The first two
          fields are the victims' priority and the lost work.
        - `scores`: returns the score of every node. It is called only if there is a candidate node.
        """
        left, batch = self._mask(rows), 1
        score: FloatArray | None = None
        while True:
            outdated = self._outdated_for(request)
            outdated = outdated[left[outdated]]
            if len(outdated) > FEW:
                score = scores() if score is None else score
                outdated = outdated[np.argsort(-score[outdated], kind="stable")]
            else:
                batch = FEW
            if len(outdated):
                self._read(outdated[:batch].tolist())
            unread, batch = outdated[batch:], 4 * batch

            places = self._with_enough(request, kinds)
            places = places[left[self._rows[places]]]
            is_complete = not len(unread)
            if len(places):
                score = scores() if score is None else score
                bounds = Bounds(self, places, request, kinds * len(self._steps))
                if len(unread):
                    # An unread row may have a lone victim at the lowest level that loses no work. Only such rows with a
                    # better score are certain to come before it.
                    bounds.keep((bounds.level_of_one() == 0) & _is_before(bounds.rows, unread.item(0), score))
                    bounds.keep(lower_bound(bounds)[1] == 0)
                for row, bound in _in_order(bounds.rows, lower_bound(bounds), score):
                    node = self._state.node_at[row]
                    assert node is not None
                    victims = self.victims_on(node)
                    self._gang_sizes.clear()
                    if self._regroup(row, victims):  # it offers less than when it was read, so its bound is too low
                        self._write([row])
                        self._work.forget([row])
                        self._fits.clear()
                        is_complete = False
                        break
                    left[row] = False
                    yield Candidate(node, bound, score.item(row), victims)
            if is_complete:
                return

    def _with_enough(self, request: Request, kinds: int) -> IntArray:
        """Return the nodes that have victims, and where the request would fit once the victims are gone.

        The result has positions in the index's arrays, not node rows. Outdated nodes are left out.
        """
        if not len(self._rows):
            return self._rows
        held, future = self._sums[_ALL, kinds * len(self._steps) - 1, :, : len(self._rows)], self._state.nodes.future
        enough: BoolArray = (held[PODS] > 0) & ~self._outdated[self._rows]
        for column, amount in request.items:
            enough &= held[column] + future[column].take(self._rows) > amount - EPSILON
        return enough.nonzero()[0]

    def _outdated_for(self, request: Request) -> IntArray:
        rows: IntArray = self._outdated.nonzero()[0]
        for column, amount in request.items if len(rows) else ():
            rows = rows[self._state.nodes.alloc[column].take(rows) > amount - 2 * EPSILON]
        return rows

    def _mask(self, rows: IntArray) -> BoolArray:
        mask = np.zeros(self._state.nodes.n, dtype=np.bool_)
        mask[rows] = True
        return mask


class Candidate:
    """A node where evictions could make a pending task fit.

    - `bound`: a lower bound on the cost of these evictions.
    - `score`: the node's score for the task.
    - `victims`: the node's possible victims.
    """

    def __init__(self, node: Node, bound: tuple[float, ...], score: float, victims: list[Victim]) -> None:
        self.node = node
        self.bound = bound
        self.score = score
        self.victims = victims


class Bounds:
    """Lower bounds on the evictions that would make one request fit each of some nodes, as arrays with one value per
    node.

    An action combines them into a lower bound on its eviction cost. The victim index ranks victims in levels, by kind
    and then by priority. Only the victims of the first `levels` levels count here.
    """

    def __init__(self, index: VictimIndex, places: IntArray, request: Request, levels: int) -> None:
        self.levels = levels
        self._index, self._request = index, request
        self._sums, self._steps = index._sums, np.array(index._steps, dtype=np.float64)
        self._take(places)

    def keep(self, chosen: BoolArray) -> None:
        """Restrict all arrays to the nodes in the mask `chosen`."""
        self._take(self._places[chosen])

    def _take(self, places: IntArray) -> None:
        self._places = places
        self.rows: IntArray = self._index._rows[places]
        least = self._index._least.take(places, axis=1)
        self.lowest_priority: FloatArray = least[0]
        self.gang_size: FloatArray = least[1]  # the smallest of the gangs that cannot spare a pod
        self._shortfalls: list[tuple[int, FloatArray]] = []
        is_short_everywhere = False
        for column, amount in self._request.items:
            shortfall = amount - EPSILON - self._index._state.nodes.future[column].take(self.rows)
            if count := int(np.count_nonzero(shortfall >= 0)):
                self._shortfalls.append((column, shortfall))
                is_short_everywhere = is_short_everywhere or count == len(places)
        if not is_short_everywhere:  # where resources suffice, a filter refuses, and at least one pod has to go
            self._shortfalls.append((PODS, np.zeros(len(places))))

    def highest_priority(self) -> FloatArray:
        """Return, for each node, a lower bound on the priority of the most important victim that is needed."""
        count = len(self._steps)
        too_small = np.zeros((count, len(self._places)), dtype=np.bool_)
        for column, shortfall in self._shortfalls if count > 1 else ():
            sums = self._sums[_ALL, : self.levels, column].take(self._places, axis=1)
            by_kind = sums.reshape(self.levels // count, count, len(self._places))
            too_small |= by_kind.sum(axis=0) - by_kind[:-1, -1].sum(axis=0) <= shortfall  # each includes lower kinds
        least: FloatArray = np.maximum(self._steps[np.minimum(too_small.sum(axis=0), count - 1)], self.lowest_priority)
        return least

    def work(self, ssn: Session) -> FloatArray:
        """Return, for each node, a lower bound on the work that the needed victims lose."""
        return self._index._work.least(ssn, self.rows, self._shortfalls, self._index.victims_on)

    def level_of_one(self) -> IntArray:
        """Return, for each node, the lowest level of victims at which evicting a single pod may be enough, without
        breaking a gang.

        The value is `levels` where no single pod is enough.
        """
        return self._first_level(_LARGEST)

    def level_of_several(self) -> IntArray:
        """Return, for each node, the lowest level of victims up to which enough can be freed without breaking a gang.

        The value is `levels` where a gang has to be evicted.
        """
        return self._first_level(_SPARED)

    def pods(self, level: IntArray) -> FloatArray:
        """Return, for each node, a lower bound on the number of victims needed, if only those up to its entry in
        `level` are evicted.
        """
        pods, level = np.ones(len(level)), np.minimum(level, self.levels - 1)
        for column, shortfall in self._shortfalls:
            largest = np.maximum(self._sums[_LARGEST, level, column, self._places], EPSILON)
            np.maximum(pods, np.ceil(shortfall / largest), out=pods)
        return pods

    def priority(self, level: IntArray) -> FloatArray:
        """Return, for each entry of `level`, the lowest job priority that a victim of that level can have."""
        return self._steps[level % len(self._steps)]

    def kind(self, level: IntArray) -> IntArray:
        return level // len(self._steps)

    def _first_level(self, table: int) -> IntArray:
        too_small = np.zeros((self.levels, len(self._places)), dtype=np.bool_)
        for column, shortfall in self._shortfalls:
            too_small |= self._sums[table, : self.levels, column].take(self._places, axis=1) <= shortfall
        first: IntArray = too_small.sum(axis=0)  # the sums grow with the level
        return first


class VictimJobChanges:
    """Tells a victim index which jobs have changed, so that the nodes of their pods are indexed again."""

    def __init__(self) -> None:
        self._cursor: Cursor[Job] = Cursor()
        self._at_minimum: set[Job] = set()

    def at_start(self, ssn: Session) -> Collection[Job] | None:
        """Return the jobs that have changed since the action last ran. Return None if any job may have changed."""
        changed = self._cursor.take(ssn.cluster_state.job_log)
        self._at_minimum = set(ssn.cluster.object_faults.select(changed or (), lambda job: gangs.spare(job) <= 0))
        return changed

    def meanwhile(self, ssn: Session) -> list[Job]:
        """Return the jobs that have shrunk to their minimum, or have grown above it, since the action started or last
        called this.

        That changes whether evicting a pod breaks the gang, so all nodes of such a job must be indexed again. Any other
        eviction affects only the victim's own node.
        """
        changed = []
        for job in self._cursor.take(ssn.cluster_state.job_log) or ():
            if (gangs.spare(job) <= 0) != (job in self._at_minimum):
                self._at_minimum ^= {job}
                changed.append(job)
        return changed


def rows_of(jobs: Iterable[Job]) -> set[int]:
    """Return the rows of the nodes that have pods of these jobs."""
    return {task.node.row for job in jobs for task in job.tasks.values() if task.node is not None}


def _priority_steps(priorities: Iterable[int]) -> list[float]:
    known = sorted(map(float, priorities)) or [0.0]
    return known[:: -(-len(known) // PRIORITY_STEPS)]


def _is_before(rows: IntArray, other: int, scores: FloatArray) -> BoolArray:
    before: BoolArray = (scores[rows] > scores[other]) | ((scores[rows] == scores[other]) & (rows < other))
    return before


def _in_order(rows: IntArray, keys: list[FloatArray], scores: FloatArray) -> Iterator[tuple[int, tuple[float, ...]]]:
    """Yield (row, key) for each node: by ascending key, then by descending score, then by row.

    `keys` has one array for each field of the key.
    """
    if not len(rows):
        return
    # Usually only the first node is used, so it is found without sorting.
    columns = [*keys, -scores[rows], rows]
    first = np.arange(len(rows))
    for column in columns:
        values = column[first]
        first = first[values == values.min()]
    yield rows.item(first[0]), tuple([key.item(first[0]) for key in keys])
    for place in np.lexsort(columns[::-1])[1:].tolist():
        yield rows.item(place), tuple([key.item(place) for key in keys])
