"""Determines which job a pod, a PodGroup or a workload belongs to, by the same rules as the scheduler."""

from contextlib import suppress
from dataclasses import dataclass, field, replace

from vcsched.history.collect.catalogue import Catalogue
from vcsched.kube import keys
from vcsched.kube.generated_groups import is_generated
from vcsched.kube.objects import Namespace, Object, Pod, PodGroup, PriorityClass, Workload
from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.outline import number_in
from vcsched.kube.workloads.queues import queue_of
from vcsched.kube.workloads.references import controller_ref, controller_uid, has_podgroup
from vcsched.model import podflags
from vcsched.model.derived import Derived
from vcsched.model.earlier_pods import ended_before
from vcsched.model.helper_jobs import helped_by
from vcsched.model.job_names import is_named_after_unknown_owner, named_after
from vcsched.model.job_state import minimum_of
from vcsched.model.workloads.membership import Member, author_of, name_of
from vcsched.model.workloads.naming import describe
from vcsched.model.workloads.podgroup import Obstacle, chain_of, leaves


@dataclass(slots=True)
class Identity:
    """Identifies and describes the job that a pod, PodGroup or workload belongs to.

    - `key`: the uid of the object whose name the job has, such as a Job. The key stays the same when a controller adds
      or removes a PodGroup. If no single object stands for the gang, `key` is the scheduler's key for the job.
    - `anchors`: the uids of the job's workloads and PodGroups. While one of them exists, the job is tracked even if it
      has no pods.
    - `owner`: the uid of the workload whose status gives the job's state, or "".
    - `steps_of`: if the job is a step of a workflow, the workflow's uid. All steps have the workflow's name. An owner
      of an unknown kind is treated as a workflow.
    - `is_owner_unknown`: the job is named after such an owner, so nothing tells whether it has completed.
    - `is_helper`: the pod only helps the job, as a submitter does its RayJob, and does not describe it.
    - `labels`: those of the job's owner and PodGroup. `own_labels` are those of the object at hand, such as one pod.
    - `is_outside`: see `JobRecord`.
    """

    key: str
    kind: str
    name: str
    queue: str = ""
    min_member: int = 1
    priority: int = 0
    user: str = ""
    role: str = ""
    labels: dict[str, str] = field(default_factory=dict)
    own_labels: dict[str, str] = field(default_factory=dict)
    anchors: list[str] = field(default_factory=list)
    owner: str = ""
    steps_of: str = ""
    is_owner_unknown: bool = False
    is_helper: bool = False
    is_outside: bool = False


def of_pod(known: Catalogue, pod: Pod) -> Identity | None:
    """Return the job that a pod belongs to, or None if the pod is unbound and names a group that does not exist."""
    meta = pod.metadata
    known.workloads.looked_up = []  # only the scheduler reads it
    member, group = known.workloads.member(pod), known.get(PodGroup, podflags.job_key(pod))
    queue = meta.annotations.get(keys.QUEUE_NAME, "")
    if group is not None and ended_before(pod, group.metadata):
        group = None
    if member is not None and (origin := member.origin) is not None and _is_group(origin):
        member = replace(member, origin=None, chain=[]) if ended_before(pod, origin.metadata) else member
    if member is not None and not member.has_podgroup:
        if member.origin is None and member.name[0] in kinds.BY_NAME and not pod.spec.node_name:
            return None
        found = _derived(known, member, queue)
    elif group is not None:
        found = _of_group(known, group)
    elif has_podgroup(meta) and not pod.spec.node_name:
        return None
    elif has_podgroup(meta) and not controller_uid(meta):
        found = Identity(podflags.job_key(pod), "PodGroup", meta.annotations[keys.GROUP_NAME], queue)
    else:  # also the pods of an ended vcjob, whose PodGroup is deleted
        queue = queue or (meta.annotations.get(keys.JOB_QUEUE_NAME, "") if has_podgroup(meta) else "")
        queue = queue_of([queue], (), _queue_of_namespace(known, meta.namespace))
        found = Identity(controller_uid(meta) or meta.uid, *named_after("Pod", meta), queue)
    if not has_podgroup(meta):
        stated = meta.annotations.get(keys.GROUP_MIN_MEMBER) or meta.annotations.get(keys.KUEUE_GROUP_SIZE, "")
        found.min_member = number_in(stated) or found.min_member
    found.role = member.role if member is not None else podflags.role(pod)
    found.user = (author_of(member.chain) if member is not None else "") or found.user
    found.priority = found.priority or pod.spec.priority or 0
    found.anchors += [each.metadata.uid for each in known.controllers(pod) if kinds.is_job(each)][-1:]
    if (helped := helped_by(known.controllers(pod))) is not None:
        found.key, found.owner, found.is_helper = helped.metadata.uid, "", True
        found.kind, found.name = kinds.BY_NAME[helped.source].kind, helped.metadata.name
    found.steps_of = _steps_of(found, pod, member)
    owned = [each.metadata for each in (pod, group) if each is not None]
    found.is_owner_unknown = any(is_named_after_unknown_owner(found.kind, found.name, each) for each in owned)
    return _completed(known, found, pod)


def of_outside_pod(known: Catalogue, pod: Pod) -> Identity:
    """Return the identity under which a pod of another scheduler is recorded. Each such pod stands alone."""
    return _completed(known, Identity(pod.metadata.uid, "Pod", pod.metadata.name, is_outside=True), pod)


def _is_group(workload: Workload) -> bool:
    return kinds.BY_NAME[workload.source].family == kinds.GROUPS


def _steps_of(found: Identity, pod: Pod, member: Member | None) -> str:
    if member is not None and member.origin is not None:
        return member.origin.metadata.uid if kinds.BY_NAME[member.origin.source] in kinds.STEPS else ""
    owner = controller_ref(pod.metadata)
    if owner is None or "." not in owner.api_version or (owner.kind, owner.name) != (found.kind, found.name):
        return ""
    return owner.uid if kinds.BY_KIND.get((owner.api_version, owner.kind)) in (None, *kinds.STEPS) else ""


def without_pods(known: Catalogue, obj: Object, scheduler_names: tuple[str, ...]) -> Identity | None:
    """Return the job that a PodGroup or workload represents, or None if the object is not a job of its own.

    This lets the history record a job that has no pods yet.
    """
    if isinstance(obj, PodGroup) and not is_generated(obj.metadata.name, obj.metadata):
        return _completed(known, _of_group(known, obj), obj)
    if isinstance(obj, Workload) and obj.summary is not None and obj.summary.scheduler in scheduler_names:
        owners = known.controllers(obj)
        if not any(map(kinds.is_job, owners)) and helped_by([obj, *owners]) is None:
            member = Member("", "", name_of(obj), obj, [obj, *owners])
            found = _derived(known, member, obj.summary.queue)
            found.user = obj.summary.user or author_of(owners)
            return _completed(known, found, obj)
    return None


def _of_group(known: Catalogue, group: PodGroup) -> Identity:
    meta, spec = group.metadata, group.spec
    found = Identity(controller_uid(meta) or meta.uid, *named_after("PodGroup", meta), spec.queue, spec.min_member)
    found.labels, found.user, found.anchors = meta.labels, meta.annotations.get(keys.USER, ""), [meta.uid]
    found.priority = _priority(known, spec.priority_class_name)
    return found


def _derived(known: Catalogue, member: Member, queue_of_pod: str) -> Identity:
    describe(derived := Derived(), member)
    origin, groups = member.origin, []
    if origin is not None and origin.source == kinds.COMPOSITE.name:
        with suppress(Obstacle):
            groups = leaves(known.workloads, origin)
    queue = queue_of([queue_of_pod], chain_of(member, groups), _queue_of_namespace(known, member.name[1]))
    found = Identity(member.key, derived.kind, derived.name, queue, labels=derived.labels)
    if origin is not None and derived.about is not None:
        found.min_member, found.priority = minimum_of(origin), _priority(known, origin.priority_class)
        if member.key.count(":") <= 2:  # otherwise one object has several gangs
            found.key, found.owner = derived.about.uid, origin.metadata.uid
    return found


def _completed(known: Catalogue, found: Identity, obj: Object) -> Identity:
    named = known.by_uid.get(found.key, obj).metadata
    if named.namespace != obj.metadata.namespace:  # a copied manifest may name an owner in another namespace
        found.key, found.owner, named = obj.metadata.uid, "", obj.metadata
    found.own_labels = obj.metadata.labels
    if named is not obj.metadata or not isinstance(obj, Pod):
        found.labels = found.labels | named.labels
    labelled = (found.own_labels | found.labels).get(keys.USER, "")
    found.user = obj.metadata.annotations.get(keys.USER) or found.user or labelled
    anchors = [known.by_uid[uid].metadata for uid in (found.key, found.owner, *found.anchors) if uid in known.by_uid]
    found.anchors = [each.uid for each in anchors if each.namespace == named.namespace]
    found.owner = next((uid for uid in (found.key, found.owner) if known.summary(uid) is not None), "")
    return found


def _queue_of_namespace(known: Catalogue, name: str) -> str:
    namespace = known.get(Namespace, name)
    return namespace.metadata.annotations.get(keys.QUEUE_NAME, "") if namespace is not None else ""


def _priority(known: Catalogue, class_name: str) -> int:
    found = known.get(PriorityClass, class_name)
    return found.value if found is not None else 0
