"""Finds the topology annotations on PodGroups and pods that vcsched does not read, and warns about them.

A vcjob's annotations are covered, because they are copied to its PodGroup. `cache.derived` warns about the annotations
of other workloads.
"""

from typing import TYPE_CHECKING, Final

from vcsched.kube.keys import REASON_NOT_READ
from vcsched.kube.link import Event, Reference
from vcsched.kube.objects import KINDS
from vcsched.kube.printable import printable
from vcsched.kube.workloads.references import controller_ref
from vcsched.kube.workloads.unread import unread_annotations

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
    meta = obj.metadata
    names = [] if job.had_unread_annotation else [name for name in meta.annotations if name not in noted]
    if not (note := unread_annotations(names).note):
        return
    job.had_unread_annotation = True
    if (owner := controller_ref(meta)) is not None:
        about = Reference(owner.kind, meta.namespace, owner.name, owner.uid, owner.api_version)
    else:
        resource = KINDS[type(obj)]
        about = Reference(resource.kind, meta.namespace, meta.name, meta.uid, resource.api_version)
    cache.outbox.send(Event(about, "Warning", REASON_NOT_READ, printable(note)))


def unread_topology(job: Job) -> str:
    """Return the path of a field or annotation that may require a topology of a job but is not read, or ""."""
    if job.derived is not None and job.derived.unread_topology:
        return printable(job.derived.unread_topology)
    return printable(unread_annotations(_annotation_names(job)).topology) if job.had_unread_annotation else ""


def topology_warnings(job: Job) -> list[str]:
    """Return warnings about a job's topology requirements that vcsched does not read or has ignored."""
    noted = job.derived.note if job.derived is not None else ""
    ignored = ""
    for condition in () if job.obj is None else (*job.obj.status.conditions, *job.conditions_sent):
        if condition.type == _IGNORED:
            ignored = condition.message
    unread = printable(unread_annotations([name for name in _annotation_names(job) if name not in noted]).note)
    return [text for text in (noted, unread, ignored and f"the job is placed without its topology: {ignored}") if text]


def _annotation_names(job: Job) -> list[str]:
    names = {name for task in job.tasks.values() for name in task.pod.metadata.annotations}
    return sorted(names if job.obj is None else names.union(job.obj.metadata.annotations))
