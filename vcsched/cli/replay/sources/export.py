"""Reads the cluster's job history (`/history/export`) as the source of a replay.

The recorded jobs are replayed on the nodes and queues that the cluster has now.
"""

from datetime import UTC, datetime
from math import ceil

import msgspec
from msgspec.structs import replace

from vcsched.cli.replay.sources.errors import SourceError
from vcsched.cli.replay.sources.table import queue_name
from vcsched.cli.replay.workload import MOST_PODS_IN_ALL, Arrival, Workload, in_order, marks_of, queue
from vcsched.client.past.questions import gap_notes, paged
from vcsched.history.answers import ENDED, Export, ExportedJob
from vcsched.kube.keys import SCHEDULING_API
from vcsched.kube.objects import (
    Container,
    Node,
    ObjectMeta,
    OwnerReference,
    Pod,
    PodGroup,
    PodSpec,
    PriorityClass,
    Queue,
)
from vcsched.kube.objects.pod import PodStatus, Resources
from vcsched.kube.objects.scheduling import PodGroupSpec, QueueStatus
from vcsched.model.queue import OPEN

NAME = "job history"
_SERVICES = ("Deployment", "ReplicaSet", "StatefulSet", "DaemonSet", "LeaderWorkerSet", "RayService", "Revision")


def read(since: str, until: str) -> Workload:
    """Return the jobs of a period that the user may see. Raises `SourceError` or `click.ClickException`."""
    answer = paged("/history/export", {"since": since, "until": until})
    try:
        export = msgspec.convert(answer, Export)
        nodes, present = msgspec.convert(export.nodes, list[Node]), msgspec.convert(export.queues, list[Queue])
    except msgspec.ValidationError as error:
        raise SourceError(f"the {NAME} cannot be read: {error}") from None
    jobs = [job for job in reversed(export.jobs) if job.run_seconds is not None and job.roles]
    if not jobs or not nodes:
        raise SourceError(f"the {NAME} has no {'nodes' if jobs else 'job that ran in this period'}")
    if sum(role.pods for job in jobs for role in job.roles) > MOST_PODS_IN_ALL:
        raise SourceError(f"the {NAME} has more than {MOST_PODS_IN_ALL:,} pods; replay a part of it with --since")
    queues = [
        replace(each, spec=replace(each.spec, allowed_namespaces=()), status=QueueStatus(state=OPEN))
        for each in present
    ]
    missing = sorted({queue_name(job.queue) for job in jobs} - {each.metadata.name for each in queues})
    classes = [
        PriorityClass(metadata=ObjectMeta(name=f"priority{value}"), value=value)
        for value in sorted({job.priority for job in jobs})
    ]
    remarks = {
        "jobs that never started, and are left out": len(export.jobs) - len(jobs),
        "jobs that have not ended, and run as long as they have so far": sum(job.state not in ENDED for job in jobs),
        "queues that the cluster lacks, and that get weight 1 and no limits": ", ".join(missing),
    }
    notes = (*gap_notes(answer, since), *(f"{text}: {value}" for text, value in remarks.items() if value))
    start = min(job.submitted for job in jobs)
    arrivals = in_order(_arrival(job, f"{job.name}-{number}", start) for number, job in enumerate(jobs))
    return Workload(NAME, [*queues, *map(queue, missing), *classes, *nodes], arrivals, start, notes=notes)


def _arrival(job: ExportedJob, name: str, start: float) -> Arrival:
    made = datetime.fromtimestamp(int(job.submitted), UTC)
    meta = ObjectMeta(name=name, namespace=job.namespace, uid=name, creation_timestamp=made)
    kind = "Server" if job.kind in _SERVICES else "PodGroup"  # no time limit ends the pods of an unknown controller
    owner = OwnerReference(api_version=SCHEDULING_API, kind=kind, name=name, uid=name, controller=True)
    member, pending = (
        replace(meta, annotations=marks_of(name, job.user), owner_references=(owner,)),
        PodStatus(phase="Pending"),
    )
    pods: list[Pod] = []
    for role in job.roles:
        spec = PodSpec(
            scheduler_name="volcano",
            containers=(Container(name="main", resources=Resources(requests=dict(role.requests))),),
            priority=job.priority,
            node_selector=role.node_selector,
            active_deadline_seconds=ceil(job.limit_seconds) if job.limit_seconds else None,
        )
        names = [f"{name}-{len(pods) + number}" for number in range(role.pods)]
        pods += [Pod(metadata=replace(member, name=each, uid=each), spec=spec, status=pending) for each in names]
    gang = PodGroupSpec(
        min_member=min(job.min_member, len(pods)),
        queue=queue_name(job.queue),
        priority_class_name=f"priority{job.priority}",
    )
    return Arrival(job.submitted - start, job.run_seconds or 0.0, PodGroup(metadata=meta, spec=gang), tuple(pods))
