"""Records waiting jobs in the metrics and the log. The metrics use the code of the reason last reported for a job."""

import logging
from typing import TYPE_CHECKING

from vcsched.cache.gangs.job_states import counts_as_waiting
from vcsched.model.waiting import codes

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job

log = logging.getLogger(__name__)
_V5 = logging.INFO - 5


def note(ssn: Session, job: Job) -> None:
    """Record in the metrics whether a job is waiting, and since when. Call this for each job that has changed.

    A gang that has run before counts as waiting from when it lost its pods. A job that waits for scheduling gates or
    dependencies does not count as waiting.
    """
    said, waiting = job.verdict, ssn.metrics.waiting
    stage = said.code if said is not None else ""
    if (
        job.is_ready()
        or job.awaited is not None
        or job.phase == "Completed"
        or stage in ("", codes.GATED)
        or not counts_as_waiting(ssn.cluster_state, job)
    ):
        waiting.over(job.key)
        return
    waiting.waits(job.key, job.queue_name, stage, ssn.now if job.whole_with else job.created)
    if log.isEnabledFor(_V5):
        log.log(_V5, "job %s waits: %s", job.key, ssn.diagnoser.diagnose(job).sentence)
