"""A job: one PodGroup and its pods (spec 01 §3).

A job exists as long as it has a pod or a PodGroup. It is scheduled only while it is *attached* to a queue. To be
attached, the job needs its queue to exist. It also needs its PodGroup, unless its pods name no PodGroup.

A job that may not use the queue that it names has a `denial`. Such a job is not scheduled, but is attached so that its
started pods count against a queue. Only `cache.sums.accounting` changes a job's counts and flags.
"""

from dataclasses import dataclass
from math import inf
from typing import TYPE_CHECKING, NamedTuple, override

from vcsched.kube.keys import ROUTED_FROM
from vcsched.model import readiness
from vcsched.model.status import BINDING, BOUND, PENDING, PIPELINED, STATUSES
from vcsched.model.waiting.notes import Why
from vcsched.model.waiting.pause import NO_PAUSE, Pause
from vcsched.model.work_kinds import BATCH, SERVICE

if TYPE_CHECKING:
    from vcsched.kube.objects import NetworkTopology, PodGroup, PodGroupCondition, PodGroupStatus, SubGroupPolicy
    from vcsched.model.derived import Derived, Stages
    from vcsched.model.queue import Queue
    from vcsched.model.scale_up import ScaleUp
    from vcsched.model.subjob import SubJob
    from vcsched.model.task import Counts, Task
    from vcsched.model.waiting.blocked import Blocked
    from vcsched.model.waiting.fit_errors import FitRecord
    from vcsched.model.waiting.notes import Invalid, LastReport

Contribution = tuple[tuple[int, int, float], ...]
"""What one job adds to its queue's sums over jobs, such as the total minimum of the admitted jobs.

Each entry is (index of the sum, resource column, positive amount). `cache.sums.contributions` defines the sums.
"""


@dataclass(frozen=True, slots=True)
class Deferral:
    """Records that a pending job postpones evicting other pods, for example until a victim's minimum run time is over.

    All times are unix times.

    - `at`: when the decision was made.
    - `until`: when the job tries to evict again.
    - `note`: the explanation for users.
    - `latest`: the time beyond which the job will not wait.
    - `spares`: the work that the victims would lose if they were evicted now, in the unit of `Loss.work`. It is set
      only if the job is within its queue's own share.
    """

    at: float
    until: float
    note: Why
    latest: float | None = None
    spares: float = 0.0

    @property
    def sentence(self) -> str:
        return self.note.sentence

    def holds(self, now: float) -> bool:
        """Return whether the deferral still applies.

        A deferral expires a minute after it was made, even before `until`. While the job has to wait, the victim search
        renews the deferral twice a minute.
        """
        return now < min(self.until, self.at + 60)


class Reserved(NamedTuple):
    """Nodes that are kept for a job, and the unix time at which they should be free."""

    nodes: tuple[str, ...]
    at: float


class Job:
    """A PodGroup with its pods, scheduled as one gang.

    `row` is its row in the job table. `counts` has the number of tasks in each status, followed by the number of
    pending best-effort tasks.
    """

    __slots__ = (
        "allocated_hypernode",
        "awaited",
        "awaits_stage",
        "bare",
        "bind_failures",
        "blocked",
        "collected",
        "collected_owner",
        "conditions_sent",
        "contribution",
        "counts",
        "created",
        "deferral",
        "denial",
        "derived",
        "failures",
        "fault",
        "fit_errors",
        "freed_until",
        "gated_count",
        "had_unread_annotation",
        "has_crashed",
        "invalid",
        "is_over_protected_share",
        "is_recovering",
        "is_superseded",
        "keeps_place",
        "key",
        "lowered_minimum",
        "min_available",
        "min_resources",
        "min_types",
        "name",
        "named_queue",
        "namespace",
        "nominated_until",
        "obj",
        "other_revisions",
        "partially_bound",
        "pause",
        "pending",
        "phase",
        "placeable",
        "policies",
        "preemptable",
        "priority",
        "priority_class",
        "queue",
        "queue_name",
        "queued_since",
        "refusal",
        "release_note",
        "released",
        "releasing_placed",
        "requeued",
        "reserved",
        "reserved_by_guess",
        "restored",
        "role_counts",
        "role_minimum",
        "row",
        "scale_up",
        "stages",
        "stated_minimum",
        "status_sent",
        "status_write",
        "subjobs",
        "tasks",
        "topology",
        "uid",
        "verdict",
        "waiting_time",
        "whole_with",
    )  # fmt: skip

    def __init__(self, key: str, row: int) -> None:
        self.key = key
        self.namespace, _, self.name = key.partition("/")
        self.row = row
        self.obj: PodGroup | None = None
        self.bare = False  # a group in the cache only, for pods without PodGroup (`barePods`)
        self.derived: Derived | None = None  # set if `obj` is derived from other objects, and not in the API
        self.uid = ""
        self.created = 0.0  # when it began to wait for resources: not before `released` and `requeued`
        self.awaited: Why | None = None  # the other jobs for which it is kept out of its queue
        self.released = 0.0  # the unix time at which it stopped waiting for other jobs
        self.requeued = 0.0  # the unix time at which it last went back to its queue
        self.queued_since = 0.0  # `created` of the job that it replaces
        self.queue: Queue | None = None  # set while attached
        self.named_queue = ""  # the queue that it asks for; "" while it lacks its PodGroup
        self.denial = ""  # why it may not use that queue
        self.fault = ""  # the error in its bookkeeping because of which no pod of it starts; see `model.object_faults`
        self.queue_name = ""  # the named queue or, with a denial, the one that its started pods count against
        self.priority = 0
        self.priority_class = ""
        self.had_unread_annotation = False  # see `cache.gangs.unread_annotations`
        self.is_over_protected_share = False  # applies to its next pods only; see `plugins._automatic.protected_share`
        self.preemptable = False
        self.waiting_time: float | None = None  # seconds
        self.min_available = 0
        self.stated_minimum = 0  # what its PodGroup or its pods ask for
        self.lowered_minimum = 0  # an upper bound of `min_available`, see `cache.stages.rollouts`; 0: none
        self.other_revisions: tuple[Job, ...] = ()  # of its Deployment, whose running pods count for its gang
        self.stages: Stages | None = None
        self.awaits_stage = False  # a stage has nodes, and resources are held for a later one
        self.is_superseded = False  # an old revision without running pods, whose `minResources` do not count
        self.min_types: dict[str, float] | None = None  # GPU types of `min_resources` before admission; None: unknown
        self.min_resources: dict[str, float] | None = None  # spec.minResources in columns' units; None: unset
        self.role_minimum: dict[str, int] = {}
        self.policies: tuple[SubGroupPolicy, ...] = ()
        self.topology: NetworkTopology | None = None
        self.phase = ""  # as this scheduler sees it: assumed until confirmed
        self.tasks: dict[str, Task] = {}
        self.pending: dict[str, Task] = {}
        self.subjobs: dict[str, SubJob] = {}
        self.counts: Counts = [0] * (STATUSES + 1)
        self.role_counts: dict[str, Counts] = {}
        self.collected: dict[str, str] = {}  # name -> role of deleted pods that still count as succeeded
        self.restored = 0  # how many of them are known only from `status.succeeded`
        self.collected_owner = ""  # uid of their controller
        self.failures: tuple[str, ...] = ()  # uids of the first pods of a batch/v1 Job that failed since one succeeded
        self.nominated_until = inf  # the steady time after which it no longer waits for its nominated nodes
        self.freed_until = -inf  # the steady time until which its retries keep what evictions have freed for it
        self.has_crashed = False  # a pod has failed within that time, and none has succeeded since
        self.placeable = 0  # pending tasks without gates that ask for something
        self.gated_count = 0
        self.releasing_placed = 0  # releasing tasks that are on a node
        self.whole_with = 0  # the highest minimum that has been on nodes, as the API server shows them; 0: none
        self.partially_bound = False  # holds resources below its minimum; is completed before others start
        self.is_recovering = False  # it restarts after a disruption, and counts as partially bound even without a pod
        self.keeps_place = False  # it has made way as a broken gang, and reserves before younger jobs of its queue
        self.release_note: Why | None = None  # what becomes of the survivors of a broken gang
        self.fit_errors: dict[str, FitRecord] = {}  # by task uid, of the last try
        self.refusal: Why | None = None  # why a queue, a gate or admission holds the job back
        self.invalid: Invalid | None = None
        self.deferral: Deferral | None = None
        self.reserved: Reserved | None = None
        self.reserved_by_guess = False  # the time of `reserved` rests on pods of unknown run time
        self.scale_up: ScaleUp | None = None  # while it is pending on a cluster with an autoscaler
        self.verdict: LastReport | None = None
        self.bind_failures = 0  # in a row
        self.pause = NO_PAUSE  # while it lasts, the job is not placed
        self.blocked: Blocked | None = None  # why the last failure would be repeated
        self.contribution: Contribution | None = None
        self.allocated_hypernode = ""
        self.status_write = 0  # number of the last status write, while it is on its way
        self.status_sent: PodGroupStatus | None = None  # what that write says
        self.conditions_sent: tuple[PodGroupCondition, ...] = ()  # ours; of earlier writes on their way, too

    def forget_sent(self) -> None:
        """Forget the status that was last sent to the API server. From now on, the status in the PodGroup object
        counts.
        """
        self.status_write, self.status_sent, self.conditions_sent = 0, None, ()

    @property
    def retry_at(self) -> float:
        """The time at which the job's `pause` ends."""
        return self.pause.until

    @retry_at.setter
    def retry_at(self, until: float) -> None:
        self.pause = Pause("a plugin has paused it", until)

    @property
    def owner(self) -> str:
        """The name of the controller that created the job's pods; "" if there is none."""
        pod = next((task.pod.metadata for task in self.tasks.values()), None)
        return next((owner.name for owner in pod.owner_references if owner.controller), "") if pod is not None else ""

    @property
    def work_kind(self) -> str:
        """The job's kind of work, such as batch or service, taken from its first pod."""
        for task in self.tasks.values():
            return task.work_kind
        return BATCH

    def is_service(self) -> bool:
        """Return whether the job is a service, whose pods run indefinitely and are replaced when they end."""
        return self.work_kind == SERVICE

    def is_routed(self) -> bool:
        """Return whether the job was written for another scheduler, and admission has sent its pods here."""
        for task in self.tasks.values():
            if not task.is_placeholder:
                return ROUTED_FROM in task.pod.metadata.annotations
        return False

    # -- counting predicates (spec 01 §3.5)

    @property
    def attached(self) -> bool:
        return self.queue is not None

    @property
    def pending_phase(self) -> bool:
        return self.phase in ("", "Pending")

    def is_indivisible(self) -> bool:
        """Return whether the job's Kubernetes PodGroup asks that all pods be evicted together, including pods above the
        minimum.
        """
        return self.derived is not None and self.derived.is_evicted_whole

    def counts_of_existing(self) -> Counts:
        """Return `counts` without the placeholders for pods that an operator creates later."""
        counts = list(self.counts)
        for task in self.tasks.values() if counts[PENDING] or counts[BINDING] or counts[BOUND] else ():
            counts[task.status] -= task.is_placeholder
        return counts

    def is_ready(self) -> bool:
        return readiness.counted(self.counts) >= self.min_available

    def has_started(self) -> bool:
        """Return whether at least the job's minimum number of pods have nodes or have succeeded.

        Use this method to ask whether the job runs. `is_ready` also counts pending best-effort pods, so it is right
        only for deciding whether a placement of the gang may be committed.
        """
        return readiness.ready(self.counts) >= self.min_available

    def is_all_pending(self) -> bool:
        """Return whether all of the job's pods are pending, so that it holds no resources."""
        return len(self.pending) == len(self.tasks)

    def is_waiting(self) -> bool:
        """Return whether the job waits to be scheduled: it has pending pods, or is below its minimum.

        Return False for a completed job.
        """
        return (bool(self.pending) or not self.is_ready()) and self.phase != "Completed"

    def is_pipelined(self) -> bool:
        return readiness.counted(self.counts) + readiness.waiting(self.counts) >= self.min_available

    def is_whole(self) -> bool:
        """Return whether the gang has all its minima: of pods, of roles and of sub-groups."""
        if readiness.counted(self.counts) < self.min_available:
            return False
        return not (self.role_minimum or self.policies) or (self.roles_ready() and self.groups_reach("is_ready"))

    def note_if_whole(self) -> None:
        """If the gang has its minimum on nodes, record that minimum in `whole_with`.

        Only pods that the API server shows as bound, running or succeeded count.
        """
        least = max(1, self.min_available)  # 0 where the PodGroup is still to come
        if least > self.whole_with and readiness.shown(self.counts) >= least:
            self.whole_with = least

    def precedence(self) -> float:
        """Return the priority with which this gang is ordered while it is partially bound.

        Only jobs with a higher priority are placed before the gang. Normally the result is the gang's own priority. It
        is infinity if the gang awaits the pods of a later stage. These pods take only resources that were already held
        for them, so placing them first costs other jobs nothing.
        """
        return inf if self.partially_bound and self.awaits_stage else float(self.priority)

    def missing_pods(self) -> int:
        """Return how many more pods must be placed or pipelined for the job to reach `min_available`.

        The result is negative if the job is above its minimum.
        """
        return self.min_available - readiness.counted(self.counts) - readiness.waiting(self.counts)

    def is_partial_gang(self) -> bool:
        """Return whether the gang holds resources, but is below its minimum of pods, of a role, or of sub-groups.

        A gang that restarts after a disruption (`is_recovering`) counts as holding resources, even if it has no pod.
        """
        return (readiness.holding(self.counts) > 0 or self.is_recovering) and not self.is_whole()

    def is_starving(self) -> bool:
        """Return whether the job is below its minimum, counting pipelined tasks but not pending best-effort ones."""
        return readiness.waiting(self.counts) + readiness.ready(self.counts) < self.min_available

    @property
    def already_scheduled(self) -> int:
        """The number of tasks that have been scheduled, including those that are terminating (spec 03 §16.1)."""
        return readiness.scheduled(self.counts) + self.releasing_placed

    # -- roles (spec 01 §3.6)

    @property
    def role_minimum_total(self) -> int:
        return sum(self.role_minimum.values())

    @property
    def roles_enforced(self) -> bool:
        """Whether the minima of roles apply. They do not if `minMember` is below their sum."""
        return self.min_available >= self.role_minimum_total

    @property
    def enforced_roles(self) -> dict[str, int]:
        """The minimum of each role; empty if role minima are not enforced."""
        return self.role_minimum if self.roles_enforced else {}

    def roles_valid(self) -> bool:
        """Return whether each role has enough pods to reach its minimum. Failed and terminating pods do not count."""
        if not self.role_minimum or not self.roles_enforced:
            return True
        return all(
            role in self.role_counts and readiness.valid(self.role_counts[role]) >= minimum
            for role, minimum in self.role_minimum.items()
            if minimum != 0
        )

    def roles_ready(self) -> bool:
        return self._roles_reach(pipelined=False)

    def roles_pipelined(self) -> bool:
        return self._roles_reach(pipelined=True)

    def role_ready_count(self, role: str) -> int:
        """Return how many tasks of a role hold resources, have succeeded, or are pending without requests."""
        counts = self.role_counts.get(role)
        return readiness.counted(counts) if counts else 0

    def needed_by_roles(self, tasks: list[Task]) -> tuple[list[Task], list[Task]]:
        """Split pending `tasks` into two lists: the tasks that the roles need to reach their minima, and the rest.

        Within a role, earlier tasks are taken first.
        """
        missing = {role: least - self.role_ready_count(role) for role, least in self.enforced_roles.items()}
        needed: list[Task] = []
        others: list[Task] = []
        for task in tasks:
            if missing.get(task.role, 0) > 0 and not task.best_effort:
                missing[task.role] -= 1
                needed.append(task)
            else:
                others.append(task)
        return needed, others

    def _roles_reach(self, *, pipelined: bool) -> bool:
        if not self.role_minimum or not self.roles_enforced:
            return True
        for role, minimum in self.role_minimum.items():
            counts = self.role_counts.get(role)
            have = 0
            if counts is not None:
                have = readiness.counted(counts)
                if pipelined:
                    have += counts[PIPELINED]
            if have < minimum:
                return False
        return True

    # -- sub-groups (spec 01 §3.6, last paragraph)

    def group_minimums(self) -> dict[str, int]:
        """Return `minSubGroups` by the name of each sub-group policy that sets it."""
        return {p.name: p.min_sub_groups for p in self.policies if p.min_sub_groups}

    def groups_reach(self, test: str) -> bool:
        """Return whether each sub-group policy has at least `minSubGroups` sub-jobs that pass a test.

        `test` is the name of the `SubJob` method that must return True, such as "is_ready". With "exists", every
        sub-job that has pods passes.
        """
        if not self.policies:
            return True
        minimums = self.group_minimums()
        if not minimums:
            return True
        have = dict.fromkeys(minimums, 0)
        for policy in self.policies if self.restored else ():  # whole sub-groups may have succeeded before a restart
            if policy.name in have:
                have[policy.name] = self.restored // (policy.sub_group_size or 1)
        for sub in self.subjobs.values():  # one whose last pod is gone is kept, but does not exist
            if sub.policy in have and (sub.tasks or sub.collected) and (test == "exists" or getattr(sub, test)()):
                have[sub.policy] += 1
        return all(have[policy] >= minimum for policy, minimum in minimums.items())

    def forget_reasons(self) -> None:
        """Clear the recorded reasons why the job is pending. Call this before the job is tried again."""
        if self.fit_errors:
            self.fit_errors = {}
        self.refusal = None
        for task in self.pending.values():
            task.attempt = None

    @override
    def __repr__(self) -> str:
        return f"Job({self.key})"
