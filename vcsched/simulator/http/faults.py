"""Fault injection: simulates what can go wrong between a client and a real API server.

A fault is a rule. Patterns for the verb and the resource select the requests. The rule skips the first `after` matching
requests and affects the next `count`. With a `probability` below 1, it affects a request only by chance, using a seeded
generator. Add rules from Python (`Faults.add`), or over HTTP at `/simulator/faults`:

    POST   {"verb": "create", "resource": "pods/binding", "code": 429, "retry_after_s": 2, "count": 5}
    POST   {"verb": "watch", "resource": "pods", "action": "cut"}
    GET    the faults with their hit counts        DELETE  all of them

The actions are:

- `error`: answer with the status `code`.
- `lost`: carry out the request, and close the connection without an answer.
- `latency`: wait `seconds` before handling the request.
- `cut`: end a watch without a final chunk.
- `stall`: send nothing on a watch for `seconds`.
- `gone`: send the 410 error event on a watch.

The last three also affect watches that are already open.
"""

import random
from collections.abc import Callable, Iterator
from fnmatch import fnmatchcase
from typing import Literal

import msgspec

Action = Literal["error", "lost", "latency", "cut", "stall", "gone"]
WATCH_ACTIONS = ("cut", "stall", "gone")


class Fault(msgspec.Struct, kw_only=True, forbid_unknown_fields=True):
    """A rule that injects a fault into matching requests. Patterns are shell globs, and the verbs are those of RBAC."""

    verb: str = "*"
    resource: str = "*"  # "pods", "pods/binding", "podgroups.scheduling.volcano.sh"
    namespace: str = "*"
    name: str = "*"
    action: Action = "error"
    code: int = 500
    retry_after_s: int = 1  # with code 429
    seconds: float = 1.0  # of latency or stall
    after: int = 0  # let so many pass first
    count: int | None = 1  # hit so many; None: without end
    probability: float = 1.0
    seen: int = 0
    hits: int = 0


class Faults:
    """The active fault rules. `active` is False while there are none, so that requests can skip the check."""

    def __init__(self, seed: int = 0) -> None:
        self.active = False
        self._faults: list[Fault] = []
        self._random = random.Random(seed)
        self.on_add: Callable[[], None] = lambda: None  # the server wakes its open streams

    def add(self, fault: Fault) -> Fault:
        """Activate a fault rule and return it. Its `hits` counts the requests that it has affected."""
        self._faults.append(fault)
        self.active = True
        self.on_add()
        return fault

    def clear(self) -> None:
        """Remove all fault rules."""
        self._faults.clear()
        self.active = False

    def __iter__(self) -> Iterator[Fault]:
        return iter(self._faults)

    def hit(self, verb: str, resource: str, namespace: str, name: str, *, watch: bool = False) -> Fault | None:
        """Return the first fault rule that applies to a request, and count the hit.

        With `watch`, consider only the rules whose action applies to an open watch (`cut`, `stall`, `gone`).
        """
        for fault in self._faults:
            if watch != (fault.action in WATCH_ACTIONS):
                continue
            if fault.count is not None and fault.hits >= fault.count:
                continue
            if not (
                fnmatchcase(verb, fault.verb)
                and fnmatchcase(resource, fault.resource)
                and fnmatchcase(namespace, fault.namespace)
                and fnmatchcase(name, fault.name)
            ):
                continue
            fault.seen += 1
            if fault.seen <= fault.after:
                continue
            if fault.probability < 1 and self._random.random() >= fault.probability:
                continue
            fault.hits += 1
            return fault
        return None
