"""A *run* is the unit to which one time limit applies: a job, one task of an array, or a notebook's session.

A run's clock advances while any of its pods is on a node. The clock's state is stored on one pod, in the condition
`RUN_TIME`, so that counting continues after a scheduler restart. Users cannot write that condition.
"""

import re
from math import inf
from typing import TYPE_CHECKING, Final, NamedTuple

from vcsched.kube.keys import REASON_TIME_LIMIT, RUN_TIME
from vcsched.kube.link import Condition
from vcsched.model.podflags import stop_reason
from vcsched.model.status import HOLDING
from vcsched.model.work import scheduled_at

if TYPE_CHECKING:
    from vcsched.model.task import Task

NOTICE_S: Final = 3600.0
"""The least time that a started job may go on running after its time limit is added or lowered.

It is also the longest time by which the warning precedes the limit.
"""
_CLOCKS_DIFFER_S: Final = 10.0
_MESSAGE: Final = re.compile(r"ran (\d{1,12}) of (\d{1,12}) seconds before this pod")
_WARNED: Final = "Warned"


class Record(NamedTuple):
    """The state of a `Run`, as stored in a condition of one of its pods.

    `before_s` is the time that the run had used before this pod started.
    """

    before_s: int
    allowed_s: int
    is_warned: bool

    def condition(self) -> Condition:
        message = f"ran {self.before_s} of {self.allowed_s} seconds before this pod"
        return Condition(RUN_TIME, "True", _WARNED if self.is_warned else "Counted", message)

    def agrees_with(self, other: Record | None) -> bool:
        if other is None or abs(self.before_s - other.before_s) > _CLOCKS_DIFFER_S:
            return False
        return self.allowed_s == other.allowed_s and self.is_warned == other.is_warned


class Run:
    """The clock and time limit of one job, array task or notebook session.

    `allowed_s` is the total run time that is allowed. It can exceed the queue's limit if that limit was lowered during
    the run.
    """

    def __init__(self) -> None:
        self.allowed_s = inf
        self.is_warned = False
        self.is_stopped = False
        self.sent: tuple[str, Record] | None = None  # the last record that was written, with the uid of its pod
        self._earlier_s = 0.0
        self._since: float | None = None

    @property
    def is_running(self) -> bool:
        return self._since is not None

    @property
    def has_started(self) -> bool:
        return self._since is not None or self._earlier_s > 0

    def used_s(self, now: float) -> float:
        return self._earlier_s + (0.0 if self._since is None else max(0.0, now - self._since))

    def recover(self, tasks: list[Task], now: float) -> None:
        """Restore the time used and the limit from the run's pods and their conditions, as after a scheduler
        restart.
        """
        records = [(task, _record_on(task)) for task in tasks]
        for task, record in records:
            self._earlier_s = max(self._earlier_s, _age_s(task, now) + (0 if record is None else record.before_s))
        if found := [(record.allowed_s, record.is_warned) for _, record in records if record is not None]:
            allowed_s, self.is_warned = max(found)
            self.allowed_s = float(allowed_s)
        self.is_stopped = any(stop_reason(task.pod) == REASON_TIME_LIMIT for task in tasks)

    def count(self, tasks: list[Task], now: float) -> None:
        """Start the clock if any of `tasks` is on a node, and stop it otherwise."""
        if not any(is_on_node(task) for task in tasks):
            self._earlier_s, self._since = self.used_s(now), None
        elif self._since is None:
            self._since = now

    def apply(self, limit_s: float, now: float) -> bool:
        """Apply the time limit `limit_s` to this run. Return whether that shortens a run that has started.

        For a run that has started, a new or lowered limit counts from now, and leaves the run at least `NOTICE_S`. But
        it never lets the run go on longer than the previous limit did.
        """
        before_s = self.allowed_s
        most_s = self.used_s(now) + max(limit_s, NOTICE_S) if self.has_started else limit_s
        self.allowed_s = float(round(max(limit_s, min(before_s, most_s))))
        self.is_warned = self.is_warned and self.allowed_s <= before_s
        return self.has_started and self.allowed_s < before_s

    def left_s(self, now: float) -> float:
        return self.allowed_s - self.used_s(now)

    def warning_s(self) -> float:
        """Return how many seconds before the time limit the warning is sent."""
        return min(NOTICE_S, self.allowed_s / 10)

    def warn(self, now: float) -> None:
        """Record that the warning about the time limit was sent.

        If the warning is late, extend the limit, so that at least half of the warning period remains.
        """
        self.is_warned = True
        self.allowed_s = max(self.allowed_s, float(round(self.used_s(now) + self.warning_s() / 2)))

    def limit_of(self, task: Task, now: float) -> float:
        """Return how many seconds a pod of this run may run from its own start; 0 if the pod may not start."""
        if self.is_stopped and not task.node_name:
            return 0.0
        return max(1.0, float(round(self.left_s(now) + _age_s(task, now))))

    def unwritten(self, tasks: list[Task], now: float) -> tuple[Task, Record] | None:
        """Return (pod, record) if this run's clock must be saved in a condition of one of its pods, `tasks`.

        Return None if one of these pods has an up-to-date record. Also return None if the run has not started or is
        stopped.
        """
        carriers = [task for task in tasks if is_on_node(task) == self.is_running]
        found: tuple[Task, Record] | None = None
        for task in carriers if self.has_started and not self.is_stopped else []:
            wanted = Record(max(0, round(self.used_s(now) - _age_s(task, now))), int(self.allowed_s), self.is_warned)
            shown = self.sent[1] if self.sent is not None and self.sent[0] == task.uid else _record_on(task)
            if wanted.agrees_with(shown):
                return None
            if found is None or shown is not None:  # an outdated record is replaced
                found = task, wanted
        return found


def is_on_node(task: Task) -> bool:
    return task.status in HOLDING and not task.is_placeholder


def _age_s(task: Task, now: float) -> float:
    started = task.pod.status.start_time or scheduled_at(task)
    return max(0.0, now - started.timestamp()) if started is not None and is_on_node(task) else 0.0


def _record_on(task: Task) -> Record | None:
    for each in task.pod.status.conditions:
        if each.type == RUN_TIME and (found := _MESSAGE.fullmatch(each.message)):
            return Record(int(found[1]), int(found[2]), each.reason == _WARNED)
    return None
