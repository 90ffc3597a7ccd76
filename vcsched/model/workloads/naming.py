"""The name under which users know a derived gang, and the object that gets its events."""

from vcsched.kube.link import Reference
from vcsched.kube.objects import Workload
from vcsched.kube.workloads import kinds
from vcsched.model.derived import Derived
from vcsched.model.job_names import kind_of
from vcsched.model.workloads.membership import Member


def describe(derived: Derived, member: Member) -> None:
    """Fill in the kind, the name and the event subject of a derived gang.

    All three come from the outermost owner that has no other gang than this one. So the gang of a RayJob's cluster is
    named after the RayJob. But the gang of a CronJob's Job is named after the Job, because a CronJob, like a Workflow,
    can have many gangs.
    """
    origin = member.origin
    source = kinds.BY_NAME.get(member.name[0])
    derived.kind, derived.name = source.kind if source is not None else "Pods", member.name[2]
    derived.names = (derived.name, *(each.metadata.name for each in member.chain))
    if member.owner is not None:
        derived.kind = kind_of(member.owner)
    if origin is None:
        return
    shown = next((each for each in member.chain if each.source in kinds.WRAPPERS), origin)
    shown = origin if origin.source == kinds.JOB.name else shown
    derived.kind, derived.name = kinds.BY_NAME[shown.source].kind, shown.metadata.name
    if origin.gangs > 1:
        derived.name += f"-{member.key.rpartition(':')[2]}"
        derived.names += (derived.name,)
    derived.about, derived.labels = reference_of(shown), member.chain[-1].metadata.labels
    derived.note = next((each.note for each in (origin, *member.chain) if each.note), "")
    derived.unread_topology = max([each.unread_topology for each in (origin, *member.chain)])
    derived.needs_admission = origin.min_resources is not None


def reference_of(workload: Workload) -> Reference:
    meta = workload.metadata
    return Reference(kinds.BY_NAME[workload.source].kind, meta.namespace, meta.name, meta.uid, workload.api_version)
