"""The state of a job's requests to a node autoscaler. The package `autoscaling` makes the decisions."""

from enum import Enum
from math import ceil, inf
from typing import TYPE_CHECKING, Final

from vcsched.model.waiting.pause import BackOff

if TYPE_CHECKING:
    from vcsched.model.task import Task
    from vcsched.model.waiting.notes import Why

BACK_OFF: Final = BackOff(300.0, 1800.0)
"""How long a job pauses after a failed attempt to get nodes, if the attempt did not keep new nodes empty.

The first pause is five minutes, because an autoscaler does not report its refusal of a pod again within that time.
"""
WASTE_PAUSE_S: Final = 900.0
"""How long a job pauses after a failed attempt during which new nodes were held for it and stayed empty.

Each further attempt of that kind makes the pause eight times as long.
"""
DAY_S: Final = 86_400.0


class Phase(Enum):
    IDLE = "Idle"
    ASKING = "Asking"
    REFUSED = "Refused"
    ORDERED = "Ordered"
    OVERDUE = "Overdue"
    PAUSED = "Paused"


_OPEN: Final = (Phase.ASKING, Phase.REFUSED, Phase.ORDERED, Phase.OVERDUE)
MOVES: Final[dict[Phase, tuple[tuple[Phase, ...], str]]] = {
    Phase.IDLE: ((*_OPEN, Phase.PAUSED), "nodes would not help, or a capability is used up"),
    Phase.ASKING: ((Phase.IDLE, Phase.PAUSED), "it lacks nodes, and no pause lasts"),
    Phase.REFUSED: ((Phase.ASKING,), "refused, while nodes come for others"),
    Phase.ORDERED: ((Phase.ASKING, Phase.REFUSED), "nodes are ordered or arrive"),
    Phase.OVERDUE: ((Phase.ORDERED,), "the pool still grows after --node-wait"),
    Phase.PAUSED: ((Phase.IDLE, *_OPEN), "it lets go, or a pause lasts"),
}
"""The allowed changes of `ScaleUp.phase`, as {new phase: (the phases that may precede it, the cause in words)}.

The manual's diagram is drawn from this table.
"""


def pause_end(steady: float, failures: int, wasteful: int) -> float:
    """Return the monotonic time at which a job may ask the autoscaler for nodes again.

    `failures` counts the job's failed attempts. `wasteful` counts the attempts among them that kept new nodes empty.

    A long pause is rounded so that it ends on a multiple of half an hour, which makes all paused jobs ask at the same
    time. The reason is that each attempt restarts the timers after which the Cluster Autoscaler removes empty nodes. If
    jobs asked one after another, empty nodes would never be removed.
    """
    round_s = BACK_OFF.most_s
    pause_s = min(DAY_S, max(BACK_OFF.pause("", 0.0, failures).until, WASTE_PAUSE_S * 8.0 ** (min(wasteful, 4) - 1)))
    return (
        steady + pause_s if pause_s < round_s else (ceil((steady + pause_s + BACK_OFF.first_s) / round_s) - 1) * round_s
    )


class ScaleUp:
    """The state of one pending job's attempts to get nodes from an autoscaler. Only `enter` changes the phase. Times
    are steady times, unless their names end in `_at`.
    """

    def __init__(self, *, has_started: bool) -> None:
        self.phase = Phase.IDLE
        self.has_started = has_started  # it asks for pods above its minimum
        self.asks = False  # in an attempt, or else with a reservation or because it `keeps_asking`
        self.keeps_asking = False  # in a pause, because a single pod can keep no node empty
        self.due = inf  # when it is judged again although it has not changed

        # What it needs, and what keeps it from asking.
        self.task: Task | None = None  # one of its most expensive pods
        self.pods = 0  # how many of those it needs
        self.amounts: tuple[tuple[int, float], ...] = ()  # by column: what all its needed pods request
        self.by_type: dict[int, float] = {}  # by column: what it may get of the GPU types that capabilities limit
        self.barred_types: list[str] = []  # those for which some of its pods may not ask
        self.label = ""  # of the domain that its nodes must share
        self.is_steered = False  # request pods ask in place of its own
        self.forbidden_until = -inf  # the API server has refused its request pods, so only its own ask
        self.is_unhelped = False  # nodes would not start it, and no capability is the cause
        self.is_capped = False  # it exceeds a capability beside the running jobs and those that await nodes
        self.denial: Why | None = None  # the jobs that ask before it would fill a capability
        self.has_pool = False  # the autoscaler has had or ordered nodes for such pods

        # The latest attempt.
        self.deadline = inf
        self.asked_at = inf
        self.answered_at = -inf  # earlier answers have been dealt with
        self.active_at = -inf  # when its nodes were last on their way; infinity while they are
        self.refusal = ""  # the text of the autoscaler's refusal
        self.is_ordered = False
        self.granted: list[Task] = []  # the pods that capabilities allow to ask
        self.running = 0  # its pods on nodes when the deadline was set
        self.fitting = 0  # for how many of its pods nodes are held
        self.domain = ""
        self.types: list[str] | None = None  # of a mixture that has come: the GPU types that it has yet to ask for
        self.sizes: dict[str, float] = {}  # by each domain that it has let go: the slots that it had then

        # Its failures.
        self.cause = ""  # why no nodes came; "" until an attempt has failed
        self.failures = 0
        self.wasteful: set[int] = set()  # the numbers of those that have kept bought nodes empty
        self.paused_until = -inf
        self.headroom: float | None = None  # the slots that a full pool has lost since, and could get again
        self.has_new_nodes = False  # some have just come, and it would fit if the others were empty

    @property
    def is_open(self) -> bool:
        """Whether an attempt is in progress."""
        return self.phase in _OPEN

    @property
    def awaits(self) -> bool:
        """Whether the job waits for new nodes instead of evicting pods. After a failed attempt, it waits only if nodes
        have been ordered.
        """
        return self.phase is Phase.ORDERED or (self.is_open and not self.cause)

    @property
    def holds(self) -> bool:
        """Whether new nodes are held for the job when they arrive. This matters only if the job is a gang."""
        return self.is_open and (self.is_ordered or bool(self.types))

    @property
    def has_turn(self) -> bool:
        """Whether the job is cleared to ask the autoscaler for the nodes to start on.

        That is so if the queue capabilities allow some of its pods to ask, the job has not started, and none of its
        attempts has failed.
        """
        return bool(self.granted) and not (self.has_started or self.cause)

    @property
    def is_denied(self) -> bool:
        return self.denial is not None

    @property
    def may_evict(self) -> bool:
        return self.is_unhelped or (bool(self.cause) and not self.awaits)

    def enter(self, phase: Phase) -> bool:
        """Change to `phase` if `MOVES` allows that from the present phase. Return whether the change was allowed."""
        if self.phase not in MOVES[phase][0]:
            return False
        self.phase = phase
        if phase is Phase.ASKING:
            self.sizes, self.paused_until, self.headroom, self.has_new_nodes = {}, -inf, None, False
        elif phase is Phase.ORDERED:
            self.is_ordered = self.has_pool = True
        elif not self.is_open:
            self.asks, self.keeps_asking, self.granted, self.due = False, False, [], inf
            self.types = self.types and []
        return True

    def fail(self, cause: str, steady: float) -> None:
        """End the attempt to get nodes as failed, and start a pause. Nodes are no longer held for the job."""
        self.enter(Phase.PAUSED)
        self.cause, self.failures = cause, self.failures + 1
        self.due = self.paused_until = pause_end(steady, self.failures, len(self.wasteful))

    def end_pause(self, at: float = 0.0) -> None:
        """Make the pause end no later than the monotonic time `at`; by default, at once."""
        self.paused_until, self.due = min(at, self.paused_until), min(at, self.due)

    def forget(self) -> None:
        """Forget the job's failed attempts, so that it asks for nodes like a new job.

        Call this when the cause of the failures may be gone.
        """
        self.cause, self.failures, self.wasteful, self.sizes, self.headroom = "", 0, set(), {}, None
        self.end_pause()
