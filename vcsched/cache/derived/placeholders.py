"""The pods of a staged gang that its operator has yet to create, and the placeholder for each."""

from __future__ import annotations

from collections import defaultdict
from itertools import islice
from math import ceil
from typing import TYPE_CHECKING, NamedTuple

import msgspec
from msgspec.structs import replace

from vcsched.kube import keys
from vcsched.kube.keys import PODS
from vcsched.kube.objects import Pod, Toleration, decode
from vcsched.kube.objects.pod import Container, Resources
from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.defaults import default_pod
from vcsched.kube.workloads.pods import pod_of
from vcsched.kube.workloads.references import reference_to
from vcsched.model.amounts.requests import pod_request
from vcsched.model.amounts.resources import Amounts, quantities
from vcsched.model.status import PENDING, SUCCEEDED
from vcsched.model.topology.ranks import rank_of

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import Workload
    from vcsched.kube.objects.base import Quantities
    from vcsched.kube.objects.workload import Role
    from vcsched.model.task import Task

MOST_IN_GANG = 10_000
_OF_GANG = (keys.SPARK_SELECTOR, keys.LWS_GROUP_KEY, keys.JOBSET_PRIORITY)  # labels copied from an existing pod


class Unforeseeable(Exception):
    """The later pods of a gang can get no placeholders; the text says why."""


class Slot(NamedTuple):
    """One pod to come. If it follows pods that have not ended, `beyond` is what it needs besides their resources."""

    role: Role
    number: int
    beyond: tuple[tuple[str, float], ...] | None = None


def number_of(role: Role, task: Task) -> int | None:
    """Return the number of a pod in its role, or None if the pod has no index."""
    meta = task.pod.metadata
    if (rank := rank_of(meta)) is None:
        return None
    first = keys.LWS_WORKER_INDEX in meta.labels or keys.SPARK_EXECUTOR_ID in meta.labels  # these count from 1
    return rank[0] * role.replica_size + rank[1] - first


def is_unprepared(task: Task) -> bool:
    """Return whether a pending pod waits for somebody else: to remove its gate, or to create its claims."""
    return task.status == PENDING and (task.is_held or any(kind.awaits_objects(task) for kind in task.held))


class Forecast:
    """The later pods of one gang. `sibling` is one of its existing pods."""

    def __init__(self, cache: SchedulerCache, origin: Workload, sibling: Task) -> None:
        self._cache, self._origin, self._sibling = cache, origin, sibling

    def slots(self, roles: list[Role], present: list[Task]) -> list[Slot]:
        """Return the pods that these roles need besides the present ones. Raises `Unforeseeable`."""
        if sum(role.minimum for role in roles) > MOST_IN_GANG:
            raise Unforeseeable(f"they are more than {MOST_IN_GANG:,}")
        found: list[Slot] = []
        by_role: dict[str, list[Task]] = defaultdict(list)
        needs: dict[str, list[Amounts]] = defaultdict(list)
        for task in present:
            by_role[task.role].append(task)
            if task.status != SUCCEEDED:
                needs[task.role].append(task.request.by_name)
        for role in roles:
            if not (numbers := _missing(role, by_role[role.name])):
                continue
            sample = self.pod(Slot(role, numbers[0]))
            if sample.spec.scheduler_name not in self._cache.options.scheduler_names:
                continue
            earlier = [amounts for name in role.after for amounts in needs[name]]
            own = _beyond(pod_request(sample), len(numbers), earlier)
            needs[role.name] += own
            for number, amounts in zip(numbers, own, strict=True):
                found.append(Slot(role, number, tuple(amounts.items()) if earlier else None))
        return found

    def pod(self, slot: Slot) -> Pod:
        """Return the placeholder for a slot. Raises `Unforeseeable`."""
        origin, sibling = self._origin, self._sibling.pod
        source, gang = kinds.BY_NAME[origin.source], sibling.metadata.labels.get(keys.LWS_GROUP_INDEX, "")
        try:
            template = msgspec.json.decode(slot.role.template)
            made = pod_of(source, origin.metadata.name, gang, slot.role, template, slot.number)
            made["metadata"]["labels"] |= {k: value for k, value in sibling.metadata.labels.items() if k in _OF_GANG}
            default_pod(made)
            pod = self._as_admitted(decode(Pod, msgspec.json.encode(made)))
        except (AttributeError, KeyError, TypeError, ValueError, msgspec.DecodeError) as error:
            raise Unforeseeable(f"the template of role {slot.role.name} cannot be read: {error}") from None
        name = "-".join(filter(None, (f"(future) {origin.metadata.name}", gang, slot.role.name, str(slot.number))))
        of_kueue = {key: text for key, text in sibling.metadata.annotations.items() if key == keys.KUEUE_WORKLOAD}
        meta = replace(
            pod.metadata,
            name=name,
            namespace=origin.metadata.namespace,
            uid=f"{origin.metadata.uid} {name}",
            creation_timestamp=sibling.metadata.creation_timestamp,
            annotations=pod.metadata.annotations | of_kueue,
            owner_references=(reference_to(origin),),
        )
        pod = replace(pod, metadata=meta, status=replace(pod.status, phase="Pending"))
        return pod if slot.beyond is None else _reduced(pod, dict(slot.beyond))

    def _as_admitted(self, pod: Pod) -> Pod:
        """Return a pod with what admission is likely to add, and without volumes that do not exist yet. In doubt it
        fits too many nodes: one that fits too few would keep its gang waiting for ever."""
        spec, sibling, claims = pod.spec, self._sibling.pod.spec, self._cache.cluster_state.storage.claims
        # As the admission plugin ExtendedResourceToleration does.
        added = [
            Toleration(key=name, operator="Exists", effect="NoSchedule") for name in pod_request(pod) if "/" in name
        ]
        volumes = [
            volume
            for volume in spec.volumes
            if (source := volume.persistent_volume_claim) is not None
            and (claim := claims.get(f"{self._sibling.namespace}/{source.claim_name}")) is not None
            and claim.exists
        ]
        admitted = replace(
            spec,
            scheduler_name=spec.scheduler_name or sibling.scheduler_name,
            priority=sibling.priority,
            preemption_policy=sibling.preemption_policy,
            tolerations=tuple(dict.fromkeys((*spec.tolerations, *sibling.tolerations, *added))),
            volumes=tuple(volumes),
            scheduling_gates=(),
            node_name="",
        )
        return replace(pod, spec=admitted)


def _missing(role: Role, tasks: list[Task]) -> list[int]:
    """Return the numbers of the late pods that a role needs besides these."""
    taken = {number_of(role, task) for task in tasks}
    free = [number for number in range(role.minimum) if number not in taken]
    succeeded = sum(task.status == SUCCEEDED for task in tasks)
    lacking = role.minimum - len(tasks) - max(0, role.finished - succeeded)
    return [number for number in free[-lacking:] if role.is_late(number)] if lacking > 0 else []


def _beyond(request: Amounts, count: int, earlier: list[Amounts]) -> list[Amounts]:
    """Return what `count` equal pods need besides the resources of earlier pods, which end before they start.

    Each earlier pod lowers the request of one later pod. A larger one cancels the requests of as many as cover it,
    since a remainder might fit on no node although each stage does.
    """
    own = [dict(request) for _ in range(count)]
    for name, asked in request.items():
        later = iter(own)
        for used in [amounts.get(name, 0.0) for amounts in earlier] if asked else ():
            for amounts in islice(later, ceil(used / asked)):
                amounts[name] = max(0.0, asked - used)
    return own


def _reduced(pod: Pod, amounts: Amounts) -> Pod:
    """Return a placeholder that takes only these amounts, and nothing that a pod of an earlier stage may hold too."""
    asked: Quantities = {**quantities({name: amount for name, amount in amounts.items() if amount and name != PODS})}
    affinity = pod.spec.affinity
    spec = replace(
        pod.spec,
        containers=(Container(resources=Resources(requests=asked, limits=asked)),),
        init_containers=(),
        resources=None,
        overhead={},
        volumes=(),
        resource_claims=(),
        affinity=affinity and replace(affinity, pod_affinity=None, pod_anti_affinity=None),
    )
    return replace(pod, spec=spec, metadata=replace(pod.metadata, labels=_identifying(pod.metadata.labels)))


def _identifying(labels: dict[str, str]) -> dict[str, str]:
    """Return only the labels that give role and rank, so that no earlier pod's anti-affinity repels the pod."""
    return {key: labels[key] for key in (keys.JOBSET_ROLE, keys.JOBSET_JOB_INDEX, keys.COMPLETION_INDEX)}
