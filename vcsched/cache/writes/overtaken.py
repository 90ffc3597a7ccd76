"""Pauses the evictions for a job whose freed resources were taken by a pod of another scheduler.

Other schedulers need not honour our nominations. If the job evicted again at once, it would clear node after node for
their pods. So the job stops evicting for a while, twice as long each time. The job can still start wherever resources
are free.
"""

from typing import TYPE_CHECKING, Final

from vcsched.cache.writes.nominations import nominated_node_name
from vcsched.model.waiting.pause import NO_PAUSE, BackOff, Pause

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task

FIRST_PAUSE_S: Final = 60.0
_BACK_OFF: Final = BackOff(FIRST_PAUSE_S, 900.0)
_KNOWN: Final = 10_000  # entries of each table; the oldest is dropped first


class OvertakenJobs:
    """Pauses the evictions for a job after a pod of another scheduler took the resources that were freed for it."""

    def __init__(self, cluster_state: ClusterState) -> None:
        self._cluster_state = cluster_state
        self._freed_for: dict[str, set[str]] = {}  # node name -> job keys
        self._pauses: dict[tuple[str, str], Pause] = {}  # by job key and uid

    def freed(self, node: Node, job: Job) -> None:
        """Note that a pod on this node is evicted for a job."""
        jobs = self._cluster_state.jobs
        earlier = self._freed_for.pop(node.name, ())
        self._freed_for[node.name] = {job.key, *[key for key in earlier if key in jobs]}
        if len(self._freed_for) > _KNOWN:
            del self._freed_for[next(iter(self._freed_for))]

    def arrived(self, task: Task, steady: float) -> None:
        """Note a pod that another scheduler has bound.

        If a job's nominated pods no longer fit on that pod's node, pause the evictions for the job.
        """
        node = task.node
        if node is None or node.name not in self._freed_for:
            return
        nominated = {
            job: tasks
            for key in self._freed_for[node.name]
            if (job := self._cluster_state.jobs.get(key)) is not None
            and (tasks := [each for each in job.pending.values() if nominated_node_name(each) == node.name])
        }
        if not nominated:
            del self._freed_for[node.name]
        for job, tasks in nominated.items():
            if self.pause_of(job, steady) is None and self._is_short(node, task, tasks):
                self._pause(job, node, steady)

    def pause_of(self, job: Job, steady: float) -> Pause | None:
        """Return the pause during which no pods are evicted for a job, or None. `steady` is the current steady time."""
        pause = self._pauses.get((job.key, job.uid)) if self._pauses else None
        return pause if pause is not None and pause.lasts(steady) else None

    def _is_short(self, node: Node, foreign: Task, nominated: list[Task]) -> bool:
        """Return whether the `nominated` pods no longer fit on a node, in some resource that the `foreign` pod
        requests.
        """
        state = self._cluster_state
        for column, amount in foreign.request.items:
            needed = sum([task.request.get(state.space.names[column]) for task in nominated])
            if amount > 0 and needed > max(0.0, state.nodes.cells.future[column][node.row]):
                return True
        return False

    def _pause(self, job: Job, node: Node, steady: float) -> None:
        last = self._pauses.pop((job.key, job.uid), NO_PAUSE)
        cause = f"a pod of another scheduler took what was freed for it on node {node.name}"
        self._pauses[job.key, job.uid] = _BACK_OFF.after(last, cause, steady)
        if len(self._pauses) > _KNOWN:
            del self._pauses[next(iter(self._pauses))]
