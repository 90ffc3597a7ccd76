"""The placeholders of gangs whose pods come in stages (docs/scheduling/gangs.md#stages).

Each pod that is still to come gets a placeholder. A placeholder is an ordinary task, so ordering, limits, placement,
reservations and evictions all see the whole gang. But nothing is written to the API server for a placeholder. Binding
one only holds resources on its node. The hold ends when the real pod arrives and is nominated to that node, or when the
pod has not arrived within the configured time.
"""

from collections import defaultdict, deque
from dataclasses import dataclass, field
from math import inf
from typing import TYPE_CHECKING, NamedTuple, Protocol

from vcsched.cache.handlers import pods
from vcsched.cache.writes.nominations import nominated_node_name
from vcsched.cache.writes.status_writer import reference_of
from vcsched.kube.link import Event
from vcsched.kube.printable import printable
from vcsched.model.status import BINDING, BOUND, FAILED, PENDING, RELEASING
from vcsched.model.topology.ranks import rank_of
from vcsched.model.waiting.notes import WrittenCondition

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable

    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import Pod
    from vcsched.kube.objects.workload import Role
    from vcsched.model.job import Job
    from vcsched.model.task import Task

MOST_IN_GANG = 10_000
MOST_IN_ALL = 200_000
NOT_HELD = "LaterPodsNotHeld"


class Unforeseeable(Exception):
    """Raised when no placeholders can be built for a gang's later pods. The message says why."""


class Slot(NamedTuple):
    """Identifies one future pod of a gang by its role and its index in that role.

    `beyond` is set if the pod starts only after pods of an earlier stage have ended, and so can reuse their resources.
    It has the (resource, amount) pairs that the pod needs on top of those resources.
    """

    role: Role
    number: int
    beyond: tuple[tuple[str, float], ...] | None = None


class Forecast(Protocol):
    """Predicts the pods that will still be created for one gang; `most` is an upper bound on their number.

    Both methods may raise `Unforeseeable`.
    """

    most: int
    obstacle: str  # after `slots`: why some of them can never fit, or ""

    def slots(self, present: list[Task]) -> list[Slot]:
        """Return the role and index of each pod that the gang needs in addition to its existing pods in `present`."""

    def pod(self, slot: Slot) -> Pod:
        """Return the placeholder pod for the future pod that `slot` identifies."""


def live_pods(job: Job) -> list[Task]:
    """Return the pods of a gang that have not failed and are not terminating. Placeholders are left out."""
    return [task for task in job.tasks.values() if not task.is_placeholder and task.status not in (FAILED, RELEASING)]


def _is_unprepared(task: Task) -> bool:
    """Return whether a pending pod waits for its gate to be removed, or its claims to be created."""
    return task.status == PENDING and (task.gated or any(kind.awaits_objects(task) for kind in task.held))


@dataclass(slots=True)
class StagedGang:
    """The placeholders of one staged gang.

    - `bound_at`: the last unix time at which a pod of the gang was being bound.
    - `until`: the unix time at which the placeholders expire.
    """

    placeholders: dict[Slot, Task] = field(default_factory=dict)
    bound_at: float = 0.0
    until: float = inf
    warning: str = ""
    obstacle: str = ""


class Placeholders:
    """Maintains the placeholders of all gangs whose pods are created in stages.

    The callback `outdate(job)` asks the cache to call `update` for that job before the next session.
    """

    def __init__(self, cache: SchedulerCache, outdate: Callable[[Job], None]) -> None:
        self._cache = cache
        self._outdate = outdate
        self._hold_s = 0.0
        self._gangs: dict[Job, StagedGang] = {}
        self._holding: dict[Job, StagedGang] = {}  # those with `Job.awaits_stage`
        self._sequences: dict[Job, Hashable] = {}  # gangs with stages in sequence, and `_surroundings` at their update
        self._count = 0

    def configure(self, hold_s: float) -> None:
        """Set for how many seconds resources are held for a gang's later pods. With 0 there are no placeholders.

        The time counts from the most recent start of one of the gang's pods.
        """
        if hold_s != self._hold_s:
            self._hold_s = hold_s
            for job in self._gangs:
                self._outdate(job)

    # ---------------------------------------------------------------- sessions

    def expire(self) -> None:
        """Mark the gangs whose placeholders need an update.

        A gang is marked in any of these cases:

        - Its hold has expired.
        - It has new pods that may be ready for placement.
        - One of its placeholders has lost its node.
        - Its stages run one after another, and nodes or queue limits have changed.
        """
        faults = self._cache.cluster_state.object_faults
        for job in faults.select(self._sequences, lambda job: self._sequences[job] != self._surroundings(job)):
            self._outdate(job)
        now = self._cache.clock()
        for job, gang in self._holding.items():
            with faults.isolate(job):
                has_lost = any(task.node_name and task.node is None for task in gang.placeholders.values())
                if gang.until <= now or has_lost or (job.pending and gang.placeholders):
                    self._outdate(job)

    def _surroundings(self, job: Job) -> Hashable:
        """Return a value that changes when nodes, queue limits or the job's queue change.

        The job's placeholders must then be rebuilt, because these facts decide which resources of one stage the next
        stage can reuse.
        """
        state = self._cache.cluster_state
        return state.node_log.position, state.global_version, job.queue

    def bind(self, task: Task) -> None:
        """Keep an allocated placeholder on its node by giving it the status Binding. No bind is sent."""
        assert task.node is not None
        assert task.job is not None
        self._cache.accounting.place(task, BINDING, task.node)
        task.node_name, task.assumed = task.node.name, True
        self._outdate(task.job)

    def evict(self, task: Task) -> None:
        """Have an evicted placeholder removed after the session."""
        assert task.job is not None
        self._outdate(task.job)

    def held(self) -> list[Task]:
        """Return the placeholders that have a node."""
        return [task for gang in self._holding.values() for task in gang.placeholders.values() if task.node is not None]

    def awaited(self, job: Job) -> tuple[int, float]:
        """Return the number of a gang's placeholders, and the unix time at which they expire."""
        gang = self._gangs.get(job)
        return (0, inf) if gang is None else (len(gang.placeholders), gang.until)

    def warning(self, job: Job) -> str:
        """Return why no placeholders could be made for a gang's future pods, or ""."""
        gang = self._gangs.get(job)
        return "" if gang is None else gang.warning

    def obstacle(self, job: Job) -> str:
        """Return why a gang's placeholders can never fit, or "". The gang must have placeholders."""
        return self._gangs[job].obstacle

    def apply_in_simulation(self) -> list[Task]:
        """Turn the placeholders that have a node into real pods, and return them. For simulations only."""
        tasks = self.held()
        for task in tasks:
            task.is_placeholder = False
        return tasks

    # ---------------------------------------------------------------- between sessions

    def drop(self, job: Job) -> None:
        """Remove the placeholders of a gang, and forget it."""
        if (gang := self._gangs.pop(job, None)) is not None:
            self._release(job, gang)

    def rebuild(self, namespace: str) -> None:
        """Remove the pending placeholders in a namespace, so that they are built again; "" means all namespaces."""
        for job, gang in list(self._gangs.items()):
            if namespace in ("", job.namespace):
                self._remove(gang, [slot for slot, task in gang.placeholders.items() if task.status == PENDING])

    def _release(self, job: Job, gang: StagedGang) -> None:
        job.awaits_stage = False
        self._holding.pop(job, None)
        self._sequences.pop(job, None)
        self._remove(gang, list(gang.placeholders))

    def update(self, job: Job, forecast: Forecast | None, *, is_waiting: bool) -> None:
        """Add and remove a gang's placeholders, so that there is one for each pod that `forecast` still expects.

        If `forecast` is None, remove all placeholders. They are also removed when the expected pods have not come in
        time. Pass `is_waiting` to prevent that, if the gang has pending pods that may start only together with the
        placeholders.
        """
        gang, live = self._gangs.setdefault(job, StagedGang()), live_pods(job)
        forecast = forecast if self._hold_s else None
        self._sequences.pop(job, None)
        gang.until = self._time_limit(gang, live)
        job.awaits_stage = forecast is not None and self._cache.clock() < gang.until < inf
        if forecast is None:
            gang.warning = ""
            self._remove(gang, list(gang.placeholders))
        elif is_waiting or job.awaits_stage:
            try:
                self._replace(job, gang, forecast, live)
                gang.warning = ""
            except Unforeseeable as cause:
                self.give_up(job, str(cause))
        elif gang.placeholders:
            self.give_up(job, f"{len(gang.placeholders):,} of them have not come in {self._hold_s:.0f} s")
        if job.awaits_stage:
            self._holding[job] = gang
        else:
            self._holding.pop(job, None)

    def _time_limit(self, gang: StagedGang, live: list[Task]) -> float:
        """Return the unix time until which resources are held for a gang's later pods. `live` are its existing pods.

        Return infinity if none of these has a node. The time counts from the most recent `startTime` of a pod, so a
        scheduler restart does not extend the hold.
        """
        if not gang.bound_at or any(task.status == BINDING for task in live):
            gang.bound_at = self._cache.clock()
        starts = [task.pod.status.start_time for task in live if task.node_name]
        return max((start.timestamp() if start else gang.bound_at for start in starts), default=inf) + self._hold_s

    def _replace(self, job: Job, gang: StagedGang, forecast: Forecast, live: list[Task]) -> None:
        cache, awaits_stage = self._cache, job.awaits_stage
        if forecast.most > MOST_IN_GANG:
            raise Unforeseeable(f"they are more than {MOST_IN_GANG:,}")
        # An unprepared pod keeps its placeholder for as long as that holds something.
        present = [task for task in live if not (awaits_stage and _is_unprepared(task))]
        slots = dict.fromkeys(forecast.slots(present))
        gang.obstacle = forecast.obstacle
        if self._count + len(slots) - len(gang.placeholders) > MOST_IN_ALL:
            raise Unforeseeable(f"all gangs together await more than {MOST_IN_ALL:,} pods")
        # Stages that follow a pending one are placed again with it, or they might be in its way.
        pending = {task.role for task in present if task.status == PENDING}
        holds = {slot: awaits_stage and pending.isdisjoint(slot.role.after) for slot in gang.placeholders}
        self._remove(gang, [slot for slot, task in gang.placeholders.items() if not self._stands(task, holds[slot])])
        replaced = {slot: task for slot, task in gang.placeholders.items() if slot not in slots}
        self._remove(gang, list(replaced))
        for slot in [slot for slot in slots if slot not in gang.placeholders]:
            task = pods.build(cache, forecast.pod(slot), ours=True)
            if task.flaw or task.job_key != job.key:
                raise Unforeseeable(task.flaw or f"the pods of role {slot.role.name} belong to another gang")
            task.is_placeholder = True
            gang.placeholders[slot] = task
            self._count += 1
            pods.insert(cache, task, PENDING)
        if any(slot.role.after for slot in slots):
            self._sequences[job] = self._surroundings(job)
        _hand_over(replaced, job)
        if not any(task.status == BINDING for task in live):
            for task in [task for task in gang.placeholders.values() if task.status == BINDING]:
                cache.accounting.place(task, BOUND, task.node)
                cache.accounting.touch(job)

    def _stands(self, task: Task, awaits_stage: bool) -> bool:
        """Return whether a placeholder can be kept unchanged.

        A pending placeholder can. A placeholder on a node can only if `awaits_stage` is true, which means that
        resources are still held for it. An evicted placeholder cannot.
        """
        if task.status == RELEASING or not task.is_placeholder or task.uid not in self._cache.cluster_state.tasks:
            return False
        return task.status == PENDING or (awaits_stage and task.node is not None)

    def _remove(self, gang: StagedGang, slots: list[Slot]) -> None:
        state = self._cache.cluster_state
        for slot in slots:
            task = gang.placeholders.pop(slot)
            self._count -= 1
            if task.is_placeholder and task.uid in state.tasks:  # a trial may have started or deleted it
                pods.remove(self._cache, task)
                state.changes += 1

    def give_up(self, job: Job, cause: str) -> None:
        """Remove a gang's placeholders, and send a warning event with the `cause`, unless it was just sent."""
        gang = self._gangs.setdefault(job, StagedGang())
        self._release(job, gang)
        text = f"no resources are held for the pods that its operator creates later: {cause}"
        if text != gang.warning:
            gang.warning = text
            self._cache.outbox.send(Event(reference_of(job), "Warning", NOT_HELD, printable(text)))


def _hand_over(replaced: dict[Slot, Task], job: Job) -> None:
    """Nominate a gang's newly created pods to the nodes that their placeholders held.

    `replaced` has these placeholders. Within each role, pods and placeholders are paired in rank order.
    """
    nodes: dict[str, deque[str]] = defaultdict(deque)
    for slot in sorted(replaced, key=lambda slot: slot.number):
        if name := replaced[slot].node_name or nominated_node_name(replaced[slot]):
            nodes[slot.role.name].append(name)
    for task in sorted(job.pending.values(), key=lambda task: rank_of(task.pod.metadata) or (0, 0)) if nodes else ():
        if nodes[task.role] and not (_is_unprepared(task) or nominated_node_name(task)):
            task.marked = WrittenCondition("", "", None, nodes[task.role].popleft())
