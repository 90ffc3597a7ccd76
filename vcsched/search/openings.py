"""Upper bounds on how many pods of a shape fit a node set, so that a blocked job is retried only when it could start.

A job whose pending pods have one shape is retried when the bound reaches the number of pods that it needs. Pods of
different shapes compete for the same nodes, so their bounds do not show whether all of them fit. A job with several
shapes is therefore retried whenever resources are freed that one of its shapes could use.

Bounds are updated from the change logs of the node table, at a cost proportional to the rows that changed. All jobs
share a bound, so it ignores filters with `reads="job"`. Such a filter can lower the bound for one job with a retry
hint.
"""

from collections.abc import Hashable, Iterable, Mapping
from functools import partial
from math import inf
from typing import TYPE_CHECKING, Any, Final, NamedTuple
from weakref import WeakValueDictionary

import numpy as np
from mypy_extensions import mypyc_attr

from vcsched.columns.node_set import NodeSet
from vcsched.model.waiting.blocked import RetryHint
from vcsched.search import failures
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.columns.table import IntArray
    from vcsched.model.form import Shape
    from vcsched.model.waiting.fit_errors import FitRecord
    from vcsched.search.live_part import LivePart
    from vcsched.search.rules import Ask, Filter
    from vcsched.search.shape_state import ShapeState

MANY: Final = 512
"""The most pods that are counted for one node."""

ONE_BY_ONE = 64
"""Up to this number of changed rows are counted in a Python loop; more are counted with numpy."""


def can_be_counted(live: LivePart) -> bool:
    """Return whether `Openings` can track how many pods fit, for the shape that has these filters.

    It cannot if a filter reads other pods or undeclared state, because a node may then become feasible although no
    resources were freed.
    """
    return all(column.filter.reads in ("storage", "job") for column in live.filters)


@mypyc_attr(weakrefs=True)
class Openings:
    """Upper bound on how many pods of one shape fit one node set.

    Jobs that are blocked on the same shape and node set share one instance. It is created after a failed search, when
    no node takes another pod. From then on, it counts how many pods fit each node whose free resources change. `rows`
    maps a node's row to that count, as of the last call of `room`.
    """

    __slots__ = (
        "__weakref__",
        "_cluster_state",
        "_freed",
        "_freed_at",
        "_freed_storage_at",
        "_job_filters",
        "_nodes",
        "_owner",
        "_room",
        "_room_at",
        "_shape",
        "_states",
        "_storage_at",
        "rows",
    )  # fmt: skip

    def __init__(self, owner: UnfitShapes, state: ShapeState, states: Mapping[Shape, ShapeState]) -> None:
        cluster_state = self._cluster_state = state.cluster_state
        self._owner = owner  # lives as long as one of its bounds does
        self._nodes = owner.nodes
        self._shape = state.shape
        self._states = states  # to look up the nodes that refuse the shape even when they are empty
        self._freed_at = cluster_state.freed_log.position
        self._freed_storage_at = self._storage
        self._freed = 0
        self._job_filters = [column.filter for column in state.live.of_job]
        self.none_left()
        if self._job_filters:
            self.recount(state)

    def hint_for(self, ask: Ask) -> RetryHint | None:
        """Return a retry hint that measures how many pods of the shape fit for the job in `ask`.

        Filters with `reads="job"`, such as reservations, may close some nodes to that job. The measure is the lowest
        count among the hints of these filters, or `room` if they give no hint. Return None if no such filter applies to
        the shape, in which case `room` holds for all jobs.
        """
        if not self._job_filters:
            return None
        hints = [None if rule.hint is None else rule.hint(ask, self) for rule in self._job_filters]
        measures = [hint.measure for hint in hints if hint is not None] or [self.room]
        name: Hashable = (self, *[None if hint is None else (hint.name,) for hint in hints])
        alike = [None if hint is None else hint.alike for hint in hints]
        measure = measures[0] if len(measures) == 1 else partial(_lowest, measures)
        return RetryHint(measure, 1.0, name, name if None in alike else (*alike, self))

    def is_same_for(self, asks: Iterable[Ask], hint: RetryHint) -> bool:
        """Return whether `hint_for` gives the same retry hint, `hint`, for all pods in `asks`.

        The pods of one job can get different hints, for example if their expected run times differ.
        """
        return all((each := self.hint_for(ask)) is not None and each.name == hint.name for ask in asks)

    @property
    def _storage(self) -> int:
        """A counter that changes when storage or devices for the shape's claims may have become available."""
        need, devices = self._shape.need, self._shape.devices
        return (need.changed if need is not None else 0) + (devices.changed() if devices is not None else 0)

    def none_left(self) -> None:
        """Reset the bound to 0, after a search found that no node of the set takes another pod of any job."""
        self._room_at, self._storage_at = self._cluster_state.room_log.position, self._storage
        self._room = 0.0
        self.rows: dict[int, int] = {}

    def recount(self, state: ShapeState) -> None:
        """Count afresh how many pods fit the nodes that pass the shape's filters, ignoring filters with `reads="job"`.

        `state` must be up to date.
        """
        self.none_left()
        takes = state.future_ok & ~state.summary.refused
        for column in state.live.filters:
            if column.filter.reads != "job":
                takes &= column.codes == 0
        self._update_many(takes.nonzero()[0])

    def room(self) -> float:
        """Return the most pods that can fit now; infinity if that is unknown until the next search."""
        log = self._cluster_state.room_log
        end = log.base + len(log.rows)
        if self._room_at != end:
            if self._room != inf:
                if (few := log.few_since(self._room_at, ONE_BY_ONE)) is not None:
                    self._update(few)
                elif (many := log.all_since(self._room_at)) is not None:
                    self._update_many(many)
                else:
                    self._room = inf  # the log has been truncated
            self._room_at = end
        if self._storage_at != self._storage:
            self._room = inf
        return self._room

    def room_in(self, nodes: NodeSet) -> float:
        """Return the most pods of the shape that can fit now on these nodes.

        A filter with `reads="job"` can use this for its retry hint, if it allows a job only these nodes.
        """
        if self.room() == inf:
            return inf
        return float(sum([pods for row, pods in self.rows.items() if row in nodes]))

    def freed(self) -> int:
        """Return a counter that grows when resources or storage are freed that a pod of the shape could use."""
        if self._freed_storage_at != self._storage:
            self._freed_storage_at = self._storage
            self._freed += 1
        log = self._cluster_state.freed_log
        end = log.base + len(log.rows)
        if self._freed_at != end:
            rows = log.all_since(self._freed_at)
            self._freed_at = end
            if rows is None or self._count_many(rows):
                self._freed += 1
        return self._freed

    def _update(self, rows: list[int]) -> None:
        for row in rows:
            takes = self._count(row)
            if row in self.rows:
                self._room -= self.rows.pop(row)
            if takes:
                self._room += takes
                self.rows[row] = takes

    def _update_many(self, changed: IntArray) -> None:
        if self.rows:
            changed = np.concatenate((changed, np.fromiter(self.rows, np.int64, len(self.rows))))
        self.rows = self._count_many(changed)
        self._room = float(sum(self.rows.values()))

    def _count_many(self, rows: IntArray) -> dict[int, int]:
        """Return the number of pods that each of these rows takes, without the rows that take none."""
        future, state = self._cluster_state.nodes.future, self._states.get(self._shape)
        rows = self._nodes.among(rows)
        if state is not None and state.node.is_current and state.node.refuses:
            rows = rows[~state.node.refused.take(rows, mode="clip")]  # rows beyond the last have no resources
        most: Any = MANY
        for column, amount in self._shape.request.items:
            most = np.minimum(most, (future[column][rows] + EPSILON) / max(amount, EPSILON))
        some = most >= 1
        return dict(zip(rows[some].tolist(), most[some].astype(np.int64).tolist(), strict=True))

    def _count(self, row: int) -> int:
        """Return the number of pods that one row takes."""
        future = self._cluster_state.nodes.cells.future
        most = inf
        for column, amount in self._shape.request.items:
            free = future[column][row] + EPSILON
            if free <= amount:
                return 0
            if amount * most > free:
                most = free / amount
        state = self._states.get(self._shape)
        if row not in self._nodes or (state is not None and _refuses(state, row)):
            return 0
        return int(min(most, MANY))


def _lowest(measures: list[Any]) -> float:
    return float(min([measure() for measure in measures]))


def _refuses(state: ShapeState, row: int) -> bool:
    """Return whether a node is known to refuse the shape even when it is empty."""
    node = state.node
    return node.is_current and row < len(node.refused) and node.refused_cells[row]


class _Failure(NamedTuple):
    """The cached reasons of a failed node search, in `record`.

    The other fields say when the reasons are valid: in which session, for which value of `ShapeState.changed`, and
    whether a lack of free resources was counted as a reason (`room`).
    """

    session: int
    changed: int
    room: bool
    record: FitRecord


@mypyc_attr(weakrefs=True)
class UnfitShapes:
    """Cache of the searches that found no node in one node set, so that equal pods do not repeat these searches.

    The key is the shape. If filters with `reads="job"` apply, the key also has the `alike` value of the job's retry
    hint. The value says why the nodes refused the pod. An entry is valid until the session ends, or until the shape's
    `Openings` shows that a pod of the job may fit.

    `openings` refers weakly to each shape's `Openings`, which lives only while a blocked job uses it. All `Openings`
    are dropped when the registered filters change.
    """

    def __init__(self, nodes: NodeSet) -> None:
        self.nodes = nodes
        self.openings: WeakValueDictionary[Shape, Openings] = WeakValueDictionary()
        self._failures: dict[Shape, _Failure] = {}
        self._by_hint: dict[Hashable, FitRecord] = {}
        self._filters: list[Filter] = []
        self._session = 0

    def begin(self, filters: list[Filter]) -> None:
        """Start a session with these filters."""
        self._session += 1
        self._by_hint.clear()
        if filters != self._filters:
            self._filters = filters
            self.openings.clear()

    def forget(self, shape: Shape) -> None:
        """Drop the entry of a shape whose `ShapeState` was dropped."""
        self._failures.pop(shape, None)

    def forget_all(self) -> None:
        """Drop all cached failures, but keep the `Openings`."""
        self._failures.clear()
        self._by_hint.clear()

    def stays(self, ask: Ask) -> bool:
        """Return whether a search for this shape failed in this session and would fail again for this pod."""
        openings = self._since_failure(ask.shape)
        return openings is not None and (openings.room() < 1 or self.is_kept_from(ask))

    def is_kept_from(self, ask: Ask) -> bool:
        """Return whether no pod of this shape fits for the pod's job, once filters with `reads="job"` are considered.

        A reservation for another job is such a filter. Return False if none applies to the shape.
        """
        openings = self.openings.get(ask.shape)
        hint = openings.hint_for(ask) if openings is not None else None
        return hint is not None and hint.measure() < 1

    def known(self, ask: Ask, *, room: bool) -> FitRecord | None:
        """Return the cached reasons why no node takes the pod, or None if there is no valid entry.

        `room` says whether a lack of free resources counts as a reason.
        """
        openings = self._since_failure(ask.shape)
        if openings is None or self._failures[ask.shape].room != room:
            return None
        hint = openings.hint_for(ask)
        if hint is None:
            return self._failures[ask.shape].record if openings.room() < 1 else None
        return self._by_hint.get(hint.alike) if room and hint.measure() < 1 else None

    def note(self, ask: Ask, state: ShapeState, *, room: bool) -> FitRecord:
        """Compute, cache and return the reasons why no node takes the pod. `state` must be up to date."""
        before = self._failures.get(ask.shape)
        if before is not None and before.room == room and before.changed == state.changed:
            record = before.record
        else:
            record = failures.record(state.cluster_state, state, room=room, rows=self.nodes.rows)
        self._failures[ask.shape] = _Failure(self._session, state.changed, room, record)
        openings = self.openings.get(ask.shape)
        hint = openings.hint_for(ask) if room and openings is not None else None
        if openings is not None and hint is not None and not _is_for_one_job(record, ask, state, openings):
            self._by_hint[hint.alike] = record
        return record

    def _since_failure(self, shape: Shape) -> Openings | None:
        failure = self._failures.get(shape)
        return self.openings.get(shape) if failure is not None and failure.session == self._session else None


def _is_for_one_job(record: FitRecord, ask: Ask, state: ShapeState, openings: Openings) -> bool:
    """Return whether the reasons in `record` may hold only for this pod's job, so that other jobs must not reuse them.

    That is the case if one of the reasons comes from a filter that has `reads="job"` and gives no retry hint.
    """
    for column in state.live.of_job:
        hint = column.filter.hint
        if any(text in record.counts for text in column.texts) and (hint is None or hint(ask, openings) is None):
            return True
    return False
