"""Nodes to which the API server refuses binds: they are passed over for a while, and longer each time.

A policy may refuse some nodes. Nothing runs there, so they are empty and liked best, and without a memory every gang
would lose pods to them. The cause may lie with a job as well, so a node is passed over by the jobs that were refused
on it, and by all others only once it has refused two jobs without taking any.
"""

from __future__ import annotations

from dataclasses import dataclass, field

FIRST_S, MOST_S = 10.0, 300.0  # longer than the pauses of a job, which would else come back to the same nodes
_NOT_THE_NODE = (404, 409, 429)  # the pod or node is gone, the pod is bound already, the server is busy


def is_refusal(status: int) -> bool:
    """Whether this HTTP status of a failed bind means that the same bind would be refused again."""
    return 400 <= status < 500 and status not in _NOT_THE_NODE


@dataclass(slots=True)
class Pause:
    """How often in a row something was refused, and until when it is not tried again."""

    times: int = 0
    until: float = 0.0

    def lengthen(self, now: float) -> None:
        """Refused once more. Refusals of one attempt count once."""
        if now >= self.until:
            self.times += 1
            self.until = now + min(MOST_S, FIRST_S * 2.0 ** (self.times - 1))


@dataclass(slots=True)
class _Node:
    by_job: dict[str, Pause] = field(default_factory=dict)
    since_a_bind: set[str] = field(default_factory=set)  # jobs refused since the node last took a pod
    for_all: Pause = field(default_factory=Pause)


class RefusingNodes:
    """Node name -> who was refused there. Empty while nothing is refused, and false then."""

    def __init__(self) -> None:
        self._nodes: dict[str, _Node] = {}

    def __bool__(self) -> bool:
        return bool(self._nodes)

    def refused(self, node: str, job: str, now: float) -> None:
        """A bind of a pod of this job to the node was refused."""
        entry = self._nodes.setdefault(node, _Node())
        entry.by_job.setdefault(job, Pause()).lengthen(now)
        entry.since_a_bind.add(job)
        if len(entry.since_a_bind) > 1:
            entry.for_all.lengthen(now)

    def stalled(self, node: str, now: float) -> None:
        """The node's kubelet admits no pods, so all jobs pass it over for a while."""
        pause = self._nodes.setdefault(node, _Node()).for_all
        pause.until = max(pause.until, now + FIRST_S)

    def took(self, node: str, job: str) -> None:
        """The node took a pod of this job."""
        entry = self._nodes.get(node)
        if entry is None:
            return
        entry.by_job.pop(job, None)
        entry.since_a_bind.clear()
        entry.for_all = Pause()
        if not entry.by_job:
            del self._nodes[node]

    def passed_over(self, job: str, now: float) -> dict[str, float]:
        """The nodes that this job does not try now, and until when."""
        found: dict[str, float] = {}
        for name, entry in list(self._nodes.items()):
            own = entry.by_job.get(job)
            until = max(entry.for_all.until, own.until if own is not None else 0.0)
            if until > now:
                found[name] = until
            elif all(pause.until + MOST_S < now for pause in entry.by_job.values()):
                del self._nodes[name]
        return found
