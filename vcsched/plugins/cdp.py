"""cdp: a pod cannot be a victim until its cooldown time after being placed has passed (spec 05 §13).

A label or an annotation of the pod states the cooldown time. It counts from the moment the pod was scheduled, and
protects running pods only. It also applies to the gang actions, subject to the switch `gangVictimScope`.
"""

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, override

from vcsched.actions.eviction.victims.candidates import add_protection
from vcsched.framework.plugin import PERMIT, Plugin
from vcsched.kube.keys import COOLDOWN_TIME
from vcsched.model.gotext import parse_duration
from vcsched.model.waiting.words import time_text
from vcsched.model.work import protection_limit_s, scheduled_at

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task


class Cooldown(Plugin):
    name = "cdp"

    _ssn: Session

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._queues: Mapping[str, Queue] = {}

    @override
    def open(self, ssn: Session) -> None:
        self._ssn, self._queues, now = ssn, ssn.queues, ssn.now
        ssn.cools_down.add(self, lambda task: (cooldown_end(task, self._queues) or now) > now)
        add_protection(ssn, self, self.cooled_down, in_gang_actions=ssn.compat.gang_victim_scope == "protective")

    def cooled_down(self, evictor: Any, candidates: Sequence[Task]) -> tuple[Sequence[Task], int]:
        """Return the candidates that are not in their cooldown time, in their order, and the vote PERMIT."""
        now = self._ssn.now
        free = []
        for task in candidates:
            until = cooldown_end(task, self._queues)
            if until is None or until <= now:
                free.append(task)
            else:
                self._ssn.wake_at(until)
        return free, PERMIT

    @override
    def protection(self, job: Job, victim: Task, now: float) -> str:
        until = cooldown_end(victim, self._queues)
        return "" if until is None or until <= now else f"its cooldown lasts until {time_text(until, now)}"


def cooldown_end(task: Task, queues: Mapping[str, Queue]) -> float | None:
    """Return the unix time at which a running pod's cooldown ends, or None if the pod has no cooldown."""
    meta, status = task.pod.metadata, task.pod.status
    text = meta.labels.get(COOLDOWN_TIME, meta.annotations.get(COOLDOWN_TIME))
    if text is None or status.phase != "Running":
        return None
    cooldown = parse_duration(text)
    if cooldown is None:
        return None
    if task.job is not None:
        cooldown = min(cooldown, protection_limit_s(task.job.queue, queues))
    since = scheduled_at(task)
    return None if since is None else since.timestamp() + cooldown
