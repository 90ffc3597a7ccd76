"""The pod conditions by which the retry controller says that a job has gone back to its queue for a further run.

Users cannot write conditions. So a job gets a new time limit only together with a new place at the back of its queue.
"""

from collections.abc import Iterable
from typing import Final, Protocol

from vcsched import formats
from vcsched.kube import keys

REQUEUED: Final = "Requeued"
"""The reason of the condition `keys.OWN_FAILURE` on each pod of a run that is followed by another."""
FORMAT: Final = f"Version{formats.RUN}"
"""The reason of the condition `keys.RUN`."""


class Condition(Protocol):
    @property
    def type(self) -> str: ...
    @property
    def reason(self) -> str: ...
    @property
    def message(self) -> str: ...


def is_requeued(conditions: Iterable[Condition]) -> bool:
    return any(each.type == keys.OWN_FAILURE and each.reason == REQUEUED for each in conditions)


def requeues_before(conditions: Iterable[Condition]) -> int | None:
    """Return how often a pod's job went back to its queue before this pod, or None if that is not written yet."""
    found = None
    for each in conditions:
        if each.type == keys.RUN and each.reason == FORMAT and each.message.isdecimal():
            return int(each.message)
        found = 0 if each.type == keys.OWN_FAILURE else found
    return found
