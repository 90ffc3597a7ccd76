"""The loop of the session thread: apply events, run a session, answer questions, pause.

A session starts `--schedule-period` after the end of the previous one (spec 02 §7), or earlier (`at_once`). During the
pause the thread applies events and answers questions, so that these do not wait for a whole period. An error in a
session is logged, and the next session starts as usual. If sessions keep failing, the readiness probe, a metric and all
answers report the outage.
"""

import logging
import threading
import time
from collections.abc import Callable
from typing import TYPE_CHECKING

from vcsched.answers.questions.questions import Questions
from vcsched.daemon.gcpolicy import GcPolicy
from vcsched.daemon.huge_pages import ask_for_huge_pages, use_huge_pages
from vcsched.daemon.task_counts import TaskCounts
from vcsched.kube.link import Question
from vcsched.kube.objects import KINDS
from vcsched.model.waiting import messages
from vcsched.reporting.object_faults import kind_name
from vcsched.scheduler import Report

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.daemon.at_once import AtOnce
    from vcsched.daemon.reload import InForce
    from vcsched.daemon.watchdog import Watchdog
    from vcsched.model.waiting.notes import Why
    from vcsched.scheduler import Scheduler

log = logging.getLogger(__name__)
_V3 = logging.INFO - 3

FAILURES_IN_A_ROW = 3
"""After so many failed sessions in a row, the scheduler counts as not working."""

_GATHER_S = 0.02  # in the pause, events are taken in at most this often


class Loop:
    """Runs sessions until `stop` is called.

    - `last_end`: the monotonic time at which the last session ended.
    - `outage`: the reason why sessions keep failing, for as long as they do.
    """

    def __init__(
        self,
        cache: SchedulerCache,
        scheduler: Scheduler,
        in_force: InForce,
        questions: Questions,
        period_s: float,
        watchdog: Watchdog,
        at_once: AtOnce | None = None,
        on_reload: Callable[[], object] = lambda: None,
    ) -> None:
        self._cache = cache
        self._scheduler = scheduler
        self._in_force = in_force
        self._questions = questions
        self._period_s = period_s
        self._watchdog = watchdog
        self._at_once = at_once
        self._on_reload = on_reload
        self._stopped = threading.Event()
        self._gc = GcPolicy()
        self._task_counts = TaskCounts()
        self._kinds_refused: set[str] = set()
        self._failed = 0  # binds, as counted in the metrics
        self._failures = 0  # sessions in a row
        self.outage: Why | None = None
        self.last_end = 0.0
        self.latest = Report(0.0, 0, 0)
        self.on_session: Callable[[Report], object] | None = None

    def stop(self) -> None:
        """Stop after the present session. May be called from any thread."""
        self._stopped.set()
        self._cache.link.put(Question("wake", {}, lambda _: None))  # ends the pause

    def run(self) -> None:
        """Run sessions until `stop` is called. Before returning, hand all pending writes to the I/O process."""
        self._gc.start()
        self._gc.synced()
        use_huge_pages()
        try:
            while not self._stopped.is_set():
                self.once()
                if self._gc.between_sessions():
                    ask_for_huge_pages()
                self._rest()
        finally:
            self._cache.finish()
            self._gc.stop()

    def once(self) -> None:
        """Run one session, and then answer questions.

        In this order, the questions neither delay the session nor count towards its duration.
        """
        self._session()
        self._questions.answer_some(self._cache, self._scheduler)

    def _session(self) -> None:
        """Reload the configuration if it has changed, apply new events, run a session, and update the metrics."""
        cache, scheduler = self._cache, self._scheduler
        self._watchdog.work()
        began, cpu_before = time.monotonic(), time.thread_time()
        scheduler.diagnoser.outage = None
        try:
            if self._in_force.reload():
                scheduler.configure(self._in_force.configuration)
                self._on_reload()
            cache.drain()
            if cache.unwatched:  # with an outdated cluster state a session would overfill nodes
                kinds = " and ".join([KINDS[kind].plural for kind in cache.unwatched])
                scheduler.diagnoser.outage = messages.NOT_WATCHED(kinds=kinds)
                self.last_end = time.monotonic()
                return
            self.announce()
            report = self.latest = scheduler.run_once()
            self.publish()
            if self.on_session is not None:
                self.on_session(report)
            if report.bound or report.evicted:
                log.log(
                    _V3,
                    "session of %.1f ms: %d pods bound, %d evicted",
                    report.seconds * 1000.0,
                    report.bound,
                    report.evicted,
                )
            self._count_failures(report.error)
        except Exception as error:
            log.exception("a session failed; the next one starts as usual")
            self._count_failures(type(error).__name__)
        self.last_end = time.monotonic()
        if self._at_once is not None:
            self._at_once.ran(began, self.last_end, time.thread_time() - cpu_before)

    def _count_failures(self, error: str) -> None:
        """Count consecutive failed sessions, and report an outage after `FAILURES_IN_A_ROW`.

        `error` is the type name of the session's exception, or "" after a success. The exception's message is not
        reported, because all users see the outage and the message may name another team's objects.
        """
        self._failures = self._failures + 1 if error else 0
        self.outage = messages.SESSIONS_FAIL(error=error) if self._failures >= FAILURES_IN_A_ROW else None
        self._scheduler.diagnoser.outage = self.outage
        self._scheduler.metrics.set_sessions_failing(self.outage is not None)

    def _rest(self) -> None:
        """Pause for one period, and meanwhile apply events and answer questions.

        Return early if a session is due sooner.
        """
        until = time.monotonic() + self._period_s
        at_once = self._at_once if self._scheduler.compat.profile != "reference" else None
        taken = time.monotonic()
        while not self._stopped.is_set():
            left_s = until - time.monotonic()
            if left_s <= 0:
                return
            self._watchdog.rest()
            if not self._cache.questions and not self._cache.link.wait(left_s):
                return
            arrived = time.monotonic()
            self._stopped.wait(min(taken + _GATHER_S, until) - arrived)
            self._watchdog.work()
            try:
                self._cache.drain()
                if at_once is not None:
                    due = at_once.due(self._cache.cluster_state.untried, arrived)
                    if due is not None:
                        until, at_once = min(until, due), None
                if time.monotonic() < until:
                    self._questions.answer_some(self._cache, self._scheduler)
            except Exception:
                log.exception("incoming events could not be processed; the next session starts as usual")
            taken = time.monotonic()

    def announce(self) -> None:
        """Update the metrics before a session: the creation times of jobs, and each queue's pods by status."""
        self._task_counts.update(self._cache.cluster_state, self._scheduler.metrics.queues.tasks)
        seen = self._scheduler.metrics.jobs.seen
        for job in self._cache.cluster_state.touched.values():
            if job.obj is not None:
                with self._cache.cluster_state.object_faults.isolate(job):
                    seen(job.key, job.queue_name, job.created)

    def publish(self) -> None:
        """Update the metrics after a session.

        Record the finished binds and the number of invalid objects, and drop the series of deleted jobs and queues.
        """
        cache, metrics = self._cache, self._scheduler.metrics
        for took_s, age_s in cache.binder.times:
            metrics.observe_stage("Bind", took_s)
            metrics.observe_task("Bound", max(0.0, age_s))
        metrics.tried("scheduled", len(cache.binder.times))
        metrics.tried("error", cache.binder.failed - self._failed)
        self._failed = cache.binder.failed
        metrics.set_evictions_paused(bool(cache.evictor.pause))
        cache.binder.times.clear()
        now = cache.clock()
        for took_s, created in cache.binder.held_binds.times:
            metrics.observe_stage("PreBind", took_s)
            metrics.observe_task("PreBound", max(0.0, now - created))
        cache.binder.held_binds.times.clear()
        metrics.observe_tasks("Watched", cache.cluster_state.arrived, now)
        cache.cluster_state.arrived.clear()
        for job in cache.gone_jobs:
            with cache.cluster_state.object_faults.isolate(job):
                metrics.jobs.gone(job.key)
                metrics.waiting.over(job.key)
        for queue in cache.gone_queues:
            metrics.queues.gone(queue)
        cache.gone_jobs.clear()
        cache.gone_queues.clear()
        counts = dict.fromkeys(self._kinds_refused, 0)
        for kind, _ in cache.refused:
            counts[kind] = counts.get(kind, 0) + 1
        for kind in map(kind_name, cache.cluster_state.object_faults.retry_at):
            counts[kind] = counts.get(kind, 0) + 1
        for kind, count in counts.items():
            metrics.set_refused_objects(kind, count)
        self._kinds_refused.update(counts)
