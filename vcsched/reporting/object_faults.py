"""Reports the jobs, queues and nodes on which the scheduler hit an internal error, and retries them.

Until its retry succeeds, such an object is "stopped": it takes no part in scheduling (see `model.object_faults`).
"""

from typing import TYPE_CHECKING

from vcsched.cache.handlers.queues import kind_of
from vcsched.cache.writes.status_writer import reference_of
from vcsched.kube import objects
from vcsched.kube.keys import REASON_SCHEDULER_ERROR
from vcsched.kube.link import Event, Reference
from vcsched.kube.printable import printable
from vcsched.model.job import Job
from vcsched.model.node import Node
from vcsched.model.object_faults import RETRY_S
from vcsched.model.queue import Queue
from vcsched.model.waiting import messages
from vcsched.policies.node_health.tracker import NodeHealth

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.framework.faults import Faults


def report_faults(cache: SchedulerCache, log: Faults) -> None:
    """Log each new internal error, and send an event for the job, queue or node that caused it. Call this after a
    session.

    Queues and nodes that were retried in that session without an error are returned to service.
    """
    faults = cache.cluster_state.object_faults
    new, faults.new = faults.new, {}
    for subject, error in new.items():
        faults.retry_at[subject] = cache.steady() + RETRY_S
        name = subject.key if isinstance(subject, Job) else subject.name
        log.caught(error, f"{kind_name(subject)} {name} is stopped, and tried again in {RETRY_S:.0f} s")
        with faults.isolate(subject):
            cache.outbox.send(_event(subject, faults.text_of(error)))
        with faults.isolate(subject):
            _touch(cache, subject)
    passed, faults.on_trial = faults.on_trial, {}
    for each in passed:
        del faults.stopped[each]
        _touch(cache, each)


def retry_faults(cache: SchedulerCache) -> None:
    """Let the next session try again the jobs, queues and nodes that an internal error has stopped, once their retry is
    due.

    Call this before a session.
    """
    faults, now = cache.cluster_state.object_faults, cache.steady()
    for subject in [subject for subject, at in faults.retry_at.items() if at <= now]:
        del faults.retry_at[subject]
        with faults.isolate(subject):
            if isinstance(subject, Job):
                subject.fault = ""
                cache.read_job_again(subject)
            elif isinstance(subject, Queue):
                faults.on_trial[subject] = None
                cache.read_queue_again(subject)
            else:
                faults.on_trial[subject] = None
                cache.read_node_again(subject)


def kind_name(subject: Job | Queue | Node) -> str:
    """Return "job", "queue" or "node"."""
    return type(subject).__name__.lower()


def _touch(cache: SchedulerCache, subject: Job | Queue | Node) -> None:
    """Mark a job or node as changed, so that the next session notices that it was stopped or returned to service."""
    if isinstance(subject, Job):
        cache.accounting.touch(subject)
    elif isinstance(subject, Node):
        cache.part(NodeHealth).node_changed(subject)


def _event(subject: Job | Queue | Node, error: str) -> Event:
    if isinstance(subject, Job):
        about, text = reference_of(subject), messages.JOB_FAULT(error=subject.fault).sentence
    elif isinstance(subject, Queue):
        namespace, _, name = subject.name.rpartition("/")
        about = Reference(kind_of(subject.name), namespace, name, subject.uid, objects.KINDS[objects.Queue].api_version)
        text = f"the scheduler failed on this queue ({error}), and starts none of its jobs for now"
    else:
        about = Reference("Node", "", subject.name, subject.obj.metadata.uid)
        text = f"the scheduler failed on this node ({error}), and avoids it for now"
    return Event(about, "Warning", REASON_SCHEDULER_ERROR, printable(text))
