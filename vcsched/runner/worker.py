"""The runner of a pod that only runs the tasks that the job's script starts in it."""

import asyncio
from contextlib import suppress
from typing import override

from vcsched.runner import gang, wire
from vcsched.runner.background import beside
from vcsched.runner.pod import FailureError, Pod
from vcsched.runner.supervisor import STOPPED, Supervisor
from vcsched.runner.wire import JOINING, RUNNING, Address, Link

LINGER_S = 60.0
"""How long this pod outlives a script that has failed. It is usually deleted sooner, and so takes no blame."""


class Worker(Supervisor):
    """Joins the job's first pod, and ends with it."""

    def __init__(self, pod: Pod, words: list[str]) -> None:
        super().__init__(pod, words, runs_command=False)
        self._keys = {JOINING: pod.value("UID")}
        self._own = Address(pod.value("IP"), gang.PORT)
        self._joined, self._started = asyncio.Event(), asyncio.Event()
        self._head: Link | None = None

    @override
    async def work(self) -> int:
        await wire.serve(self._own, self._keys, self._serve)
        try:
            await self.unless_stopped(asyncio.wait_for(self._joined.wait(), 2 * gang.JOIN_S))
        except TimeoutError:
            raise FailureError(f"pod {self.pod.nodes[0]}, which runs the script, has not reached this one") from None
        if self._head is None:
            return STOPPED
        following = beside(self._follow(self._head))
        await asyncio.wait([following, beside(self.storage.replaced.wait())], return_when=asyncio.FIRST_COMPLETED)
        await self.tasks.end()
        await self._head.close()
        if following.done() and following.result():
            return 0
        if not (self.asks_for_run or self.storage.replaced.is_set()):
            with suppress(TimeoutError):
                await asyncio.wait_for(self.stopping.wait(), LINGER_S)
        return STOPPED

    async def _follow(self, head: Link) -> bool:
        """Obey the first pod until its script has ended, and return whether that has succeeded."""
        while message := await head.receive():
            match message["kind"]:
                case "start":
                    self.publish(key=self._keys[RUNNING], addresses=message["addresses"])
                    self._started.set()
                case "signal":
                    self.tasks.signal(message["number"])
                case "stop":
                    beside(self.tasks.end())
                case "run again":
                    self.asks_for_run = message["value"]
                case "end":
                    return bool(message["has_succeeded"])
        self.output.say(f"pod {self.pod.nodes[0]}, which runs the script, is lost")
        return False

    async def _serve(self, kind: bytes, link: Link) -> None:
        if (request := await link.receive()) is None:
            return
        if kind == RUNNING:
            await self._started.wait()
            self._tell("used")
            await self.tasks.run(link, request)
        elif self._head is None and (joined := await gang.join(self.pod, self._own, request["token"])):
            self._head, self._keys[RUNNING] = joined
            del self._keys[JOINING]
            self._joined.set()

    def _tell(self, kind: str, **fields: str) -> None:
        if self._head:
            self._head.send(kind, b"", **fields)

    @override
    def fail(self, reason: str) -> None:
        self._tell("fail", reason=reason)

    @override
    async def stop(self) -> None:
        self.stopping.set()
        self._tell("stopping")
        await self.tasks.end()

    @override
    def forward(self, number: int) -> None:
        self.tasks.signal(number)
