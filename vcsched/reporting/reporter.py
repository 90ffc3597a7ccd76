"""The entry point through which a session reports its results. Keeps the reporting state between sessions."""

from typing import TYPE_CHECKING

from vcsched.reporting.node_requests import NodeRequests
from vcsched.reporting.review import Review
from vcsched.reporting.session_holds import report_placements
from vcsched.reporting.statuses import write_statuses

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.framework.session import Session
    from vcsched.model.task import Task
    from vcsched.reporting.notices import Reminders
    from vcsched.reporting.queue_statuses import QueueStatuses
    from vcsched.reporting.reasons import Diagnoser


class Reporter:
    """Reports the results of sessions under one configuration. `reminders` and `queue_statuses` survive a reload."""

    def __init__(
        self, cache: SchedulerCache, diagnoser: Diagnoser, reminders: Reminders, queue_statuses: QueueStatuses
    ) -> None:
        self._cache = cache
        self.diagnoser, self.reminders, self._queue_statuses = diagnoser, reminders, queue_statuses
        self.node_requests, self.review = NodeRequests(), Review()

    def report_holds(self, ssn: Session) -> list[Task]:
        """Record as holds the pods that the session has placed but not bound, such as pipelined pods, and return their
        tasks.

        Call this before the session undoes these placements.
        """
        return report_placements(self._cache, ssn)

    def write(self, ssn: Session, unbound: list[Task]) -> None:
        """Write the statuses of the jobs and queues that changed. `unbound` is the result of `report_holds`."""
        ssn.admitted_jobs.update(ssn)
        self._cache.withheld.publish(unbound)
        write_statuses(ssn)
        self._queue_statuses.write(ssn)
