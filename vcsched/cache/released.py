"""What plugins of 0.3.0 reach as `cache.holdings` and `cache.holds`. vcsched itself uses `usage` and `withheld`."""

from typing import TYPE_CHECKING, NamedTuple

from vcsched.cache.sums.usage import ResourceUsage, ResourceUsers
from vcsched.columns.space import PODS

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.task import Request, Task


class Holdings(ResourceUsage):
    def held(self, name: str) -> ResourceUsers:
        """Alias of `users`."""
        return self.users(name)

    def largest_node(self, name: str) -> float:
        """Return the most that one node offers."""
        nodes, column = self._cluster_state.nodes, self._cluster_state.space.index.get(name)
        return 0.0 if column is None else float(nodes.alloc[column, : nodes.n].max(initial=0.0))

    def is_offered(self, request: Request) -> bool:
        """Return whether an empty node would take such a pod."""
        nodes = self._cluster_state.nodes
        fits = nodes.alive[: nodes.n].copy()
        for column, amount in request.items:
            if column != PODS:
                fits &= nodes.alloc[column, : nodes.n] >= amount
        return bool(fits.any())


class IdleResourceHold(NamedTuple):
    node_name: str
    job_key: str
    waits_for: str


class IdleResourceHolds:
    def __init__(self, cache: SchedulerCache) -> None:
        self._cache = cache

    def against(self, task: Task) -> IdleResourceHold | None:
        """Return a hold of another job without which a node would have the resources for a pending task, or None."""
        withheld, items = self._cache.withheld, task.request.items
        unused = withheld.unused()
        left = withheld.available(unused)
        for key, hold in withheld.table().of_job.items():
            for row in hold.rows if key != task.job_key else ():
                would_fit = all(unused[column, row] >= amount for column, amount in items)
                fits = all(left[column, row] >= amount for column, amount in items)
                if would_fit and not fits and (node := self._cache.cluster_state.node_at[row]) is not None:
                    return IdleResourceHold(node.name, key, hold.awaited or hold.purpose)
        return None
