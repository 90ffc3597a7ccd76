"""Why a job or pod is pending, and what was last reported about it."""

from __future__ import annotations

import re
from dataclasses import dataclass
from functools import lru_cache
from typing import NamedTuple

from vcsched.kube.keys import REASON_SCHEDULER_ERROR

_NUMBERS = re.compile(r"\d[\d.,]*")

# Stages that several modules use. The others are spelled where they are detected.
LIMIT = "queue limit"  # the queue may not use so much, however much is free
SHARE = "queue share"  # the rest of the cluster is for other queues
QUOTA = "quota"
INCOMPLETE = "gang incomplete"
BIND = "bind"  # the API server refuses it
UNFIT = "does not fit"  # no node would take the pod even if the node were empty
UNMET = "unmet need"  # a precondition such as a missing claim, checked before any node
NO_ROOM = "no room"
TOPOLOGY = "topology"  # the free resources are not in one domain
WAITS = "waits"  # pipelined: waits for pods to terminate
RESERVED = "reserved"

ANY = "any"
"""The cause of an obstacle that stays the same whatever its sentence says."""


@lru_cache(maxsize=1024)  # many pending jobs have the same sentence
def _without_numbers(sentence: str) -> str:
    return _NUMBERS.sub("#", sentence)


@dataclass(slots=True)
class Why:
    """The main obstacle of a job: a short stage name and a sentence for users, both empty if there is none.

    `cause` identifies the obstacle within its stage where the sentence is too variable for that. `text` is Volcano's
    message for this case, if it has one. `context` tells apart equal obstacles whose sentences would be stale in
    each other's place, as before and after admission. `remark` is the end of the sentence that only a session knows.
    """

    stage: str = ""
    sentence: str = ""
    cause: str = ""
    text: str = ""
    context: str = ""
    remark: str = ""

    @property
    def obstacle(self) -> str:
        """A key that identifies the obstacle and ignores the numbers in its sentence. Reports are repeated when it
        changes."""
        return f"{self.stage}: {self.cause or _without_numbers(self.sentence)}{self.context}"

    @property
    def is_lack_of_nodes(self) -> bool:
        """Whether adding a node could help, which autoscalers need to know."""
        return self.stage in (UNFIT, NO_ROOM, WAITS, RESERVED, "")

    @property
    def reason(self) -> str:
        """The stage as a Kubernetes reason, such as `QueueLimit`."""
        if self.stage == BIND:
            return REASON_SCHEDULER_ERROR
        return "".join(word[0].upper() + word[1:] for word in self.stage.split())


NOTHING = Why()


class Invalid(NamedTuple):
    """Why a job is invalid. It has the reason and message of spec 05 §3.1."""

    reason: str
    message: str


class Said:
    """The obstacle last reported for a job (empty before the first report), and when.

    `other` is a different obstacle that has held `since` then and is not reported yet. `doubts` maps the uid of a pod
    that was reported as schedulable to the time when it stopped fitting.
    """

    __slots__ = ("at", "doubts", "obstacle", "other", "since")

    def __init__(self, obstacle: str, at: float) -> None:
        self.obstacle = obstacle
        self.at = at
        self.other = ""
        self.since = 0.0
        self.doubts: dict[str, float] = {}


@dataclass(slots=True)
class Mark:
    """The condition last written to a pod. `text` is the whole message; `obstacle` is None if another process wrote
    it."""

    reason: str
    text: str
    obstacle: str | None
    nominated: str
