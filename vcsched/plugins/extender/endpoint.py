"""Calls an extender without ever holding up a session for long (spec 06 §8.2).

A *question* here is a call whose answer the scheduler needs, as opposed to a notification. The extender is in one of
three states:

- *Quick*: the extender answers within `wait_s`, and the session waits for each answer. So the extender sees every
  placement before the next question, as with Volcano.
- *Slow*: calls run in the background. The result of a question is `PENDING`, and a later session that asks the same
  question gets the answer. The very first call also runs in the background.
- *Down*: the extender cannot be reached. Questions fail at once, and single probes are sent with back-off.
"""

import logging
import threading
import time
from collections.abc import Callable, Hashable, Sequence
from typing import Any, NamedTuple

import msgspec

from vcsched.kube.http.plain import unreadable, without_login
from vcsched.model.waiting.pause import NO_PAUSE, BackOff
from vcsched.plugins.extender.protocol import decode
from vcsched.plugins.extender.workers import Call, Workers

log = logging.getLogger(__name__)

Body = Callable[[], Any]
"""A function that builds the JSON body of a request. It is called only if the request is sent."""

PARALLEL = 16
_LATE_S = 30.0  # how long an answer counts that no session waited for
_MOST_CALLS = 4096  # under way at a time
_BACK_OFF = BackOff(1.0, 60.0)


class NoAnswer(NamedTuple):
    """The reason why an extender's answer is missing. If `is_pending` is set, the answer may still come."""

    text: str
    is_pending: bool = False


PENDING = NoAnswer("waits for the extender's answer", is_pending=True)


class Endpoint:
    """The connection to one extender: its running calls, and whether it is quick, slow or down.

    A session waits up to `wait_s` for an answer, and a slower call continues in the background. With `blocks`, the
    session waits for every call, as in Volcano. Only the session thread uses this object.
    """

    def __init__(self, prefix: str, timeout_s: float, wait_s: float, *, blocks: bool) -> None:
        self._prefix = prefix
        self._wait_s = wait_s
        self._blocks = blocks
        self._questions, self._notices = Workers(PARALLEL, timeout_s), Workers(1, timeout_s)
        self._outage = threading.Event()
        self._is_quick = self._has_answered = blocks
        self._down: NoAnswer | None = None
        self._pause, self._now = NO_PAUSE, 0.0
        self._running: dict[Call, tuple[str, Hashable] | None] = {}  # with the question; None for a notice or probe
        self._late: dict[tuple[str, Hashable], Call] = {}
        self._expiry: dict[tuple[str, Hashable], float] = {}  # of those that have ended, the oldest first
        self._warned: set[str] = set()

    @property
    def is_behind(self) -> bool:
        """Whether the extender is too slow to be waited for, and has not yet answered all earlier calls."""
        return bool(self._running) and not self._is_quick

    def collect(self, now: float) -> bool:
        """Process the finished background calls. Return whether asking again may now give a different result."""
        before, self._now = (self._has_answered, self._down, self._pause.lasts(self._now)), now
        has_news = False
        for call in [call for call in self._running if call.done.is_set()]:
            question = self._running.pop(call)
            self._update_state(call)
            if question is not None:
                has_news, self._expiry[question] = True, now + _LATE_S
                if call.is_unreachable:
                    self._forget(question)
        for question in [question for question, until in self._expiry.items() if until <= now]:
            self._forget(question)
        return has_news or before != (self._has_answered, self._down, self._pause.lasts(now))

    def ask[T](self, verb: str, shape: type[T], questions: Sequence[tuple[Hashable, Body]]) -> list[T | NoAnswer]:
        """Call a verb once for each of `questions`, in parallel. Return the answers, decoded as the type `shape`.

        A question is a pair of a key and a function that builds the request body. If an answer is late, the result is
        `PENDING`, and a later call with the same key gets the answer.
        """
        if self._is_quick:  # a question must not overtake the notices of an earlier session
            self._wait_for({call: None for call, question in self._running.items() if question is None})
        calls: list[Call | NoAnswer] = []
        fresh: dict[Call, tuple[str, Hashable] | None] = {}
        for key, body in questions:
            question = verb, key
            call = self._late.get(question)
            if call is None and self._may_send():
                call = self._late[question] = self._send(self._questions, verb, body, question)
                fresh[call] = question
            elif self._is_quick and question in self._expiry:
                self._forget(question)  # a quick extender is asked again the next time
            calls.append(call or PENDING)
        self._wait_for(fresh)
        return [self._result(verb, shape, call) for call in calls]

    def tell[T](self, verb: str, shape: type[T] | None, body: Body) -> T | NoAnswer | None:
        """Send a notification and return its answer. Notifications arrive in order.

        `shape` is the type of the answer; if it is None, the answer is not decoded.
        """
        if self._down is not None or len(self._running) >= _MOST_CALLS:
            return self.check() or NoAnswer("the extender has too many unanswered calls")
        call = self._send(self._notices, verb, body, None)
        self._wait_for({call: None})
        result: T | NoAnswer | None = self._result(verb, shape, call)
        return result

    def check(self) -> NoAnswer | None:
        """Return None if the extender is known to be reachable, and otherwise the reason why calls get no answer.

        In the second case, also send a probe to the URL prefix, if one is due.
        """
        if self._has_answered:
            return None
        if self._may_send():
            self._send(self._questions, "", dict, None)
        return self._down or PENDING

    def _may_send(self) -> bool:
        if self._has_answered:
            return len(self._running) < _MOST_CALLS
        return not self._running and not self._pause.lasts(self._now)

    def _send(self, workers: Workers, verb: str, body: Body, question: tuple[str, Hashable] | None) -> Call:
        call = Call(f"{self._prefix}/{verb}", msgspec.json.encode(body()), None if self._blocks else self._outage)
        self._running[call] = question
        workers.submit(call)
        return call

    def _wait_for(self, calls: dict[Call, tuple[str, Hashable] | None]) -> None:
        deadline = time.monotonic() + self._wait_s
        for call, question in calls.items():
            if not self._is_quick or not call.done.wait(
                None if self._blocks else max(0.0, deadline - time.monotonic())
            ):
                self._is_quick = False
                return
            del self._running[call]
            self._update_state(call)
            if question is not None:
                self._forget(question)

    def _forget(self, question: tuple[str, Hashable]) -> None:
        self._late.pop(question, None)
        self._expiry.pop(question, None)

    def _update_state(self, call: Call) -> None:
        """Update whether the extender counts as quick, slow or down, from a call that has finished."""
        if self._blocks or call.outage is not self._outage:
            return
        if not call.is_unreachable:
            if self._down is not None:
                log.info("plugin extender: %s answers again", without_login(self._prefix))
            is_only_reachable = self._down is not None and call.url.endswith("/")
            self._is_quick = call.took_s <= self._wait_s and not is_only_reachable
            self._has_answered, self._down = True, None
            self._pause = self._pause if is_only_reachable else NO_PAUSE
        elif call.error:
            if self._down is None:
                self._down = NoAnswer(f"the extender is down: {call.error}")
                way_out = "check extender.urlPrefix and the service; it is retried with back-off"
                log.warning("plugin extender: %s is down: %s; %s", without_login(self._prefix), call.error, way_out)
            self._is_quick = self._has_answered = False
            self._pause, self._outage = _BACK_OFF.after(self._pause, call.error, self._now), threading.Event()

    def _result(self, verb: str, shape: Any, call: Call | NoAnswer) -> Any:
        if isinstance(call, NoAnswer) or call in self._running or (call.is_unreachable and not self._blocks):
            return self._down or PENDING
        error = call.error
        if not error:
            try:
                answer = None if shape is None else decode(call.answer, shape)
            except msgspec.DecodeError as decode_error:
                error = str(unreadable(call.answer, decode_error))
            else:
                return answer
        if verb not in self._warned:
            self._warned.add(verb)
            log.warning("plugin extender: %s: %s; check the verb and the service", without_login(call.url), error)
        return NoAnswer(f"failed {verb} with the extender: {error}")
