"""Records evictions, refused evictions, and which jobs reclaimed resources from which queues.

The API server may refuse an eviction, for example because of a webhook, a missing permission or overload. The first
retry is allowed at once, and later ones after 2, 4, … seconds, at most a minute. During such a pause the pod is not
chosen as a victim.

The records are kept only in memory, and the oldest are dropped first. A lost record costs one more attempt at worst.
Spec 02 §15, docs/design.md#writes.
"""

from collections import OrderedDict, deque
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, NamedTuple

from vcsched.kube.workloads.references import scoped_uid
from vcsched.model.waiting.pause import NO_PAUSE, BackOff, Pause

if TYPE_CHECKING:
    from vcsched.kube.objects import PodCondition
    from vcsched.model.job import Job
    from vcsched.model.task import Task

DELETED = "deleted"
FORCE_DELETE = "force-delete"  # the action that ends a pod on a dead node
_AFTER_REFUSAL = BackOff(2.0, 60.0, at_once=1)
_RECLAIM_PAUSE = BackOff(60.0)  # how long a queue that lost resources leaves alone the job that has them
_SHOWN = 1_000
_KNOWN = 10_000


@dataclass(slots=True)
class Evicted:
    """One eviction: which pod, why, and for which job."""

    at: float  # unix seconds
    pod: str
    job: str
    queue: str
    reason: str  # the action's name, and for a gang that is evicted whole the outcome
    beneficiary: str  # key of the job it was made for; "" if for none
    to_queue: str  # that job's queue
    outcome: str = ""  # DELETED, or why it was refused; "" while the API server has not answered
    to_name: str = ""  # the beneficiary as users know it

    @property
    def action(self) -> str:
        return self.reason.partition(":")[0]


class Refusal(NamedTuple):
    """The record of a pod whose eviction the API server has refused, with the pause before the next attempt."""

    pod: str
    pause: Pause  # its cause is the API server's answer
    was_ready: PodCondition | None  # its condition before the first of these attempts

    @property
    def times(self) -> int:
        return self.pause.times

    @property
    def until(self) -> float:
        return self.pause.until

    @property
    def reason(self) -> str:
        return self.pause.cause


class EvictionRecords:
    """Remembers recent evictions, refused evictions, and which jobs reclaimed resources from which queues.

    `latest` has the last evictions, oldest first. `refusals` has the pods whose eviction was refused, by uid.
    """

    def __init__(self) -> None:
        self.latest: deque[Evicted] = deque(maxlen=_SHOWN)
        self.refusals: dict[str, Refusal] = {}
        self._ended: list[Evicted] = []
        # by `_origin` of a job: the queues that it took resources from. An OrderedDict finds its oldest key faster.
        self._won: dict[str, dict[str, Pause]] = OrderedDict()

    def end(self, entry: Evicted, outcome: str) -> None:
        """Record the API server's answer to an eviction. `outcome` is `DELETED`, or why the eviction was refused."""
        entry.outcome = outcome
        self._ended.append(entry)

    def take_ended(self) -> list[Evicted]:
        """Return the evictions that the API server has answered since the last call."""
        ended, self._ended = self._ended, []
        return ended

    # ------------------------------------------------------------------ refusals

    def refused(self, task: Task, reason: str, now: float, was_ready: PodCondition | None = None) -> Refusal:
        """Record that a pod's eviction was refused, and start or lengthen the pause before the next attempt.

        `was_ready` is the pod's Ready condition from before the first attempt.
        """
        known = self.refusals.pop(task.uid, None)
        pause = _AFTER_REFUSAL.after(NO_PAUSE if known is None else known.pause, reason, now)
        refusal = self.refusals[task.uid] = Refusal(task.key, pause, was_ready)
        _forget_oldest(self.refusals)
        return refusal

    def let_go(self, task: Task) -> None:
        """Forget the refused evictions of a pod, because the API server has now accepted one."""
        self.refusals.pop(task.uid, None)

    def refused_until(self, task: Task) -> float:
        """Return the monotonic time until which a pod is not evicted again after a refusal; 0 if there was none."""
        refusal = self.refusals.get(task.uid) if self.refusals else None
        return refusal.pause.until if refusal is not None else 0.0

    # ------------------------------------------------------------------ pauses against reclaiming back

    def won(self, winner: Job, loser: Job | None, queue: str, now: float) -> None:
        """Record that the job `winner` reclaimed resources from the job `loser`, which is in `queue`.

        For a while, `queue` may then not reclaim from `winner`, so that resources do not go back and forth. Any queue
        that was barred from reclaiming from `loser` is barred from `winner` too. The pause doubles if `loser` had
        itself reclaimed from the winner's queue.
        """
        before = self._won.get(_origin(loser), {}) if loser is not None else {}
        pause = _RECLAIM_PAUSE.after(
            before.get(winner.queue_name, NO_PAUSE), "that job has reclaimed its resources from this queue", now
        )
        origin = _origin(winner)
        won = self._won.pop(origin, {})
        for name, reclaim_pause in (*before.items(), (queue, pause)):
            if name != winner.queue_name and (name not in won or won[name].until < reclaim_pause.until):
                won[name] = reclaim_pause
        self._won[origin] = won
        _forget_oldest(self._won)

    def reclaim_pause(self, job: Job, queue: str) -> Pause | None:
        """Return the pause during which `queue` must not reclaim from `job`, or None. `won` starts such pauses."""
        won = self._won.get(_origin(job)) if self._won else None
        return won.get(queue) if won else None


def _origin(job: Job) -> str:
    """Return a key for a job that stays the same when its controller recreates its PodGroup."""
    owners = job.obj.metadata.owner_references if job.obj is not None else ()
    uid = next((owner.uid for owner in owners if owner.controller), "") or job.uid
    return scoped_uid(job.namespace, uid) if uid else job.key


def _forget_oldest(known: dict[str, Any]) -> None:
    if len(known) > _KNOWN:
        del known[next(iter(known))]
