"""Pinned CPUs: what a pod needs of NUMA nodes, and the annotations that record its CPUs (spec 07 §1.4-1.6).

A pod may name a topology policy. The kubelet pins CPUs only in Guaranteed pods, and only for the containers that
request whole CPUs. A pod with pod-level resources gets no pinned CPUs.
"""

import json
from collections.abc import Iterable
from typing import TYPE_CHECKING, NamedTuple
from weakref import WeakValueDictionary

from vcsched.kube.keys import CPU, NUMA_CPUS, NUMA_TOPOLOGY_POLICY, TOPOLOGY_DECISION
from vcsched.model.amounts.quantity import QuantityError
from vcsched.model.amounts.requests import has_pod_level_resources, is_restartable
from vcsched.model.amounts.resources import amounts
from vcsched.model.qos import Qos, qos
from vcsched.model.rules.numa import NONE, Layout, write_set

if TYPE_CHECKING:
    from vcsched.kube.objects import Container, Pod

Containers = tuple[tuple[str, int], ...]


class Wanted:
    """The NUMA policy and the pinned CPUs that a pod needs. Equal needs share one instance, for fast lookups.

    - `policy`: the pod's topology policy. If it is "", the node's policy applies.
    - `containers`: (name, number of CPUs) for the regular containers.
    - `inits`: the same for the init containers, which the kubelet serves first.
    - `ending`: the names of the init containers that are not sidecars.
    """

    __slots__ = ("__weakref__", "containers", "ending", "inits", "policy")

    def __init__(self, policy: str, containers: Containers, inits: Containers, ending: frozenset[str]) -> None:
        self.policy = policy
        self.containers = containers
        self.inits = inits
        self.ending = ending


class Chosen(NamedTuple):
    """The pinned CPUs that the scheduler has chosen for a pod, as a bit set, and the pod annotations that record
    them.
    """

    cpus: int
    annotations: dict[str, str]


_interned: WeakValueDictionary[tuple[str, Containers, Containers, frozenset[str]], Wanted] = WeakValueDictionary()


def wanted_by(pod: Pod) -> Wanted | None:
    """Return the NUMA policy and pinned CPUs that a pod needs, or None if it needs neither and can use any CPUs of any
    node.
    """
    spec = pod.spec
    for container in spec.containers:
        if not container.resources.limits:
            return None  # most pods, so this is found out quickly
    if has_pod_level_resources(pod):
        return None
    try:
        if qos(pod) is not Qos.GUARANTEED:
            return None
    except QuantityError:
        return None  # such a pod waits, with this reason
    policy = pod.metadata.annotations.get(NUMA_TOPOLOGY_POLICY, "")
    containers = _pinned(spec.containers)
    inits = _pinned(spec.init_containers)
    ending = frozenset([container.name for container in spec.init_containers if not is_restartable(container)])
    policy = "" if policy == NONE else policy
    if not (policy or containers or inits):
        return None
    key = policy, containers, inits, ending
    found = _interned.get(key)
    if found is None:
        found = _interned[key] = Wanted(*key)
    return found


def _pinned(containers: Iterable[Container]) -> Containers:
    asked = [(container.name, amounts(container.resources.requests).get(CPU, 0.0)) for container in containers]
    return tuple([(name, int(milli) // 1000) for name, milli in asked if milli and milli % 1000 == 0])


def annotations_of(layout: Layout, cpus: int) -> dict[str, str]:
    """Return the pod annotations that record its CPUs, and how many of them are in each NUMA node."""
    counts = {str(i): (numa & cpus).bit_count() for i, numa in zip(layout.ids, layout.numa, strict=True)}
    decision = {"numa": {numa: {CPU: str(count)} for numa, count in counts.items() if count}}
    return {TOPOLOGY_DECISION: json.dumps(decision, separators=(",", ":")), NUMA_CPUS: write_set(cpus)}
