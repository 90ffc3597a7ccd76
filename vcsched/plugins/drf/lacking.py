"""Tracks the jobs that lack resources, for each node of the queue hierarchy.

A job lacks resources if there is no resource of which the job has its full request. Most jobs either run entirely or
wait entirely, and the sums of their queue show what they hold. Only a job that holds some of its request can switch
between saturated and unsaturated, as resources are used up and become free again.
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
