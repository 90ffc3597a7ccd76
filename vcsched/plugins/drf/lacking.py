"""Tracks the jobs that lack resources, for each node of the queue hierarchy.

A job *lacks* resources if it holds less than its full request of every resource. The share of a tree node depends on
whether such jobs could still get more (see `tree`).

Most jobs either run entirely or wait entirely, and the sums of their queue describe them well enough. Only the jobs
that hold some of their request have to be read one by one, so they are listed separately.
"""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.model.job import Job


class Lacking:
    """The jobs that hold less than they request of every resource, by node of the queue hierarchy and job key.

    A job is listed under at most one tree node: in `partial` if it holds some resources, and in `idle` if it holds
    none.
    """

    def __init__(self, nodes: int) -> None:
        self.partial: list[dict[str, Job]] = [{} for _ in range(nodes)]
        self.idle: list[dict[str, Job]] = [{} for _ in range(nodes)]
        self._node: dict[str, int] = {}

    def drop(self, key: str) -> int:
        """Remove the job with this key, if it is listed. Return the tree node that it was listed under, or -1."""
        node = self._node.pop(key, -1)
        if node >= 0 and self.partial[node].pop(key, None) is None:
            del self.idle[node][key]
        return node

    def put(self, node: int, job: Job, *, holds: bool) -> None:
        """List a job under a tree node. `holds` says whether it holds any resources. It must not be listed already."""
        (self.partial if holds else self.idle)[node][job.key] = job
        self._node[job.key] = node
