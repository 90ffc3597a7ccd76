"""Tracks, for each node of the queue hierarchy, the jobs that do not have their full request of any resource.

Most jobs run entirely or wait entirely. Only a job that holds part of its request can switch between saturated and
unsaturated, as resources are used up and become free again. What all other jobs hold is known from their queue's sums.
"""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.model.job import Job


class Lacking:
    """The jobs that lack resources, by node of the queue hierarchy and job key.

    A job is listed under at most one tree node: in `partial` if it holds some resources, and in `idle` if it holds
    none.
    """

    def __init__(self, nodes: int) -> None:
        self.partial: list[dict[str, Job]] = [{} for _ in range(nodes)]
        self.idle: list[dict[str, Job]] = [{} for _ in range(nodes)]
        self._node: dict[str, int] = {}

    def drop(self, key: str) -> int:
        """Remove a job that lacks nothing or is gone. Return the tree node that it was listed under, or -1."""
        node = self._node.pop(key, -1)
        if node >= 0 and self.partial[node].pop(key, None) is None:
            del self.idle[node][key]
        return node

    def put(self, node: int, job: Job, *, holds: bool) -> None:
        """List a job that lacks resources under a tree node. The job must not be listed yet; `holds` says if it has
        any.
        """
        (self.partial if holds else self.idle)[node][job.key] = job
        self._node[job.key] = node
