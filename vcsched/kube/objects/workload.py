"""`Workload`, the common form of all objects from which a gang is derived (spec 10).

Those objects are owners of pods, such as Jobs, and pod groups of APIs other than Volcano's. No API serves `Workload`
itself: `kube.workloads` builds it from objects of many kinds. A `Workload` is much smaller than its object. It has only
a few numbers, plus the templates of pods that an operator creates later.
"""

from vcsched.kube.objects.base import Object, Quantities, Wire
from vcsched.kube.objects.pod import PodCondition


class TemplateTraits(Wire, frozen=True, kw_only=True):
    """The properties of a pod template that are compared with a real pod, to find what admission has added to the pod.

    Sidecars and tolerations are examples of such additions.
    """

    containers: tuple[str, ...] = ()  # names, also of init containers
    tolerated: tuple[str, ...] = ()  # keys
    runtime_class: str = ""
    injection: tuple[str, ...] = ()  # the labels and annotations that address injectors of sidecars


class Role(Wire, frozen=True, kw_only=True):
    """One role of a workload: the pods that are created from one template.

    - `minimum`: how many of the role's pods the gang needs.
    - `is_deferred`: the operator creates the role's pods only when other pods run, or when the roles in `after` have
      completed.
    - `later`: replaces `minimum` once the role has started.
    - `most_pending`: the operator creates no further pod while this many are pending. 0 means no limit.
    - `replica_size`: the number of pods in one replica, such as one Job of a JobSet or the hosts of one Ray worker.
    - `exclusive`: a node label such as the rack, or "". If set, each replica has one domain of that label to itself.
      The operator then creates a replica's other pods only when its first pod has a node.
    - `finished`: the number of pods in completed replicas.
    - `template`: the pod template as JSON, from which placeholders are made. It is set only if `is_staged`.
    - `flaw`: why `template` is missing although `is_staged` is true.
    - `traits`: used to find what admission adds to the role's pods. It is set if any role of the gang `is_staged`.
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
        """Whether the operator creates some of the role's pods only after other pods have a node."""
        return self.is_late(1)

    def is_late(self, number: int) -> bool:
        """Return whether the operator creates the role's pod with this index only after other pods have a node."""
        return self.is_deferred or bool(self.exclusive and number % self.replica_size)


class Summary(Wire, frozen=True, kw_only=True):
    """The status of a workload that runs to completion, as needed to answer users' questions.

    - `state`: one of the states in `workloads.status`.
    - `message`: why the workload failed or was stopped.
    - `scheduler`: the pods' scheduler name, or "" if no pods are expected in this cluster.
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
    cancellation: str = ""  # who deletes it and why; see `summary.cancellation_in`
    is_only_suspended: bool = False  # it counts as failed, but a rule of its queue has only suspended it
    is_managed_by_kueue: bool = False
    user: str = ""  # as its pod template names it
    limit_s: int = 0  # how long it may run, by its own activeDeadlineSeconds and those of its pods
    is_whole_gang: bool = False  # of a Job: it needs all its pods, although no annotation states a minimum
    priority_class: str = ""  # as its pod template names it


class Workload(Object, frozen=True, kw_only=True):
    """An owner of pods, or a pod group of an API other than Volcano's, reduced to what is needed to derive a gang.

    The metadata has only the annotations that a gang inherits. A spec field with the meaning of such an annotation,
    such as a queue name, is stored as that annotation.

    - `source`: the object's kind, as a key of `kube.workloads.kinds.BY_NAME`.
    - `minimum`: the number of pods needed to start. For a CompositePodGroup, it counts child groups.
    - `size`: the number of all pods, or 0 if unknown.
    - `flaw`: an error in the object that keeps its pods from being scheduled, or "".
    - `note`: a warning about fields of the object that vcsched ignores, or "".
    - `unread_topology`: the path of such a field that may require a topology, or "".
    - `deadline`: the unix time at which the workload's controller stops the workload, or 0.
    - `is_stopped`: the workload is suspended, is deleted or has ended, and gets no further pods.
    - `spare_failures`: how many more pods can be evicted before the Job controller or training-operator fails the
      workload. None means any number.
    - `counts_evictions`: a Job would take an eviction for a failure of the pod, because no rule of its
      `podFailurePolicy` is about disruptions.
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
    unread_topology: str = ""
    summary: Summary | None = None
    succeeded: int = 0
    deadline: float = 0.0
    is_stopped: bool = False
    spare_failures: int | None = None
    counts_evictions: bool = False
    conditions: tuple[PodCondition, ...] = ()
    deferred_template: str = ""  # as JSON, of a Job that is suspended only for its dependencies or its quotas
    awaited_quota: str = ""  # which quota has no room for such a Job

    @property
    def is_staged(self) -> bool:
        """Whether the workload's minimum changes over time, because some pods are created late or have already
        finished.
        """
        return any(role.is_staged or role.finished for role in self.roles)
