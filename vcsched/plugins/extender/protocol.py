"""The verbs of an extender, and its answers (spec 06 §8.3)."""

from __future__ import annotations

import msgspec

VERBS = {
    "onSessionOpen": "is sent the whole cluster when a session has something to do",
    "onSessionClose": "is called when a session ends",
    "predicate": "says whether a pod may run on a node",
    "prioritize": "scores nodes for a pod",
    "preemptable": "chooses among the victims of preempt",
    "reclaimable": "chooses among the victims of reclaim",
    "queueOverused": "says whether a queue gets no more",
    "jobEnqueueable": "votes on the admission of a job",
    "jobEnqueued": "is called when a job is admitted",
    "jobReady": "says whether a job may be bound",
    "allocateFunc": "is called for each placement, and may refuse it",
    "deallocateFunc": "is called for an eviction, or for a placement that is undone",
}


class Predicate(msgspec.Struct):
    status: str = ""
    code: int = 0


class Priorities(msgspec.Struct, rename="camel"):
    node_score: dict[str, float] | None = None
    error_message: str = ""


class Victim(msgspec.Struct):
    uid: str = msgspec.field(name="UID")


class Vote(msgspec.Struct):
    status: int = 0
    victims: list[Victim] | None = None


class Overused(msgspec.Struct):
    overused: bool = False


class Ready(msgspec.Struct):
    status: bool = False


class Handled(msgspec.Struct, rename="camel"):
    error_message: str = ""
