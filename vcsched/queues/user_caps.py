"""Tracks the per-user caps of queues, and what each user holds under them.

There is one `UserCap` for each pair of a queue that sets caps and a user with jobs in or below that queue. The rules
are in docs/scheduling/queues.md.

Usage is updated from the log of changed jobs, so it includes a session's tentative placements and evictions. The update
happens only when the usage is read, so a cluster without caps does no work here.

A `Job` is one gang. What a user has made may have several, such as a RayJob's cluster and its submitter, and these
count as one job together.
"""

from bisect import bisect_left
from itertools import islice
from math import inf
from typing import TYPE_CHECKING, NamedTuple, Protocol, override

from vcsched.columns.change_log import Cursor
from vcsched.columns.space import PODS
from vcsched.kube.keys import HUB_USER
from vcsched.kube.workloads.kinds import JOB
from vcsched.kube.workloads.references import controller_ref
from vcsched.model.job_names import LONGEST_USER, user_of
from vcsched.model.queue import lineage
from vcsched.model.user_caps import JOBS, ONE, stated_caps
from vcsched.queues.demand import minimum_of
from vcsched.queues.limits import Capability
from vcsched.queues.reasons import over_user_cap, title

if TYPE_CHECKING:
    from vcsched.columns.change_log import ChangeLog
    from vcsched.columns.space import Space
    from vcsched.columns.table import Cells
    from vcsched.model.amounts.limits import Excess
    from vcsched.model.job import Job
    from vcsched.model.object_faults import ObjectFaults
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.model.waiting.notes import Why
    from vcsched.model.waiting.passed_over import PassedOver
    from vcsched.queues.demand import Needs
    from vcsched.queues.table import QueueTable


class JobState(Protocol):
    """The part of the cluster state that usage is read from."""

    queues: dict[str, Queue]
    queue_table: QueueTable
    space: Space
    attached: dict[str, Job]
    job_log: ChangeLog[Job]
    passed_over: PassedOver
    object_faults: ObjectFaults

    def charged_to_jobs(self) -> Cells: ...


class User(NamedTuple):
    """The user against whose caps a job counts.

    All jobs of a namespace that name no user count as one user. Such a `User` has a `namespace` and an empty `name`.
    """

    name: str
    namespace: str

    @override
    def __str__(self) -> str:
        return f"user {self.name}" if self.name else f"the unnamed user of namespace {self.namespace}"


class _Rule(NamedTuple):
    """The per-user cap that the queue named `queue` sets.

    - `most`: what each user may hold, by resource column.
    - `members`: the rows of this queue and its descendants, by queue name.
    """

    queue: str
    most: list[float]
    members: dict[str, int]


class UserCap(Capability):
    """The cap of one queue on one user.

    - `holders`: what each of the user's jobs holds. Jobs that hold nothing are left out.
    - `expected`: the sum of what admitted jobs still lack of their minimums.
    - `jobs`: the number of jobs that the cap covers.
    - `waiting`: the covered jobs that wait and have no pod on a node.
    """

    def __init__(self, caps: UserCaps, state: JobState, rule: _Rule, user: User) -> None:
        super().__init__(state.queue_table, rule.queue, rule.most)
        self._caps, self._state, self.user = caps, state, user
        self.members, self.is_narrow = rule.members, True
        self.jobs = 0
        self.waiting: dict[Job, None] = {}
        self.holders: dict[Job, dict[int, float]] = {}
        self.held: dict[int, float] = {}
        self.expected: dict[int, float] = {}

    @override
    def covers(self, job: Job | None) -> bool:
        return job is not None and any(each is self for each in self._caps.over(job))

    @override
    def title(self, queue: str) -> str:
        return f"{title(self.queue, queue)} (for {self.user})"

    @override
    def reason(self, queue: str, found: list[Excess], needs: Needs) -> Why:
        return over_user_cap(str(self.user), title(self.queue, queue), found, needs)

    @override
    def wanted(self, task: Task, held_pods: float) -> dict[int, float]:
        """Return, by column, how much of this cap must be unused to allow a pod.

        That is the pod's request, plus one job if the pod would be its job's first running pod. A request that a caller
        has substituted with `ask_with` is ignored, because it may include the reservations of other users.
        """
        # A substituted request has no resource names.
        items = task.request.items if task.request.by_name else ()
        wanted = {column: amount for column, amount in items if self.most[column] < inf}
        return wanted if task.job is None else wanted | self.per_job(task.job)

    @override
    def per_job(self, job: Job) -> dict[int, float]:
        column = self._state.space.index.get(JOBS)
        if column is None or self.most[column] == inf or job.is_service() or runs(self._state, job):
            return {}
        return {} if self._caps.has_running_gang(self.queue, whole_of(job)) else {column: ONE}

    @override
    def used(self, column: int) -> float:
        self._caps.follow()
        return self.held.get(column, 0.0)

    @override
    def admitted(self, column: int) -> float:
        self._caps.follow()
        return self.expected.get(column, 0.0)

    @override
    def held_below(self, queue: str, priority: int, column: int) -> float:
        self._caps.follow()
        lower = [held for job, held in self.holders.items() if job.priority < priority and job.queue_name == queue]
        return sum([held.get(column, 0.0) for held in lower], 0.0)

    @override
    def is_obsolete(self) -> bool:
        return not self.jobs


class _Counted(NamedTuple):
    """What one job has added to the usage of its user's caps, by column.

    `whole` is its `whole_of` if it counts as a running job, and otherwise "". `age` orders the gangs of that whole.
    """

    caps: list[UserCap]
    held: dict[int, float]
    expected: dict[int, float]
    waits: bool
    whole: str
    age: tuple[float, str]


class _Gang(NamedTuple):
    """A running gang of a whole, and the cap of the user that it names."""

    age: tuple[float, str]
    cap: UserCap


class UserCaps:
    """The per-user caps of all queues, with each user's usage. `columns` has the resources that any cap limits.

    A `UserCap` is cached for each queue that sets caps and each user who has a job in or below that queue. Its usage is
    updated from `job_log`. All entries are dropped when a cap changes.

    `_gangs` has the running gangs of each whole, oldest first, by the name of a queue with a cap and `whole_of`. Only
    the oldest counts against the cap on jobs. Its user pays, since a helper's pod often names no user.
    """

    def __init__(self, state: JobState) -> None:
        self._state = state
        self._rules: dict[str, list[_Rule]] = {}  # by the name of each queue that has any over it, nearest first
        self._caps: dict[tuple[str, User], UserCap] = {}
        self._counted: dict[Job, _Counted] = {}
        self._gangs: dict[tuple[str, str], list[_Gang]] = {}
        self._cursor: Cursor[Job] = Cursor()
        self.columns: list[int] = []

    def read(self) -> bool:
        """Read the caps from the queues, and return whether they have changed."""
        queues, names = self._state.queues, self._state.space.names
        own: dict[str, _Rule] = {}
        for name, queue in queues.items():
            with self._state.object_faults.isolate(queue):
                if stated := stated_caps(queue.obj.metadata.annotations):
                    own[name] = _Rule(name, [stated.get(each, inf) for each in names], {})
        rules: dict[str, list[_Rule]] = {}
        for queue in list(queues.values()) if own else []:
            for above in lineage(queue, queues):
                if above.name in own:
                    own[above.name].members[queue.name] = queue.row
                    rules.setdefault(queue.name, []).append(own[above.name])
        if own == {name: found[0] for name, found in self._rules.items() if found[0].queue == name}:
            return False
        self._rules, self._caps, self._counted, self._gangs, self._cursor = rules, {}, {}, {}, Cursor()
        self.columns = [column for column in range(len(names)) if any(each.most[column] < inf for each in own.values())]
        return True

    def over(self, job: Job) -> list[UserCap]:
        """Return the caps on a job's user: the cap of the job's own queue first, then those of its ancestors."""
        if job.queue_name not in self._rules:
            return []
        self.follow()
        counted = self._counted.get(job)
        return [] if counted is None else counted.caps

    def has_running_gang(self, queue: str, whole: str) -> bool:
        """Return whether a gang with this `whole_of` already counts as a running job under a queue's caps."""
        self.follow()
        return (queue, whole) in self._gangs

    def follow(self) -> None:
        """Update each user's usage from the jobs that have changed since the last call."""
        changed = self._cursor.take(self._state.job_log)
        if changed is None:
            changed = [*self._counted, *self._state.attached.values()]
        for job in changed:
            with self._state.object_faults.isolate(job):
                rules = None if job.queue is None else self._rules.get(job.queue.name)
                new = None if rules is None else self._read_job(job, rules)  # first, so an error frees nothing
                if (old := self._counted.pop(job, None)) is not None:
                    _count(job, old, -1)
                    self._count_once(old, -1)
                if new is not None:
                    self._counted[job] = new
                    _count(job, new, 1)
                    self._count_once(new, 1)
                for cap in [] if old is None else old.caps:
                    if not cap.jobs:
                        del self._caps[cap.queue, cap.user]

    def _count_once(self, counted: _Counted, sign: int) -> None:
        """Add a running gang to its whole, or remove it. `_count` has charged each gang as a job, so refund all but the
        oldest.
        """
        for cap in counted.caps if counted.whole else []:
            gangs = self._gangs.setdefault((cap.queue, counted.whole), [])
            place = bisect_left(gangs, counted.age, key=_age_of)
            if sign > 0:
                gangs.insert(place, _Gang(counted.age, cap))
            if len(gangs) > 1:
                gangs[max(1, place)].cap.held[self._state.space.index[JOBS]] -= sign * ONE
            if sign < 0:
                del gangs[place]
            if not gangs:
                del self._gangs[cap.queue, counted.whole]

    def _read_job(self, job: Job, rules: list[_Rule]) -> _Counted:
        state, user = self._state, capped_user(job)
        caps = []
        for rule in rules:
            if (rule.queue, user) not in self._caps:
                self._caps[rule.queue, user] = UserCap(self, state, rule, user)
            caps.append(self._caps[rule.queue, user])
        is_expected = job.phase == "Inqueue" and job.key not in state.passed_over and not job.has_started()
        minimum = minimum_of(job) if is_expected else {}
        held: dict[int, float] = {}
        expected: dict[int, float] = {}
        whole, running = whole_of(job), ""
        for column in self.columns:
            name = state.space.names[column]
            if name != JOBS:
                amount, least = state.charged_to_jobs()[column][job.row], minimum.get(name, 0.0)
            else:
                slot = 0.0 if job.is_service() else ONE
                is_new = bool(minimum) and any((rule.queue, whole) not in self._gangs for rule in rules)
                amount, least = slot if runs(state, job) else 0.0, slot if is_new else 0.0
                running = whole if amount else ""
            if amount:
                held[column] = amount
            if least > amount:
                expected[column] = least - amount
        return _Counted(
            caps, held, expected, job.is_waiting() and not runs(state, job), running, (job.created, job.key)
        )


def whole_of(job: Job) -> str:
    """Return a key that is equal for the gangs of one thing that a user has made, or "" if a gang stands alone."""
    for task in job.tasks.values():
        return task.job_id and f"{job.namespace}/{task.job_id}"
    return ""


def may_have_other_gangs(job: Job) -> bool:
    """Return whether a gang's whole may have other gangs. That of a Job or vcjob which stands alone has none."""
    for task in job.tasks.values():
        owner = controller_ref(task.pod.metadata)
        return bool(task.job_id) and (owner is None or (owner.kind, owner.uid) != (JOB.kind, task.job_id))
    return False


def _age_of(gang: _Gang) -> tuple[float, str]:
    return gang.age


def _count(job: Job, counted: _Counted, sign: int) -> None:
    for cap in counted.caps:
        cap.jobs += sign
        for sums, amounts in (cap.held, counted.held), (cap.expected, counted.expected):
            for column, amount in amounts.items():
                sums[column] = sums.get(column, 0.0) + sign * amount
        if sign > 0 and counted.held:
            cap.holders[job] = counted.held
        else:
            cap.holders.pop(job, None)
        if sign > 0 and counted.waits:
            cap.waiting[job] = None
        else:
            cap.waiting.pop(job, None)


def capped_user(job: Job) -> User:
    """Return the user against whose caps a job counts.

    For a JupyterHub server, this is the person who is logged in to the hub. The job history names the same user.
    """
    name = user_of(job)
    for task in () if name else islice(job.tasks.values(), 1):
        if not job.owner:
            name = task.pod.metadata.annotations.get(HUB_USER, "")[:LONGEST_USER]
    return User(name, "" if name else job.namespace)


def runs(state: JobState, job: Job) -> bool:
    """Return whether a job has a pod on a node, even tentatively."""
    return state.charged_to_jobs()[PODS][job.row] > 0
