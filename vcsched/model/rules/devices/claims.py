"""A ResourceClaim in the cluster state, the claims of one pod, and what they require of a node."""

from typing import TYPE_CHECKING

from vcsched.kube.objects.devices import ResourceClaimStatus

if TYPE_CHECKING:
    from collections.abc import Callable

    from vcsched.model.rules.devices.allocator import Pick
    from vcsched.model.rules.devices.extended import Backed
    from vcsched.model.rules.devices.pools import Pool, Share
    from vcsched.model.rules.devices.requests import Spec
    from vcsched.model.rules.node_affinity import NodeRule
    from vcsched.model.task import Task

MOST_CONSUMERS = 256
"""The API server's limit for `status.reservedFor`."""

NO_STATUS = ResourceClaimStatus()
OFF, VISIBLE, HIDDEN = range(3)
"""Where a pod with ResourceClaims is, as stored in `PodClaims.seat`.

- `OFF`: on no node.
- `VISIBLE`: on a node.
- `HIDDEN`: on a node, but filters ignore the pod because the session is evicting it.
"""

type Allocated = tuple[tuple[Pool, str, Share | None], ...]
"""The devices of one claim, as (pool, device name, consumed capacities). The last item is None for exclusive use."""


class Choice:
    """The devices that the scheduler has picked for a claim on a node.

    The choice stands in for the allocation until the claim's status shows one.
    """

    __slots__ = ("held", "node_name", "picks")

    def __init__(self, picks: list[Pick], node_name: str) -> None:
        self.picks = picks
        self.node_name = node_name
        self.held: Allocated = tuple([(d.pool, d.name, share) for option, d, share in picks if not option.is_admin])


class ResourceClaim:
    """The state of a ResourceClaim that exists or that a pod names.

    - `spec`: the claim's spec. A claim that does not exist yet has the spec of its template, if that is known.
    - `allocated`: the devices in the claim's status.
    - `held`: the devices that currently count as used in their pools.
    - `holders`: the uids of the claim's pods that have a node and are not bound yet.
    - `visible`, `hidden`: the claim's pods on nodes, as two counts. Filters ignore the `hidden` pods, because the
      session is evicting them.
    - `awaited`: how many pipelined pods wait for the claim to be deallocated. No new pod may use it meanwhile.
    """

    __slots__ = (
        "allocated", "awaited", "charged_for", "choice", "exists", "held", "hidden", "holders", "is_extended",
        "is_leaving", "is_vacated", "is_writing", "name", "namespace", "owner", "payers", "paying_jobs", "spec",
        "status", "uid", "users", "visible",
    )  # fmt: skip

    def __init__(self, namespace: str, name: str) -> None:
        self.namespace = namespace
        self.name = name
        self.uid = ""
        self.owner = ""  # uid of its controller
        self.exists = False
        self.is_leaving = False
        self.is_extended = False  # made by a scheduler for the extended resources of its owner
        self.is_writing = False
        self.is_vacated = False  # a dry run treats its devices as free, because its pods are gone
        self.spec: Spec | None = None
        self.status = NO_STATUS
        self.allocated: Allocated = ()
        self.choice: Choice | None = None
        self.held: Allocated = ()
        self.charged_for: Allocated = ()  # `devices` when its pods were last told of a change
        self.users: dict[str, Task] = {}
        self.holders: tuple[str, ...] = ()
        self.visible = 0
        self.hidden = 0
        self.awaited = 0
        self.payers: dict[Task, int] | None = None  # the users that divide its charge, numbered; None if outdated
        self.paying_jobs: dict[str, int] = {}  # how many of them hold it, by job key

    @property
    def key(self) -> str:
        return f"{self.namespace}/{self.name}"

    @property
    def is_open(self) -> bool:
        """Whether devices still have to be found for the claim."""
        return self.choice is None and self.status.allocation is None

    @property
    def devices(self) -> Allocated:
        """The devices that were chosen for the claim, or else those in its status."""
        return self.choice.held if self.choice is not None else self.allocated

    def is_reserved_for(self, uid: str) -> bool:
        return any(consumer.uid == uid for consumer in self.status.reserved_for)


class PodClaims:
    """The ResourceClaims of one pod.

    - `basis`: the result of `Devices.basis` for the pod. If that result changes, this object must be rebuilt.
    - `unresolved`: the name of an entry of `spec.resourceClaims` whose claim has not been created yet, or "".
    - `backed`: the pod's extended resources that a device class backs. The scheduler makes a claim for them, and adds
      it to `claims` once its devices are chosen.
    """

    __slots__ = ("backed", "basis", "claims", "seat", "unresolved", "varies")

    def __init__(self, basis: object, backed: tuple[Backed, ...]) -> None:
        self.basis = basis
        self.backed = backed
        self.claims: list[ResourceClaim] = []
        self.unresolved = ""
        self.seat = OFF
        self.varies = False  # whether its charge depends on the devices that are chosen

    @property
    def is_shared(self) -> bool:
        """Whether another pod uses one of these claims. If so, placing that pod can restrict the nodes for this pod."""
        return any(len(claim.users) > 1 for claim in self.claims)


class DeviceNeed:
    """What the ResourceClaims of a pod require of a node. It is part of the pod's shape; equal needs share one
    instance.

    - `problem`: why no node can take the pod, or "".
    - `specs`: the specs of the claims that still need devices.
    - `reaches`: the node selectors of the claims that already have devices.
    - `is_wide`: whether the pod may get devices that several nodes can use.
    - `changed()`: a counter that grows when such multi-node devices may have become free.
    """

    __slots__ = (
        "__weakref__",
        "backed",
        "changed",
        "has_alternatives",
        "is_wide",
        "lacks_class",
        "problem",
        "reaches",
        "specs",
    )

    def __init__(
        self, problem: str, specs: tuple[Spec, ...], reaches: tuple[NodeRule, ...], backed: tuple[Backed, ...]
    ) -> None:
        self.problem = problem
        self.specs = specs
        self.reaches = reaches
        self.backed = backed
        self.has_alternatives = any(option.score for spec in specs for option in spec.options)
        self.lacks_class = False  # the problem is a device class that does not exist
        self.is_wide = False
        self.changed: Callable[[], int] = int

    @property
    def class_names(self) -> set[str]:
        """The classes of the devices that have to be found."""
        asked = {option.class_name for spec in self.specs for option in spec.options}
        return asked | {each.class_name for each in self.backed}
