"""Repeats a question while no scheduler leads, so that a failover or an upgrade only delays a command."""

import math
import os
import time
from collections.abc import Callable
from itertools import count
from typing import NamedTuple

import click

from vcsched.cli.client.polling import poll
from vcsched.cli.text.notes import say
from vcsched.kube.printable import printable

STANDBY = "this replica stands by"
RETRY_S = 60
"""How long a request is retried by default while no scheduler leads.

That is enough for the old leader's lease to expire and, if its node has died, for its pod to leave the Service.
"""
_PAUSE_S = 1.0
_ANNOUNCED_REPEAT = 3  # after two pauses
_HISTORY_IS_DOWN = b"the history is unavailable"  # a scheduler has answered, and commands go on without the history
_GAVE_UP = "vcsched.gave_up"
_DEADLINE = "vcsched.deadline"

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
    ctx = click.get_current_context(silent=True)
    notes = ctx.meta if ctx is not None else {}
    give_up_at = min(time.monotonic() + (0 if notes.get(_GAVE_UP) else _retry_s()), notes.get(_DEADLINE, math.inf))
    repeats = count(1)

    def again() -> Answer:
        if next(repeats) == _ANNOUNCED_REPEAT and ctx is not None and not ctx.resilient_parsing:
            say("waiting for a scheduler to lead")
        return send()

    if not _is_answered(answer := send()) and (left_s := give_up_at - time.monotonic()) > 0:
        answer = poll(again, left_s, _PAUSE_S, until=_is_answered)
    notes[_GAVE_UP] = not _is_answered(answer)
    return answer


def _is_answered(answer: Answer) -> bool:
    status, body = answer
    return status not in (502, 503) or body.startswith(_HISTORY_IS_DOWN)


def give_up_by(deadline: float) -> None:
    """Stop retrying the running command's requests after the monotonic time `deadline`."""
    click.get_current_context().meta[_DEADLINE] = deadline


def _retry_s() -> int:
    text = os.environ.get("VCSCHED_RETRY_SECONDS") or str(RETRY_S)
    if not text.isdecimal():
        raise click.ClickException(printable(f"VCSCHED_RETRY_SECONDS is {text!r}; write a whole number of seconds"))
    return int(text)
