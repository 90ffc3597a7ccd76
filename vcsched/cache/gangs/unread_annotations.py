"""Warns about topology annotations on PodGroups and pods that vcsched ignores. The warnings do not affect scheduling.

A vcjob's annotations are covered, because they are copied to its PodGroup. `cache.derived` warns about the annotations
of other workloads.
"""

from typing import TYPE_CHECKING, Final

from vcsched.kube.keys import REASON_NOT_READ
from vcsched.kube.link import Event, Reference
from vcsched.kube.objects import KINDS
from vcsched.kube.printable import printable
from vcsched.kube.workloads.references import controller_ref
from vcsched.kube.workloads.unread import note_on_annotations

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import Pod, PodGroup
    from vcsched.model.job import Job

_IGNORED: Final = "TopologyIgnored"


def names_topology(annotations: dict[str, str]) -> bool:
    """Return whether any annotation name may concern topology. This is a cheap check before `report`."""
    for name in annotations:  # noqa: SIM110  # compiled, the loop allocates nothing
        if "opolog" in name:
            return True
    return False


def report(cache: SchedulerCache, job: Job, obj: Pod | PodGroup, noted: str = "") -> None:
    """Send a warning event about the topology annotations of `obj` that vcsched ignores, at most once per job.

    The event goes to the controller of `obj`, or else to `obj` itself. Annotations that the text `noted` mentions are
    skipped, because they were reported already.
    """
    meta, reported = obj.metadata, cache.groups.reported_unread
    if job in reported or not (note := note_on_annotations([name for name in meta.annotations if name not in noted])):
        return
    reported.add(job)
    if (owner := controller_ref(meta)) is not None:
        about = Reference(owner.kind, meta.namespace, owner.name, owner.uid, owner.api_version)
    else:
        resource = KINDS[type(obj)]
        about = Reference(resource.kind, meta.namespace, meta.name, meta.uid, resource.api_version)
    cache.outbox.send(Event(about, "Warning", REASON_NOT_READ, printable(note)))


def topology_warnings(job: Job) -> list[str]:
    """Return warnings about a job's topology requirements that vcsched does not read or has ignored."""
    noted = job.derived.note if job.derived is not None else ""
    names = {name for task in job.tasks.values() for name in task.pod.metadata.annotations}
    ignored = ""
    if job.obj is not None:
        names.update(job.obj.metadata.annotations)
        for condition in (*job.obj.status.conditions, *job.conditions_sent):
            if condition.type == _IGNORED:
                ignored = condition.message
    unread = printable(note_on_annotations(sorted([name for name in names if name not in noted])))
    return [text for text in (noted, unread, ignored and f"the job is placed without its topology: {ignored}") if text]
