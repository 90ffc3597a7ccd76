"""Computes the PodGroup of a derived gang from its workloads and its pods (spec 10 §4, §6, §8)."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

from msgspec.structs import replace

from vcsched.cache.derived.membership import TOPOLOGY, Member, Workloads
from vcsched.kube import keys
from vcsched.kube.objects import ObjectMeta, OwnerReference, PodGroup, PodGroupSpec, PodGroupStatus, Workload
from vcsched.kube.workloads import kinds, owners
from vcsched.kube.workloads.outline import number_in
from vcsched.model.status import FAILED, RELEASING

if TYPE_CHECKING:
    from vcsched.kube.objects.workload import Role
    from vcsched.model.job import Job
    from vcsched.model.task import Task

_NOT_COPIED = (*kinds.MINIMUM_ANNOTATIONS, keys.QUEUE_NAME)


class Obstacle(Exception):
    """A gang cannot be derived; the text says why, and what to change."""

    def __init__(self, text: str, *, is_missing: bool = False) -> None:
        super().__init__(text)
        self.is_missing = is_missing


def described(workload: Workload) -> str:
    return f"{kinds.BY_NAME[workload.source].kind} {workload.metadata.namespace}/{workload.metadata.name}"


def leaves(workloads: Workloads, group: Workload, depth: int = 0) -> list[Workload]:
    """Return the PodGroups in the gang of a group of Kubernetes. Raises `Obstacle`."""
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


def derive(job: Job, member: Member, groups: list[Workload], default_queue: str) -> PodGroup:
    """Return the PodGroup of a job that has pods. `groups` are its `leaves`, if any. Raises `Obstacle`."""
    origin, tasks = member.origin, list(job.tasks.values())
    source = kinds.BY_NAME.get(member.name[0])
    if origin is None and source is not None:
        text = f"{source.kind} {job.namespace}/{member.name[2]} of {source.group} does not exist; create it"
        raise Obstacle(text, is_missing=True)
    if origin is not None and origin.flaw:
        raise Obstacle(f"{described(origin)}: {origin.flaw}")
    chain = [*groups, *member.chain] if len(groups) == 1 else member.chain
    inherited = {name: text for each in reversed(chain) for name, text in each.metadata.annotations.items()}
    is_group = source is not None and source.family == kinds.GROUPS
    if origin is None:
        minimum, roles = _number(tasks[0].pod.metadata, keys.KUEUE_GROUP_SIZE, "pod"), dict[str, int]()
    elif is_group:
        minimum, roles = _of_group(origin, groups, tasks[0])
    else:
        minimum, roles = _of_owner(origin, chain, inherited, tasks)
    own = next((each.metadata.annotations.get(keys.QUEUE_NAME) for each in chain[:1] if is_group), None)
    first = min(tasks, key=lambda task: task.created).pod.metadata
    is_shared = origin is None or job.name.count(":") > 2  # one object, several gangs
    meta = origin.metadata if origin is not None and not is_shared else first
    return PodGroup(
        metadata=ObjectMeta(
            name=job.name,
            namespace=job.namespace,
            uid=job.uid or meta.uid,
            creation_timestamp=job.obj.metadata.creation_timestamp if job.obj is not None else meta.creation_timestamp,
            annotations={name: text for name, text in inherited.items() if name not in _NOT_COPIED},
            owner_references=() if origin is None or is_shared else (_reference(origin),),
        ),
        spec=PodGroupSpec(
            min_member=max(1, minimum),
            min_task_member=roles if len(roles) > 1 else {},
            queue=own or _queue_of_pods(tasks) or inherited.get(keys.QUEUE_NAME) or default_queue,
            priority_class_name=next((each.priority_class for each in chain if each.priority_class), "")
            or max(tasks, key=lambda task: task.pod.spec.priority or 0).pod.spec.priority_class_name,
            min_resources=origin.min_resources if origin is not None else None,
        ),
        status=PodGroupStatus(succeeded=origin.succeeded if origin is not None else 0),
    )


def _reference(origin: Workload) -> OwnerReference:
    meta, kind = origin.metadata, kinds.BY_NAME[origin.source].kind
    return OwnerReference(api_version=origin.api_version, kind=kind, name=meta.name, uid=meta.uid, controller=True)


def _number(meta: ObjectMeta, annotation: str, kind: str) -> int:
    """Return the number in an annotation, 1 without it. Raises `Obstacle`: a typing error must not dissolve a gang."""
    text = meta.annotations.get(annotation, "1")
    if (number := number_in(text)) is None:
        where = f"{kind} {meta.namespace}/{meta.name}: annotation {annotation}"
        raise Obstacle(f'{where} is "{text[:60]}"; write a whole number of pods, 0 or more')
    return number


def _queue_of_pods(tasks: list[Task]) -> str:
    named = sorted({task.pod.metadata.annotations.get(keys.QUEUE_NAME, "") for task in tasks} - {""})
    if len(named) > 1:
        raise Obstacle(f"its pods name the queues {named[0]} and {named[1]} in {keys.QUEUE_NAME}; name one")
    return named[0] if named else ""


def _of_group(origin: Workload, groups: list[Workload], task: Task) -> tuple[int, dict[str, int]]:
    if origin.source == kinds.COMPOSITE.name:
        return sum(each.minimum for each in groups), {each.metadata.name: each.minimum for each in groups}
    if origin.source != kinds.WORKLOAD.name or (ref := task.pod.spec.workload_ref) is None:
        return origin.minimum, {}
    if (role := next((each for each in origin.roles if each.name == ref.pod_group), None)) is None:
        raise Obstacle(f"{described(origin)} has no group {ref.pod_group}; correct spec.workloadRef of the pods")
    return role.minimum, {}


def _of_owner(
    origin: Workload, chain: list[Workload], inherited: dict[str, str], tasks: list[Task]
) -> tuple[int, dict[str, int]]:
    """Return the minimum of an owner's gang, and that of each role."""
    youngest = max(tasks, key=lambda task: task.created).pod.metadata
    if keys.GROUP_MIN_MEMBER in youngest.annotations:
        return _number(youngest, keys.GROUP_MIN_MEMBER, "pod"), {}
    roles, minimum = origin.roles, origin.minimum
    if origin.source == kinds.LEADER_WORKER_SET.name and (size := number_in(youngest.annotations.get(keys.LWS_SIZE))):
        # During a rolling update, old replicas keep their size.
        roles = tuple(replace(each, minimum=size - 1) if each.name == owners.WORKER else each for each in roles)
        minimum = size
    wanted = _role_minima(roles, tasks)
    absent = sum(each.minimum for each in roles) - sum(wanted.values())
    for each in chain[chain.index(origin) :]:
        for annotation in kinds.MINIMUM_ANNOTATIONS:
            if annotation in each.metadata.annotations:
                said = _number(each.metadata, annotation, kinds.BY_NAME[each.source].kind)
                return min(said, origin.size - absent) if origin.size else said, {}
    if origin.source == kinds.JOB.name and not TOPOLOGY.isdisjoint((*inherited, *youngest.annotations)):
        return origin.size, {}
    # Where an operator labels its pods otherwise than expected, only their number counts.
    is_labelled = all(task.role in wanted for task in tasks)
    return minimum - absent, {name: least for name, least in wanted.items() if least and is_labelled}


def _role_minima(roles: tuple[Role, ...], tasks: list[Task]) -> dict[str, int]:
    """Return the minimum of each role at the gang's present stage.

    A deferred role counts from its first pod on. From then on, roles that have no pending pod count with the pods that
    they have, since they may have ended.
    """
    if not any(role.is_deferred for role in roles):
        return {role.name: role.minimum for role in roles}
    live = [task for task in tasks if task.status not in (FAILED, RELEASING)]
    there = Counter(task.role for task in live)
    waiting = {task.role for task in live if not task.node_name}
    has_advanced = any(role.is_deferred and there[role.name] for role in roles)
    minima = {}
    for role in roles:
        least = role.minimum
        if role.later is not None and any(_is_past_start(task, least) for task in live if task.role == role.name):
            least = role.later
        if role.name not in waiting and (role.is_deferred or has_advanced):
            least = min(least, there[role.name])
        minima[role.name] = least
    return minima


def _is_past_start(executor: Task, initial: int) -> bool:
    """Whether an executor of Spark shows that the initial ones have started."""
    number = number_in(executor.pod.metadata.labels.get(keys.SPARK_EXECUTOR_ID)) or 0
    return bool(executor.node_name) or number > initial
