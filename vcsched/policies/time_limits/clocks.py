"""The clock to which one time limit applies: that of a job, of one task of an array, or of a notebook's session.

A clock advances while any of its pods is on a node. Within one process it counts steady time, so setting a machine's
clock has no effect. One pod carries its state in a `Record`, from which the next scheduler continues.
"""

from math import inf
from typing import TYPE_CHECKING, Final, NamedTuple

from vcsched.kube.keys import REASON_TIME_LIMIT, RUN_TIME
from vcsched.model.podflags import stop_reason
from vcsched.model.run_records import NO_LIMIT, Record, record_in
from vcsched.model.status import HOLDING, RELEASING, TERMINATED
from vcsched.model.work import scheduled_at

if TYPE_CHECKING:
    from vcsched.model.task import Task

NOTICE_S: Final = 3600.0
"""The least time that a started job may go on running after its time limit is added or lowered.

It is also the longest time by which the warning precedes the limit.
"""


class Now(NamedTuple):
    """The present time by the scheduler's steady clock, its wall clock and the API server's clock.

    A pod's age is a difference between the clocks of two machines, of which one may be wrong. So a record is written
    with the greater age and read with the smaller one. A wrong clock can then only give a job more time.
    """

    steady: float
    wall: float
    server: float

    def least_age_s(self, task: Task) -> float:
        return _age_s(task, min(self.wall, self.server))

    def most_age_s(self, task: Task) -> float:
        return _age_s(task, max(self.wall, self.server))


class Saved(NamedTuple):
    """The state of a clock in the ledger. The fields are those of `Clock`."""

    used_s: int
    allowed_s: float
    asked_s: float
    is_warned: bool
    is_stopped: bool


class Clock:
    """The used time and the time limit of one job, array task or notebook session.

    - `owner`: see `terms.lasting_owner`.
    - `allowed_s`: the total time that is allowed. It can exceed the queue's limit if that was lowered meanwhile.
    - `asked_s`: the most time that the user has ever asked for, so that no edit of the job takes time away.
    - `requests`: the texts with which the user asks for it now; None until they are first read.
    - `is_warned`: the API server has accepted the warning about `allowed_s`.
    - `is_stopped`: a pod shows that the job has reached its limit.
    """

    def __init__(self, key: str) -> None:
        self.key = key
        self.tasks: dict[Task, None] = {}
        self.owner: str | None = None
        self.allowed_s = inf
        self.asked_s = 0.0
        self.requests: set[str] | None = None
        self.is_warned = False
        self.is_stopped = False
        self.is_warning = False  # the warning is on its way
        self.sent: dict[str, Record] = {}  # by pod uid: written, and perhaps not shown by the watch yet
        self._is_recorded = False  # its limit is that of a pod's record, which is newer than the ledger
        self._earlier_s = 0.0
        self._since: float | None = None

    @property
    def is_running(self) -> bool:
        return self._since is not None

    @property
    def has_started(self) -> bool:
        return self._since is not None or self._earlier_s > 0

    def live_tasks(self) -> list[Task]:
        return [task for task in self.tasks if task.status not in TERMINATED and task.status != RELEASING]

    def used_s(self, steady: float) -> float:
        return self._earlier_s + (0.0 if self._since is None else steady - self._since)

    def left_s(self, steady: float) -> float:
        return self.allowed_s - self.used_s(steady)

    def recover(self, now: Now) -> None:
        """Continue from the ages and the records of the clock's pods, as after a restart of the scheduler."""
        for task in self.live_tasks():
            record = record_on(task)
            self._earlier_s = max(self._earlier_s, now.least_age_s(task) + (0 if record is None else record.before_s))
            if record is not None and not (self._is_recorded and record[1:] < (self.allowed_s, self.is_warned)):
                self.allowed_s, self.is_warned, self._is_recorded = record.allowed_s, record.is_warned, True
        self.is_stopped = any(stop_reason(task.pod) == REASON_TIME_LIMIT for task in self.tasks)

    def restore(self, saved: Saved, steady: float) -> None:
        """Add what the ledger knows, unless a pod shows that the limit was removed since.

        Its used time counts only against its own limit. A pod's other limit may be new, and count from a later start.
        """
        if self._is_recorded and self.allowed_s == inf:
            return
        self.asked_s = max(self.asked_s, saved.asked_s)
        self.is_stopped = self.is_stopped or saved.is_stopped
        if not self._is_recorded:
            self.allowed_s, self.is_warned = saved.allowed_s, saved.is_warned
        if self.allowed_s == saved.allowed_s:
            self._earlier_s += max(0.0, saved.used_s - self.used_s(steady))

    def saved(self, steady: float) -> Saved:
        return Saved(int(self.used_s(steady)), self.allowed_s, self.asked_s, self.is_warned, self.is_stopped)

    def count(self, tasks: list[Task], steady: float) -> None:
        """Start the clock if any of `tasks` is on a node, and stop it otherwise."""
        if not any(is_on_node(task) for task in tasks):
            self._earlier_s, self._since = self.used_s(steady), None
        elif self._since is None:
            self._since = steady

    def apply(self, limit_s: float, tasks: list[Task], now: Now) -> bool:
        """Apply the time limit `limit_s` to the live pods `tasks`. Return whether that takes time from a started job.

        For such a job, a new or lowered limit counts from now, and leaves it at least `NOTICE_S`. But it never lets the
        job go on longer than the previous limit did. It counts from the pods' greater age (see `Now`).
        """
        before_s, most_s = self.allowed_s, limit_s
        if self.has_started and limit_s < before_s:
            most_s = max(self.used_s(now.steady), *map(now.most_age_s, tasks)) + max(limit_s, NOTICE_S)
        self.allowed_s = round(max(limit_s, min(before_s, most_s)), 0)
        self.is_warned = self.is_warned and self.allowed_s == before_s
        return self.has_started and self.allowed_s < before_s

    def warning_s(self) -> float:
        """Return how many seconds before the time limit the warning is sent."""
        return min(NOTICE_S, self.allowed_s / 10)

    def extend_for_warning(self, steady: float) -> None:
        """If the warning is late, extend the limit, so that at least half of the warning period remains."""
        self.allowed_s = max(self.allowed_s, round(self.used_s(steady) + self.warning_s() / 2, 0))

    def limit_of(self, task: Task, now: Now) -> float | None:
        """Return how many seconds a pod may run from its own start: 0 if it may not start, and None for ever."""
        if self.is_stopped and not task.node_name:
            return 0.0
        if self.allowed_s == inf:
            return None
        started = task.pod.status.start_time or scheduled_at(task)
        age_s = max(0.0, now.wall - started.timestamp()) if started is not None and is_on_node(task) else 0.0
        return max(1.0, round(self.left_s(now.steady) + age_s, 0))

    def unwritten(self, tasks: list[Task], now: Now) -> dict[Task, Record]:
        """Return the records to write, so that one of the live pods `tasks` has the clock's state and none another.

        A clock that has not started or is stopped needs none.
        """
        if not self.has_started or self.is_stopped:
            return {}
        self.sent = {task.uid: self.sent[task.uid] for task in tasks if task.uid in self.sent}
        shown = {task: record for task in tasks if (record := self.sent.get(task.uid) or record_on(task)) is not None}
        carriers = [task for task in tasks if is_on_node(task) == self.is_running]
        if self.allowed_s < inf and carriers and shown.keys().isdisjoint(carriers):
            return {task: self._record(task, now) for task in (*shown, carriers[0])}
        wanted = {task: self._record(task, now) for task in shown}
        return {task: record for task, record in wanted.items() if not record.agrees_with(shown[task])}

    def _record(self, task: Task, now: Now) -> Record:
        if self.allowed_s == inf:
            return NO_LIMIT
        return Record(max(0, round(self.used_s(now.steady) - now.most_age_s(task))), self.allowed_s, self.is_warned)


def is_on_node(task: Task) -> bool:
    return task.status in HOLDING and not task.is_placeholder


def record_on(task: Task) -> Record | None:
    for each in task.pod.status.conditions:
        if each.type == RUN_TIME:
            return record_in(each.reason, each.message)
    return None


def _age_s(task: Task, now: float) -> float:
    """Return how long a pod has been on its node, by the kubelet or by the API server, whichever says less."""
    starts = [each.timestamp() for each in (task.pod.status.start_time, scheduled_at(task)) if each is not None]
    return max(0.0, now - max(starts)) if starts and is_on_node(task) else 0.0
