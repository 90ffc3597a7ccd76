"""An index of the watched workloads, and the rules that assign a pod to a derived gang (spec 10 §3, §8)."""

from dataclasses import dataclass
from sys import intern
from zlib import crc32

from vcsched.kube import keys
from vcsched.kube.objects import Object, OwnerReference, Pod, Workload
from vcsched.kube.workloads import kinds, owners
from vcsched.kube.workloads.references import (
    Name,
    Ref,
    controller_of,
    group_of,
    has_podgroup,
    has_role,
    labelled_owner,
    owner_in,
)
from vcsched.model import podflags
from vcsched.model.generated_group import network_topology

TOPOLOGY = frozenset(keys.TOPOLOGY_ANNOTATIONS)
_OF_OWNERS = TOPOLOGY.union(keys.NETWORK_TOPOLOGY_ANNOTATIONS)
_DEEPEST = 8  # owners and parents may form a cycle
_NOT_ADOPTING = (owners.plain, owners.ray_cluster)  # the Job of a RayCluster only cleans up after it
_STEPS = frozenset(source.name for source in kinds.STEPS)


@dataclass(slots=True)
class Member:
    """Says which derived gang a pod belongs to, and in which role.

    - `origin`: the workload that defines the gang, such as a JobSet. It is None if that object does not exist, or if
      pod labels define the gang.
    - `chain`: the objects from which the gang inherits settings such as its queue, nearest first.
    - `has_podgroup`: if set, the pod stays in the Volcano PodGroup that it names. The objects in `chain` only fill in
      missing fields of that PodGroup.
    - `owner`: the pod's controller, if that is of an unknown kind.
    """

    key: str
    role: str
    name: Name
    origin: Workload | None
    chain: list[Workload]
    has_podgroup: bool = False
    owner: OwnerReference | None = None


def name_of(workload: Workload) -> Name:
    return workload.source, workload.metadata.namespace, workload.metadata.name


class Workloads:
    """An index of the watched workloads, such as Jobs and JobSets, that finds the derived gang of a pod.

    `looked_up` collects the name of every workload that a method has searched for, whether or not it exists. The caller
    learns from this list which workloads a result depends on.
    """

    def __init__(self, families: tuple[str, ...]) -> None:
        self.by_name: dict[Name, Workload] = {}
        self.by_uid: dict[str, Workload] = {}
        self.looked_up: list[Name] = []
        self.deleted: set[Name] = set()  # owners that are kept until their pods are gone
        self._children: dict[Name, dict[Name, Workload]] = {}  # of composites
        self._reads_groups, self._reads_owners = kinds.GROUPS in families, kinds.OWNERS in families

    def add(self, workload: Workload) -> None:
        name = name_of(workload)
        if (old := self.by_name.get(name)) is not None:
            self.remove(old)
        self.by_name[name] = self.by_uid[workload.metadata.uid] = workload
        if workload.parent:
            self._children.setdefault(parent_of(workload), {})[name] = workload

    def remove(self, workload: Workload) -> None:
        del self.by_name[name_of(workload)]
        self.by_uid.pop(workload.metadata.uid, None)
        if workload.parent:
            siblings = self._children[parent_of(workload)]
            del siblings[name_of(workload)]
            if not siblings:
                del self._children[parent_of(workload)]

    def required_children(self, composite: Workload) -> list[Workload]:
        """Return the child groups that must start together in a composite group, which is a Kubernetes group of
        PodGroups.

        If the composite's minimum is N, these are its N oldest children.
        """
        self.looked_up.append(name_of(composite))
        children = self._children.get(name_of(composite), {}).values()
        by_age = sorted(children, key=lambda child: (str(child.metadata.creation_timestamp), child.metadata.name))
        return by_age[: composite.minimum]

    def member(self, pod: Pod) -> Member | None:
        """Return the derived gang and role of a pod.

        Return None if no gang needs to be derived. That is so if the pod's PodGroup already describes the gang, or if
        grouping the pods by their owner is enough.
        """
        if has_podgroup(pod.metadata):
            return self._of_podgroup(pod) if self._reads_owners and has_role(pod.metadata) else None
        if self._reads_groups and (group := group_of(pod)) is not None:
            return self._of_group(pod, group.name)
        return self._of_owner(pod) if self._reads_owners else None

    def controller(self, obj: Object) -> Workload | None:
        """Return the controller of an object, if it is known."""
        ref = controller_of(obj.metadata)
        return None if ref is None else self._find(*ref)

    def is_deleted(self, workload: Workload) -> bool:
        """Return whether a known workload is being deleted, or is already deleted and remembered only because its pods
        remain.
        """
        return workload.metadata.deletion_timestamp is not None or name_of(workload) in self.deleted

    def owner(self, namespace: str, uid: str) -> Workload | None:
        """Return the workload that an owner reference in this namespace names by its uid, if it is known."""
        return owner_in(namespace, uid, self.by_uid)

    def _find(self, name: Name, uid: str = "") -> Workload | None:
        self.looked_up.append(name)
        found = self.by_name.get(name)
        return found if found is not None and (not uid or found.metadata.uid == uid) else None

    def _chain(self, ref: Ref | None) -> list[Workload]:
        """Return the workload that `ref` names, then its controller, then that controller's controller, and so on."""
        chain: list[Workload] = []
        while ref is not None and len(chain) < _DEEPEST and (found := self._find(*ref)) is not None:
            chain.append(found)
            ref = controller_of(found.metadata)
        return chain

    def _of_group(self, pod: Pod, name: Name) -> Member:
        origin, role, part = self._find(name), podflags.role(pod), ""
        if name[0] == kinds.WORKLOAD.name and (ref := pod.spec.workload_ref) is not None:
            part = f":{ref.pod_group}:{ref.pod_group_replica_key}"
        groups = [origin] if origin is not None else []
        leaf, is_joined = name, True
        while groups and groups[-1].parent and len(groups) < _DEEPEST:
            child = groups[-1]
            if (parent := self._find(parent_of(child))) is None:
                return Member(f"{name[1]}/{leaf[0]}:{leaf[2]}", role, parent_of(child), None, [])
            is_joined = is_joined and any(each is child for each in self.required_children(parent))
            if is_joined:
                origin, name, role = parent, name_of(parent), leaf[2]
            groups.append(parent)
        start = next((at for at, each in enumerate(groups) if each is origin), 0)
        owner = controller_of(groups[-1].metadata) if groups else None
        chain = groups[start:] + self._chain(owner or controller_of(pod.metadata))
        return Member(f"{name[1]}/{name[0]}:{name[2]}{part}", role, name, origin, chain)

    def _of_podgroup(self, pod: Pod) -> Member | None:
        found = None if keys.GROUP_MIN_MEMBER in pod.metadata.annotations else self._of_owner(pod)
        if found is None or found.origin is None:
            return None
        has_rules = found.origin.is_staged or found.origin.source == kinds.LEADER_WORKER_SET.name
        if not (has_rules or topology_of(found.chain) or _needs_author(pod, found.chain)):
            return None
        role = podflags.role(pod) or found.role
        return Member(podflags.job_key(pod), role, found.name, found.origin, found.chain, has_podgroup=True)

    def _of_owner(self, pod: Pod) -> Member | None:
        meta = pod.metadata
        is_annotated = keys.GROUP_MIN_MEMBER in meta.annotations
        labelled = None if is_annotated else labelled_owner(meta)
        chain = self._chain(labelled) if labelled is not None else []
        is_labelled = bool(chain)
        chain = chain or self._chain(controller_of(meta))
        origin = None
        for each in chain[:1] if is_annotated or is_labelled else chain:
            if origin is None or kinds.BY_NAME[each.source].rule not in _NOT_ADOPTING:
                origin = each
        if origin is None:
            return None if is_annotated else _of_labels(pod) or _of_unknown_owner(pod)
        is_step = origin.source in _STEPS and not is_annotated
        if not _adds_something(pod, origin, chain, is_own_job=is_step or is_labelled):
            return None
        key = f"{meta.namespace}/{origin.source}:{origin.metadata.name}:{origin.metadata.uid[-8:]}"
        role = podflags.role(pod)
        if is_step:
            key += f":{meta.name}"
        elif origin.source == kinds.LEADER_WORKER_SET.name:
            key += f":{meta.labels.get(keys.LWS_GROUP_INDEX, '')}"
            role = owners.LEADER if meta.labels.get(keys.LWS_WORKER_INDEX) == "0" else owners.WORKER
        elif origin.roles and not (role and any(each.name == role for each in origin.roles)):
            label = kinds.BY_NAME[origin.source].role_label
            role = meta.labels.get(label) or meta.labels.get(keys.KUBEFLOW_REPLICA_TYPE) or role
        if meta.labels.get(keys.KUBEFLOW_REPLICA_INDEX) == "0" and any(
            r.name == owners.RENDEZVOUS for r in origin.roles
        ):
            role = owners.RENDEZVOUS
        return Member(intern(key), intern(role), name_of(origin), origin, chain)


def parent_of(group: Workload) -> Name:
    return kinds.COMPOSITE.name, group.metadata.namespace, group.parent


def topology_of(chain: list[Workload]) -> dict[str, str]:
    """Return the topology annotations of the workloads in `chain`. Where they disagree, the earlier workload counts."""
    stated = [each.metadata.annotations for each in reversed(chain)]
    return {key: text for annotations in stated for key, text in annotations.items() if key in _OF_OWNERS}


def author_of(chain: list[Workload]) -> str:
    """Return the user that the nearest of the workloads in `chain` names, or ""."""
    return next((name for each in chain if (name := each.metadata.annotations.get(keys.USER))), "")


def _needs_author(pod: Pod, chain: list[Workload]) -> bool:
    return not pod.metadata.annotations.get(keys.USER) and bool(author_of(chain))


def _adds_something(pod: Pod, origin: Workload, chain: list[Workload], *, is_own_job: bool) -> bool:
    """Return whether a pod needs a gang that is derived from its owner `origin`.

    Return False if the derived gang would be no different from the PodGroup that is generated for the pod anyway. For
    example, a pod with the annotation `group-min-member` needs a derived gang only if an owner in `chain` asks for a
    topology, a queue or a minimum run time.
    """
    given = pod.metadata.annotations
    if topology_of(chain) or any(each.note for each in chain) or _needs_author(pod, chain):
        return True
    is_generated = keys.GROUP_NAME in given
    if not is_generated and network_topology(given) is not None:
        return True
    if keys.GROUP_MIN_MEMBER in given or (is_generated and keys.GROUP_MIN_MEMBER in chain[0].metadata.annotations):
        inherited = {name for each in chain for name in each.metadata.annotations}
        adds_queue = keys.QUEUE_NAME in inherited and not given.get(keys.QUEUE_NAME)
        return adds_queue or (keys.MIN_RUNTIME in inherited and not is_generated)  # a generated PodGroup has it
    if origin.minimum > 1 or origin.roles or origin.flaw or (origin.size > 1 and not TOPOLOGY.isdisjoint(given)):
        return True
    return any(each.metadata.annotations for each in chain) or (is_own_job and not is_generated)


def _of_labels(pod: Pod) -> Member | None:
    """Return the gang membership of a pod that is grouped only by its labels; None for any other pod.

    Examples are the pods of `spark-submit`, and a plain pod group of Kueue.
    """
    meta = pod.metadata
    if meta.annotations.get(keys.KUEUE_FAST_ADMISSION) == "true":
        return None  # as in a StatefulSet, the others may be created only when this one runs
    for source, label in (("kueue", keys.KUEUE_GROUP), ("spark", keys.SPARK_SELECTOR)):
        if name := meta.labels.get(label):
            role = podflags.role(pod) or meta.labels.get(keys.SPARK_ROLE, "")
            return Member(f"{meta.namespace}/{source}:{name}", role, (source, meta.namespace, name), None, [])
    return None


def _of_unknown_owner(pod: Pod) -> Member | None:
    """Return the gang membership of a pod whose controller is a custom resource of an unknown kind, or None.

    The pods of such a controller need not be alike, so they are not simply put in one job. If the kind's name ends with
    "Workflow", each pod is a step, and becomes a job of its own. The pods of any other controller form one job for each
    combination of queue and priority class. Return None for such a pod if it names neither.
    """
    meta = pod.metadata
    owner = next((each for each in meta.owner_references if each.controller), None)
    if owner is None or "." not in owner.api_version or (owner.api_version, owner.kind) in kinds.BY_KIND:
        return None
    queue, priority = meta.annotations.get(keys.QUEUE_NAME, ""), pod.spec.priority_class_name
    if owner.kind.endswith("Workflow"):
        part = meta.name
    elif queue or priority:
        part = f"{crc32(f'{queue} {priority}'.encode()):08x}"  # an annotation is any text, and a key has a form
    else:
        return None
    key = f"{meta.namespace}/owner:{owner.name}:{owner.uid[-8:]}:{part}"
    return Member(intern(key), podflags.role(pod), ("", meta.namespace, owner.name), None, [], owner=owner)
