"""Tracks the nodes to which the API server refuses binds. Such a node is skipped for a while, longer each time.

An admission policy may refuse binds to some nodes. These nodes stay empty and so score best, and every gang would lose
pods to them. But the cause may also lie with the job. So at first only the refused job skips the node. All jobs skip
the node once binds of two jobs were refused there, with no successful bind in between.
"""

from dataclasses import dataclass, field

from vcsched.model.waiting.pause import NO_PAUSE, BackOff, Pause

FIRST_S, MOST_S = 10.0, 300.0  # longer than the pauses of a job, or it would return to the same nodes
_NOT_THE_NODE = (404, 409, 429)  # the pod or node is gone, the pod is bound already, the server is busy


def is_refusal(status: int) -> bool:
    """Return whether this HTTP status of a failed bind means that a repeated bind would be refused too."""
    return 400 <= status < 500 and status not in _NOT_THE_NODE


def _longer(last: Pause, now: float) -> Pause:
    """Return the pause that follows the pause `last` after one more refused bind.

    While `last` is still running it is returned unchanged, so that a gang's many refused binds count once.
    """
    return last if last.lasts(now) else BackOff(FIRST_S, MOST_S).after(last, "binds to it are refused", now)


@dataclass(slots=True)
class _Node:
    by_job: dict[str, Pause] = field(default_factory=dict)
    since_a_bind: set[str] = field(default_factory=set)  # jobs refused since the node last took a pod
    for_all: Pause = NO_PAUSE


class RefusingNodes:
    """Tracks the nodes to which the API server has refused binds, so that jobs skip them for a while.

    The object is falsy while there are no such nodes.
    """

    def __init__(self) -> None:
        self._nodes: dict[str, _Node] = {}

    def __bool__(self) -> bool:
        return bool(self._nodes)

    def refused(self, node: str, job: str, now: float) -> None:
        """Record that the bind of one of a job's pods to a node was refused."""
        entry = self._nodes.setdefault(node, _Node())
        entry.by_job[job] = _longer(entry.by_job.get(job, NO_PAUSE), now)
        entry.since_a_bind.add(job)
        if len(entry.since_a_bind) > 1:
            entry.for_all = _longer(entry.for_all, now)

    def stalled(self, node: str, now: float) -> None:
        """Make all jobs skip a node for a while, because its kubelet admits no pods."""
        entry = self._nodes.setdefault(node, _Node())
        until = max(entry.for_all.until, now + FIRST_S)
        entry.for_all = Pause("its kubelet admits no pods", until, entry.for_all.times)

    def took(self, node: str, job: str) -> None:
        """Record a successful bind of a job's pod to a node.

        The job stops skipping the node. A pause that made all jobs skip the node ends too.
        """
        entry = self._nodes.get(node)
        if entry is None:
            return
        entry.by_job.pop(job, None)
        entry.since_a_bind.clear()
        entry.for_all = NO_PAUSE
        if not entry.by_job:
            del self._nodes[node]

    def passed_over(self, job: str, now: float) -> dict[str, float]:
        """Return the nodes that a job must skip now. Each node name maps to the monotonic time at which the
        pause ends.
        """
        found: dict[str, float] = {}
        for name, entry in list(self._nodes.items()):
            until = max(entry.for_all.until, entry.by_job.get(job, NO_PAUSE).until)
            if until > now:
                found[name] = until
            elif all(pause.until + MOST_S < now for pause in entry.by_job.values()):
                del self._nodes[name]
        return found
