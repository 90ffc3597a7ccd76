"""What is noted on a job or pod that waits: what holds it back, and what its users were last told."""

from __future__ import annotations

import re
from dataclasses import dataclass
from functools import lru_cache
from typing import NamedTuple

from vcsched.kube.keys import REASON_SCHEDULER_ERROR

_NUMBERS = re.compile(r"\d[\d.,]*")

# Stages that several modules speak of; the others are named where they are found.
LIMIT = "queue limit"  # the queue may not use so much, however much is free
SHARE = "queue share"  # the rest of the cluster is for other queues
QUOTA = "quota"
INCOMPLETE = "gang incomplete"
BIND = "bind"  # the API server refuses it
UNFIT = "does not fit"  # no node would take it, were it empty
UNMET = "unmet need"  # a claim that is not there, for example: no node is looked at before it is
NO_ROOM = "no room"
WAITS = "waits"  # for pods that leave the room it was promised
RESERVED = "reserved"

ANY = "any"
"""The cause of an obstacle that stays the same whatever its sentence says."""


@lru_cache(maxsize=1024)  # all who wait for the same are told the same
def _without_numbers(sentence: str) -> str:
    return _NUMBERS.sub("#", sentence)


@dataclass(slots=True)
class Why:
    """The first obstacle: a short stage name and the sentence; both empty where nothing holds a job back. `cause` tells
    obstacles of a stage apart where the sentence does not. `text`: Volcano's, where it has one for this."""

    stage: str = ""
    sentence: str = ""
    cause: str = ""
    text: str = ""

    @property
    def obstacle(self) -> str:
        """The same as long as only numbers change."""
        return f"{self.stage}: {self.cause or _without_numbers(self.sentence)}"

    @property
    def is_lack_of_nodes(self) -> bool:
        """Whether one more node could help."""
        return self.stage in (UNFIT, NO_ROOM, WAITS, RESERVED, "")

    @property
    def reason(self) -> str:
        """The stage as Kubernetes writes reasons: `QueueLimit`."""
        if self.stage == BIND:
            return REASON_SCHEDULER_ERROR
        return "".join(word[0].upper() + word[1:] for word in self.stage.split())


NOTHING = Why()


class Invalid(NamedTuple):
    """Why a job cannot take part; reason and message of spec 05 §3.1."""

    reason: str
    message: str


class Said:
    """What was last said about a job, and when; `other` is an obstacle that has taken its place `since`. `obstacle` is
    empty before anything is said. `doubts` has, by uid, since when pods do not fit that were told that they do."""

    __slots__ = ("at", "doubts", "obstacle", "other", "since")

    def __init__(self, obstacle: str, at: float) -> None:
        self.obstacle = obstacle
        self.at = at
        self.other = ""
        self.since = 0.0
        self.doubts: dict[str, float] = {}


@dataclass(slots=True)
class Mark:
    """What a pod was last told; `obstacle` None: told before this process started. `text` is the whole message."""

    reason: str
    text: str
    obstacle: str | None
    nominated: str
