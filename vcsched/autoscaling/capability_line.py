"""Keeps a queue's capability for the jobs that are next in line, but need new nodes from an autoscaler.

Suppose that a queue is at its capability, and one of its pods finishes. Without this module, the freed capability would
always go to a job that fits an existing node. An earlier job that needs new nodes would never get its turn.
"""

from functools import partial
from itertools import islice
from math import inf
from typing import TYPE_CHECKING, NamedTuple

from vcsched.cache.writes.nominations import nominated_node_name
from vcsched.framework import orders
from vcsched.model.waiting import messages
from vcsched.model.waiting.blocked import RetryHint
from vcsched.queues.demand import needed_tasks
from vcsched.reporting.node_requests import lost_in

if TYPE_CHECKING:
    from collections.abc import Callable

    from vcsched.autoscaling.room import Rooms
    from vcsched.framework.plugin import Plugin
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.scale_up import ScaleUp
    from vcsched.model.task import Task
    from vcsched.model.waiting.notes import Why
    from vcsched.queues.limits import Capability


class _Kind(NamedTuple):
    limits: tuple[str, ...]  # by their titles
    priority: int
    amounts: tuple[tuple[int, float], ...]  # by column


class CapabilityLine:
    """A waiting line of the jobs that would ask for new nodes, if a queue capability did not forbid that.

    When capability becomes unused, the next jobs in line may ask. That capability is then held for them until their
    nodes arrive.
    """

    _ssn: Session

    def __init__(self, rooms: Rooms, could_grow_for: Callable[[Job], bool]) -> None:
        self._rooms, self._could_grow_for = rooms, could_grow_for
        self._lines: dict[_Kind, dict[Job, ScaleUp]] = {}
        self._kinds: dict[Job, _Kind] = {}
        self._changes = -1
        self._is_open = False
        self._called: set[Job] = set()  # the jobs whose turn has come in this session
        self._held: dict[tuple[Capability, int], dict[int, float]] = {}  # by limit and column, and then by priority
        self._holders: dict[Job, ScaleUp] = {}
        self._placed = 0  # how many of the session's placed jobs have been taken out of `_holders`

    def join(self, job: Job, state: ScaleUp) -> None:
        limits = tuple([each.title(job.queue_name) for each in self._ssn.limits.over(job)])
        if self._kinds.get(job) != (kind := _Kind(limits, job.priority, state.amounts)):
            self.leave(job)
        self._kinds[job], self._lines.setdefault(kind, {})[job] = kind, state

    def leave(self, job: Job) -> None:
        if (kind := self._kinds.pop(job, None)) is not None:
            del self._lines[kind][job]
            if not self._lines[kind]:
                del self._lines[kind]

    def open(self, plugin: Plugin, ssn: Session, awaiting: dict[Job, ScaleUp]) -> None:
        """Start a session: let the next jobs in line ask for nodes, and hold the capability that they need.

        Capability is also held for the `awaiting` jobs, which have asked already and wait for their nodes.
        """
        self._ssn, self._held, self._called = ssn, {}, set()
        self._holders, self._placed, self._is_open = {}, 0, True
        if self._lines and self._changes != ssn.cluster_state.changes:
            self._changes = ssn.cluster_state.changes
            self._call_next()
        for job, state in awaiting.items():
            self._hold(job, state)
        if self._held or ssn.cluster_state.replacing:
            ssn.allocatable.add(plugin, self._fits, why=self._why_not, hint=self._hint, alike=self._alike)

    def close(self) -> None:
        """End a session, and stop holding capability for any job.

        The retry hints of blocked jobs still read the holds after the session. If the autoscaler is gone by the next
        session, `open` is not called again, and the old holds would keep those jobs blocked.
        """
        self._is_open = False

    def _call_next(self) -> None:
        """Let the jobs in line ask for nodes, in job order, as far as the unused capabilities cover their pods."""
        ssn, waiting = self._ssn, orders.job_queue(self._ssn)
        for kind, line in self._lines.items():
            unasked = ssn.node_requests.unasked(ssn, next(iter(line)))
            most = min([unasked[column] / amount for column, amount in kind.amounts], default=0.0)
            for job in islice(line, int(max(0.0, min(most, len(line))))):
                if job.pending and job.queue is not None:
                    waiting.push(job)
        while waiting:
            job = waiting.pop()
            state, needed = self._lines[self._kinds[job]][job], needed_tasks(job)
            if state.task is not None and ssn.node_requests.ask(ssn, job, needed) is None:
                self._called.add(job)
                ssn.touched[job.key], state.granted = job, needed
                if max(self._rooms.of(ssn, job, state.task, state.label).free.values(), default=0.0) < state.pods:
                    self._hold(job, state)

    def _hold(self, job: Job, state: ScaleUp) -> None:
        if self._ssn.limits.over(job) and (state.is_ordered or self._could_grow_for(job)):
            self._holders[job] = state
            self._count(job, state, 1.0)

    def _count(self, job: Job, state: ScaleUp, sign: float) -> None:
        priority = job.priority - state.has_started  # further pods go only before jobs of a lower priority
        for capability in self._ssn.limits.over(job):
            for column, amount in state.amounts:
                if capability.most[column] < inf:
                    held = self._held.setdefault((capability, column), {})
                    held[priority] = held.get(priority, 0.0) + sign * amount

    def _alike(self, task: Task) -> tuple[object, ...]:
        return self._min_priority(task), *self._ssn.limits.over(task.job or "")

    def _min_priority(self, task: Task) -> float:
        """Return the priority from which capability that is held for other jobs counts against this pod.

        That is normally the priority of the pod's own job. Infinity means that the pod may use all held capability.
        """
        job = task.job
        if job is None or job.partially_bound or nominated_node_name(task):
            return inf
        state = job.scale_up
        has_turn = state is not None and not state.has_started and (job in self._holders or job in self._called)
        return inf if has_turn else float(job.priority)

    def _left(self, capabilities: list[Capability], priority: float, column: int) -> float:
        """Return how much of the resource `column` is neither used nor held, under the tightest of `capabilities`.

        Only what is held for jobs of at least `priority`, or for gangs that have just lost pods, is subtracted. A
        capability of which nothing is held is ignored, so the result may be infinity.
        """
        if priority == inf or not self._is_open:
            return inf
        placed, left = self._ssn.placed, inf
        for job in islice(reversed(placed.values()), max(0, len(placed) - self._placed)):
            if job in self._holders and job.is_pipelined():  # it is charged now
                self._count(job, self._holders.pop(job), -1.0)
        self._placed = len(placed)
        for capability in capabilities:
            lost = lost_in(self._ssn, capability).get(column, 0.0)
            by_priority = self._held.get((capability, column), {})
            if held := lost + sum([amount for of, amount in by_priority.items() if of >= priority]):
                left = min(left, capability.unused(column) - held)
        return left

    def _hint(self, queue: Queue, task: Task) -> RetryHint | None:
        """Return a retry hint if a pod needs capability that is held for other jobs, or None if enough is left for the
        pod.
        """
        priority, over = self._min_priority(task), self._ssn.limits.over(task.job or queue.name)
        for column, amount in task.request.items:
            if amount > max(0.0, self._left(over, priority, column)):
                left = partial(self._left, over, priority, column)
                return RetryHint(left, amount, ("line", *over, priority, column))
        return None

    def _fits(self, queue: Queue, task: Task) -> bool:
        return self._hint(queue, task) is None

    def _why_not(self, queue: Queue, task: Task) -> Why:
        return messages.HELD_FOR_PURCHASES(queue=queue.name)
