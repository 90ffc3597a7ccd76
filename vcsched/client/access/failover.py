"""Repeats a question while no scheduler leads, so that a failover or an upgrade only delays a command."""

import os
import time
from collections.abc import Callable
from itertools import count
from typing import NamedTuple

from vcsched.client.access.connection import current
from vcsched.client.errors import Error
from vcsched.client.notes import say
from vcsched.client.polling import poll
from vcsched.kube.printable import printable

STANDBY = "this replica stands by"
RETRY_S = 60
"""How long a request is retried by default while no scheduler leads.

That is enough for the old leader's lease to expire and, if its node has died, for its pod to leave the Service.
"""
_PAUSE_S = 1.0
_ANNOUNCED_REPEAT = 3  # after two pauses
_HISTORY_IS_DOWN = b"the history is unavailable"  # a scheduler has answered, and commands go on without the history

Answer = tuple[int, bytes]
"""The HTTP status and body of a response."""


class Request(NamedTuple):
    method: str
    target: str  # path and query
    body: bytes | None
    timeout_s: float


def retry_until_leader(send: Callable[[], Answer]) -> Answer:
    """Call `send` until a leading scheduler answers or the retry time is up, and return the last answer.

    After one request has timed out, the command's later requests are not retried, so that it does not wait the full
    time for each. Retrying resumes once a leader has answered.
    """
    connection = current()
    give_up_at = min(time.monotonic() + (0 if connection.lacks_leader else _retry_s()), connection.deadline)
    repeats = count(1)

    def again() -> Answer:
        if next(repeats) == _ANNOUNCED_REPEAT:
            say("waiting for a scheduler to lead")
        return send()

    if not _is_answered(answer := send()) and (left_s := give_up_at - time.monotonic()) > 0:
        answer = poll(again, left_s, _PAUSE_S, until=_is_answered)
    connection.lacks_leader = not _is_answered(answer)
    return answer


def _is_answered(answer: Answer) -> bool:
    status, body = answer
    return status not in (502, 503) or body.startswith(_HISTORY_IS_DOWN)


def _retry_s() -> int:
    text = os.environ.get("VCSCHED_RETRY_SECONDS") or str(RETRY_S)
    if not text.isdecimal():
        raise Error(printable(f"VCSCHED_RETRY_SECONDS is {text!r}; write a whole number of seconds"))
    return int(text)
