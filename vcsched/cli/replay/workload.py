"""What is replayed: a cluster, and jobs that come to it, each for its time."""

from collections.abc import Hashable, Iterable, Mapping
from datetime import UTC, datetime
from typing import NamedTuple

from vcsched.kube.keys import GPU_PRODUCT, GROUP_NAME, SCHEDULING_API, USER
from vcsched.kube.link import Inbound, Upsert
from vcsched.kube.objects import Container, Node, Object, ObjectMeta, OwnerReference, Pod, PodGroup, PodSpec, Queue
from vcsched.kube.objects.affinity import (
    Affinity,
    NodeAffinity,
    NodeSelector,
    NodeSelectorRequirement,
    NodeSelectorTerm,
)
from vcsched.kube.objects.base import Quantities
from vcsched.kube.objects.node import NodeStatus
from vcsched.kube.objects.pod import PodStatus, Resources
from vcsched.kube.objects.scheduling import PodGroupSpec, QueueSpec
from vcsched.kube.objects.scheduling import QueueStatus as QueueState
from vcsched.model.amounts.gpu_types import UNKNOWN

START = datetime(2026, 1, 1, tzinfo=UTC).timestamp()
"""When the clock begins where a source has no date."""
NAMESPACE = "replay"
MOST_PODS = 150_000
"""Of one job of a trace, which is what a Kubernetes cluster holds. It also limits the nodes."""
MOST_PODS_IN_ALL = 5_000_000


class Arrival(NamedTuple):
    """A job: when it comes, in seconds from the start, and how long its pods run once they all do.

    `placed` has the UID and the node of each pod that was running when the history began.
    """

    at_s: float
    runs_s: float
    group: PodGroup | None
    pods: tuple[Pod, ...]
    placed: tuple[tuple[str, str], ...] = ()


class Change(NamedTuple):
    """Something else that happens to the cluster: a node comes or goes, a queue gets another share."""

    at_s: float
    news: Inbound


class Workload(NamedTuple):
    """`arrivals` and `changes` in order of time; `start` is a unix time. `notes` say how the source was read."""

    name: str
    cluster: list[Object]
    arrivals: list[Arrival]
    start: float = START
    changes: tuple[Change, ...] = ()
    schedulers: tuple[str, ...] = ("volcano",)
    notes: tuple[str, ...] = ()


def node(name: str, amounts: Mapping[str, str | int], labels: Mapping[str, str] | None = None) -> Node:
    """A node that offers this, and room for many pods."""
    offered: Quantities = {"pods": 1000, **amounts}
    return Node(
        metadata=ObjectMeta(name=name, uid=f"node-{name}", labels=dict(labels or {})),
        status=NodeStatus(allocatable=offered, capacity=offered),
    )


def queue(name: str, weight: int = 1) -> Queue:
    """A queue without limits."""
    return Queue(
        metadata=ObjectMeta(name=name, uid=f"queue-{name}"),
        spec=QueueSpec(weight=weight),
        status=QueueState(state="Open"),
    )


class Maker:
    """Makes arrivals. Jobs that ask the same share a pod spec, which is read once."""

    def __init__(self, start: float = START, scheduler: str = "volcano") -> None:
        self._start = start
        self._scheduler = scheduler
        self._specs: dict[Hashable, PodSpec] = {}

    def job(
        self,
        name: str,
        at_s: float,
        runs_s: float,
        amounts: Mapping[str, str | int],
        *,
        pods: int,
        queue: str,
        gpu_types: tuple[str, ...] = (),
        user: str = "",
    ) -> Arrival:
        """A gang of equal pods that asks this for each of them, on nodes of `gpu_types` if it names any."""
        asked = tuple(sorted(amounts.items()))
        spec = self._specs.get((asked, gpu_types))
        if spec is None:
            containers = (Container(name="main", resources=Resources(requests=dict(asked))),)
            spec = self._specs[asked, gpu_types] = PodSpec(
                scheduler_name=self._scheduler, containers=containers, priority=0, affinity=_affinity(gpu_types)
            )
        made = datetime.fromtimestamp(int(self._start + at_s), UTC)
        owner = (OwnerReference(api_version=SCHEDULING_API, kind="PodGroup", name=name, uid=name, controller=True),)
        group = PodGroup(
            metadata=ObjectMeta(name=name, namespace=NAMESPACE, uid=name, creation_timestamp=made),
            spec=PodGroupSpec(min_member=pods, queue=queue, min_resources=None),
        )
        status = PodStatus(phase="Pending")
        marks = marks_of(name, user)
        return Arrival(
            at_s,
            runs_s,
            group,
            tuple(
                Pod(
                    metadata=ObjectMeta(
                        name=f"{name}-{number}",
                        namespace=NAMESPACE,
                        uid=f"{name}-{number}",
                        creation_timestamp=made,
                        annotations=marks,
                        owner_references=owner,
                    ),
                    spec=spec,
                    status=status,
                )
                for number in range(pods)
            ),
        )


def marks_of(group: str, user: str) -> dict[str, str]:
    """Return the annotations of a job's pods."""
    return {GROUP_NAME: group} | ({USER: user} if user else {})


def _affinity(gpu_types: tuple[str, ...]) -> Affinity | None:
    if not gpu_types:
        return None
    wanted = NodeSelectorRequirement(key=GPU_PRODUCT, operator="In", values=gpu_types)
    required = NodeSelector(node_selector_terms=(NodeSelectorTerm(match_expressions=(wanted,)),))
    return Affinity(node_affinity=NodeAffinity(required=required))


def node_types(workload: Workload, resource: str) -> dict[str, str]:
    """Return the latest GPU type of each node that ever offers a resource, by its name."""
    came = [change.news.obj for change in workload.changes if isinstance(change.news, Upsert)]
    return {
        obj.metadata.name: obj.metadata.labels.get(GPU_PRODUCT) or UNKNOWN
        for obj in (*workload.cluster, *came)
        if isinstance(obj, Node) and obj.status.allocatable.get(resource, 0) not in (0, "0")
    }


def in_order(arrivals: Iterable[Arrival]) -> list[Arrival]:
    """By time; of those that come together in the order given."""
    return sorted(arrivals, key=lambda arrival: arrival.at_s)
