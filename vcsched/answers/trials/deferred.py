"""Creates, in a simulation only, the pods of waiting jobs that have none yet.

Those are Jobs that are suspended until their dependencies have ended, and vcjobs that are not admitted yet. With pods,
answers can show their requests and predict their starts.
"""

from contextlib import suppress
from itertools import islice
from typing import TYPE_CHECKING, Any

import msgspec
from msgspec.structs import replace

from vcsched.answers.trials.defaults import default_priority
from vcsched.answers.trials.manifest import MOST_PODS, ManifestError, stored
from vcsched.answers.trials.simulated_cluster import SimulatedCluster, upserts
from vcsched.answers.trials.workloads import made_of
from vcsched.cache.gangs.job_states import owner_of
from vcsched.kube.keys import GROUP_NAME
from vcsched.kube.objects import Object, Pod, Workload, decode
from vcsched.kube.workloads.deferred import expected_pod
from vcsched.model.waiting import codes
from vcsched.policies.dependencies.waits import Dependencies

if TYPE_CHECKING:
    from collections.abc import Mapping

    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.link import Inbound
    from vcsched.model.job import Job
    from vcsched.scheduler import Scheduler


def add_deferred_pods(cache: SchedulerCache, scheduler: Scheduler, namespace: str) -> None:
    """Create, in a simulation, the pods of the Jobs that are suspended until their dependencies have ended.

    The pods still wait for those dependencies. At most `MOST_PODS` are created, beginning with the Jobs of `namespace`.
    """
    waiting, objects = cache.part(Dependencies).waiting, list[Object]()
    for job in [job for each in sorted(waiting, key=lambda each: each != namespace) for job in waiting[each]]:
        owner = None if job.tasks else owner_of(cache.cluster_state, job)
        if owner and owner.deferred_template and not owner.awaited_quota and len(objects) + owner.size <= MOST_PODS:
            with suppress(ManifestError, msgspec.DecodeError):  # the job is then answered for without pods
                objects += [replace(owner, is_stopped=False, deferred_template=""), *_pods(cache, job, owner)]
    if objects:
        SimulatedCluster(cache, scheduler).apply_events(upserts(objects))
        cache.part(Dependencies).begin_session()


def vcjob_pods(cache: SchedulerCache, args: Mapping[str, Any], first: str = "") -> list[Inbound]:
    """Return watch events that create the pods of the vcjobs that wait only for admission, for use in a simulation.

    The vcjobs come from `args["vcjob_manifests"]`. At most `MOST_PODS` pods are created, beginning with those of the
    PodGroup `first`. A job that a ResourceQuota refuses gets no pods: the scheduler assumes that existing pods have
    passed the quota, and would wrongly start the job.
    """
    manifests, pods = args.get("vcjob_manifests", {}), list[Object]()
    for key in sorted(manifests, key=lambda key: key != first):
        job = cache.cluster_state.jobs.get(key)
        if job is not None and job.pending_phase and not (job.tasks or job.awaited or awaits_quota(job)):
            with suppress(ManifestError, msgspec.DecodeError):  # the job is then answered for without pods
                pods += _pods_of_vcjob(cache, job, manifests[key], MOST_PODS - len(pods))
                job.invalid = None  # it had too few pods; the next session judges it again
    return upserts(pods)


def awaits_quota(job: Job) -> bool:
    """Return whether a ResourceQuota kept a job from being admitted at its last attempt."""
    return job.refusal is not None and job.refusal.stage == codes.QUOTA


def _pods_of_vcjob(cache: SchedulerCache, job: Job, manifest: bytes, most: int) -> list[Object]:
    """Return the pods that a vcjob gets when it is admitted, or [] if there would be more than `most`."""
    assert job.obj is not None
    classes, created = cache.cluster_state.priority_classes, job.obj.metadata.creation_timestamp
    made = made_of(msgspec.json.decode(manifest), classes)
    given = list(islice((each for each in made if each["kind"] == "Pod"), most + 1))
    pods = []
    for number, each in enumerate(given if len(given) <= most else []):
        pod = stored(each, cache.options.scheduler_names, classes, cache.derived.admission)
        pods.append(replace(pod, metadata=replace(pod.metadata, uid=f"{job.uid}-{number}", creation_timestamp=created)))
    return pods


def _pods(cache: SchedulerCache, job: Job, owner: Workload) -> list[Pod]:
    of = owner.metadata
    given = expected_pod(msgspec.json.decode(owner.deferred_template), of.namespace, of.name, of.uid)
    default_priority(given["spec"], cache.cluster_state.priority_classes)
    pod = decode(Pod, msgspec.json.encode(given | {"status": {"phase": "Pending"}}))
    annotations = pod.metadata.annotations | {GROUP_NAME: job.name}
    meta = replace(pod.metadata, annotations=annotations, creation_timestamp=of.creation_timestamp)
    return [replace(pod, metadata=replace(meta, name=f"{of.uid}-{n}", uid=f"{of.uid}-{n}")) for n in range(owner.size)]
