"""The input of a replay: a cluster, and the jobs that are submitted to it, each with its run time."""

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
"""The Unix time at which a replay starts if its source has no dates."""
NAMESPACE = "replay"
MOST_PODS = 150_000
"""The most pods that one replayed job may have, and also the most nodes in a trace.

The value is the number of pods that a Kubernetes cluster supports.
"""
MOST_PODS_IN_ALL = 5_000_000


class Arrival(NamedTuple):
    """One job of a replay.

    - `at_s`: when the job is submitted, in seconds after the start.
    - `runs_s`: how long the job runs once all its pods are running.
    - `placed`: the UID and the node of each pod that was already running when the history began.
    """

    at_s: float
    runs_s: float
    group: PodGroup | None
    pods: tuple[Pod, ...]
    placed: tuple[tuple[str, str], ...] = ()


class Change(NamedTuple):
    """A change to the cluster during a replay, such as a node that is added or removed, or a queue's new share."""

    at_s: float
    news: Inbound


class Workload(NamedTuple):
    """The input of a replay: the initial cluster, the jobs that arrive, and other changes to the cluster.

    - `arrivals`, `changes`: sorted by time.
    - `start`: the unix time at which the replay begins.
    - `notes`: sentences that tell the user how the source was interpreted.
    """

    name: str
    cluster: list[Object]
    arrivals: list[Arrival]
    start: float = START
    changes: tuple[Change, ...] = ()
    schedulers: tuple[str, ...] = ("volcano",)
    notes: tuple[str, ...] = ()


def node(name: str, amounts: Mapping[str, str | int], labels: Mapping[str, str] | None = None) -> Node:
    """Build a Node that offers `amounts` and, by default, room for 1,000 pods."""
    offered: Quantities = {"pods": 1000, **amounts}
    return Node(
        metadata=ObjectMeta(name=name, uid=f"node-{name}", labels=dict(labels or {})),
        status=NodeStatus(allocatable=offered, capacity=offered),
    )


def queue(name: str, weight: int = 1) -> Queue:
    """Build an open Queue without limits."""
    return Queue(
        metadata=ObjectMeta(name=name, uid=f"queue-{name}"),
        spec=QueueSpec(weight=weight),
        status=QueueState(state="Open"),
    )


class Maker:
    """A factory for `Arrival`s.

    Jobs with equal requests share one pod spec object, so the scheduler parses it only once.
    """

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
        """Build a gang of identical pods that each request `amounts`.

        If `gpu_types` is not empty, the pods require nodes of one of these types.
        """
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
    """Return the latest GPU type of each node that offers `resource` at any time, by node name."""
    came = [change.news.obj for change in workload.changes if isinstance(change.news, Upsert)]
    return {
        obj.metadata.name: obj.metadata.labels.get(GPU_PRODUCT) or UNKNOWN
        for obj in (*workload.cluster, *came)
        if isinstance(obj, Node) and obj.status.allocatable.get(resource, 0) not in (0, "0")
    }


def in_order(arrivals: Iterable[Arrival]) -> list[Arrival]:
    """Sort arrivals by time. Simultaneous arrivals keep their order."""
    return sorted(arrivals, key=lambda arrival: arrival.at_s)
