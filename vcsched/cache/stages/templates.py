"""Builds the placeholders for the pods that a staged gang's operator has yet to create, from pod templates."""

from collections import defaultdict
from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import replace

from vcsched.cache.stages import sequences
from vcsched.cache.stages.observed import ObservedAdmission
from vcsched.cache.stages.placeholders import Slot, Unforeseeable
from vcsched.kube import keys
from vcsched.kube.objects import Pod, decode
from vcsched.kube.objects.workload import TemplateTraits
from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.pods import pod_of
from vcsched.kube.workloads.references import has_podgroup, reference_to
from vcsched.model.status import SUCCEEDED
from vcsched.model.topology.ranks import rank_of

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import Workload
    from vcsched.kube.objects.workload import Role
    from vcsched.model.task import Task

_OF_KUEUE = (keys.KUEUE_WORKLOAD, keys.KUEUE_UNCONSTRAINED)
_OF_GANG = (keys.SPARK_SELECTOR, keys.LWS_GROUP_KEY, keys.JOBSET_PRIORITY)  # labels copied from an existing pod


def number_of(role: Role, task: Task) -> int | None:
    """Return a pod's index among all pods of its role, counted from 0. Return None if the pod has no index."""
    meta = task.pod.metadata
    if (rank := rank_of(meta)) is None:
        return None
    first = keys.LWS_WORKER_INDEX in meta.labels or keys.SPARK_EXECUTOR_ID in meta.labels  # these count from 1
    return rank[0] * role.replica_size + rank[1] - first


class FromTemplates:
    """Predicts the future pods of a staged gang from the pod templates of `roles`, the roles that have not started.

    `origin` is the gang's workload. `sibling` is an existing pod of the gang, which shows what admission webhooks will
    add.
    """

    def __init__(self, cache: SchedulerCache, origin: Workload, roles: list[Role], sibling: Task) -> None:
        self._cache, self._origin, self._sibling = cache, origin, sibling
        self._roles = {role.name: role for role in roles}
        self.most = sum(role.minimum for role in roles)
        self.obstacle = ""
        traits = next(role.traits for role in origin.roles if role.name == sibling.role)
        self._observed = ObservedAdmission(cache, sibling, traits or TemplateTraits())

    def slots(self, present: list[Task]) -> list[Slot]:
        found: list[Slot] = []
        by_role: dict[str, list[Task]] = defaultdict(list)
        for task in present:
            by_role[task.role].append(task)
        peaks: dict[str, sequences.Peak] = {}
        for role in self._origin.roles:
            pods = [task.pod for task in by_role[role.name] if task.status != SUCCEEDED]
            earlier: sequences.Taken = {}
            beyond: list[sequences.Beyond] = []
            sample = pods[0] if pods else None
            if (awaited := self._roles.get(role.name)) and (numbers := _missing(awaited, by_role[role.name])):
                sample = self.pod(Slot(awaited, numbers[0]))
                if sample.spec.scheduler_name in self._cache.options.scheduler_names:
                    earlier = self._freed_for(role, sample, len(numbers), peaks)
                    beyond = sequences.beyond(sample, len(numbers), earlier)
                    found += [
                        Slot(awaited, n, own if earlier else None) for n, own in zip(numbers, beyond, strict=True)
                    ]
            if sample is not None and any(role.name in other.after for other in self._roles.values()):
                nodes = [task.node for task in by_role[role.name] if task.node is not None]
                peaks[role.name] = sequences.Peak(role, sample, nodes, sequences.taken_by(pods, beyond, earlier))
        return found

    def _freed_for(self, role: Role, pod: Pod, count: int, peaks: dict[str, sequences.Peak]) -> sequences.Taken:
        """Return the resources of earlier stages that `count` copies of `pod`, the future pods of `role`, can reuse.

        If these pods would not fit even on empty nodes, return nothing and set `obstacle`. Their placeholders then
        request the full amounts and fit nowhere, which keeps the gang from starting.
        """
        state, before = self._cache.cluster_state, [peaks[name] for name in role.after if name in peaks]
        if not before:
            return {}
        is_per_job = keys.JOBSET_NAMESPACED_JOB in pod.spec.node_selector  # each Job has nodes of its own
        if shortage := sequences.shortage(state, role, pod, min(count, role.replica_size) if is_per_job else count):
            self.obstacle = shortage
            return {}
        return sequences.freed_for(state, pod, count, before, sequences.limits_of(state, self._sibling.job))

    def pod(self, slot: Slot) -> Pod:
        if slot.role.flaw:
            raise Unforeseeable(slot.role.flaw)
        origin, sibling = self._origin, self._sibling.pod
        source, namespace = kinds.BY_NAME.get(origin.source, kinds.VCJOB), origin.metadata.namespace
        gang = sibling.metadata.labels.get(keys.LWS_GROUP_INDEX, "")
        try:
            template = msgspec.json.decode(slot.role.template)
            made = pod_of(source, namespace, origin.metadata.name, gang, slot.role, template, slot.number)
            made["metadata"]["labels"] |= {k: value for k, value in sibling.metadata.labels.items() if k in _OF_GANG}
            self._cache.derived.admission.apply(made, namespace)
            pod = self._observed.apply(decode(Pod, msgspec.json.encode(made)), slot.role.traits or TemplateTraits())
        except (AttributeError, KeyError, TypeError, ValueError, msgspec.DecodeError) as error:
            raise Unforeseeable(f"the template of role {slot.role.name} cannot be read: {error}") from None
        name = "-".join(filter(None, (f"(future) {origin.metadata.name}", gang, slot.role.name, str(slot.number))))
        copied = {key: text for key, text in sibling.metadata.annotations.items() if key in _OF_KUEUE}
        if has_podgroup(sibling.metadata):
            copied[keys.GROUP_NAME] = sibling.metadata.annotations[keys.GROUP_NAME]
        meta = replace(
            pod.metadata,
            name=name,
            namespace=namespace,
            uid=f"{origin.metadata.uid} {name}",
            creation_timestamp=sibling.metadata.creation_timestamp,
            annotations=pod.metadata.annotations | copied,
            owner_references=sibling.metadata.owner_references if source is kinds.VCJOB else (reference_to(origin),),
        )
        spec = replace(pod.spec, scheduling_gates=(), node_name="")
        pod = replace(pod, metadata=meta, spec=spec, status=replace(pod.status, phase="Pending"))
        for kind in self._cache.cluster_state.held.kinds:
            pod = kind.for_later_pod(pod)
        return pod if slot.beyond is None else sequences.reduced(pod, dict(slot.beyond))


def _missing(role: Role, tasks: list[Task]) -> list[int]:
    """Return the indexes of the pods that are still to be created for a role, given its existing `tasks`."""
    taken = {number_of(role, task) for task in tasks}
    free = [number for number in range(role.minimum) if number not in taken]
    succeeded = sum(task.status == SUCCEEDED for task in tasks)
    lacking = role.minimum - len(tasks) - max(0, role.finished - succeeded)
    return [number for number in free[-lacking:] if role.is_late(number)] if lacking > 0 else []
