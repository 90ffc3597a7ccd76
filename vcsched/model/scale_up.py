"""What a job has asked of a node autoscaler, and what came of it. `autoscaling` decides on it."""

from __future__ import annotations

from math import ceil, inf
from typing import TYPE_CHECKING, Final

from vcsched.model.waiting.pause import NO_PAUSE, BackOff

if TYPE_CHECKING:
    from collections.abc import Iterable

    from vcsched.model.task import Task
    from vcsched.model.waiting.notes import Why

BACK_OFF: Final = BackOff(300.0, 1800.0)
"""The pauses after attempts that bought nothing. Autoscalers repeat no refusal of a pod within five minutes."""
SHORT_PAUSE_S: Final = 600.0
"""The pause of a gang for which its pool should have room. It triples with each such attempt that fails."""
DAY_S: Final = 86_400.0
_BUDGET_S: Final = 3_000.0  # a job that has kept nodes empty for so long asks once a day
_SCALE_DOWN_S: Final = 600.0  # the Cluster Autoscaler's default time until it removes an empty node


class ScaleUp:
    """The attempts of one pending job. An attempt ends when the job starts, or with a pause.

    A job `awaits` nodes in its first attempt, and in later ones once a purchase is confirmed. It then evicts nobody.
    Times are steady times, unless they are compared with those of objects.
    """

    def __init__(self, *, has_started: bool) -> None:
        self.has_started = has_started  # it asks for pods above its minimum
        self.asks = False
        self.keeps_asking = False  # during a pause, because a single pod can keep no node empty
        self.is_steered = False  # request pods ask in place of its own
        self.forbidden_until = -inf  # the API server has refused its request pods, so only its own ask
        self.awaits = False
        self.awaits_spare = False  # it was refused, but may get the nodes that come for another job
        self.may_inherit = False  # such a job is a gang that has been refused the rest of its nodes
        self.is_unhelped = False  # nodes would not start it, and no capability is the cause
        self.is_capped = False  # it exceeds a capability beside the running jobs and those that await nodes
        self.denial: Why | None = None  # the jobs that ask before it would fill a capability
        self.granted: list[Task] = []  # the pods that capabilities allow to ask in this attempt

        self.task: Task | None = None  # one of its dearest pods
        self.pods = 0  # how many of those it needs
        self.amounts: tuple[tuple[int, float], ...] = ()  # by column: what all its needed pods request
        self.by_type: dict[int, float] = {}  # by column: what it may get of the GPU types that capabilities limit
        self.barred_types: list[str] = []  # those for which some of its pods may not ask
        self.fitting = 0  # for how many of them nodes are held
        self.label = ""  # of the domain that its nodes must share
        self.domain = ""
        self.refused_domains: set[str] = set()

        self.since = inf  # the start of the attempt; infinity outside of one
        self.deadline = inf
        self.first_deadline = inf  # that of the attempt that failed first
        self.due = inf  # when it is judged again although it has not changed
        self.asked_at = inf  # the start of the latest attempt as a unix time
        self.answered_at = -inf  # the unix time of the last answer that has been dealt with
        self.refused_at = -inf  # that of a refusal that does not count yet
        self.contested_at = -inf  # that of the last refusal that other jobs may have caused
        self.running = 0  # its pods on nodes when the attempt began
        self.is_confirmed = False  # nodes have been ordered in the latest attempt
        self.has_given_way = False  # all of those have come, and other jobs had the first choice
        self.has_pool = False  # the autoscaler has had or ordered nodes for such pods

        self.cause = ""  # why no nodes came; "" until an attempt has failed
        self.failures = 0
        self.pause = NO_PAUSE
        self.was_refused = False
        self.has_new_chance = False  # the cause of the latest failure may be gone
        self.expects_some = False  # it was refused a part of its nodes, and the others have not come yet
        self.was_scattered = False  # its first attempt has left enough free nodes, but in several domains
        self.has_new_nodes = False  # some have come all the same, and it would fit if the others were empty
        self.peaks: dict[str, tuple[float, float]] | None = None  # of a full pool by domain: its slots, and used ones
        self.headroom: float | None = None  # the slots that this pool has lost since, and could get again
        self.sizes: dict[str, float] = {}  # by domain: the most slots that the autoscaler's answers have allowed
        self.short_pauses = 0  # how many pauses those have ended
        self.short_pause_until = inf
        self.uncharged_s = 0.0  # the cost of the failed attempt, if its nodes turn out to stay empty
        self._wasted_s = 0.0
        self._kept_since: dict[str, float] = {}  # by node name: since when each attempt has found it empty
        self.longest_kept_s = 0.0  # the longest such time, which a purchase may cost again

    @property
    def is_open(self) -> bool:
        """Whether an attempt is in progress."""
        return self.since < inf

    @property
    def has_turn(self) -> bool:
        """Whether capabilities have allowed its first attempt to start."""
        return bool(self.granted) and not (self.has_started or self.cause)

    @property
    def is_denied(self) -> bool:
        return self.denial is not None

    @property
    def may_evict(self) -> bool:
        return self.is_unhelped or (bool(self.cause) and not (self.awaits or self.awaits_spare))

    @property
    def has_pending_refusal(self) -> bool:
        """Whether some of its pods were refused in this attempt, which does not count yet."""
        return self.refused_at >= self.asked_at

    def peak_slots(self) -> float:
        """Return the most slots that a full pool has had."""
        return sum([size for size, _ in (self.peaks or {}).values()], 0.0)

    def unseen_slots(self) -> float:
        """Return by how much the autoscaler's answers put the size of a full pool above its peak."""
        if not (self.peaks and self.sizes):
            return 0.0
        return max(0.0, max(self.sizes.values()) - self.peak_slots())

    def begin(self, steady: float, now: float, wait_s: float, running: int) -> None:
        """Begin an attempt."""
        self.since, self.deadline, self.asked_at, self.running = steady, steady + wait_s, now, running
        self.awaits, self.is_confirmed, self.fitting = not self.cause, False, 0
        self.peaks, self.uncharged_s = None, 0.0
        self.has_new_nodes = self.expects_some = self.was_scattered = self.has_given_way = False
        self.end_pause()

    def rest(self) -> None:
        """Stop asking, without a pause."""
        self.since = self.deadline = self.due = inf
        self.asks = self.keeps_asking = self.awaits = False
        self.granted = []

    def fail(self, cause: str, steady: float, *, was_refused: bool = False, empty_nodes: Iterable[str] = ()) -> None:
        """End the attempt with a pause. It has kept the autoscaler from removing the `empty_nodes`."""
        self._kept_since = {name: self._kept_since.get(name, steady) for name in empty_nodes}
        kept_s = steady - min(self._kept_since.values(), default=steady)
        self.longest_kept_s = max(self.longest_kept_s, kept_s)
        self.uncharged_s = steady - self.since + _SCALE_DOWN_S if self.is_confirmed else 0.0
        self.has_new_chance, self.short_pause_until = False, steady + SHORT_PAUSE_S * 3**self.short_pauses
        self.failures, self.first_deadline = self.failures + 1, min(self.first_deadline, self.deadline)
        self.cause, self.was_refused, self.pause = cause, was_refused, BACK_OFF.after(self.pause, cause, steady)
        if self.pause.until >= steady + BACK_OFF.most_s:
            self.pause = self.pause._replace(until=_next_round(steady, kept_s))
        self._lengthen_pause(steady)
        self.rest()

    def charge(self, steady: float) -> None:
        """Count the cost of the failed attempt, because nodes were bought for nothing."""
        self._wasted_s, self.uncharged_s = self._wasted_s + self.uncharged_s, 0.0
        self._lengthen_pause(steady)

    def _lengthen_pause(self, steady: float) -> None:
        """After prompt refusals this gives about 15 minutes, 2, 7, 16 and then 24 hours, so that a job keeps nodes
        empty for less than 5 % of a day."""
        until = steady + DAY_S * min(1.0, self._wasted_s / _BUDGET_S) ** 3
        self.pause = self.pause._replace(until=max(until, self.pause.until))

    def expect_room(self) -> None:
        """Forget that its pool was full, and end the pause."""
        self.peaks, self.has_new_chance, self.short_pause_until = None, True, inf
        self.end_pause()

    def end_pause(self, at: float = 0.0) -> None:
        """End the pause now, or at the latest at a steady time."""
        self.pause, self.due = self.pause._replace(until=min(at, self.pause.until)), min(at, self.due)


def _next_round(steady: float, kept_s: float) -> float:
    """Return when all jobs with the longest pause ask again. Each attempt restarts the Cluster Autoscaler's idle
    timers, so jobs that asked in turn would keep empty nodes for ever. The idle time is unknown, so a job that has kept
    a node for `kept_s` takes only every second, fourth or later round."""
    interval_s = BACK_OFF.most_s
    while interval_s < min(kept_s + BACK_OFF.first_s, DAY_S / 2):
        interval_s *= 2
    return ceil((steady + BACK_OFF.first_s) / interval_s) * interval_s
