"""What lower jobs hold, by queue and by the priority of who would preempt them, kept from one session to the next.

Below hundreds of queues somebody asks about each in every session, and few of the jobs that run have changed.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from vcsched.eviction.freeable import Freeable

if TYPE_CHECKING:
    from vcsched.eviction.waiting.preemptors import Preemptors
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue


class _Held(NamedTuple):
    jobs: list[Job]
    freeable: Freeable


class LowerJobs:
    """Lives as long as its action. What nobody has asked about in a session is forgotten."""

    def __init__(self, preemptors: Preemptors) -> None:
        self._preemptors = preemptors
        self._now: dict[tuple[Queue, int], _Held] = {}
        self._earlier: dict[tuple[Queue, int], _Held] = {}
        self._seen: object = None  # the jobs that had changed in the last session
        self._rested_on: object = None

    def begin(self, ssn: Session) -> None:
        """A session begins. Jobs are not touched when a node comes or goes under their pods, so nodes are counted."""
        cluster_state = ssn.cluster_state
        voters = [entry.plugin for entry in ssn.preemptable.registered]
        rests_on = cluster_state.global_version, ssn.node_table.n, len(ssn.nodes), ssn.space.width, voters
        is_known = cluster_state.earlier[0] is self._seen and rests_on == self._rested_on
        self._earlier, self._now = self._now if is_known else {}, {}
        self._seen, self._rested_on = cluster_state.touched, rests_on

    def of(self, ssn: Session, queue: Queue, priority: int) -> Freeable:
        """What the jobs hold that could be victims of one of this priority; the same throughout a session."""
        key = queue, priority if ssn.eviction_policy.protects else 0
        held = self._now.get(key)
        if held is None:
            held = self._now[key] = self._up_to_date(ssn, queue, priority, self._earlier.get(key))
            held.freeable.invalidate()
        return held.freeable

    def _up_to_date(self, ssn: Session, queue: Queue, priority: int, held: _Held | None) -> _Held:
        """That of the last session, unless the jobs are others, or one has changed since that session began."""
        cluster_state = ssn.cluster_state
        earlier, queues = cluster_state.earlier
        if held is not None and queue.name not in queues and queue.name not in cluster_state.touched_queues:
            return held
        jobs = self._preemptors.losers(queue, priority) if ssn.eviction_policy.protects else list(queue.jobs.values())
        if (
            held is None
            or held.jobs != jobs
            or any(job.key in earlier or job.key in cluster_state.touched for job in jobs)
        ):
            return _Held(jobs, Freeable(ssn, jobs))
        return held
