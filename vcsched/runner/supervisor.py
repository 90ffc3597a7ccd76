"""What the runner does in every pod: it prepares the container, takes signals, and decides the exit code."""

import asyncio
import os
import signal
import time
from abc import ABC, abstractmethod
from collections.abc import Coroutine
from dataclasses import replace
from functools import partial
from typing import Any

from vcsched.runner import preparation, processes
from vcsched.runner.background import beside, in_thread
from vcsched.runner.output import Output
from vcsched.runner.plan import ASKS_FOR_RUN, PLAN, UNPREPARED
from vcsched.runner.pod import FailureError, Pod
from vcsched.runner.processes import Children
from vcsched.runner.session import Session
from vcsched.runner.slurm.tasks import Tasks
from vcsched.runner.slurm.variables import of_script
from vcsched.runner.storage import Storage

STOPPED, KILLED = 128 + signal.SIGTERM, 128 + signal.SIGKILL
EXIT_S = 2.0
"""The part of the grace period that a pod keeps for itself, if its exit code must ask for a further run."""
_FORWARDED = (signal.SIGHUP, signal.SIGINT, signal.SIGQUIT, signal.SIGUSR1, signal.SIGUSR2)


class Supervisor(ABC):
    """The first process of a pod. `stopping` is set when the job must end before its work is done."""

    def __init__(self, pod: Pod, words: list[str], *, runs_command: bool) -> None:
        self.pod, self.plan, self.words = pod, pod.plan, words
        self.children, self.output = Children(), Output()
        self.storage = Storage(pod, self.output, runs_command=runs_command)
        self.variables = preparation.variables_of(pod)
        gpus = self.plan.slurm.gpus if self.plan.slurm else 0
        self.tasks = Tasks(self.children, dict(self.variables), gpus, self.plan.grace_s, self.fail)
        self.session = Session(pod.variables[PLAN], pod.rank, "", {}, words)
        self.stopping = asyncio.Event()
        self.asks_for_run = False

    @abstractmethod
    async def work(self) -> int:
        """Do this pod's part of the job, and return the exit code. Raises `FailureError`."""

    @abstractmethod
    def fail(self, reason: str) -> None:
        """End the job as failed, whatever its script makes of that."""

    @abstractmethod
    async def stop(self) -> None:
        """Terminate the job's programs, because this pod has got SIGTERM."""

    @abstractmethod
    def forward(self, number: int) -> None:
        """Pass on another signal that this pod has got."""

    def last_words(self) -> list[str]:
        """Return the lines with which the pod's log ends."""
        return []

    async def run(self) -> int:
        """Run the pod, and return its exit code."""
        loop = asyncio.get_running_loop()
        loop.add_signal_handler(signal.SIGTERM, lambda: beside(self._on_sigterm()))
        for number in _FORWARDED:
            loop.add_signal_handler(number, self.forward, number)
        beside(self.storage.replaced.wait()).add_done_callback(lambda _: self.stopping.set())
        try:
            self._prepare()
            has_begun = await self.unless_stopped(self.storage.open())
            code = await self.work() if has_begun and not self.storage.replaced.is_set() else STOPPED
        except (FailureError, OSError) as error:
            self.output.say(str(error))
            code = UNPREPARED
        await in_thread(self.output.drain)
        for line in self.last_words():
            self.output.say(line)
        await in_thread(self.output.drain)
        await self.storage.close()
        return KILLED if self.storage.replaced.is_set() else ASKS_FOR_RUN if self.asks_for_run else code

    def _prepare(self) -> None:
        pod, slurm = self.pod, self.plan.slurm
        started = pod.programs_folder.stat().st_mtime  # see `install`
        pod.state_folder.mkdir(exist_ok=True)
        preparation.unpack_files(pod)
        self.words, remark = preparation.command_of(pod, self.words, self.variables)
        if remark:
            self.output.say(remark)
        if slurm:
            self.variables = of_script(pod, slurm, self.variables) | self.variables  # -e wins
            if slurm.chdir:
                _change_directory(slurm.chdir)
        self.variables["PWD"] = os.getcwd()
        added = {name: value for name, value in self.variables.items() if pod.variables.get(name) != value}
        limit = pod.value("TIME").removesuffix("s")
        self.publish(
            directory=os.getcwd(),
            added=added,
            nodes=pod.nodes if slurm else [],
            started=min(started, time.time()),
            limit_s=int(limit) if limit.isdecimal() else 0,
        )

    def publish(self, **fields: Any) -> None:
        """Change what the programs beside the runner know about the job."""
        self.session = replace(self.session, **fields)
        self.session.save(self.pod.state_folder)

    async def unless_stopped(self, work: Coroutine[Any, Any, object]) -> bool:
        """Await some work, and return True. If the job is stopped first, cancel the work and return False."""
        task, stop = beside(work), beside(self.stopping.wait())
        await asyncio.wait([task, stop], return_when=asyncio.FIRST_COMPLETED)
        stop.cancel()
        if not task.cancel():
            task.result()
        return not self.stopping.is_set()

    async def _on_sigterm(self) -> None:
        asyncio.get_running_loop().call_later(max(0.0, self.plan.grace_s - EXIT_S), self._make_time_to_exit)
        # The node of a replaced pod sends SIGTERM when it returns, and the program must not save its older state then.
        await self.storage.is_replaced()
        await self.stop()

    def _make_time_to_exit(self) -> None:
        if self.asks_for_run:
            processes.send_to_all(signal.SIGKILL)
            asyncio.get_running_loop().call_later(EXIT_S / 2, partial(os._exit, ASKS_FOR_RUN))


def _change_directory(path: str) -> None:
    try:
        os.chdir(path)
    except OSError as error:
        raise FailureError(
            f"cannot enter {path}, which `#SBATCH --chdir` names: {error.strerror}; mount it with --volume, or give "
            "--workdir"
        ) from None
