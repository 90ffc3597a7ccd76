"""How the pods of a job find each other, so that only they can start tasks.

The Job's UID shows that a pod belongs to the job, but a replaced pod knows it too. Only the present pod of a rank has
the rank's name in DNS. So each side trusts only what it has heard on a connection that it has made to such a name:

1. The first pod connects to the name of each other pod, and gives it a random invitation.
2. That pod connects to the first pod's name, and returns the invitation.
3. The first pod answers with the key of this run, which every task needs. The connection lasts until the job ends.
"""

import asyncio
import hmac
import os
from collections.abc import Callable
from contextlib import suppress

from vcsched.runner import wire
from vcsched.runner.pod import FailureError, Pod
from vcsched.runner.wire import JOINING, Address, Link, Message

PORT = 29399
AGAIN_S = 0.5
NOTE_S = 60.0
"""After this time, the first pod says which pod it waits for."""
JOIN_S = 3600.0
"""How long the first pod waits for the others, which may have to pull a large image."""


def address_of(pod: Pod, rank: int) -> Address:
    return Address(f"{pod.plan.job}-{rank}.{pod.plan.job}", PORT)


class Invitations:
    """The first pod's side."""

    def __init__(self, pod: Pod, key: str) -> None:
        self._pod, self._key = pod, key
        self._tokens = {rank: os.urandom(16).hex() for rank in range(1, pod.plan.pods)}
        self._obstacles: dict[int, str] = {}
        self._joined = {rank: asyncio.Event() for rank in self._tokens}
        self.addresses: dict[int, Address] = {}

    async def gather(self, say: Callable[[str], None]) -> None:
        """Return when all pods have joined. Raises `FailureError`."""
        everyone = asyncio.gather(*map(self._invite, self._tokens))
        try:
            if not (await asyncio.wait([everyone], timeout=NOTE_S))[0]:
                say(f"the script waits for {self._absent()}")
            if not (await asyncio.wait([everyone], timeout=JOIN_S))[0]:
                raise FailureError(f"the script has not started for lack of {self._absent()}")
        finally:
            everyone.cancel()

    def _absent(self) -> str:
        first, *others = (rank for rank, joined in self._joined.items() if not joined.is_set())
        cause = self._obstacles.get(first, "it has not answered")
        return (
            f"pod {self._pod.nodes[first]} ({cause})"
            + f" and {len(others)} more" * bool(others)
            + f"; a NetworkPolicy must let the job's pods reach each other, also on port {PORT}"
        )

    async def _invite(self, rank: int) -> None:
        while not self._joined[rank].is_set():
            try:
                link = await wire.connect(address_of(self._pod, rank), JOINING, self._pod.value("UID"))
                link.send("invitation", token=self._tokens[rank])
                await link.close()
                self._obstacles[rank] = "it cannot reach this pod"
            except OSError as error:
                self._obstacles[rank] = str(error) or "the connection has timed out"
            with suppress(TimeoutError):
                await asyncio.wait_for(self._joined[rank].wait(), AGAIN_S)

    def admit(self, link: Link, request: Message) -> int | None:
        """Answer a pod that returns an invitation. Return its rank, or None if it is turned away."""
        rank = request.get("rank", 0)
        if rank in self.addresses or not hmac.compare_digest(request.get("token", ""), self._tokens.get(rank, "?")):
            return None
        self.addresses[rank] = Address(*request["address"])
        link.send("welcome", key=self._key)
        self._joined[rank].set()
        return int(rank)


async def join(pod: Pod, own: Address, token: str) -> tuple[Link, str] | None:
    """Return an invitation to the first pod. Return the connection and the run's key, or None if that fails."""
    with suppress(OSError):
        link = await wire.connect(address_of(pod, 0), JOINING, pod.value("UID"))
        link.send("join", rank=pod.rank, token=token, address=own)
        if answer := await link.receive():
            return link, answer["key"]
        await link.close()
    return None
