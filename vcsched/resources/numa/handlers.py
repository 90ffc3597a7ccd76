"""Event handlers for Numatopology objects, in which an agent on each node reports the node's CPUs and their use.

Spec 02 §10.10, 07 §1.2-1.3.
"""

import math
from typing import TYPE_CHECKING

from vcsched.kube.keys import CPU
from vcsched.kube.objects import Numatopology, NumatopologySpec, ObjectMeta
from vcsched.kube.objects.numa import ContainerAllocation, CpuPlace, NumaPolicies, NumaResource, PodAllocation
from vcsched.model.amounts.quantity import QuantityError, milli
from vcsched.model.rules.numa import MOST_CPUS, Cpus, Place, read_set, write_set
from vcsched.resources.numa.nodes import NumaNodes

if TYPE_CHECKING:
    from collections.abc import Iterator

    from vcsched.cache.cache import SchedulerCache


class InvalidReport(Exception):
    """Raised for an invalid or contradictory Numatopology. The message names the field and the value."""


def upsert(cache: SchedulerCache, obj: Numatopology) -> str:
    """Apply a node's Numatopology report, and return why it is invalid, or "".

    If the report is unreadable, the previous one stays in force. A CPU that is listed both as free and as a pod's is
    treated as not free.
    """
    numa, spec = cache.part(NumaNodes), obj.spec
    try:
        layout = numa.layout(_places(spec))
        free = _free(spec, layout.every)
        held, given, twice = _given(spec)
        reserved = _reserved(spec)
    except InvalidReport as error:
        return f"{error}; the report is left out"
    if free is not None:
        twice |= free & given
        free &= ~given
    pods = list(zip(spec.pod_allocations, held, strict=True))
    pinned = {f"{pod.namespace}/{pod.name}": own for pod, own in pods if not pod.uid or numa.is_loose}
    pinned.update({pod.uid: own for pod, own in pods if pod.uid})
    policies = spec.policies
    count = min(reserved, layout.every.bit_count())
    cpus = Cpus(layout, policies.cpu_manager, policies.topology_manager, free, layout.take(layout.every, count))
    numa.report(obj.metadata.name, cpus, pinned)
    return f"spec.podAllocations: CPU {write_set(twice)} is free or another pod's, too; it is not used" if twice else ""


def delete(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.part(NumaNodes).report(key, None)


def as_objects(numa: NumaNodes) -> Iterator[Numatopology]:
    """Yield a Numatopology object for the current report of each node, so that a replay of a recording starts with
    them.
    """
    for name, report, pods in numa.reports():
        spec = NumatopologySpec(
            policies=NumaPolicies(cpu_manager=report.cpu_manager, topology_manager=report.policy),
            res_reserved={CPU: report.reserved.bit_count()},
            numares={} if report.free is None else {CPU: NumaResource(allocatable=write_set(report.free))},
            cpu_detail={str(cpu): CpuPlace(**place._asdict()) for cpu, place in report.layout.places.items()},
            pod_allocations=tuple([_allocation(pod, cpus & ~(report.free or 0)) for pod, cpus in pods.items()]),
        )
        yield Numatopology(metadata=ObjectMeta(name=name, uid=name), spec=spec)


def _allocation(pod: str, cpus: int) -> PodAllocation:
    """Build the `PodAllocation` entry of a Numatopology. `pod` is the pod's uid or its "namespace/name"."""
    namespace, is_key, name = pod.partition("/")
    containers = (ContainerAllocation(allocations={CPU: write_set(cpus)}),)
    if is_key:
        return PodAllocation(namespace=namespace, name=name, container_allocations=containers)
    return PodAllocation(uid=pod, container_allocations=containers)


def _places(spec: NumatopologySpec) -> dict[int, Place]:
    places: dict[int, Place] = {}
    for name, found in spec.cpu_detail.items():
        if not name.isdecimal() or int(name) >= MOST_CPUS:
            raise InvalidReport(f"spec.cpuDetail: {name!r} is no number of a CPU")
        if int(name) in places:
            raise InvalidReport(f"spec.cpuDetail: CPU {int(name)} is in two places")
        places[int(name)] = Place(found.numa, found.socket, found.core)
    return places


def _free(spec: NumatopologySpec, every: int) -> int | None:
    if CPU not in spec.numares:
        return None
    try:
        free = read_set(spec.numares[CPU].allocatable)
    except ValueError as error:
        raise InvalidReport(f"spec.numares.cpu.allocatable: {error}") from None
    if free & ~every:
        raise InvalidReport(
            f"spec.numares.cpu.allocatable: cpuDetail does not say where CPU {write_set(free & ~every)} is"
        )
    return free


def _given(spec: NumatopologySpec) -> tuple[list[int], int, int]:
    """Return three results from `spec.podAllocations`, as CPU masks.

    - A list with the CPUs of each pod.
    - The CPUs of all pods together.
    - The CPUs that are listed for more than one pod.
    """
    held = []
    given = twice = 0
    for pod in spec.pod_allocations:
        own = 0  # a pod's containers may use the same CPU one after another
        for container in pod.container_allocations:
            try:
                own |= read_set(container.allocations.get(CPU, ""))
            except ValueError as error:
                raise InvalidReport(f"spec.podAllocations: pod {pod.namespace}/{pod.name}: {error}") from None
        twice |= given & own
        given |= own
        held.append(own)
    return held, given, twice


def _reserved(spec: NumatopologySpec) -> int:
    """Return the number of CPUs that the kubelet reserves, rounded up to whole CPUs."""
    try:
        reserved = milli(spec.res_reserved.get(CPU, 0))
    except QuantityError as error:
        raise InvalidReport(f"spec.resReserved.cpu: {error}") from None
    if reserved < 0:
        raise InvalidReport(f"spec.resReserved.cpu is {spec.res_reserved[CPU]}; it must be 0 or more")
    return math.ceil(reserved / 1000)
