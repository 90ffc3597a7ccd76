"""Simulates `kubectl apply` of a manifest in a trial.

New objects are created. Objects that already exist keep their uid and their pods.
"""

from collections import defaultdict
from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import replace

from vcsched.answers.questions.schema import Planned, Reason
from vcsched.answers.trials.defaults import ManifestError
from vcsched.answers.trials.generated import with_generated_group
from vcsched.answers.trials.simulated_cluster import upserts
from vcsched.answers.trials.workloads import LATE, why_no_pods
from vcsched.conf.findings import did_you_mean
from vcsched.kube.keys import GROUP_NAME, LWS_GROUP_INDEX, QUEUE_NAME, TOPOLOGY_ANNOTATIONS, TOPOLOGY_REQUIRED
from vcsched.kube.objects import KINDS, Node, Object, Pod, PodGroup, Queue, ResourceClaim, Workload, key_of
from vcsched.kube.workloads.kinds import BY_KIND, OWNERS, read
from vcsched.kube.workloads.outline import mapping
from vcsched.kube.workloads.queues import queue_of
from vcsched.kube.workloads.references import has_podgroup
from vcsched.model.amounts.quantity import QuantityError, exact
from vcsched.model.namespace_queues import queue_name
from vcsched.model.status import SUCCEEDED, TERMINATED
from vcsched.resources.devices.devices import Devices
from vcsched.resources.volumes.storage import Storage

if TYPE_CHECKING:
    from vcsched.answers.trials.manifest import Entry
    from vcsched.answers.trials.simulated_cluster import SimulatedCluster
    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.task import Task

_ANOTHER_NAME = "an update of running pods cannot be tried; give it another name to try it as a new one"


def apply(
    cluster: SimulatedCluster, entries: list[Entry], *, has_podgroup_controller: bool
) -> tuple[dict[str, str], list[Planned], set[str]]:
    """Apply a manifest to the cluster state of a trial. Raises `ManifestError`.

    Return three values:

    - a dict with the key of each job in the manifest. The value is the name to show for a vcjob, and otherwise "";
    - the `Planned` answer for each workload that gets no pods, and so needs no simulation;
    - the uids of the newly created pods.
    """
    state = cluster.cache.cluster_state
    existing = _existing_pods(state, {entry.namespace for entry in entries})
    others = [obj for entry in entries if entry.kind != "Pod" and not entry.is_workload for obj in entry.objects]
    cluster.apply_events(upserts(_updated(state, obj) for obj in others if not _is_existing_claim(state, obj)))
    claims = {f"{entry.namespace}/{entry.name}" for entry in entries if entry.kind == "PersistentVolumeClaim"}
    names: dict[str, str] = {}
    idle: list[Planned] = []
    created: set[str] = set()
    for entry in entries:
        if entry.kind == "PodGroup" and isinstance(entry.objects[0], PodGroup):
            names.setdefault(key_of(entry.objects[0]), "")
        if entry.kind != "Pod" and not entry.is_workload:
            continue
        tasks = existing.get((entry.given["apiVersion"], entry.kind, entry.namespace, entry.name), [])
        objects = _missing(entry, tasks) if tasks else _in_queue(cluster.cache, entry)
        if has_podgroup_controller and not tasks:
            objects = with_generated_group(cluster.cache, entry, objects)
        tasks = [task for task in tasks if task.status not in TERMINATED]
        _check_claims(state, entry, objects, claims)
        _check_topology(entry, reads_owners=OWNERS in cluster.cache.options.gangs_from)
        new = _create(cluster, entry, objects)
        created.update(task.uid for task in new)
        tasks += new
        name = f"{entry.namespace}/{entry.name}"
        for task in tasks:
            if not task.job_key:
                raise ManifestError(f"{entry.kind} {entry.name} names no PodGroup, and the configuration requires one")
            names[task.job_key] = name if _is_vcjob(entry) else ""
        if not tasks:
            why = why_no_pods(entry.given) or "it exists and has ended, or has no pods to run"
            queue = queue_name(_queue(cluster.cache, entry), entry.namespace)
            idle.append(Planned(False, False, 0, [], [], Reason("no pods", why), job=name, queue=queue))
    if not names and not idle:
        raise ManifestError("it makes no pods: no pods, PodGroups or jobs are in it")
    return names, idle, created


def _is_vcjob(entry: Entry) -> bool:
    return entry.kind == "Job" and entry.given["apiVersion"] != "batch/v1"


def _in_queue(cache: SchedulerCache, entry: Entry) -> list[Object]:
    """Return the objects of a new workload, with the queue set in a vcjob's PodGroup as the controller would set it."""
    if not _is_vcjob(entry):
        return entry.objects
    queue = _queue(cache, entry)
    return [
        replace(obj, spec=replace(obj.spec, queue=queue)) if isinstance(obj, PodGroup) else obj for obj in entry.objects
    ]


def _queue(cache: SchedulerCache, entry: Entry) -> str:
    """Return the queue that a workload asks for, whether or not it has pods."""
    given = entry.given
    if _is_vcjob(entry):  # its controller decides, whatever the scheduler's flags are
        namespace = cache.cluster_state.namespaces.get(entry.namespace)
        of_namespace = namespace.metadata.annotations.get(QUEUE_NAME) if namespace is not None else None
        return str(given["spec"].get("queue") or of_namespace or "default")
    template = mapping(given, "spec.template") or mapping(given, "spec.jobTemplate.spec.template")
    of_pods = str(mapping(given if entry.kind == "Pod" else template, "metadata.annotations").get(QUEUE_NAME, ""))
    chain: list[Workload] = []
    source = BY_KIND.get((given["apiVersion"], "ReplicaSet" if entry.kind == "Deployment" else entry.kind))
    if source is not None and OWNERS in cache.options.gangs_from:
        try:
            chain = [read(source, given["apiVersion"], msgspec.json.encode(given))]
        except (msgspec.DecodeError, TypeError) as error:
            raise ManifestError(f"{entry.kind} {entry.name}: {error}") from None
        if chain[0].summary is not None:
            of_pods = of_pods or chain[0].summary.queue
    return queue_of([of_pods], chain, cache.groups.default_queue(entry.namespace))


def _existing_pods(state: ClusterState, namespaces: set[str]) -> dict[tuple[str, str, str, str], list[Task]]:
    """Index the existing pods of some namespaces.

    A key is (API version, kind, namespace, name). Each pod is listed under its own key and under the key of each of its
    owners.
    """
    found: dict[tuple[str, str, str, str], list[Task]] = defaultdict(list)
    for key, job in state.jobs.items():
        if (namespace := key.partition("/")[0]) not in namespaces:
            continue
        for task in job.tasks.values():
            meta = task.pod.metadata
            if meta.deletion_timestamp is not None or task.is_placeholder:
                continue
            found["v1", KINDS[Pod].kind, namespace, meta.name].append(task)
            direct = {(owner.kind, owner.name) for owner in meta.owner_references}
            if job.derived is not None and (top := job.derived.about) and (top.kind, top.name) not in direct:
                found[top.api_version, top.kind, namespace, top.name].append(task)
            for owner in meta.owner_references:
                found[owner.api_version, owner.kind, namespace, owner.name].append(task)
                if owner.kind == "ReplicaSet" and (suffix := meta.labels.get("pod-template-hash")):
                    found[owner.api_version, "Deployment", namespace, owner.name.removesuffix(f"-{suffix}")].append(
                        task
                    )
    return found


def _is_existing_claim(state: ClusterState, obj: Object) -> bool:
    """Return whether an object is a ResourceClaim that already exists in the cluster.

    Such a claim is not applied, because its spec is immutable and it must keep its devices.
    """
    claim = state.part(Devices).claims.get(key_of(obj)) if isinstance(obj, ResourceClaim) else None
    return claim is not None and claim.exists


def _updated(state: ClusterState, obj: Object) -> Object:
    """Return an object as it is after `kubectl apply`.

    An object that already exists keeps its UID, its age and its status.
    """
    old: PodGroup | Queue | Node | None = None
    if isinstance(obj, PodGroup) and key_of(obj) in state.jobs:
        old = state.jobs[key_of(obj)].obj
    elif isinstance(obj, Queue) and key_of(obj) in state.queues:
        old = state.queues[key_of(obj)].obj
    elif isinstance(obj, Node) and key_of(obj) in state.nodes_by_name:
        old = state.nodes_by_name[key_of(obj)].obj
        obj = replace(obj, spec=replace(obj.spec, taints=obj.spec.taints or old.spec.taints))
    if old is None:
        return obj
    labels, annotations = old.metadata.labels | obj.metadata.labels, old.metadata.annotations | obj.metadata.annotations
    return replace(obj, metadata=replace(old.metadata, labels=labels, annotations=annotations), status=old.status)


def _missing(entry: Entry, tasks: list[Task]) -> list[Object]:
    """Return the pods that applying `entry` adds to a workload that already exists with the pods `tasks`.

    Only scaling up can be simulated. Raises `ManifestError` if the manifest would change or remove existing pods.
    """
    where = f"{entry.kind} {entry.name} exists"
    wanted = [obj for obj in entry.objects if isinstance(obj, Pod)]
    live = [task for task in tasks if task.status not in TERMINATED]
    by_name = {task.pod.metadata.name: task.pod for task in tasks}
    if _is_vcjob(entry):
        if live and not all(pod.metadata.name in by_name and _alike(pod, by_name[pod.metadata.name]) for pod in wanted):
            raise ManifestError(f"{where} with other tasks; {_ANOTHER_NAME}")
        return []
    if any(isinstance(obj, Workload) and obj.roles for obj in entry.objects):
        # A LeaderWorkerSet may gain replicas. The pods of other kinds have no such index.
        replicas = {task.pod.metadata.labels.get(LWS_GROUP_INDEX) for task in tasks}
        gained = [obj for obj in wanted if obj.metadata.labels.get(LWS_GROUP_INDEX) not in replicas]
        wanted = [obj for obj in wanted if obj.metadata.labels.get(LWS_GROUP_INDEX) in replicas]
        shapes = list({repr(pod.spec): pod for pod in wanted}.values())
        if len(live) > len(wanted) or not all(any(_alike(pod, task.pod) for pod in shapes) for task in live):
            raise ManifestError(f"{where} with other pods; {_ANOTHER_NAME}")
        if 0 < len(live) < sum(LATE not in pod.metadata.annotations for pod in wanted):
            raise ManifestError(f"{where} with {len(live):,} of {len(wanted):,} pods; {_ANOTHER_NAME}")
        return [*gained]
    if wanted and not all(_alike(wanted[0], task.pod) for task in live or tasks):
        raise ManifestError(f"{where} with another pod spec; {_ANOTHER_NAME}")
    if entry.kind == "Pod" or (entry.kind == "Job" and not live):
        return []
    count = len(wanted)
    if entry.kind == "Job" and (done := sum(task.status == SUCCEEDED for task in tasks)):
        count = min(count, entry.given["spec"].get("completions", done + len(live)) - done)
    if count < len(live):
        raise ManifestError(f"{where} with {len(live):,} pods and would have {count:,}; {_ANOTHER_NAME}")
    peer = (live or tasks)[0].pod.metadata
    joined = {name: text for name, text in peer.annotations.items() if name == GROUP_NAME}
    added: list[Object] = []
    for pod in wanted[len(live) : count]:
        meta = pod.metadata
        labels = {  # those that hold the UID of the owner are the real ones
            name: peer.labels.get(name, text) if text == entry.given["metadata"]["uid"] else text
            for name, text in meta.labels.items()
        }
        meta = replace(meta, labels=labels, annotations=meta.annotations | joined)
        added.append(replace(pod, metadata=replace(meta, owner_references=peer.owner_references)))
    return added


def _alike(wanted: Pod, found: Pod) -> bool:
    """Return whether the existing pod `found` has the containers, requests and node selector of the manifest's pod
    `wanted`.

    `found` may have more of them, because admission may have added some.
    """
    containers = {container.name: container.resources.requests for container in found.spec.containers}
    try:
        return wanted.spec.node_selector.items() <= found.spec.node_selector.items() and all(
            container.name in containers and exact(amount) == exact(containers[container.name].get(name, 0))
            for container in wanted.spec.containers
            for name, amount in container.resources.requests.items()
        )
    except QuantityError:
        return False


def _create(cluster: SimulatedCluster, entry: Entry, objects: list[Object]) -> list[Task]:
    """Add `objects`, which come from the manifest entry `entry`, to the simulated cluster. Return the new pods' tasks.

    Pods that the workload's controller would create only later are left out.
    """
    state = cluster.cache.cluster_state
    objects = [obj for obj in objects if LATE not in obj.metadata.annotations]
    pods = [obj for obj in objects if isinstance(obj, Pod)]
    if pods and entry.kind == "StatefulSet" and entry.given["spec"].get("podManagementPolicy") != "Parallel":
        # Its controller waits for each pod to be ready, so a gang never gets the second one.
        cluster.apply_events(upserts([*(obj for obj in objects if not isinstance(obj, Pod)), pods[0]]))
        first = state.tasks[pods[0].metadata.uid]
        if first.job is not None and len(first.job.tasks) < first.job.min_available:
            return [first]
    cluster.apply_events(upserts(objects))
    return [state.tasks[pod.metadata.uid] for pod in pods]


def _check_topology(entry: Entry, *, reads_owners: bool) -> None:
    """Raise `ManifestError` for a topology annotation that the scheduler would not read."""
    where, prefix = f"{entry.kind} {entry.name}", TOPOLOGY_REQUIRED.partition("/")[0] + "/"
    on_owner = entry.given["metadata"].get("annotations", {})
    on_pods = {key for obj in entry.objects if isinstance(obj, Pod | PodGroup) for key in obj.metadata.annotations}
    own = [key.removeprefix(prefix) for key in TOPOLOGY_ANNOTATIONS if key.startswith(prefix)]
    cause = "" if reads_owners else "the scheduler runs without --gangs-from=owners"
    if any(isinstance(obj, Pod) and has_podgroup(obj.metadata) for obj in entry.objects):
        cause = "its pods name a PodGroup"
    for key in sorted({*map(str, on_owner), *on_pods}):
        if key not in TOPOLOGY_ANNOTATIONS:
            if key.startswith(prefix) and (hint := did_you_mean(key.removeprefix(prefix), own)):
                raise ManifestError(f"{where}: annotation {key} is unknown{hint}")
        elif key not in on_pods and cause and entry.objects and not _is_vcjob(entry):
            raise ManifestError(f"{where}: annotation {key} would be ignored, as {cause}; put it on the pod template")


def _check_claims(state: ClusterState, entry: Entry, objects: list[Object], in_manifest: set[str]) -> None:
    """Raise `ManifestError` if a pod needs a new PersistentVolumeClaim, whose volume's location cannot be predicted."""
    spec = entry.given["spec"]
    creates = "volumeClaimTemplates" in spec or any("volumeClaim" in each for each in spec.get("volumes", ()))
    for volume in (volume for obj in objects if isinstance(obj, Pod) for volume in obj.spec.volumes):
        is_new = volume.ephemeral is not None
        if (claim := volume.persistent_volume_claim) is not None:
            key = f"{entry.namespace}/{claim.claim_name}"
            known = state.part(Storage).claims.get(key)
            is_new = (creates or key in in_manifest) and (known is None or not known.exists)
        if is_new:
            raise ManifestError(
                f"{entry.kind} {entry.name}: the PersistentVolumeClaim of volume {volume.name} does not exist yet, "
                "and a new one cannot be tried; create it first, or plan without the volume"
            )
