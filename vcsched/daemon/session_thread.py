"""The life of the session thread, from the daemon's start to its last write.

    load the configuration → create the default queues → wait for the lease → start the watches
    → wait for the first lists → run sessions → finish the writes and release the lease

`SchedulingThread.run` performs these steps in order (spec 02 §2 and §3); `app` starts it beside the HTTP servers. When
the lease is lost, all API requests are blocked first (`kube.http.fence`), so that no decision of this replica is
written any more.
"""

import contextlib
import logging
import os
import sys
import threading
import time
from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING

from vcsched.answers.minutes import Minutes
from vcsched.answers.questions.questions import Questions
from vcsched.conf.findings import ConfigurationError
from vcsched.daemon.at_once import AtOnce
from vcsched.daemon.first_lists import wait_for_first_lists
from vcsched.daemon.loads.poller import LoadPoller
from vcsched.daemon.loop import Loop
from vcsched.daemon.options.settings import allowed, cache_options_of, for_server, io_settings_of, kinds_of, sampling_of
from vcsched.daemon.own_pod import own_pod
from vcsched.daemon.reload import InForce
from vcsched.daemon.standby import Standby
from vcsched.daemon.watchdog import Watchdog, progress_of
from vcsched.features import new_cache
from vcsched.framework.registry import Registry
from vcsched.kube.http.errors import ApiError
from vcsched.kube.keys import REASON_CONFIGURATION_REFUSED
from vcsched.kube.link import Event, Link
from vcsched.kube.objects import KINDS, Object, ResourceClaim, Workload
from vcsched.kube.process.parent import IOProcess
from vcsched.kube.workloads import described
from vcsched.metrics.metrics import Metrics
from vcsched.model.rules.devices import selectors
from vcsched.scheduler import Scheduler

if TYPE_CHECKING:
    from vcsched.daemon.options.flags import Options
    from vcsched.daemon.options.gates import FeatureGates
    from vcsched.kube.process.launch import Launched
    from vcsched.kube.settings import Member

log = logging.getLogger(__name__)

DRAIN_S = 12.0
"""How long the shutdown waits for pending writes."""

LAST_SESSION_S = 8.0
"""How long the shutdown waits for the running session."""

LAST_S = 24.0
"""How long the whole shutdown may take. Kubernetes kills a pod 30 s after SIGTERM."""

STALE_SESSIONS_S = 60.0
"""A leader is not ready if its last session ended more than this many seconds, plus the schedule period, ago."""

LOST_GRACE_S = 10.0
"""How long the process waits for the running session after it has lost the lease."""

NICENESS = 5
"""How much the session thread's niceness exceeds the daemon's.

On a machine with few cores, sending the last session's writes thus takes precedence over the next session.
"""

FATAL = 255


class SchedulingThread:
    """Owns the cache, the scheduler and the session loop, and runs them from startup to shutdown.

    The constructor starts nothing. It raises `PluginLoadError` or FileNotFoundError if the files that the options name
    cannot be used.
    """

    def __init__(self, options: Options, member: Member | None = None, io: Launched | None = None) -> None:
        self.metrics = Metrics()
        self._options = options
        self._stopped = threading.Event()
        self._loop: Loop | None = None
        self._led = False
        self._watchdog = Watchdog(options.session_timeout, self._give_up, progress=lambda: progress_of(self.cache))
        self.lost = ""
        self._registry = Registry(options.plugins_dir)
        self.minutes = Minutes() if options.page_address else None
        self._in_force = InForce(
            self._registry,
            options.scheduler_conf,
            options.plugins_dir,
            self.metrics,
            strict=options.disable_default_scheduler_config,
        )
        self._in_force.watch()
        self._standby = Standby(self._in_force)
        settings = io_settings_of(options, member)
        self._elects = settings.lease is not None
        self.io = IOProcess(settings, self._lost_the_io_side, launched=io)
        self.metrics.memory.helpers.append(self.io.pid)
        self.link: Link = self.io.link
        described.register(options.workload_kinds)
        self.cache = new_cache(self.link, cache_options_of(options, member))
        self._loads = LoadPoller(self.link, self.io.read)

    # ------------------------------------------------------------------ any thread

    def stop(self) -> None:
        """Begin a graceful shutdown. May be called from any thread."""
        self._stopped.set()
        self._watchdog.hurry(LAST_SESSION_S, LAST_S)
        if self._loop is not None:
            self._loop.stop()

    @property
    def runs_sessions(self) -> bool:
        """Whether the session loop has started, so that questions can be answered."""
        return self._loop is not None

    def news(self) -> tuple[int, float]:
        """Return a counter of changes to the cluster state, and the duration of the last session in ms."""
        return self.cache.cluster_state.changes, self._loop.latest.seconds * 1e3 if self._loop is not None else 0.0

    def lacking(self) -> Sequence[str]:
        """Return the reasons why this replica is not ready; the list is empty if it is ready.

        A standby is ready if it could take over. A leader stays ready after a refused reload, since it schedules with
        the last good configuration.
        """
        if self.lost:
            return [self.lost]
        if not self._led:
            return self._standby.lacking() if self._elects else ["the first lists are not begun"]
        if not self._in_force.was_ever_valid:
            return [self._in_force.refusal]
        loop = self._loop
        if loop is None or not loop.last_end:
            lagging = [f"first list of {name}: {why}" for name, why in self.io.lagging().items()]
            return lagging or ["the first session has not ended"]
        unwatched = dict(self.cache.unwatched)
        if unwatched:
            return [f"nothing is bound while {KINDS[k].plural} are not watched: {why}" for k, why in unwatched.items()]
        if (outage := loop.outage) is not None:
            return [outage.sentence]
        age_s = time.monotonic() - loop.last_end
        if age_s > STALE_SESSIONS_S + self._options.schedule_period:
            return [f"the last session ended {age_s:.0f} s ago"]
        return []

    # ------------------------------------------------------------------ the thread

    def run(self, gates: FeatureGates, questions: Questions) -> int:
        """Wait for the lease, load the cluster state, and run sessions until the daemon stops. Return the exit code."""
        threading.current_thread().name = "session"
        self._watchdog.start()
        try:
            return self._run(gates, questions)
        except ApiError as error:
            if self.lost:
                return FATAL
            log.critical("cannot start: %s", error)
            return 1
        finally:
            self._watchdog.stop()
            self._in_force.stop()
            self._loads.stop()
            if not self.io.stop(DRAIN_S):
                log.warning("not all writes finished before shutdown")

    def _run(self, gates: FeatureGates, questions: Questions) -> int:
        io, options = self.io, self._options
        try:
            self._in_force.start()  # before lowering the priority, which its threads would inherit
        except OSError as error:
            log.critical("the configuration cannot be watched for changes: %s", error)
            return FATAL
        step_back()
        try:
            self._in_force.load()
        except (ConfigurationError, OSError) as error:
            log.critical("--scheduler-conf %s cannot be used: %s", options.scheduler_conf or "is not given and", error)
            return FATAL
        kinds = kinds_of(options, gates)
        self.cache.options = for_server(self.cache.options, gates)
        if options.gangs_from and not self.cache.options.gangs_from:
            log.warning("--gangs-from has no effect while several schedulers divide the cluster")
        if ResourceClaim in kinds and not selectors.has_runtime():
            log.warning("pods with selectors of DRA devices will stay pending: %s", selectors.NO_RUNTIME)
        for right in io.missing_rights(kinds):
            log.warning("our role lacks a right: %s", right)
        for queue, reclaimable in (("root", False), (options.default_queue, True)):
            if not io.ensure_queue(queue, reclaimable, self._stopped):
                return 0
        if not (self._standby.wait_for_lease(io, self._stopped) if self._elects else io.elect(self._stopped)):
            return 0
        if not self._elects:
            names = ", ".join(options.scheduler_name)
            log.warning("--leader-elect is false: a second scheduler of %s beside this one would overfill nodes", names)
        self._led = True
        self._watchdog.work()
        self._in_force.reload()
        self._in_force.on_refusal = self._report_refusal
        if self._in_force.refusal:
            self._report_refusal(self._in_force.refusal)
        scheduler = Scheduler(
            self.cache,
            self._in_force.configuration,
            registry=self._registry,
            metrics=self.metrics,
            seed=options.seed,
            sampling=sampling_of(options),
        )

        def follow() -> tuple[type[Object], ...]:
            """Watch the kinds that the scheduler and its current plugins need, and return those kinds.

            Also configure the poller of node loads.
            """
            read = allowed([*kinds, *(kind for _, plugin in scheduler.plugins for kind in plugin.kinds)], gates)
            io.follow(read)
            self._loads.configure(scheduler.configuration.metrics)
            return (*read, Workload) if self.cache.options.gangs_from else read

        self._watchdog.rest()
        at_once = AtOnce() if options.schedule_at_once else None
        loop = Loop(
            self.cache, scheduler, self._in_force, questions, options.schedule_period, self._watchdog, at_once, follow
        )
        self.cache.shelf.open()
        if wait_for_first_lists(self.cache, follow(), io.lagging, options.resource_sync_timeout, self._stopped):
            self.cache.shelf.listed()
            for job in self.cache.successors.find_partially_bound():
                log.info("gang %s is partially bound; it is completed before others start", job.key)
            self._loop = loop
            if self.minutes is not None:
                loop.on_session = partial(self.minutes.take, self.cache)
            if self._stopped.is_set():  # between the wait and the assignment
                loop.stop()
            loop.run()
        return FATAL if self.lost else 0

    def _report_refusal(self, text: str) -> None:
        about = own_pod(os.environ, self._options.leader_elect_resource_namespace)
        kept = "the last good one" if self._in_force.was_ever_valid else "the built-in configuration"
        self.cache.outbox.send(Event(about, "Warning", REASON_CONFIGURATION_REFUSED, f"{text}; {kept} stays in force"))

    # ------------------------------------------------------------------ other threads

    def exposition(self) -> bytes:
        """Return the Prometheus metrics.

        The request counts of the I/O process are included if the I/O process responds.
        """
        with contextlib.suppress(ApiError, TimeoutError):
            self.metrics.requests.show(*self.io.requests())
        return self.metrics.exposition()

    def _give_up(self) -> None:
        """Exit the process because the session thread is stuck.

        First finish the pending writes and release the lease.
        """
        self.io.stop(DRAIN_S)
        logging.shutdown()
        os._exit(FATAL)

    def _lost_the_io_side(self, why: str) -> None:
        """Shut down, because the lease is lost or the I/O process has ended.

        In both cases no further decision can be written.
        """
        self.lost = why
        log.critical("%s", why)
        self.stop()
        end = threading.Timer(LOST_GRACE_S, os._exit, (FATAL,))
        end.daemon = True
        end.start()


def step_back() -> None:
    """Permanently lower the CPU priority of the calling thread, if the system permits it.

    The other threads and the I/O process then take precedence.
    """
    if sys.platform != "linux":  # elsewhere a thread's id is no process id
        return
    thread = threading.get_native_id()
    with contextlib.suppress(OSError):
        os.setpriority(os.PRIO_PROCESS, thread, os.getpriority(os.PRIO_PROCESS, thread) + NICENESS)
