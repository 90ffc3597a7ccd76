"""The data that a job keeps if vcsched derives its PodGroup from a workload, such as a JobSet (spec 10).

`cache.derived` maintains this data.
"""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.kube.link import Condition, Reference
    from vcsched.kube.objects import Workload


class Stages:
    """The progress of a gang whose operator creates the pods in stages, as Spark creates executors after the driver.

    The gang's minimum depends on the stage that it has reached.
    """

    __slots__ = ("is_exclusive", "started")

    def __init__(self) -> None:
        self.started: frozenset[str] = frozenset()  # the roles that have had their minimum on nodes
        self.is_exclusive = False  # its operator gives each replica a domain of its own


class Derived:
    """Describes the workload from which a derived gang was inferred.

    The PodGroup of such a gang exists only in the scheduler's cache, and not in the API server.
    """

    __slots__ = (
        "about", "groups", "is_evicted_whole", "is_missing", "kind",
        "labels", "minimum_scale", "name", "names", "needs_admission", "never_preempts", "note", "obstacle", "sent",
        "unread_topology",
    )  # fmt: skip

    def __init__(self) -> None:
        self.kind = ""  # this and `name`: the object that the user made
        self.name = ""
        self.names: tuple[str, ...] = ()  # of all objects that it is derived from
        self.labels: dict[str, str] = {}
        self.about: Reference | None = None  # the subject of its events
        self.obstacle = ""  # why it has no PodGroup
        self.is_missing = False  # whether the obstacle is an object that does not exist
        self.note = ""
        self.unread_topology = ""  # see `Workload`
        self.needs_admission = False  # its user has stated `minResources`
        self.is_evicted_whole = False
        self.minimum_scale = 0  # of a service whose minimum is lower once it runs
        self.never_preempts = False
        self.groups: tuple[Workload, ...] = ()  # PodGroups of Kubernetes, which get conditions
        self.sent: dict[tuple[str, str], Condition] = {}  # by uid of the group and type
