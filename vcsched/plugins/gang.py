"""gang: a job starts with at least its minimum of pods or not at all (spec 05 §3).

The plugin decides whether a job is valid, ready, promised enough room, and starving. Jobs below their minimum come
first, and among them partly bound ones. Victims are only taken from gangs that keep their minimum. When a session
closes, the plugin records what gangs lack. Roles and sub-groups have minima too, but the choice of victims and the
recorded condition consider only the number of pods.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from vcsched.columns.sparse import shrink
from vcsched.framework.plugin import PERMIT, REJECT, Plugin
from vcsched.framework.rule_points import VictimPolicyTraits
from vcsched.kube.keys import (
    REASON_NOT_ENOUGH_PODS_OF_TASK,
    REASON_NOT_ENOUGH_RESOURCES,
    REASON_NOT_ENOUGH_TASKS,
    REASON_SCHEDULED,
    REASON_TASKS_READY,
    REASON_UNSCHEDULABLE,
)
from vcsched.model import readiness
from vcsched.model.status import BINDING, BOUND, HOLDING, PENDING, PIPELINED, RUNNING, SUCCEEDED
from vcsched.model.waiting import messages, texts
from vcsched.model.waiting.notes import Invalid
from vcsched.model.waiting.pause import Pause

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.points import EvictionContext
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.subjob import SubJob
    from vcsched.model.task import Task

Victims = tuple[Sequence["Task"], int]


@dataclass(slots=True)
class Pieces:
    """A gang that is bound in part: until when it may become whole, and how often it has given its room back."""

    uid: str
    until: float
    times: int = 0


class Gang(Plugin):
    """Keeps the gangs that are below their minimum from session to session; they change with touched jobs."""

    name = "gang"

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._unready: dict[str, Job] = {}
        self._larger: dict[str, Job] = {}  # than their minimum
        self._complete_within_s = args.duration_s(
            "complete-within", "5m", about="How long a partially bound gang may hold its nodes."
        )
        self.stage_hold_s = args.duration_s(
            "stage-hold",
            "15m",
            about="How long resources are held for pods that an operator creates later; 0s: not at all.",
            may_be_zero=True,
        )
        self._pieces: dict[str, Pieces] = {}  # by job key

    def open(self, ssn: Session) -> None:
        for key in ssn.cluster.departed:
            self._larger.pop(key, None)
        for key, job in ssn.touched.items():
            if not ssn.compat.loss_starts_anew:
                _look_at(job)
            if len(job.tasks) > job.min_available:
                self._larger[key] = job
            else:
                self._larger.pop(key, None)
        ssn.job_valid.add(self, flaw)
        ssn.job_order.add(self, lambda a, b: progress(a) - progress(b), key=progress, lasts=True)
        ssn.sub_job_order.add(self, unready_first)
        ssn.job_ready.add(self, lambda job: job.is_whole())
        ssn.sub_job_ready.add(self, lambda sub: sub.is_ready())
        ssn.job_pipelined.add(self, lambda job: PERMIT if is_pipelined(job) else REJECT)
        ssn.sub_job_pipelined.add(self, lambda sub: PERMIT if sub.is_pipelined() else REJECT)
        ssn.job_starving.add(self, lambda job: job.is_starving())
        traits = VictimPolicyTraits(
            counts_gone=True, judges_each=True, judges_alike=True, could_lose=has_surplus, losers=self._larger.values
        )
        ssn.preemptable.add(self, above_minimum, traits)
        ssn.reclaimable.add(self, above_minimum, traits)
        ssn.unified_evictable.add(self, whole_gangs, VictimPolicyTraits(judges_each=True, judges_alike=True))

    def close(self, ssn: Session) -> None:
        """Conditions and metrics of the jobs that changed; the count of unready gangs is kept."""
        for key in ssn.cluster.departed:
            self._unready.pop(key, None)
        for job in ssn.touched.values():
            self._record(ssn, job)
        shrink(self._unready)
        ssn.metrics.jobs.set_unscheduled_jobs(len(self._unready))
        if not ssn.compat.pieces_hold_room:
            self._give_back(ssn)

    def _give_back(self, ssn: Session) -> None:
        """Gangs that were bound in part, never were whole and cannot be completed in time lose the pods they have. They
        are tried again after a pause, which is longer each time."""
        for key, job in ssn.touched.items():
            if job.whole_with:
                self._pieces.pop(key, None)
            elif key not in self._pieces and job.partially_bound and _holds(job):
                self._pieces[key] = Pieces(job.uid, ssn.steady + self._complete_within_s)
        for key, pieces in list(self._pieces.items()):
            held = ssn.jobs.get(key)
            if held is None or held.uid != pieces.uid:
                del self._pieces[key]
            elif pieces.until <= ssn.steady and _holds(held):
                pieces.times += 1
                pause = self._complete_within_s * min(12, pieces.times)
                pieces.until = ssn.steady + pause + self._complete_within_s
                self._evict(ssn, held, pause)

    def _evict(self, ssn: Session, job: Job, pause: float) -> None:
        statement = ssn.statement()
        for task in list(job.tasks.values()):
            if task.status in (BOUND, RUNNING):
                statement.evict(task, self.name)
        statement.commit()
        job.partially_bound = False
        job.pause = Pause("other jobs get their turn first", ssn.steady + pause)
        ssn.set_back(job)
        ssn.refusals.record(job, messages.GANG_RELEASED())

    def _record(self, ssn: Session, job: Job) -> None:
        self._unready.pop(job.key, None)
        if not job.attached or not job.tasks:
            return
        lacking = 0
        if job.is_whole():
            job.partially_bound = False
        if job.is_ready():
            ssn.set_condition(job, REASON_SCHEDULED, "True", REASON_TASKS_READY, "")
        elif is_leaving(job):
            return
        else:
            lacking = job.min_available - readiness.ready(job.counts) - placed_needlessly(job)
            message = texts.gang_message(lacking, job, whole=ssn.compat.whole_texts)
            ssn.set_condition(job, REASON_UNSCHEDULABLE, "True", REASON_NOT_ENOUGH_RESOURCES, message)
            self._unready[job.key] = job
            ssn.metrics.jobs.retried(job.key)
        ssn.metrics.jobs.set_unscheduled(job.key, lacking)


def _look_at(job: Job) -> None:
    """Find out whether a gang that changed is whole or in pieces. What it lacks because its minimum was raised it has
    not lost, and it queues for that like others."""
    least = max(1, job.min_available)  # 0 where the PodGroup is still to come
    if least > job.whole_with and _shown(job) >= least:
        job.whole_with = least
    job.partially_bound = job.is_partial_gang() and not 0 < job.whole_with < job.min_available


def _shown(job: Job) -> int:
    """Pods that count for the minimum and are on nodes, as the API server shows them."""
    return job.counts[BOUND] + job.counts[RUNNING] + job.counts[SUCCEEDED]


def _holds(job: Job) -> bool:
    """Whether the gang is in pieces, whatever this session has tried for it."""
    counts = job.counts
    return 0 < counts[BINDING] + _shown(job) < job.min_available


def flaw(job: Job) -> Invalid | None:
    """Why a job cannot start in its present form, or None."""
    if job.role_minimum and not job.roles_valid():
        return Invalid(REASON_NOT_ENOUGH_PODS_OF_TASK, "Not enough valid pods of each task for gang-scheduling")
    if job.policies and not job.groups_reach("exists"):
        return Invalid(REASON_NOT_ENOUGH_PODS_OF_TASK, "Not enough valid subGroups of each task for gang-scheduling")
    valid = readiness.valid(job.counts)
    if valid < job.min_available:
        text = f"Not enough valid tasks for gang-scheduling, valid: {valid}, min: {job.min_available}"
        return Invalid(REASON_NOT_ENOUGH_TASKS, text)
    return None


def unready_first(a: Job | SubJob, b: Job | SubJob) -> int:
    """Jobs below their minimum come first."""
    return int(a.is_ready()) - int(b.is_ready())


def progress(job: Job) -> int:
    """0: partly bound, so that its room is of no use until the others follow; 1: below its minimum; 2: at its
    minimum."""
    if readiness.counted(job.counts) >= job.min_available and not (job.partially_bound and job.is_partial_gang()):
        return 2
    return 0 if job.partially_bound else 1


def is_pipelined(job: Job) -> bool:
    """Whether the gang reaches its minimum together with pods that are promised room."""
    return job.is_pipelined() and job.roles_pipelined() and job.groups_reach("is_pipelined")


def is_leaving(job: Job) -> bool:
    """Whether the gang is below its minimum only because running pods are being deleted, and no pod is waiting."""
    counts = job.counts
    return (
        job.releasing_placed > 0
        and not counts[PENDING]
        and not counts[PIPELINED]
        and job.already_scheduled >= job.min_available
    )


def placed_needlessly(job: Job) -> int:
    """Pending tasks that had been placed, in a statement that was undone because the gang was not complete."""
    return sum(t.attempt is not None and t.attempt.status in HOLDING for t in job.pending.values())


def has_surplus(job: Job) -> bool:
    """Whether the gang has more pods than its minimum."""
    return (
        len(job.tasks) > job.min_available < readiness.ready(job.counts) and job.attached and not job.is_indivisible()
    )


def above_minimum(evictor: Task, candidates: Sequence[Task]) -> Victims:
    """The candidates, in their order, without which their gangs still have their minimum."""
    ready: dict[str, int] = {}
    victims = []
    for task in candidates:
        job = task.job
        if job is None or not has_surplus(job):
            continue
        count = ready.get(job.key)
        if count is None:
            count = readiness.ready(job.counts)
        if count > job.min_available:
            count -= 1
            victims.append(task)
        ready[job.key] = count
    return victims, PERMIT


def whole_gangs(evictor: EvictionContext, candidates: Sequence[Task]) -> Victims:
    """All candidates: the gang actions choose whole gangs, or the pods above a minimum, themselves."""
    return candidates, PERMIT
