"""The calls of one session to an extender, between `onSessionOpen` and `onSessionClose` (spec 06 §8.3)."""

from collections.abc import Hashable, Mapping, Sequence
from typing import TYPE_CHECKING

from vcsched.plugins.extender.endpoint import Body, Endpoint, NoAnswer
from vcsched.reporting.dump.documents import Documents

if TYPE_CHECKING:
    from vcsched.framework.session import Session


class Conversation:
    """The calls that one session makes to an extender.

    `verbs` has the URL path of each configured verb. `was_refused` is set when a job waits because of the extender.
    """

    def __init__(self, ssn: Session, endpoint: Endpoint, verbs: Mapping[str, str], *, is_ignorable: bool) -> None:
        self.ssn = ssn
        self.endpoint = endpoint
        self.verbs = verbs
        self.is_ignorable = is_ignorable
        self.documents = Documents(ssn)
        self.evicts = any(name.endswith(("preempt", "reclaim")) for name in ssn.configuration.actions)
        self.was_refused = False
        self.has_begun = self.has_ended = self._is_announced = False

    def ignores(self, missing: NoAnswer) -> bool:
        """Return whether to go on without the extender, because a call has failed and `extender.ignorable` is set."""
        return self.is_ignorable and not missing.is_pending

    def begin(self) -> None:
        """Send `onSessionOpen`, once per session.

        The call carries the whole cluster, so it is skipped if the extender has not yet answered earlier calls.
        """
        if not self.has_begun:
            self.has_begun, self._is_announced = True, not self.endpoint.is_behind
            if self._is_announced and "onSessionOpen" in self.verbs:
                self.endpoint.tell(self.verbs["onSessionOpen"], None, self.documents.session)

    def end(self) -> None:
        """End the conversation. Send `onSessionClose`, unless `begin` was never called or skipped `onSessionOpen`."""
        self.has_ended = True
        if self._is_announced and "onSessionClose" in self.verbs:
            self.endpoint.tell(self.verbs["onSessionClose"], None, dict)

    def ask[T](self, verb: str, shape: type[T], questions: Sequence[tuple[Hashable, Body]]) -> list[T | NoAnswer]:
        self.begin()
        return self.endpoint.ask(self.verbs[verb], shape, questions)

    def ask_one[T](self, verb: str, shape: type[T], key: Hashable, body: Body) -> T | NoAnswer:
        return self.ask(verb, shape, [(key, body)])[0]

    def tell[T](self, verb: str, shape: type[T] | None, body: Body) -> T | NoAnswer | None:
        """Send a notification to the extender, and return its answer, decoded as the type `shape`.

        Send nothing and return None if the verb is not configured, or if the session has ended.
        """
        if verb not in self.verbs or self.has_ended:
            return None
        self.begin()
        return self.endpoint.tell(self.verbs[verb], shape, body)
