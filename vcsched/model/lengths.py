"""How long pods run: what has been said about it, what was seen, and what to expect from that.

Said is `spec.activeDeadlineSeconds`, after which the kubelet ends the pod, and the annotation
`volcano.sh/running-estimate` on the pod or else on its PodGroup, or else the vcjob's `spec.runningEstimate`.
Seen are the lengths of jobs that have ended. Whoever wants that counts them as known for pods of the same namespace
that ask the same, once there are enough of them.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import OrderedDict, deque
from collections.abc import Collection, Iterable, Mapping
from functools import lru_cache
from typing import TYPE_CHECKING

from vcsched.kube.keys import RUNNING_ESTIMATE
from vcsched.model import readiness
from vcsched.model.gotext import parse_duration
from vcsched.model.status import RELEASING

if TYPE_CHECKING:
    from vcsched.model.form import Form
    from vcsched.model.job import Job
    from vcsched.model.task import Task

SEEN = 512  # lengths that are remembered, of all jobs
ALIKE, ENOUGH = 20, 5  # of those of one kind; so many make the longest of them a known length
FORMS = 4096
AT_LEAST_S = 60.0

_read = lru_cache(maxsize=1024)(parse_duration)


class Lengths:
    """Remembers how long jobs ran. `estimates` is what vcjobs say of themselves, by uid."""

    def __init__(self, estimates: Mapping[str, str]) -> None:
        self._estimates = estimates
        self._seen: deque[float] = deque(maxlen=SEEN)
        self._sorted: list[float] = []
        self._alike: OrderedDict[Form, deque[float]] = OrderedDict()

    def observe(self, jobs: Iterable[Job], now: float) -> None:
        """Jobs that have just ended tell how long they ran; called with those that have changed."""
        for job in jobs:
            if job.phase != "Running" or readiness.completed(job.counts) < len(job.tasks) or not job.tasks:
                continue
            task = next(iter(job.tasks.values()))
            if (started := _started(task)) is None:
                continue
            self._seen.append(now - started)
            self._sorted = []
            alike = self._alike.setdefault(task.form, deque(maxlen=ALIKE))
            alike.append(now - started)
            self._alike.move_to_end(task.form)
            if len(self._alike) > FORMS:
                self._alike.popitem(last=False)

    @property
    def seen(self) -> int:
        """How many lengths are remembered."""
        return len(self._seen)

    def known_s(self, task: Task, *, learned: bool) -> float | None:
        """The seconds after which the pod will be over, or None if that is not known. `learned`: lengths of like jobs
        count as known."""
        said = self.said_s(task)
        return self.learned_s(task.form) if said is None and learned else said

    def learned_s(self, form: Form) -> float | None:
        """The longest that such pods ran lately, if there were enough of them."""
        alike = self._alike.get(form, ())
        return max(alike) if len(alike) >= ENOUGH else None

    def known_end(self, task: Task, now: float, *, learned: bool) -> float | None:
        """When a pod will be over that runs, or would start now."""
        length = self.known_s(task, learned=learned)
        if length is None:
            return None
        started = _started(task)
        return (now if started is None else started) + length

    def expected_ends(self, tasks: Collection[Task], now: float, *, learned: bool) -> list[float]:
        """When each of the pods on a node will probably be gone. Of one that is overdue nothing is known.

        The jobs seen that ran longer than it has run tell how likely it is to end by when. The time is chosen so that
        all pods of the node have ended by theirs with a chance of one half: a node with one pod left is free sooner
        than one with eight. What ran longer than all jobs seen runs as long again with that chance.
        """
        chance, ends = 0.5 ** (1 / max(1, len(tasks))), []
        for task in tasks:
            end = now if task.status == RELEASING else self.known_end(task, now, learned=learned)
            if end is None or (end <= now and task.status != RELEASING):
                end = now + self.left_s(task, now, chance)
            ends.append(end)
        return ends

    def left_s(self, task: Task, now: float, chance: float) -> float:
        """The seconds after which a pod of which nothing is known will have ended with this chance."""
        started = _started(task)
        ran_s = now - started if started is not None else 0.0
        lengths = self._sorted = self._sorted or sorted(self._seen)
        longer = bisect_right(lengths, ran_s)
        if longer < len(lengths):
            return lengths[longer + int(chance * (len(lengths) - longer))] - ran_s
        return max(ran_s, AT_LEAST_S) * chance / (1 - chance)

    def said_s(self, task: Task) -> float | None:
        """What deadline, annotations and vcjob say."""
        deadline, group = task.pod.spec.active_deadline_seconds, task.job.obj if task.job is not None else None
        text = task.pod.metadata.annotations.get(RUNNING_ESTIMATE)
        if text is None and group is not None:
            text = group.metadata.annotations.get(RUNNING_ESTIMATE)
            if text is None and self._estimates:
                owners = group.metadata.owner_references
                text = next((self._estimates[owner.uid] for owner in owners if owner.uid in self._estimates), None)
        if text is None and deadline is None:  # most pods say nothing
            return None
        said = _read(text) if text else None
        return min((length for length in (deadline, said) if length is not None and length > 0), default=None)


def _started(task: Task) -> float | None:
    started = task.pod.status.start_time
    return started.timestamp() if started is not None else None
