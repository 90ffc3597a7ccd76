"""Keeps ended jobs out of the cluster state, as compressed copies (docs/design.md#ended-jobs).

This is off until the daemon calls `Shelf.open`.
"""

from collections.abc import Callable

from vcsched.kube.link import Deleted, Inbound
from vcsched.kube.objects import key_of
from vcsched.kube.watch.ended_jobs import EndedJobs
from vcsched.kube.watch.uids import digest


class Shelf:
    """Moves ended jobs between the cluster state and their compressed store, `EndedJobs`.

    The callback `take` applies messages to the cluster state.
    """

    def __init__(self, take: Callable[[list[Inbound]], object], steady: Callable[[], float]) -> None:
        self._take = take
        self._steady = steady
        self._jobs: EndedJobs | None = None

    def open(self) -> None:
        """Start moving ended jobs to the compressed store.

        Call this before the initial lists, and `listed` after them.
        """
        self._jobs = EndedJobs(self._steady)

    def listed(self) -> None:
        """Note that the initial lists from the API server are complete.

        Objects that were shelved while the lists arrived are moved into the cluster state if their job has not ended
        after all.
        """
        if self._jobs is not None:
            self._take(self._jobs.listed())

    def sift(self, messages: list[Inbound], *, is_live: bool) -> list[Inbound]:
        """Filter `messages` through the store of shelved jobs, and return the messages to apply to the cluster state.

        Messages about shelved jobs are left out. A deletion is added for each object that is shelved by this call. In a
        trial (`is_live` is false), no further jobs are shelved.
        """
        if self._jobs is None:
            return messages
        shelved = self._jobs.shelve_due() if is_live else []
        gone: list[Inbound] = [Deleted(type(obj), key_of(obj), obj.metadata.uid) for obj in shelved]
        return gone + self._jobs.take(messages)

    def recall(self, key: str) -> None:
        """Move a shelved job back into the cluster state.

        `key` is the `namespace/name` of one of the job's objects, or the key of its derived gang.
        """
        namespace, _, name = key.partition("/")
        name = name.split(":")[1] if ":" in name else name
        if self._jobs is not None and (recalled := self._jobs.recall([digest(f"{namespace}/{name}")])):
            self._take(recalled)
