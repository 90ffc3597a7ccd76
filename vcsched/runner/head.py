"""The runner of a pod that runs the job's command. In a job for Slurm, that is only the first pod."""

import asyncio
import errno
import os
import signal
import time
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import override

from vcsched.runner import gang, processes, wire
from vcsched.runner.background import beside, in_thread
from vcsched.runner.output import opened
from vcsched.runner.plan import ASKS_FOR_RUN, UNPREPARED, Slurm
from vcsched.runner.pod import FailureError, Pod
from vcsched.runner.processes import Child, Process, shell_status
from vcsched.runner.slurm.allocation import Allocation, Request
from vcsched.runner.slurm.notation import file_name
from vcsched.runner.supervisor import STOPPED, Supervisor
from vcsched.runner.termination import terminate
from vcsched.runner.wire import JOINING, RUNNING, Address, Link, Message

BLAME_S = 1.5
"""How long this pod outlives another that has stopped the job, so that Kubernetes shows which one ended first."""
_NOT_FOUND = 127


class Head(Supervisor):
    """Runs the command, and serves its steps. It decides how the job ends."""

    def __init__(self, pod: Pod, words: list[str]) -> None:
        super().__init__(pod, words, runs_command=True)
        self._pods = self.plan.pods if self.plan.in_first_pod else 1
        slurm = self.plan.slurm or Slurm(0, "")
        self._allocation = Allocation(self._pods, slurm.cpus, slurm.gpus)
        self._key = os.urandom(32).hex()
        self._invitations = gang.Invitations(pod, self._key)
        self._workers: dict[Link, asyncio.Future[None]] = {}  # each is done when its pod has hung up
        self._command: Child | None = None
        self._ending: asyncio.Future[None] | None = None
        self._is_over = False
        self._cause = self._failure = ""  # why another pod has stopped the job; why the job fails
        self._last_step: Message = {}
        self._has_used_others = False
        self._run_again = ""  # "always", or when a further run follows: "afterok" or "afternotok"

    @override
    async def work(self) -> int:
        if slurm := self.plan.slurm:
            if self.pod.restarts and not slurm.may_restart:
                raise FailureError("the job was interrupted, and `#SBATCH --no-requeue` forbids a further run")
            self._open_files(slurm)
            await self.unless_stopped(self._gather())
        code = STOPPED if self.stopping.is_set() else await self._run_command()
        code = self._judge(code)
        self._is_over = True
        self._tell("end", has_succeeded=not code)
        await asyncio.gather(self.tasks.end(), *self._workers.values())
        await asyncio.sleep(BLAME_S * bool(self._cause))
        return code

    def _open_files(self, slurm: Slurm) -> None:
        truncates = slurm.truncates and not (self.pod.restarts or self.pod.rank)
        patterns = {1: slurm.output, 2: slurm.error or slurm.output}
        paths = {each: Path(file_name(pattern, self.variables)) for each, pattern in patterns.items() if pattern}
        for path in dict.fromkeys(paths.values()):
            try:
                file = opened(path, truncates=truncates)
            except FailureError:
                if any(map(path.absolute().is_relative_to, self.plan.volumes)):
                    raise
                self.output.say(f"{path} is on no volume and cannot be written, so the output is only in this log")
            else:
                self.output.files |= {descriptor: file for descriptor, own in paths.items() if own == path}

    async def _gather(self) -> None:
        own = Address(self.pod.value("IP"), gang.PORT) if self._pods > 1 else Address("127.0.0.1", 0)
        own = await wire.serve(own, {JOINING: self.pod.value("UID"), RUNNING: self._key}, self._serve)
        if self._pods > 1:
            await self._invitations.gather(self.output.say)
        addresses = [own, *(self._invitations.addresses[rank] for rank in range(1, self._pods))]
        self.publish(key=self._key, addresses=addresses)
        self._tell("start", addresses=addresses)

    async def _run_command(self) -> int:
        output, errors = self.output.descriptors()
        try:
            self._command = self.children.start(self.words, self.variables, stdout=output, stderr=errors)
        except OSError as error:
            self._failure = f"cannot run {self.words[0]}: {error.strerror}"
            return _NOT_FOUND if error.errno == errno.ENOENT else UNPREPARED
        finally:
            os.close(output)
            os.close(errors)
        if self.plan.signal and self.session.limit_s > self.plan.signal_lead_s:
            due = self.session.started + self.session.limit_s - self.plan.signal_lead_s
            asyncio.get_running_loop().call_later(max(1.0, due - time.time()), self._warn)
        code = shell_status(await self._command.code)
        if self._ending:
            await self._ending
        return 1 if self._failure else code

    def _warn(self) -> None:
        number = signal.Signals[f"SIG{self.plan.signal}"]
        if self.plan.signals_tasks:
            self.tasks.signal(number)
            self._tell("signal", number=number)
        else:
            self.forward(number)

    def _judge(self, code: int) -> int:
        """Return the job's exit code for that of its command. A success needs more than a 0."""
        if self.stopping.is_set():  # or Kubernetes would count an evicted job as done
            code = code or STOPPED
        elif not code and (unstarted := self._last_step.get("unstarted")):
            self._failure = f"the job fails, since its last `srun` could not start {unstarted}"
        elif not code and self.plan.slurm and self.plan.slurm.needs_steps and not self._has_used_others:
            self._failure = (
                f"the job fails, since only the first of its {self._pods} pods has run anything; start the program "
                "with `srun`, or submit with --in-every-pod or --in-first-pod"
            )
        if self._failure:
            self._set_run_again("")
            return code or 1
        if self._run_again in ("afterok", "afternotok"):
            self._set_run_again("always" * ((self._run_again == "afterok") == (not code)))
        if self._run_again and not self._has_runs_left():
            self._failure = (
                f"the job fails, since it asks for a further run after {self.plan.max_runs}; --max-runs allows more"
            )
            return code or 1
        return 1 if code == ASKS_FOR_RUN and self.plan.max_runs > 1 else code

    def _has_runs_left(self) -> bool:
        return self.pod.count("REQUEUES") + 1 < self.plan.max_runs

    def _set_run_again(self, when: str) -> None:
        self._run_again = when
        self.asks_for_run = when in ("always", "afternotok") and self._has_runs_left()  # as if it were killed now
        self._tell("run again", value=self.asks_for_run)

    @override
    def last_words(self) -> list[str]:
        if self._failure:
            return [self._failure]
        if self.asks_for_run:
            return [f"the job goes back to its queue, for run {self.pod.count('REQUEUES') + 2} of {self.plan.max_runs}"]
        code = self._command and self._command.code.done() and self._command.code.result()
        if code == 0 and (status := self._last_step.get("status")) and not self.stopping.is_set():
            advice = "to fail the job then, use `set -e`, and `wait $!` for a step in the background"
            return [f"the script has succeeded, although its last `srun` ended with {status}; {advice}"]
        return [self._cause] if self._cause else []

    @override
    def forward(self, number: int) -> None:
        if self._command:
            self._command.signal(number)

    @override
    def fail(self, reason: str) -> None:
        if not self._is_over:
            self._failure = self._failure or reason
            self._stop_all()

    @override
    async def stop(self) -> None:
        self._stop_all(is_by_kubelet=True)

    def _stop_all(self, *, is_by_kubelet: bool = False) -> None:
        if self.stopping.is_set() or self._is_over:
            return
        self.stopping.set()
        self._tell("stop")
        beside(self.tasks.end())
        if self._command:
            self._ending = in_thread(partial(terminate, self._command.pid, self._processes_of_command))
        if not is_by_kubelet:  # which would follow with SIGKILL
            asyncio.get_running_loop().call_later(self.plan.grace_s, processes.send_to_all, signal.SIGKILL)

    def _processes_of_command(self) -> list[Process]:
        return processes.descendants(lambda each: not self.tasks.owns(each))

    def _tell(self, kind: str, **fields: object) -> None:
        for link in self._workers:
            link.send(kind, b"", **fields)

    async def _serve(self, kind: bytes, link: Link) -> None:
        if (request := await link.receive()) is None:
            return
        if kind == JOINING:
            if (rank := self._invitations.admit(link, request)) is not None:
                await self._follow_worker(link, self.pod.nodes[rank])
            return
        match request["kind"]:
            case "launch":
                await self.tasks.run(link, request)
            case "step":
                await self._hold_step(link, Request(*request["request"]))
            case "fail":
                self.fail(request["reason"])
            case "run again" | "requeue" if self._pods < self.plan.pods:
                self.fail("a job that runs its script in every pod cannot ask for a further run; give --requeue")
            case "run again":
                self._set_run_again(request["when"])
            case "requeue":
                self._set_run_again("always")
                self._stop_all()

    async def _hold_step(self, link: Link, request: Request) -> None:
        """Hold the resources of a step until its `srun` reports the result or dies."""
        result = beside(link.receive())

        async def hold() -> None:
            async with self._allocation.holding(request, partial(link.send, "busy")) as grant:
                link.send("granted", grant=grant)
                await asyncio.Event().wait()

        holding = beside(hold())
        if (ended := await result) and not self._is_over:  # later, the runner itself has stopped the step
            self._last_step = ended
        holding.cancel()
        with suppress(asyncio.CancelledError):
            await holding

    async def _follow_worker(self, link: Link, name: str) -> None:
        self._workers[link] = asyncio.get_running_loop().create_future()
        if self._is_over:
            link.send("end", has_succeeded=False)
        while message := await link.receive():
            match message["kind"]:
                case "used":
                    self._has_used_others = True
                case "fail":
                    self.fail(message["reason"])
                case "stopping":
                    self._stop_for(f"pod {name} is being stopped, and the job with it")
        self._stop_for(f"pod {name} is lost, so the job is stopped")
        self._workers[link].set_result(None)

    def _stop_for(self, cause: str) -> None:
        if not (self.stopping.is_set() or self._is_over):
            self._cause = cause
            self._stop_all()
