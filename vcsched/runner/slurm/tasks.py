"""Runs the tasks that `srun`, `ssh` or `pdsh` starts in this pod, and relays their input, output and signals."""

import asyncio
import errno
import os
import resource
import shutil
from collections.abc import Callable, Container
from contextlib import AsyncExitStack, suppress
from functools import partial
from signal import SIGKILL, SIGTERM
from typing import NamedTuple

from vcsched.runner import processes
from vcsched.runner.background import beside, in_thread
from vcsched.runner.processes import Child, Children, Process
from vcsched.runner.slurm import mpi
from vcsched.runner.slurm.variables import DEVICES, devices_of
from vcsched.runner.termination import terminate
from vcsched.runner.wire import Link, Message

FLUSH_S = 1.0
"""How long a process that a task has left behind, such as `tee`, may go on writing."""
_OF_THE_POD = ("HOSTNAME", "JOB_COMPLETION_INDEX", "NVIDIA_VISIBLE_DEVICES", "VCSCHED_POD", "VCSCHED_IP")
_OF_DEVICES = ("NVIDIA_", "CUDA_DEVICE_", "PCIDEVICE_", "ASCEND_", "HABANA_", "NEURON_RT_VISIBLE", "TPU_WORKER_ID")
"""The prefixes of variables that device plugins set, and that may differ between pods."""


class Task(NamedTuple):
    """One task of a launch. `gpus` has the numbers of its GPUs among those of the pod, if it is given any."""

    number: int
    variables: dict[str, str]
    gpus: list[int] | None = None


class Launch(NamedTuple):
    """What a pod is asked to run. A login has no `variables`: it gets those of the pod, and `words` go to a shell.

    `limits` has soft resource limits by their numbers.
    """

    words: list[str]
    tasks: list[Task]
    variables: dict[str, str] | None = None
    directory: str = ""
    umask: int = -1
    limits: tuple[tuple[int, int], ...] = ()
    refuses_mpi: bool = False


class Tasks:
    """All tasks of this pod. `variables` are the pod's own, without those of Slurm."""

    def __init__(
        self, children: Children, variables: dict[str, str], gpus: int, grace_s: float, fail: Callable[[str], None]
    ) -> None:
        self.children, self.variables, self.grace_s, self.fail = children, variables, grace_s, fail
        self.devices = devices_of(variables, gpus)
        self._steps: dict[_Step, asyncio.Task[None]] = {}

    async def run(self, link: Link, message: Message) -> None:
        """Run a launch until its tasks have ended."""
        launch = Launch(*message["launch"])
        step = _Step(self, link, launch._replace(tasks=[Task(*each) for each in launch.tasks]))
        self._steps[step] = beside(step.run())
        try:
            await self._steps[step]
        finally:
            del self._steps[step]

    def owns(self, process: Process) -> bool:
        """Return whether a child of the runner belongs to a task."""
        return any(process.session in step.sessions for step in self._steps)

    def signal(self, number: int) -> None:
        for step in self._steps:
            step.signal(number)

    async def end(self) -> None:
        """Terminate all tasks, and return when they have ended."""
        for step in self._steps:
            step.terminate()
        if self._steps:
            await asyncio.wait(self._steps.values())


class _Step:
    """The tasks of one launch."""

    def __init__(self, pod: Tasks, link: Link, launch: Launch) -> None:
        self._pod, self._link, self._launch = pod, link, launch
        self._inputs: dict[int, int] = {}  # by the number of a task
        self._endings: list[asyncio.Future[None]] = []
        self._killer: asyncio.TimerHandle | None = None
        self._is_done = False
        self.sessions: set[int] = set()

    async def run(self) -> None:
        async with AsyncExitStack() as stack:
            extra = {}
            if self._launch.refuses_mpi:
                extra = await stack.enter_async_context(mpi.posing_as_manager(partial(self._pod.fail, mpi.REFUSAL)))
            running = [self._start(task, extra) for task in self._launch.tasks]
            if self._killer:  # it was terminated before it had tasks
                self.signal(SIGKILL)
            listening = beside(self._listen())
            await asyncio.gather(*filter(None, running))
        await asyncio.gather(*self._endings)
        self._is_done = True
        if self._killer:
            self._killer.cancel()
        if self._launch.variables is not None:  # a login may leave a server behind
            processes.send_to_all(SIGKILL, self._find)
        self._close_inputs()
        self._link.send("done")
        await self._link.drain()
        await listening  # closing a socket with unread data would discard what it has yet to send

    def _find(self, sessions: set[int] | None = None) -> list[Process]:
        return processes.descendants(lambda each: each.session in (sessions or self.sessions))

    def signal(self, number: int) -> None:
        """Signal all processes of the tasks, as Slurm does."""
        if number == SIGTERM:
            self.terminate()
        else:
            processes.send(number, self._find())

    def terminate(self) -> None:
        """Give the tasks one SIGTERM, however often this is called, and SIGKILL after the grace period."""
        if not (self._killer or self._is_done):
            kill = partial(processes.send_to_all, SIGKILL, self._find)
            self._killer = asyncio.get_running_loop().call_later(self._pod.grace_s, kill)
            self._endings = [in_thread(partial(terminate, pid, partial(self._find, {pid}))) for pid in self.sessions]

    async def _listen(self) -> None:
        while message := await self._link.receive():
            if message["kind"] == "signal":
                self.signal(message["number"])
            else:
                beside(self._feed(message["data"], message["tasks"]))
        self.terminate()  # nobody waits for them any more

    async def _feed(self, data: bytes, tasks: list[int] | None) -> None:
        """Write to the standard input of some tasks, or of all, and close that of the others. No data is its end."""
        self._close_inputs(keep=() if not data else self._inputs if tasks is None else tasks)
        await asyncio.gather(*(_write(os.dup(each), data) for each in self._inputs.values()))
        self._link.send("fed")

    def _close_inputs(self, keep: Container[int] = ()) -> None:
        for number in [each for each in self._inputs if each not in keep]:
            os.close(self._inputs.pop(number))

    def _start(self, task: Task, extra: dict[str, str]) -> asyncio.Task[None] | None:
        launch, variables = self._launch, self._variables(task)
        if extra:
            variables |= extra | dict.fromkeys(("PMIX_RANK", "PMI_ID"), str(task.number))
        words, directory = self._command(variables)
        (source, feed), (output, output_end), (errors, errors_end) = os.pipe(), os.pipe(), os.pipe()
        try:
            child = self._pod.children.start(
                words,
                variables,
                cwd=directory,
                stdin=source,
                stdout=output_end,
                stderr=errors_end,
                umask=launch.umask,
                preexec_fn=partial(_set_limits, launch.limits),
            )
        except OSError as error:
            for each in feed, output, errors:
                os.close(each)
            hint = "; pods share only their volumes" * (error.errno == errno.ENOENT and "/" in str(error.filename))
            said = f"{'chdir' if error.filename == directory else 'execve'}(): {error.filename}: {error.strerror}{hint}"
            self._link.send("exit", task=task.number, code=error.errno, error=said)  # as in Slurm
            return None
        finally:
            for each in source, output_end, errors_end:
                os.close(each)
        os.set_blocking(feed, False)
        self._inputs[task.number] = feed
        self.sessions.add(child.pid)
        return beside(self._follow(task.number, child, output, errors))

    def _variables(self, task: Task) -> dict[str, str]:
        own, given = self._pod.variables, self._launch.variables
        if given is None:
            return own | task.variables
        found = given | {name: own[name] for name in own if name in _OF_THE_POD or name.startswith(_OF_DEVICES)}
        found.setdefault("PATH", own.get("PATH", os.defpath))
        if task.gpus is not None:
            found[DEVICES] = ",".join(self._pod.devices[each] for each in task.gpus)
        return found | task.variables

    def _command(self, variables: dict[str, str]) -> tuple[list[str], str]:
        """Return a task's command, and its working directory."""
        (first, *rest), directory, path = self._launch.words, self._launch.directory, variables["PATH"]
        if self._launch.variables is None:
            home = variables.get("HOME", "")
            return [shutil.which("bash", path=path) or "sh", "-c", first], home if os.path.isdir(home) else "."
        is_local = "/" not in first and not shutil.which(first, path=path) and os.path.isfile(f"{directory}/{first}")
        return [f"./{first}" if is_local else first, *rest], directory

    async def _follow(self, number: int, child: Child, *pipes: int) -> None:
        over: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        relays = [beside(self._relay(number, stream, pipe, over)) for stream, pipe in enumerate(pipes, 1)]
        code = await child.code
        await asyncio.gather(*self._endings)  # a shell ends before the programs that save
        await asyncio.wait(relays, timeout=FLUSH_S)
        over.set_result(None)
        await asyncio.gather(*relays)
        self._link.send("exit", task=number, code=code)

    async def _relay(self, number: int, stream: int, pipe: int, over: asyncio.Future[None]) -> None:
        """Send what a task writes. Once `over` is done, send only what the pipe still holds."""
        os.set_blocking(pipe, False)
        is_last = False
        while not is_last:
            await _ready(pipe, over)
            is_last = over.done()
            with suppress(BlockingIOError):
                if not (data := os.read(pipe, 1 << 20)):
                    break
                self._link.send("output", data, task=number, stream=stream)
                await self._link.drain()
        os.close(pipe)


async def _ready(descriptor: int, over: asyncio.Future[None] | None = None) -> None:
    """Wait until a descriptor can be read or `over` is done. Without `over`, wait until it can be written."""
    loop = asyncio.get_running_loop()
    ready: asyncio.Future[None] = loop.create_future()
    add, remove = (loop.add_writer, loop.remove_writer) if over is None else (loop.add_reader, loop.remove_reader)
    add(descriptor, lambda: None if ready.done() else ready.set_result(None))
    try:
        await asyncio.wait([ready, over or ready], return_when=asyncio.FIRST_COMPLETED)
    finally:
        remove(descriptor)


async def _write(descriptor: int, data: bytes) -> None:
    """Write to a task's input, unless the task has closed that. Then close the descriptor."""
    with suppress(BrokenPipeError):
        while data:
            await _ready(descriptor)
            with suppress(BlockingIOError):
                data = data[os.write(descriptor, data) :]
    os.close(descriptor)


def _set_limits(limits: tuple[tuple[int, int], ...]) -> None:
    for kind, soft in limits:
        with suppress(ValueError, OSError):  # it is above this pod's hard limit
            resource.setrlimit(kind, (soft, resource.getrlimit(kind)[1]))
