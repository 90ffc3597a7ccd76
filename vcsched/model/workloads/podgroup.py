"""Computes the PodGroup of a derived gang from its workloads and its pods (spec 10 §4, §6, §8)."""

from collections import Counter, defaultdict
from typing import TYPE_CHECKING

from msgspec.structs import replace

from vcsched.kube import keys
from vcsched.kube.objects import ObjectMeta, PodGroup, PodGroupSpec, PodGroupStatus, Workload
from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.outline import FieldError, number_in
from vcsched.kube.workloads.queues import queue_of
from vcsched.kube.workloads.references import reference_to
from vcsched.model import generated_group
from vcsched.model.amounts.resources import quantities
from vcsched.model.workloads.membership import TOPOLOGY, Member, Workloads, author_of, topology_of
from vcsched.model.workloads.minima import role_minima, roles_of
from vcsched.model.workloads.ray import replica_policies

if TYPE_CHECKING:
    from vcsched.kube.objects.base import Quantities
    from vcsched.model.job import Job
    from vcsched.model.task import Task

_NOT_COPIED = (*kinds.MINIMUM_ANNOTATIONS, keys.QUEUE_NAME)


class Obstacle(Exception):
    """Raised when the PodGroup of a derived gang cannot be computed. The text tells the user why, and what to change.

    `is_missing` says that the cause is an object that does not exist.
    """

    def __init__(self, text: str, *, is_missing: bool = False) -> None:
        super().__init__(text)
        self.is_missing = is_missing


def described(workload: Workload) -> str:
    return f"{kinds.BY_NAME[workload.source].kind} {workload.metadata.namespace}/{workload.metadata.name}"


def leaves(workloads: Workloads, group: Workload, depth: int = 0) -> list[Workload]:
    """Return the Kubernetes PodGroups that make up the gang of `group`. Raises `Obstacle`.

    For a plain PodGroup, the result has just that group. For a composite group, which is a group of groups, it has the
    plain PodGroups among its required descendants.
    """
    if group.flaw:
        raise Obstacle(f"{described(group)}: {group.flaw}")
    if group.source != kinds.COMPOSITE.name:
        return [group]
    children = workloads.required_children(group)
    if len(children) < group.minimum or depth > 8:
        text = f"{len(children)} of {group.minimum} groups of {described(group)} exist; create the others"
        raise Obstacle(text, is_missing=True)
    level = group.metadata.annotations.get(keys.TOPOLOGY_REQUIRED)
    for child in children if len(children) > 1 else ():
        if child.metadata.annotations.get(keys.TOPOLOGY_REQUIRED, level) != level:
            text = "a topology key of its own inside a gang of groups is not supported; set it on"
            raise Obstacle(f"{described(child)}: {text} {described(group)}")
    return [leaf for child in children for leaf in leaves(workloads, child, depth + 1)]


def chain_of(member: Member, groups: list[Workload]) -> list[Workload]:
    """Return the objects from which a derived gang inherits annotations and settings, nearest first.

    `groups` are the Kubernetes PodGroups that make up the gang (see `leaves`), if there are any.
    """
    return [*groups, *member.chain] if len(groups) == 1 else member.chain


def derive(job: Job, tasks: list[Task], member: Member, groups: list[Workload], default_queue: str) -> PodGroup:
    """Compute the Volcano PodGroup of a derived gang from its workloads and `tasks`, its existing pods. Raises
    `Obstacle`.

    `groups` are the Kubernetes PodGroups that make up the gang (see `leaves`), if there are any.
    """
    origin = member.origin
    source = kinds.BY_NAME.get(member.name[0])
    if origin is None and source is not None:
        text = f"{source.kind} {job.namespace}/{member.name[2]} of {source.group} does not exist; create it"
        raise Obstacle(text, is_missing=True)
    if origin is not None and origin.flaw:
        raise Obstacle(f"{described(origin)}: {origin.flaw}")
    chain = chain_of(member, groups)
    inherited = {name: text for each in reversed(chain) for name, text in each.metadata.annotations.items()}
    is_group = source is not None and source.family == kinds.GROUPS
    if origin is None:
        minimum, roles = _number(tasks[0].pod.metadata, keys.KUEUE_GROUP_SIZE, "pod"), dict[str, int]()
    elif is_group:
        minimum, roles = _of_group(origin, groups, tasks[0])
    else:
        minimum, roles = _of_owner(job, origin, chain, inherited, tasks)
    is_updated = source is not None and source in kinds.REPLICATED  # its template may have changed
    deciding = [max(tasks, key=lambda task: task.created)] if is_updated else tasks
    try:
        queue = queue_of(
            [each.pod.metadata.annotations.get(keys.QUEUE_NAME) for each in deciding], chain, default_queue
        )
    except FieldError as error:
        raise Obstacle(str(error)) from None
    first = min(tasks, key=lambda task: task.created).pod.metadata
    is_shared = origin is None or job.name.count(":") > 2  # one object, several gangs
    meta = origin.metadata if origin is not None and not is_shared else first
    copied = {name: text for name, text in inherited.items() if name not in _NOT_COPIED}
    asking = (generated_group.network_topology(task.pod.metadata.annotations) for task in job.tasks.values())
    stated = origin.min_resources if origin is not None else None
    return PodGroup(
        metadata=ObjectMeta(
            name=job.name,
            namespace=job.namespace,
            uid=job.uid or meta.uid,
            creation_timestamp=job.obj.metadata.creation_timestamp if job.obj is not None else meta.creation_timestamp,
            annotations=copied | generated_group.annotations(first.annotations),
            labels=generated_group.labels(first.labels),
            owner_references=() if origin is None or is_shared else (reference_to(origin),),
        ),
        spec=PodGroupSpec(
            min_member=max(1, minimum),
            min_task_member=roles if len({*roles, *(task.role for task in tasks)}) > 1 else {},
            queue=queue,
            priority_class_name=next((each.priority_class for each in chain if each.priority_class), "")
            or _priority_class_of(tasks),
            min_resources=stated or _min_resources(job, max(1, minimum), roles),
            network_topology=next(filter(None, asking), None) or generated_group.network_topology(inherited),
            sub_group_policy=replica_policies(origin, tasks) if origin is not None else (),
        ),
        status=PodGroupStatus(succeeded=origin.succeeded if origin is not None else 0),
    )


def is_of_operator(group: PodGroup) -> bool:
    """Return whether a PodGroup counts as made by an operator.

    Such a PodGroup has an owner, and has neither `minTaskMember` nor `subGroupPolicy`.
    """
    return bool(group.metadata.owner_references) and not (group.spec.min_task_member or group.spec.sub_group_policy)


def completed(group: PodGroup, job: Job, tasks: list[Task], member: Member) -> PodGroup:
    """Return a copy of a PodGroup that an operator has created, completed from the workload that owns its pods.

    The copy gets the workload's topology request and author. If the workload creates its pods in stages, the copy also
    gets the minima of the present stage. Raises `Obstacle`.
    """
    meta, spec, origin = group.metadata, group.spec, member.origin
    if origin is not None and origin.is_staged and follows_roles(origin, member.chain, tasks):
        minimum, roles = _of_owner(job, origin, member.chain, {}, tasks)
        spec = replace(spec, min_member=max(1, minimum), min_task_member=roles)
    if origin is not None and origin.source == kinds.LEADER_WORKER_SET.name:  # its operator has no field for one
        spec = replace(spec, priority_class_name=spec.priority_class_name or _priority_class_of(tasks))
    asked = topology_of(member.chain)
    spec = replace(spec, network_topology=spec.network_topology or generated_group.network_topology(asked))
    author = {keys.USER: name} if (name := author_of(member.chain)) else {}
    return replace(group, metadata=replace(meta, annotations=asked | meta.annotations | author), spec=spec)


def _priority_class_of(tasks: list[Task]) -> str:
    return max(tasks, key=lambda task: task.pod.spec.priority or 0).pod.spec.priority_class_name


def _number(meta: ObjectMeta, annotation: str, kind: str) -> int:
    """Return the number of pods in an annotation, or 1 if the annotation is absent.

    Raises `Obstacle` for an invalid number. Falling back to 1 would let a typing error start a gang's pods one by one.
    """
    text = meta.annotations.get(annotation, "1")
    if (number := number_in(text)) is None:
        where = f"{kind} {meta.namespace}/{meta.name}: annotation {annotation}"
        raise Obstacle(f'{where} is "{text[:60]}"; write a whole number of pods, 0 or more')
    return number


def _of_group(origin: Workload, groups: list[Workload], task: Task) -> tuple[int, dict[str, int]]:
    if origin.source == kinds.COMPOSITE.name:
        return sum(each.minimum for each in groups), {each.metadata.name: each.minimum for each in groups}
    if origin.source != kinds.WORKLOAD.name or (ref := task.pod.spec.workload_ref) is None:
        return origin.minimum, {}
    if (role := next((each for each in origin.roles if each.name == ref.pod_group), None)) is None:
        raise Obstacle(f"{described(origin)} has no group {ref.pod_group}; correct spec.workloadRef of the pods")
    return role.minimum, {}


def _stated_minimum(origin: Workload, chain: list[Workload]) -> int | None:
    """Return the gang minimum that a user has set in an annotation on the workload `origin`, or else on one of its
    owners.

    Return None if there is no such annotation. Raises `Obstacle` if it is invalid.
    """
    for each in chain[chain.index(origin) :]:
        for annotation in kinds.MINIMUM_ANNOTATIONS:
            if annotation in each.metadata.annotations:
                return _number(each.metadata, annotation, kinds.BY_NAME[each.source].kind)
    return None


def follows_roles(origin: Workload, chain: list[Workload], tasks: list[Task]) -> bool:
    """Return whether a gang must reach the minimum of each role. Raises `Obstacle`.

    Return False if an annotation sets a minimum below the workload's own, if the pods have the annotation
    `group-min-member`, or if `_was_no_gang` holds. Also return False if some pod has none of the workload's roles, for
    example because it lacks the operator's role label.
    """
    names, said = {role.name for role in origin.roles}, _stated_minimum(origin, chain)
    if said < origin.minimum if said is not None else _was_no_gang(origin, chain, tasks):
        return False
    return all(task.role in names and keys.GROUP_MIN_MEMBER not in task.pod.metadata.annotations for task in tasks)


def _of_owner(
    job: Job, origin: Workload, chain: list[Workload], inherited: dict[str, str], tasks: list[Task]
) -> tuple[int, dict[str, int]]:
    """Return (minimum number of pods, minimum by role) for the gang that is derived from the workload `origin`."""
    youngest = max(tasks, key=lambda task: task.created).pod.metadata
    if keys.GROUP_MIN_MEMBER in youngest.annotations:
        return _number(youngest, keys.GROUP_MIN_MEMBER, "pod"), {}
    wanted = role_minima(job, origin, roles_of(origin, tasks))
    absent = sum(each.minimum for each in origin.roles) - sum(wanted.values())
    roles = {name: least for name, least in wanted.items() if least} if follows_roles(origin, chain, tasks) else {}
    if (said := _stated_minimum(origin, chain)) is not None:
        return min(said, origin.size - absent) if origin.size else said, roles
    if origin.source == kinds.JOB.name and not TOPOLOGY.isdisjoint((*inherited, *youngest.annotations)):
        return origin.size, {}
    if _was_no_gang(origin, chain, tasks):
        return 1, {}
    if _is_scaled(origin, chain) and any(task.pod.spec.node_name for task in tasks):
        single = {each.name for each in origin.roles if each.replica_size == 1}
        roles = {name: 1 if name in single else least for name, least in roles.items()}
        return max(1, sum(roles.values())), roles
    return origin.minimum - absent, roles


def _was_no_gang(origin: Workload, chain: list[Workload], tasks: list[Task]) -> bool:
    """Return whether the pods of a Job or JobSet start one by one, because they were written for another scheduler.

    These kinds also run independent tasks, which that scheduler would start in waves. A JobSet that belongs to a
    TrainJob, has exclusive domains or asks for a topology stays a gang.
    """
    if not tasks or keys.ROUTED_FROM not in (given := tasks[0].pod.metadata.annotations):
        return False
    if origin.source == kinds.JOB_SET.name and (
        chain[-1] is not origin or any(each.exclusive for each in origin.roles)
    ):
        return False
    return origin.source in (kinds.JOB.name, kinds.JOB_SET.name) and TOPOLOGY.isdisjoint((*topology_of(chain), *given))


def minimum_scale(member: Member) -> int:
    """Return the number of pods with which a Knative Revision or a RayService's cluster starts; 0 for any other
    gang.
    """
    origin = member.origin
    return origin.minimum if origin is not None and _is_scaled(origin, member.chain) else 0


def _is_scaled(origin: Workload, chain: list[Workload]) -> bool:
    """Return whether a gang is a Revision of Knative or the cluster of a RayService. Such a gang starts with its full
    minimum, and then keeps serving with one replica of each role.
    """
    return origin.source == "revision" or (bool(chain) and chain[-1].source == "rayservice")


def _min_resources(job: Job, minimum: int, roles: dict[str, int]) -> Quantities:
    """Return the total requests of the `minimum` pods that a gang needs.

    `roles` has the minimum of each role. If these add up to less than `minimum`, the remaining pods are assumed to be
    of the role with the most pods.
    """
    requests = {task.role: task.request for task in job.tasks.values()}
    counts = Counter({role: least for role, least in roles.items() if role in requests})
    counts[max(requests, key=lambda role: sum(job.role_counts[role]))] += max(0, minimum - sum(roles.values()))
    total: dict[str, float] = defaultdict(float)
    for role, count in counts.items():
        for name, amount in requests[role].by_name.items():
            total[name] += count * amount
    return {**quantities(total)}
