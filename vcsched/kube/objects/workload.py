"""The normal form of everything that a gang is derived from: owners of pods, and groups of other APIs (spec 10).

No API serves this kind. `kube.workloads` makes it from the objects of many kinds, so that the session thread keeps a
few numbers of each and only the templates of pods that come late.
"""

from vcsched.kube.objects.base import Object, Quantities, Wire
from vcsched.kube.objects.pod import PodCondition


class TemplateTraits(Wire, frozen=True, kw_only=True):
    """The parts of a pod template that admission may add to. Comparing them with a real pod shows what admission has
    added.
    """

    containers: tuple[str, ...] = ()  # names, also of init containers
    tolerated: tuple[str, ...] = ()  # keys
    runtime_class: str = ""
    injection: tuple[str, ...] = ()  # the labels and annotations that address injectors of sidecars


class Role(Wire, frozen=True, kw_only=True):
    """One role of a workload: the pods that are created from one template.

    A deferred role gets its pods only when other pods run, or when the roles in `after` have completed. `later`
    replaces `minimum` once the role has started. The operator creates no further pod while `most_pending` are pending;
    0 means no limit.

    A replica, such as a Job of a JobSet or the hosts of one Ray worker, has `replica_size` pods. If `exclusive` names a
    node label, each replica has one domain of that label to itself, and gets its other pods when the first has a node.
    `finished` counts the pods of completed replicas.

    `template` is the pod template as JSON, kept only for a role with pods that are created late; `flaw` says why such a
    role has no template. All roles of a gang with stages have `traits`.
    """

    name: str = ""
    minimum: int = 0
    is_deferred: bool = False
    later: int | None = None
    after: tuple[str, ...] = ()
    replica_size: int = 1
    exclusive: str = ""
    finished: int = 0
    template: str = ""
    flaw: str = ""
    traits: TemplateTraits | None = None
    most_pending: int = 0

    @property
    def is_staged(self) -> bool:
        """Whether the operator creates some of its pods only after others have a node."""
        return self.is_late(1)

    def is_late(self, number: int) -> bool:
        """Return whether the operator creates the role's pod with this index only after other pods have a node."""
        return self.is_deferred or bool(self.exclusive and number % self.replica_size)


class Summary(Wire, frozen=True, kw_only=True):
    """The status of a workload that runs to completion, as needed to answer users' questions. `state` is one of the
    states in `workloads.status`, and `message` says why the workload failed or was stopped. `scheduler` is "" if no
    pods are expected in this cluster.
    """

    state: str = ""
    message: str = ""
    scheduler: str = ""
    queue: str = ""
    reason: str = ""  # of its failure
    ended: str = ""  # a time, as it is written
    progress: str = ""  # of an array, such as "2 of 6 tasks succeeded"
    tasks: str = ""  # of an array: their numbers, for `arrays.task_of`
    later_tasks: int = 0  # of an array: those that get a pod only when others have ended
    retries_per_index: int | None = None  # a Job's `backoffLimitPerIndex`
    exit_code: int | None = None  # of a shell that has ended; its pod runs until the Job is deleted
    is_managed_by_kueue: bool = False
    user: str = ""  # as its pod template names it
    limit_s: int = 0  # how long it may run, by its own activeDeadlineSeconds and those of its pods
    is_whole_gang: bool = False  # of a Job: it needs all its pods, although no annotation states a minimum
    priority_class: str = ""  # as its pod template names it


class Workload(Object, frozen=True, kw_only=True):
    """An owner of pods or a group of another API, reduced to what is needed to derive a gang. `source` names its entry
    in `kube.workloads.kinds`.

    Only the annotations that a gang inherits are kept, and equivalent fields are translated into them. `minimum` counts
    pods, or the child groups of a composite. `size` counts all pods, and is 0 if unknown. `flaw` says why the pods
    cannot be scheduled, and `note` what was not understood.

    `deadline` is the unix time at which its controller stops the workload, or 0. `is_stopped` means that it is
    suspended, deleted or has ended, and gets no further pods. If the Job controller or training-operator runs it, it
    survives `spare_failures` more evictions; None means any number.
    """

    source: str = ""
    api_version: str = ""
    minimum: int = 1
    size: int = 0
    gangs: int = 1
    roles: tuple[Role, ...] = ()
    priority_class: str = ""
    min_resources: Quantities | None = None
    parent: str = ""
    is_evicted_whole: bool = False
    never_preempts: bool = False
    flaw: str = ""
    note: str = ""
    summary: Summary | None = None
    succeeded: int = 0
    deadline: float = 0.0
    is_stopped: bool = False
    spare_failures: int | None = None
    conditions: tuple[PodCondition, ...] = ()
    deferred_template: str = ""  # as JSON, of a Job that is suspended only for its dependencies or its quotas
    awaited_quota: str = ""  # which quota has no room for such a Job

    @property
    def is_staged(self) -> bool:
        """Whether its minimum depends on the pods that exist."""
        return any(role.is_staged or role.finished for role in self.roles)
