"""Puts a pod's fence and its kept output on the job's volumes.

Programs such as `git clone` demand an empty folder. So nothing is written to an empty one until the command has
written there itself, has run for `EMPTY_S`, or has ended. The fence prefers any folder that is in use. While there is
none, the volumes hold no work that it could protect.
"""

import asyncio
import time
from pathlib import Path

from vcsched.runner import fence, volumes
from vcsched.runner.background import beside, in_thread
from vcsched.runner.fence import Fence
from vcsched.runner.output import KeptOutput, Output
from vcsched.runner.pod import Pod

EMPTY_S = 600.0
LOOK_S = 1.0
"""The interval at which a pod looks whether its folder is still empty."""


class Storage:
    """What one pod keeps on its job's volumes. `replaced` is set once another pod has replaced this one."""

    def __init__(self, pod: Pod, output: Output, *, runs_command: bool) -> None:
        self._pod, self._output = pod, output
        self._fence = Fence(pod, output.say) if pod.plan.has_fence else None
        self._keeps_output = pod.plan.keeps_output and runs_command
        self._empty: list[Path] = []  # the writable folders that were empty, if the fence has no record yet
        self._output_folder: Path | None = None  # if it was empty, and the output is still in the pod
        self._is_watching = False
        self._turn = asyncio.Lock()
        self.replaced = asyncio.Event()

    async def open(self) -> None:
        """Return when the pod may start its programs, or has been replaced. Raises `FailureError`."""
        await in_thread(self._choose)
        beside(self._await_use())
        if self._fence:
            await self._take_over(self._fence)
        if self._output.kept and not self.replaced.is_set():
            await in_thread(self._output.kept.begin)

    async def _take_over(self, own: Fence) -> None:
        if earlier := own.predecessor:
            loop, wait = asyncio.get_running_loop(), f"this one waits {fence.WAIT_S:g} seconds"
            until = loop.time() + fence.WAIT_S
            self._output.say(f"pod {earlier} has not recorded its end; in case it still runs, {wait}")
            await asyncio.sleep(until - loop.time())
            if await self.is_replaced():
                return
            await in_thread(own.record_end_of_predecessors)
        self._is_watching = True
        beside(own.watch()).add_done_callback(lambda _: self.replaced.set())

    async def is_replaced(self) -> bool:
        """Read the fence's record now, and kill all programs if another pod has replaced this one."""
        await self._settle(is_due=False)
        if self._fence and await self._fence.enforce():
            self.replaced.set()
        return self.replaced.is_set()

    async def close(self) -> None:
        self._empty = []
        await self._settle(is_due=True)
        if self._fence and self._is_watching:  # or the next pod must wait in its turn
            await in_thread(self._fence.release)

    def _choose(self) -> None:
        kept = self._output.kept = KeptOutput(self._pod) if self._keeps_output else None
        lacks, folder = [], next(volumes.writable(self._pod.plan), None)
        if self._fence and not self._claim(self._fence):
            lacks.append("has no fence")
        if kept and kept.is_staged and folder is None:
            kept.close()
            lacks.append("keeps no output")
        elif kept and kept.is_staged and folder:
            self._output_folder = folder
            if self._pod.index == 0 and volumes.is_unused(folder):
                kept.take_from(folder)
            self._move_output(is_due=False)
        if lacks:
            self._output.say(
                f"this pod {' and '.join(lacks)}, since it finds no writable folder in "
                f"{' '.join(self._pod.plan.volumes)}; name one with --log-dir, or mount the volume with :ro"
            )

    def _claim(self, own: Fence) -> bool:
        """Write the fence's record in the first folder that is in use. Return False if there can be no record."""
        empty = []
        for folder in volumes.writable(self._pod.plan):
            if volumes.is_unused(folder):
                empty.append(folder)
            elif own.claim(folder):
                return True
        own.take_over()
        self._empty = list(dict.fromkeys(empty))
        return bool(empty)

    def _claim_late(self, *, is_due: bool) -> None:
        folders = self._empty
        if self._fence and (used := [each for each in folders if is_due or not volumes.is_unused(each)]):
            if not self._fence.claim(used[0], is_late=True):
                self._output.say(f"this pod has no fence, since it cannot write to {used[0]}")
            self._empty = []

    def _move_output(self, *, is_due: bool) -> None:
        if (
            (kept := self._output.kept)
            and (folder := self._output_folder)
            and (is_due or not volumes.is_unused(folder))
        ):
            self._output_folder = None
            try:
                kept.move_to(folder)
            except OSError as error:
                self._output.say(f"the output is not kept in {folder}: {error.strerror}; name a folder with --log-dir")

    async def _await_use(self) -> None:
        give_up = time.monotonic() + EMPTY_S
        while self._empty or self._output_folder:
            await asyncio.sleep(LOOK_S)
            await self._settle(is_due=time.monotonic() >= give_up)
            await self.is_replaced()

    async def _settle(self, *, is_due: bool) -> None:
        """Use the folders that were empty, if they no longer are or if that `is_due`."""
        async with self._turn:
            if self._empty:
                await in_thread(lambda: self._claim_late(is_due=is_due))
            if self._output_folder:
                await in_thread(lambda: self._move_output(is_due=is_due))
