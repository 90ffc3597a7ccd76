"""Remembers failed attempts to evict for a job or a task, so that equal attempts do not repeat the dry runs."""

from collections.abc import Hashable
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.cache.writes.evictions import EvictionRecords
from vcsched.columns.space import PODS
from vcsched.columns.table import IntArray

if TYPE_CHECKING:
    from vcsched.actions.eviction.search.index import VictimIndex
    from vcsched.framework.session import Session
    from vcsched.model.job import Deferral
    from vcsched.model.queue import Queue

MAX_AGE_S = 30.0
"""The seconds for which a failed attempt to evict is remembered.

An attempt can become successful with time alone, for example when the back-off between two queues that reclaim from
each other ends.
"""


class _Failure(NamedTuple):
    changes: int  # `ClusterState.changes` at the time
    basis: Hashable  # what the answer depends on beside the nodes; None: anything
    position: int  # in the log of the index
    pipelined: IntArray  # rows where other tasks were pipelined, which ends with the session


class FailedAttempts:
    """Cache of one action's failed attempts to evict. The key is the signature of a job or a task.

    It decides on which nodes a failed attempt is worth repeating:

    - On none, if the cluster state is unchanged.
    - On the nodes in the victim index's `log`, if `add` was given that index. This requires that the queue's usage, the
      shares and the disruption budgets are unchanged.
    - On all nodes otherwise.

    The cache is emptied every `MAX_AGE_S` seconds.
    """

    def __init__(self) -> None:
        self._failures: dict[Hashable, _Failure] = {}
        self.deferrals: dict[Hashable, Deferral | None] = {}  # also reported for equal jobs, which are not tried
        self._paused: set[Hashable] = set()
        self._until = 0.0

    def begin(self, ssn: Session) -> None:
        """Start a run of the action. Forget all failed attempts if `MAX_AGE_S` seconds have passed since that was last
        done.
        """
        if self._until <= ssn.steady:
            self._until = ssn.steady + MAX_AGE_S
            self._failures.clear()
            self._paused.clear()
            self.deferrals.clear()

    def add(self, ssn: Session, key: Hashable, index: VictimIndex | None = None, queue: Queue | None = None) -> None:
        """Record that an attempt to evict for the job or task `key` has failed. Its operations must have been undone.

        Pass `index` and `queue` only if the result on each node depended on nothing but that node's own pods. The
        attempt is then repeated only on the nodes that change.
        """
        state = ssn.cluster_state
        if not state.uses_caches:
            return
        if index is None or queue is None or ssn.part(EvictionRecords).refusals:  # a refused eviction is soon retried
            self._failures[key] = _Failure(state.changes, None, 0, np.zeros(0, dtype=np.int64))
        else:
            pipelined = state.nodes.pipelined[PODS, : state.nodes.n].nonzero()[0]
            self._failures[key] = _Failure(state.changes, _basis(ssn, index, queue), index.position(), pipelined)

    def pause(self, key: Hashable) -> None:
        """Do not retry a failed attempt until the cache is emptied.

        This is for attempts that are too costly to repeat after each change.
        """
        if key in self._failures:
            self._paused.add(key)

    def stands(self, ssn: Session, key: Hashable) -> bool:
        """Return whether the attempt to evict for `key` can be skipped because it failed earlier.

        It can if the cluster state has not changed since, or if the attempt was put off with `pause`.
        """
        failure = self._failures.get(key)
        if failure is None:
            return False
        return failure.changes == ssn.cluster_state.changes or (key in self._paused and ssn.search_budget.put_off())

    def rows_to_repeat(self, ssn: Session, key: Hashable, index: VictimIndex, queue: Queue, rows: IntArray) -> IntArray:
        """Return the rows among `rows` on which an earlier failed attempt could succeed now."""
        failure = self._failures.get(key)
        if failure is None or failure.basis != _basis(ssn, index, queue):
            return rows
        changed = index.changed_since(failure.position)
        if changed is None:
            return rows
        repeat = np.zeros(ssn.node_table.n, dtype=np.bool_)
        repeat[changed] = repeat[failure.pipelined] = True
        return rows[repeat[rows]]


def _basis(ssn: Session, index: VictimIndex, queue: Queue) -> Hashable:
    state = ssn.cluster_state
    usage = state.queue_table.charged[:, queue.row].tobytes()
    return index, index.version(), state.global_version, state.budgets_version, usage
