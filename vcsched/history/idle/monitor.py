"""The loop that reads the load of GPUs every minute, and then has idle jobs warned or ended."""

import asyncio
import logging
import time
from collections.abc import Callable

from vcsched.history import metrics
from vcsched.history.collect.tracker import Tracker
from vcsched.history.idle import dcgm
from vcsched.history.idle.enforcer import Enforcer
from vcsched.history.idle.meter import Meter
from vcsched.history.idle.units import units_with_gpus
from vcsched.history.records import Batch, Reading
from vcsched.kube.http.client import Client
from vcsched.kube.http.plain import AnswerError, TransportError, without_login

log = logging.getLogger(__name__)

STEP_S = 60.0
"""The length of one measurement period. A pod is measured only if each of its GPUs has a sample in the period."""
CATCH_UP_STEPS = 10
"""The most past periods that are read to catch up, so that a restart or a short outage leaves no gap."""
_LAG_STEPS = 0.25  # a sample has the time at which its scrape began
_CURRENT_STEPS = 2


class Monitor:
    """Fetches the load of GPUs from Prometheus each minute, records the load, and has idle jobs warned or ended.

    - `stored`: the result of `store.readings.latest`.
    - `is_recording`: says whether the tracker is following the cluster and the database accepts changes.
    - `write`: queues changes for the database.
    """

    def __init__(
        self,
        address: str,
        client: Client,
        tracker: Tracker,
        stored: tuple[list[Reading], list[float]],
        is_recording: Callable[[], bool],
        write: Callable[[Batch], None],
        clock: Callable[[], float] = time.time,
    ) -> None:
        self._address = address
        self._tracker = tracker
        self._meter = Meter(stored[0])
        self._enforcer = Enforcer(client, tracker, self._meter, stored[1], clock)
        self._is_recording = is_recording
        self._write = write
        self._clock = clock
        self._trouble = ""

    async def run(self) -> None:
        """Read the load of GPUs until cancelled.

        Errors are only logged, so that they do not stop the recording of jobs.
        """
        while True:
            await asyncio.sleep(STEP_S * _LAG_STEPS / 2)
            try:
                await self.catch_up()
            except Exception:
                log.exception("the load of GPUs could not be recorded")

    async def catch_up(self) -> None:
        """Record the GPU load of all periods that have ended since the last call, and then warn or end idle jobs."""
        last = int(self._clock() / STEP_S - _LAG_STEPS)
        steps = range(max(round(self._meter.until / STEP_S), last - CATCH_UP_STEPS), last)
        if not steps or not self._is_recording():
            return
        for step in steps:
            since, until = step * STEP_S, (step + 1) * STEP_S
            try:
                loads = await asyncio.to_thread(dcgm.read_loads, self._address, since, until)
            except (TransportError, AnswerError) as error:
                metrics.MEASURED.set(0)
                self._report(str(error), "failure")
                return
            if not self._is_recording():
                return
            units = list(units_with_gpus(self._tracker))
            self._meter.take(units, loads, since, until)
            self._write(self._meter.changes())
        metrics.MEASURED.set(self._meter.measured_pods())
        is_unmatched = not self._meter.measured_pods() and any(
            run.started < since - _CURRENT_STEPS * STEP_S for unit in units for run in unit.gpu_runs
        )
        self._report("no series of the DCGM exporter names a running pod", "unmatched" * is_unmatched)
        await self._enforcer.act(units, self._is_current)
        self._write(self._meter.changes())

    def _is_current(self) -> bool:
        self._write(self._meter.changes())  # so that a crash forgets at most the last warning or end
        return self._is_recording() and self._clock() - self._meter.until < _CURRENT_STEPS * STEP_S

    def _report(self, cause: str, trouble: str) -> None:
        """Log a warning when GPU measurements go missing, and a note when they return.

        `trouble` is the kind of problem, or "" for none. `cause` is logged only when `trouble` changes.
        """
        if trouble != self._trouble:
            source = without_login(self._address)
            if trouble:
                log.warning("no GPU readings from %s: %s; meanwhile no job counts as idle", source, cause)
            else:
                log.info("GPU readings from %s are no longer missing", source)
        self._trouble = trouble
