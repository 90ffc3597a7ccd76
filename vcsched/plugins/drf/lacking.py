"""Which jobs of each node of a hierarchy do not have all that they ask for, of any resource.

Most jobs of a cluster run whole or wait whole. Only those that hold a part may want more or not, as resources are used
up and become free again; all that others hold is known from their queue.
"""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.model.job import Job


class Lacking:
    """By number of the node and key of the job. A job is of at most one node, and there either `partial` or `idle`:
    it holds something, or nothing."""

    def __init__(self, nodes: int) -> None:
        self.partial: list[dict[str, Job]] = [{} for _ in range(nodes)]
        self.idle: list[dict[str, Job]] = [{} for _ in range(nodes)]
        self._node: dict[str, int] = {}

    def drop(self, key: str) -> int:
        """The job lacks nothing or is gone. Returns the node where it was, else -1."""
        node = self._node.pop(key, -1)
        if node >= 0 and self.partial[node].pop(key, None) is None:
            del self.idle[node][key]
        return node

    def put(self, node: int, job: Job, *, holds: bool) -> None:
        """A job that is of no node lacks something, and may hold a part."""
        (self.partial if holds else self.idle)[node][job.key] = job
        self._node[job.key] = node
