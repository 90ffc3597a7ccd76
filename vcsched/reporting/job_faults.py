"""Reports the jobs that an error in their bookkeeping has stopped (`model.job_faults`), and tries them again."""

from typing import TYPE_CHECKING

from vcsched.cache.writes.status_writer import reference_of
from vcsched.kube.keys import REASON_SCHEDULER_ERROR
from vcsched.kube.link import Event
from vcsched.kube.printable import printable
from vcsched.model.job_faults import RETRY_S
from vcsched.model.waiting import messages

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.framework.faults import Faults


def report_faults(cache: SchedulerCache, log: Faults) -> None:
    """Log each new fault, and give its job an event."""
    faults = cache.cluster_state.job_faults
    new, faults.new = faults.new, {}
    for job, error in new.items():
        faults.retry_at[job] = cache.steady() + RETRY_S
        log.caught(error, f"job {job.key} is stopped, and tried again in {RETRY_S:.0f} s")
        with faults.isolate(job):
            text = printable(messages.JOB_FAULT(error=job.fault).sentence)
            cache.outbox.send(Event(reference_of(job), "Warning", REASON_SCHEDULER_ERROR, text))
        with faults.isolate(job):
            cache.accounting.touch(job)  # it is no demand any more


def retry_faults(cache: SchedulerCache) -> None:
    """Clear the faults whose time is up, and have every step look at those jobs again. Call it before a session."""
    state, now = cache.cluster_state, cache.steady()
    for job in [job for job, at in state.job_faults.retry_at.items() if at <= now]:
        del state.job_faults.retry_at[job]
        job.fault = ""
        if state.jobs.get(job.key) is job:
            with state.job_faults.isolate(job):
                cache.read_job_again(job)
