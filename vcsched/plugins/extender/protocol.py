"""The verbs of an extender, and its answers (spec 06 §8.3)."""

from typing import Any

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
    uid: str = msgspec.field(name="UID", default="")


class Vote(msgspec.Struct):
    status: int = 0
    victims: list[Victim] | None = None


class Overused(msgspec.Struct):
    overused: bool = False


class Ready(msgspec.Struct):
    status: bool = False


class Handled(msgspec.Struct, rename="camel"):
    error_message: str = ""


def decode[T: msgspec.Struct](answer: bytes, shape: type[T]) -> T:
    """Decode an extender's JSON answer as Go's decoder does. Raise `msgspec.DecodeError` if it is invalid.

    Keys match in any case, the last duplicate wins, null is the zero value, and bytes that are not UTF-8 are replaced.
    """
    try:
        value = msgspec.json.decode(answer.decode(errors="replace"))
    except RecursionError:
        raise msgspec.DecodeError("it is nested too deeply") from None
    return msgspec.convert(_fields(value, shape), shape)


def _fields(value: Any, shape: type[msgspec.Struct]) -> Any:
    """Return a copy of a JSON object that has only the fields of `shape`, with the keys in the case that `shape` uses.

    A null becomes {}. Any other value that is not an object is returned unchanged, so that `msgspec.convert` refuses
    it.
    """
    if not isinstance(value, dict):
        return {} if value is None else value
    names = {name.casefold(): name for name in shape.__struct_encode_fields__}
    found = {names[key.casefold()]: each for key, each in value.items() if key.casefold() in names and each is not None}
    if isinstance(victims := found.get("victims"), list):
        found["victims"] = [_fields(victim, Victim) for victim in victims]
    if isinstance(scores := found.get("nodeScore"), dict):
        found["nodeScore"] = {node: 0 if score is None else score for node, score in scores.items()}
    return found
