"""Warns jobs whose GPUs are idle, and arranges for jobs that stay idle to be ended.

This module only sets a condition on the pods. The controller `stop` then ends the job.

A job is never ended without notice. The API server must have accepted the warning's Event, and the notice period that
the Event announced must have passed. If the queue's notice period changes, or a crash loses the record of the warning,
the job is warned again and the period starts over.
"""

import logging
from collections import defaultdict
from collections.abc import Callable, Iterable
from contextlib import suppress
from math import inf

from msgspec.structs import replace

from vcsched.history import metrics
from vcsched.history.answers import Entry
from vcsched.history.collect.jobs import add_note
from vcsched.history.collect.objects import DetailedPod
from vcsched.history.collect.pods import as_text
from vcsched.history.collect.tracker import Tracker
from vcsched.history.idle import notices, policy
from vcsched.history.idle.meter import Meter
from vcsched.history.idle.units import Unit
from vcsched.history.records import Reading
from vcsched.kube import keys
from vcsched.kube.http.client import STRATEGIC_PATCH, Client
from vcsched.kube.http.errors import ApiError
from vcsched.kube.link import Condition, PodStatus
from vcsched.kube.objects import KINDS, Pod
from vcsched.kube.write.bodies import now_text, pod_patch
from vcsched.model.waiting.words import as_datetime

log = logging.getLogger(__name__)

MOST_ENDS = 10
"""The most jobs or array tasks that may be ended within `ENDS_PERIOD_S`.

The limit protects the cluster from a faulty exporter that reports every GPU as idle.
"""
ENDS_PERIOD_S = 3600.0


class Enforcer:
    """Warns jobs whose GPUs are idle, and marks their pods to be stopped if they stay idle.

    `ends` has the times at which jobs were ended before this process restarted. Those ends count against the limit
    `MOST_ENDS`.
    """

    def __init__(
        self, client: Client, tracker: Tracker, meter: Meter, ends: Iterable[float], clock: Callable[[], float]
    ) -> None:
        self._client = client
        self._tracker = tracker
        self._meter = meter
        self._ends = list(ends)
        self._clock = clock

    async def act(self, units: list[Unit], is_current: Callable[[], bool]) -> None:
        """Warn or end those jobs and array tasks in `units` that have been idle long enough, the longest idle first.

        `is_current` is called before each one. If it returns False, the measurements are out of date, and the remaining
        jobs are left alone.
        """
        idle = [(unit, readings) for unit in units if (readings := self._meter.idle_readings(unit))]
        for unit, readings in sorted(idle, key=lambda each: _idle_since(each[1])):
            if not is_current():
                break
            try:
                await self._judge(unit, readings)
            except ApiError as error:
                log.warning("idle job %s/%s cannot be warned or ended: %s", unit.job.namespace, unit.job.name, error)
        self._show_warnings(unit for unit, _ in idle)

    async def _judge(self, unit: Unit, readings: list[Reading]) -> None:
        times, until = policy.times_of(unit, self._tracker.known), self._meter.until
        notice_s = None if times.idle_end_s == inf else times.idle_end_s
        warned = _warned(readings)
        if until - _idle_since(readings) < times.idle_warn_s:
            if warned is not None:
                self._update(unit, warned=None)
        elif warned is None or any(each.notice_s != notice_s for each in readings):
            await self._warn(unit, _idle_since(readings), notice_s)
        elif until >= warned + times.idle_end_s and not policy.is_paused(self._tracker.known):
            await self._end(unit, readings)

    async def _warn(self, unit: Unit, idle_since: float, notice_s: float | None) -> None:
        text = as_text(notices.warning(unit, idle_since, notice_s and self._clock() + notice_s))
        await notices.send_event(self._client, self._tracker.known, unit, keys.REASON_IDLE_GPUS, text)
        self._update(unit, warned=self._clock(), notice_s=notice_s)
        add_note(unit.job, Entry(at=self._clock(), what="idle", reason=keys.REASON_IDLE_GPUS, message=text))
        self._tracker.touch(unit.job)

    async def _end(self, unit: Unit, readings: list[Reading]) -> None:
        """Mark the pods of an idle job or array task for the controller `stop`, unless `MOST_ENDS` is reached.

        If an earlier call marked only some of the pods, the remaining pods are marked regardless of that limit.
        """
        now, pods = self._clock(), [pod for pod in unit.pods if _is_to_mark(pod)]
        self._ends = [at for at in self._ends if at > now - ENDS_PERIOD_S]
        is_first = all(each.stopped is None for each in readings)
        if not pods or (is_first and len(self._ends) >= MOST_ENDS):
            return
        text = as_text(notices.ending(unit, self._meter.until - _idle_since(readings)))
        errors = [error for pod in pods if (error := await self._mark(pod, text)) is not None]
        are_refused = sum(400 <= error.status < 500 for error in errors) == len(pods)  # others may have arrived
        if is_first and not are_refused:
            self._ends.append(now)
            self._update(unit, stopped=now)
            metrics.ENDED_IDLE.inc()
            log.info("job %s/%s is %s", unit.job.namespace, unit.job.name, text)
            with suppress(ApiError):  # the pods' condition says the same
                await notices.send_event(self._client, self._tracker.known, unit, keys.REASON_IDLE, text)
        if errors:
            raise errors[0]

    async def _mark(self, pod: DetailedPod, text: str) -> ApiError | None:
        meta, stop = pod.metadata, Condition(keys.STOPPED, "True", keys.REASON_IDLE, text)
        write = PodStatus(0, meta.namespace, meta.name, meta.uid, (stop,))
        patch = pod_patch(write, pod, now_text(as_datetime(self._clock())))
        try:
            await self._client.patch(f"{KINDS[Pod].path(meta.namespace, meta.name)}/status", patch, STRATEGIC_PATCH)
        except ApiError as error:
            return error
        return None

    def _update(self, unit: Unit, **fields: float | None) -> None:
        for reading in self._meter.idle_readings(unit):
            self._meter.put(replace(reading, **fields))

    def _show_warnings(self, idle: Iterable[Unit]) -> None:
        """Store each job's current warning about idle GPUs in its record, and clear warnings that no longer apply."""
        texts: dict[str, list[str]] = defaultdict(list)
        for unit in idle:
            if (warned := _warned(readings := self._meter.idle_readings(unit))) is not None:
                notice_s = readings[0].notice_s
                texts[unit.job.uid].append(notices.warning(unit, _idle_since(readings), notice_s and warned + notice_s))
        for job, _ in self._tracker.jobs_and_pods():
            first, *others = texts.get(job.uid, [""])
            text = as_text(first + (f"; {len(others) + 1:,} tasks are idle" if others else ""))
            if text != job.progress.idle_warning:
                job.progress.idle_warning = text
                self._tracker.touch(job)


def _idle_since(readings: list[Reading]) -> float:
    return max(each.idle_since or inf for each in readings)


def _warned(readings: list[Reading]) -> float | None:
    times = [each.warned for each in readings if each.warned is not None]
    return max(times) if len(times) == len(readings) else None


def _is_to_mark(pod: DetailedPod) -> bool:
    return pod.metadata.deletion_timestamp is None and pod.condition(keys.STOPPED) is None
