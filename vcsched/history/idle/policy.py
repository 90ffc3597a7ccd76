"""Reads the queues' settings for idle jobs: when to warn, when to end, and whether evictions are paused."""

from vcsched.history.collect.catalogue import Catalogue
from vcsched.history.idle.units import Unit
from vcsched.kube.objects import NamespaceQueue, Queue
from vcsched.model.eviction_pause import pause_of
from vcsched.model.namespace_queues import parent_name
from vcsched.model.queue import ROOT
from vcsched.model.queue_times import QueueTimes, queue_times
from vcsched.model.work_kinds import BATCH, INTERACTIVE, work_kind_of


def times_of(unit: Unit, known: Catalogue) -> QueueTimes:
    """Return after how much idle time a job or array task is warned and ended, as its queue specifies.

    Only batch and interactive work has such limits. For a service, or a workload that may be one, no time is set.
    """
    if any(work_kind_of(pod.metadata, known.controllers(pod)) not in (BATCH, INTERACTIVE) for pod in unit.pods):
        return QueueTimes()
    name, lineage = unit.job.queue, dict[str, dict[str, str]]()
    while name and name not in lineage:
        if (queue := known.get(Queue, name)) is not None:
            lineage[name], name = queue.metadata.annotations, "" if name == ROOT else queue.spec.parent
        elif (of_tenant := known.get(NamespaceQueue, name)) is not None:
            lineage[name], name = {}, parent_name(of_tenant)  # as in the scheduler, its own annotations do not count
        else:
            break
    return queue_times(list(lineage.values()))


def is_paused(known: Catalogue) -> bool:
    """Return whether an administrator has paused all evictions."""
    root = known.get(Queue, ROOT)
    return root is not None and bool(pause_of(root.metadata.annotations))
