"""Per-minute statistics of the last day for the web page: resource use, waiting jobs, binds and evictions.

They are collected only if the page is enabled, in an in-memory ring buffer. Prometheus covers longer periods.
"""

from collections import deque
from typing import TYPE_CHECKING, Any, NamedTuple

from vcsched.answers.questions.board import main_resource
from vcsched.answers.questions.names import shown
from vcsched.cache.gangs.job_states import counts_as_waiting
from vcsched.model.job_names import ANOTHER_JOB

if TYPE_CHECKING:
    from collections.abc import Container, Mapping

    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.writes.evictions import Evicted
    from vcsched.scheduler import Report, Scheduler

KEPT = 1440


class Minute(NamedTuple):
    """The statistics of one minute.

    - `at`: the minute, counted from 1970.
    - `used`, `total`: amounts of the cluster's main resource, such as GPUs.
    - `longest_ms`: the duration of the minute's longest session.
    """

    at: int
    used: float
    total: float
    waiting: int
    bound: int
    evicted: int
    longest_ms: float


class Minutes:
    """A ring buffer of per-minute statistics. Call `take` after each session, and `answer` only between sessions."""

    def __init__(self) -> None:
        self._stopped: set[str] = set()  # keys of the jobs that lack pods and do not wait
        self._kept: deque[Minute] = deque(maxlen=KEPT)

    def take(self, cache: SchedulerCache, report: Report) -> None:
        """Add a session's binds, evictions and duration to the statistics of the current minute."""
        at = int(cache.clock() // 60)
        last = self._kept[-1] if self._kept and self._kept[-1].at == at else None
        if last is not None and not (report.bound or report.evicted or report.seconds * 1e3 > last.longest_ms):
            return
        if last is not None:
            self._kept.pop()
        cluster_state = cache.cluster_state
        pending = cluster_state.pending_jobs()
        if last is None:  # once a minute, since it reads every pending job
            self._stopped = {key for key, job in pending.items() if not counts_as_waiting(cache.cluster_state, job)}
        column, unit = main_resource(cluster_state)
        self._kept.append(
            Minute(
                at,
                round(float(cluster_state.total("used")[column]) / unit, 1),
                round(float(cluster_state.total("alloc")[column]) / unit, 1),
                len(pending) - len(pending.keys() & self._stopped),
                report.bound + (last.bound if last is not None else 0),
                report.evicted + (last.evicted if last is not None else 0),
                round(max(report.seconds * 1e3, last.longest_ms if last is not None else 0.0), 1),
            )
        )

    def answer(self, cache: SchedulerCache, _: Scheduler, args: Mapping[str, Any]) -> dict[str, Any]:
        """Return the statistics of all stored minutes, as one list for each field, and the latest evictions."""
        return {
            "resource": cache.cluster_state.space.names[main_resource(cache.cluster_state)[0]],
            "minutes": {name: [getattr(minute, name) for minute in self._kept] for name in Minute._fields},
            "evictions": [_eviction(one, args.get("hidden", ())) for one in cache.evictor.ledger.latest],
        }


def _eviction(one: Evicted, hidden: Container[str]) -> dict[str, Any]:
    """Return an eviction as JSON for the web page, with the names of pods and jobs in `hidden` namespaces concealed.

    The eviction's reason may name the victim or the job that it was evicted for. So the reason is left out if either is
    in a hidden namespace.
    """
    pod, beneficiary = shown(one.pod, hidden), shown(one.beneficiary, hidden) if one.beneficiary else ""
    reason = "" if ANOTHER_JOB in (pod, beneficiary) else one.reason
    name = shown(one.to_name, hidden) if one.to_name else beneficiary
    return {"at": round(one.at), "pod": pod, "for": beneficiary, "forName": name, "reason": reason}
