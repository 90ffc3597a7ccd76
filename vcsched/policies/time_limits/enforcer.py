"""Gives each clock its limit, warns its job, stops it, and says when the clock next needs attention."""

from math import inf
from typing import TYPE_CHECKING

from vcsched.kube import keys
from vcsched.kube.link import PodStatus, Wrote
from vcsched.model import time_limit_texts as texts
from vcsched.model.lengths import read_estimate
from vcsched.model.podflags import stop_reason
from vcsched.policies.time_limits.notices import Notices
from vcsched.policies.time_limits.stops import AGAIN_S, Stops
from vcsched.policies.time_limits.terms import is_in_array, longest

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.policies.time_limits.clocks import Clock, Now
    from vcsched.policies.time_limits.ledger import Ledger
    from vcsched.policies.time_limits.terms import Terms


class Enforcer:
    """Decides for one clock at a time. Each step waits until the API server has accepted the one before it."""

    def __init__(self, cache: SchedulerCache, ledger: Ledger) -> None:
        self._cache = cache
        self._ledger = ledger
        self._notices = Notices(cache)
        self.stops = Stops(cache)
        self._due: dict[Clock, tuple[float, Job]] = {}  # in steady time
        self._next_due = inf  # at most the earliest of those

    def look_again(self, job: Job, clock: Clock, in_s: float) -> None:
        if clock.tasks:
            at = min(self._cache.steady() + in_s, self._due.get(clock, (inf,))[0])
            self._due[clock], self._next_due = (at, job), min(self._next_due, at)

    def forget(self, clock: Clock) -> None:
        self._due.pop(clock, None)

    def take_due(self, steady: float) -> list[tuple[Job, Clock]]:
        if steady < self._next_due:
            return []
        due = [(job, clock) for clock, (at, job) in self._due.items() if at <= steady]
        for _, clock in due:
            del self._due[clock]
        self._next_due = min([at for at, _ in self._due.values()], default=inf)
        return due

    def set_limit(self, job: Job, terms: Terms, clock: Clock, tasks: list[Task], now: Now) -> None:
        """Apply the queue's settings and the user's requests to a clock, and tell the user what has changed."""
        known, times = clock.requests, terms.times
        own = {task.pod.metadata.annotations.get(keys.RUNNING_ESTIMATE, "") for task in tasks} - {""}
        clock.requests = own | terms.requests
        clock.asked_s = max(clock.asked_s if clock.has_started else 0.0, longest(clock.requests))
        if clock.is_stopped:  # its pods now have a deadline
            clock.allowed_s = clock.allowed_s if clock.allowed_s < inf else times.default_s
            return
        has_deadline = terms.has_deadline or any(task.pod.spec.active_deadline_seconds for task in tasks)
        limit_s = terms.limit_s(clock.asked_s, has_deadline=has_deadline)
        if self._cache.options.is_live and self._ledger.unknown and clock.has_started and clock.allowed_s < inf:
            limit_s = max(limit_s, clock.allowed_s)  # the ledger may know of an earlier request
        is_cut, task = clock.apply(limit_s, tasks, now), next((each for each in tasks if not each.is_placeholder), None)
        if task is None or not self._cache.options.is_live:
            return
        if is_cut:
            said = texts.new_limit(job, limit_s, clock.left_s(now.steady))
            self._notices.tell(job, task, keys.REASON_TIME_LIMIT_SET, said)
        for text in sorted(clock.requests - known) if known is not None and clock.has_started else ():
            said = texts.answer(job, text, read_estimate(text), clock.allowed_s, has_deadline=has_deadline)
            self._notices.tell(job, task, keys.REASON_TIME_REQUESTED, said, is_about_task=text not in terms.requests)

    def enforce(self, job: Job, clock: Clock, tasks: list[Task], now: Now) -> None:
        """Warn a job if it nears its limit, stop it at the limit, and store its clock on one of its live pods."""
        self._act(job, clock, tasks, now)
        self._record(job, clock, tasks, now)

    def note_stop(self, job: Job, clock: Clock, task: Task) -> None:
        """Count a job as stopped if its pod `task` shows that it has reached its limit."""
        if not clock.is_stopped and stop_reason(task.pod) == keys.REASON_TIME_LIMIT:
            clock.is_stopped = True
            self._notices.tell(job, task, keys.REASON_TIME_LIMIT_REACHED, self._reached(job, clock, task))

    def _reached(self, job: Job, clock: Clock, task: Task) -> str:
        return texts.reached(job, clock.allowed_s, is_array=is_in_array(self._cache.cluster_state, job, task))

    def _act(self, job: Job, clock: Clock, tasks: list[Task], now: Now) -> None:
        left_s = clock.left_s(now.steady)
        if clock.is_stopped:
            self._stop(job, clock, tasks)
        elif not clock.is_running or left_s == inf:
            return
        elif (until_s := left_s - (0.0 if clock.is_warned else clock.warning_s())) > 0:
            self.look_again(job, clock, until_s)
        elif not clock.is_warned:
            self._warn(job, clock, tasks[0], now)
        elif self._cache.end_gate.refusal(job, unknown=self._ledger.unknown, is_warned=clock.is_warned):
            self.look_again(job, clock, AGAIN_S)
        else:
            self._stop(job, clock, tasks)

    def _warn(self, job: Job, clock: Clock, task: Task, now: Now) -> None:
        def answered(is_stored: bool) -> None:
            clock.is_warning = False
            if is_stored and clock.allowed_s == allowed_s:
                clock.is_warned = True
                clock.extend_for_warning(self._cache.steady())
            self.look_again(job, clock, 0.0 if is_stored else AGAIN_S)

        if not clock.is_warning:
            clock.extend_for_warning(now.steady)
            clock.is_warning, allowed_s = True, clock.allowed_s
            is_array = is_in_array(self._cache.cluster_state, job, task)
            self._notices.warn(
                job, task, texts.near(job, allowed_s, clock.left_s(now.steady), is_array=is_array), answered
            )

    def _stop(self, job: Job, clock: Clock, tasks: list[Task]) -> None:
        """Ask for the end of a job's pods. The job counts as stopped once one of them shows that."""
        for task in [task for task in tasks if not stop_reason(task.pod)]:
            self.stops.stop(task, self._reached(job, clock, task))
            self.look_again(job, clock, AGAIN_S)

    def _record(self, job: Job, clock: Clock, tasks: list[Task], now: Now) -> None:
        for task, record in clock.unwritten(tasks, now).items():
            clock.sent[task.uid] = record
            number = self._cache.outbox.number(self._recorded, (job, clock, task.uid))
            self._cache.outbox.send(PodStatus(number, task.namespace, task.name, task.uid, (record.condition(),)))

    def _recorded(self, about: tuple[Job, Clock, str], wrote: Wrote) -> None:
        job, clock, uid = about
        if not wrote.ok:
            clock.sent.pop(uid, None)
            self.look_again(job, clock, AGAIN_S)
