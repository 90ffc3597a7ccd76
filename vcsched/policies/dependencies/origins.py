"""Reads from a job's API objects which jobs it waits for, and by which names other jobs can wait for it."""

from typing import TYPE_CHECKING

from vcsched.kube.keys import AFTER
from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.references import controllers_of
from vcsched.model.job_names import kind_and_name, kind_of

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job


class Origin:
    """What dependencies need to know about a job, read from its workloads, its PodGroup and its pods.

    - `owners`: the job's known workloads, nearest first.
    - `uid`: the uid of the object that the user submitted. It stays the same when pods are replaced.
    - `names`: the (lower-case kind, name) pairs by which other jobs can refer to this job.
    - `after`: the annotation `vcsched.io/after`, from the outermost object that has it. So users can change it on the
      workload, even if the pod template is immutable.
    """

    def __init__(self, cache: SchedulerCache, job: Job) -> None:
        self.tasks = [task for task in job.tasks.values() if not task.is_placeholder]
        pods = [task.pod.metadata for task in self.tasks]
        group = [job.obj.metadata] if job.obj is not None else []
        metas = group + pods[:1]
        member = cache.derived.member(self.tasks[0].pod) if job.derived is not None and pods else None
        of_metas = [controllers_of(meta, cache.derived.workloads.by_uid) for meta in metas]
        self.owners = member.chain if member is not None else next((each for each in of_metas if each), [])
        own = [each for each in self.owners if each.source not in kinds.CREATORS]
        controllers = [ref for meta in metas for ref in meta.owner_references if ref.controller]

        uids = [each.metadata.uid for each in own[-1:]] + [ref.uid for ref in controllers] + [m.uid for m in metas]
        kind, name = kind_and_name(job)
        self.uid = job.uid if kind == "PodGroup" or not uids else uids[0]
        self.names = {(kind.lower(), name)} | {(kind_of(ref).lower(), ref.name) for ref in controllers}
        self.names |= {(kinds.BY_NAME[each.source].kind.lower(), each.metadata.name) for each in own}

        outer = [each.metadata for each in self.owners[::-1]] + group
        if (vcjob := cache.cluster_state.vcjobs.get(f"{job.namespace}/{name}")) and vcjob.metadata.uid == self.uid:
            outer.insert(0, vcjob.metadata)  # its PodGroup has a copy, which follows no edit
        stated = [meta.annotations[AFTER] for meta in outer if AFTER in meta.annotations]
        self.after = stated[0] if stated else ",".join(sorted({m.annotations.get(AFTER, "") for m in pods} - {""}))
