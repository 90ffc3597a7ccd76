"""Resource usage: how much of a resource the cluster has, how much is free, and which jobs use the rest.

The reasons of thousands of pending pods may quote these figures at the close of one session. So they are read from the
tables on first use, and cached until the free resources of a node change.
"""

from typing import TYPE_CHECKING, NamedTuple

import numpy as np

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.job import Job


class ResourceUsers(NamedTuple):
    """Who uses one resource.

    - `used`: the total in use, including the pods of other schedulers.
    - `jobs`: how many of this scheduler's jobs use the resource.
    - `largest`: the job that uses most.
    - `most`: the amount that `largest` uses.
    """

    used: float
    jobs: int
    largest: Job | None
    most: float


class ResourceUsage:
    """Says how much of a resource the cluster has, how much is free, and which jobs use it.

    Amounts are in the resource's own unit. For a resource that the cluster does not know, `total` and `free` return 0.
    """

    def __init__(self, cluster_state: ClusterState) -> None:
        self._cluster_state = cluster_state
        self._largest: dict[int, Job] = {}  # by column, as last found
        self._totals: dict[str, float] = {}
        self._used: dict[str, float] = {}
        self._users: dict[str, ResourceUsers] = {}
        self._at = self._nodes_at = -1  # the positions of `room_log` and `node_log` that the caches reflect

    def total(self, name: str) -> float:
        """Return how much of a resource all nodes offer."""
        self._refresh()
        return self._totals.get(name, 0.0)

    def free(self, name: str) -> float:
        """Return what all nodes offer less what their pods request; negative if they are overcommitted."""
        return self.total(name) - self._in_use(name)

    def users(self, name: str) -> ResourceUsers:
        """Return how much of a resource is in use, and by which jobs."""
        self._refresh()
        if name not in self._users:
            self._users[name] = self._find_users(name)
        return self._users[name]

    def terminating(self, name: str) -> float:
        """Return how much of a resource terminating pods are about to free."""
        return float(self._cluster_state.total("releasing")[self._cluster_state.space.index[name]])

    # ------------------------------------------------------------------ read off the tables

    def _refresh(self) -> None:
        cluster_state = self._cluster_state
        if self._at == cluster_state.room_log.position:
            return
        self._at = cluster_state.room_log.position
        self._used.clear()
        self._users.clear()
        if self._nodes_at != cluster_state.node_log.position:
            self._nodes_at = cluster_state.node_log.position
            self._totals = dict(zip(cluster_state.space.names, cluster_state.total("alloc").tolist(), strict=True))

    def _in_use(self, name: str) -> float:
        if name not in self._used:
            nodes, column = self._cluster_state.nodes, self._cluster_state.space.index.get(name)
            self._used[name] = 0.0 if column is None else float(np.add.reduce(nodes.used[column, : nodes.n]))
        return self._used[name]

    def _find_users(self, name: str) -> ResourceUsers:
        cluster_state, column = self._cluster_state, self._cluster_state.space.index[name]
        amounts = cluster_state.job_table.alloc[column, : cluster_state.job_table.n].copy()  # its cells lie far apart
        used, jobs = self._in_use(name), int(np.count_nonzero(amounts))
        if not jobs:
            return ResourceUsers(used, 0, None, 0.0)
        row = int(amounts.argmax())
        return ResourceUsers(used, jobs, self._job_at(row, column), float(amounts[row]))

    def _job_at(self, row: int, column: int) -> Job | None:
        """Return the job in a row of the job table.

        The caller has found it to be the largest user of the resource `column`.
        """
        # The resource's previous largest user is tried first, to avoid scanning all jobs.
        jobs, known = self._cluster_state.jobs, self._largest.get(column)
        if known is None or known.row != row or jobs.get(known.key) is not known:
            known = next((job for job in jobs.values() if job.row == row), None)
            if known is not None:
                self._largest[column] = known
        return known
