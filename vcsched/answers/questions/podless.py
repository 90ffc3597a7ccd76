"""Lets answers cover workloads that have neither pods nor a PodGroup.

Such a workload is suspended, or the API server refuses its pods. The cluster state has no `Job` for it. So this module
builds a temporary `Job`, which is not added to the cluster state.
"""

from collections.abc import Container, Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any

from vcsched.answers.questions.states import PENDING, STOPPED
from vcsched.cache.gangs.job_states import summary_for
from vcsched.kube.generated_groups import generated_name
from vcsched.kube.keys import USER
from vcsched.kube.objects import ObjectMeta, PodGroup, Workload
from vcsched.kube.workloads.kinds import BY_NAME, is_job
from vcsched.kube.workloads.queues import queue_of
from vcsched.kube.workloads.references import controllers_of, reference_to
from vcsched.model.derived import Derived
from vcsched.model.job import Job
from vcsched.model.namespace_queues import queue_name

if TYPE_CHECKING:
    from vcsched.answers.questions.vcjobs import Vcjob
    from vcsched.cache.cache import SchedulerCache


def podless(
    cache: SchedulerCache, states: Container[str], namespace: str = "", vcjobs: Iterable[Vcjob] = ()
) -> list[Job]:
    """Return a temporary job for each workload of this scheduler that has neither pods nor a PodGroup.

    Only workloads whose state is in `states` count. `vcjobs` are suspended or ended vcjobs from the API server, which
    get a temporary job too. A sharded scheduler returns only the jobs for `vcjobs`, because a workload's pods may exist
    in another shard.
    """
    jobs, workloads = cache.cluster_state.jobs, cache.derived.workloads.by_uid
    found = {
        uid: each
        for uid, each in ({} if cache.options.shard else workloads).items()
        if each.summary is not None
        and ((summary_for(cache.cluster_state, each) or each.summary).state or PENDING) in states
        and is_ours(cache, each)
        and namespace in ("", each.metadata.namespace)
        and _key(each) not in jobs  # these two spare most workloads the search below
        and f"{each.metadata.namespace}/{generated_name(uid)}" not in jobs
        and not any(map(is_job, controllers_of(each.metadata, workloads)))
    }
    namespaces = {each.metadata.namespace for each in found.values()}
    for job in jobs.values() if found else ():
        if job.namespace in namespaces:
            objects = [task.pod.metadata for task in job.tasks.values()] + ([job.obj.metadata] if job.obj else [])
            for meta in {each.owner_references: each for each in objects}.values():
                for owner in controllers_of(meta, workloads):
                    found.pop(owner.metadata.uid, None)
    return [*(_job(cache, each) for each in found.values()), *_of_vcjobs(cache, vcjobs)]


def is_ours(cache: SchedulerCache, workload: Workload) -> bool:
    """Return whether a workload's pods will come to this scheduler, because they name it or are routed to it."""
    named = workload.summary.scheduler if workload.summary is not None else ""
    is_routed = bool(named) and workload.metadata.namespace in cache.derived.admission.routed
    return is_routed or named in cache.options.scheduler_names


def podless_job(cache: SchedulerCache, args: Mapping[str, Any]) -> Job | None:
    """Return a temporary job for the workload without pods that `args["key"]` names, or None.

    The key is a job key or "namespace/name".
    """
    key = args["key"]
    namespace, _, name = key.partition("/")
    jobs = podless(cache, (PENDING, *STOPPED), namespace, args.get("vcjobs", ()))
    return next((job for job in jobs if job.key == key or (job.derived and name in job.derived.names)), None)


def _key(workload: Workload) -> str:
    meta = workload.metadata
    return f"{meta.namespace}/{workload.source}:{meta.name}:{meta.uid[-8:]}"


def _job(cache: SchedulerCache, workload: Workload) -> Job:
    assert workload.summary is not None
    meta, chain = workload.metadata, [workload, *controllers_of(workload.metadata, cache.derived.workloads.by_uid)]
    shown = workload if workload.source == "job" else chain[-1]  # a TrainJob stands for its JobSet, a CronJob does not
    job, user = Job(_key(workload), -1), {USER: workload.summary.user}
    owners = (reference_to(workload),)
    job.obj = PodGroup(metadata=ObjectMeta(namespace=meta.namespace, owner_references=owners, annotations=user))
    job.derived = derived = Derived()
    derived.kind, derived.name = BY_NAME[shown.source].kind, shown.metadata.name
    derived.names, derived.labels = (meta.name, derived.name), chain[-1].metadata.labels
    job.queue_name = _queue(cache, meta, workload.summary.queue, chain)
    job.min_available = workload.size
    job.priority = cache.cluster_state.job_priority(workload.summary.priority_class)
    job.created = meta.creation_timestamp.timestamp() if meta.creation_timestamp else 0.0
    return job


def _queue(cache: SchedulerCache, meta: ObjectMeta, of_pods: str, chain: list[Workload]) -> str:
    return queue_name(queue_of([of_pods], chain, cache.groups.default_queue(meta.namespace)), meta.namespace)


def _of_vcjobs(cache: SchedulerCache, vcjobs: Iterable[Vcjob]) -> Iterator[Job]:
    for each in () if cache.options.shard else vcjobs:
        meta = each.metadata
        known = cache.cluster_state.jobs.get(each.group_key)
        if each.spec.scheduler_name in cache.options.scheduler_names and (known is None or known.obj is None):
            job = Job(each.key, -1)
            job.obj, job.phase = PodGroup(metadata=ObjectMeta(annotations={USER: each.user})), each.state
            job.derived = derived = Derived()
            derived.kind, derived.name, derived.names, derived.labels = "vcjob", meta.name, (meta.name,), meta.labels
            job.queue_name = _queue(cache, meta, each.spec.queue, [])
            job.min_available = each.status.min_available
            job.created = meta.creation_timestamp.timestamp() if meta.creation_timestamp else 0.0
            yield job
