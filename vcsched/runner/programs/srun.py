"""`srun`: starts a step, whose tasks may run in any of the job's pods, and waits for them."""

import asyncio
import os
import resource
import signal
from pathlib import Path

from vcsched.runner.pod import FailureError, inherited
from vcsched.runner.programs import allow_files
from vcsched.runner.programs.requests import of_job, print_error, print_lines
from vcsched.runner.programs.steps import Lines, Step
from vcsched.runner.session import Session
from vcsched.runner.slurm.allocation import Grant
from vcsched.runner.slurm.layout import Layout, check_command, layout_of
from vcsched.runner.slurm.notation import file_name
from vcsched.runner.slurm.options import SUPPORTED, Options
from vcsched.runner.slurm.step_variables import exported, tasks_of
from vcsched.runner.slurm.tasks import Launch, Task
from vcsched.runner.slurm.times import seconds_in
from vcsched.runner.wire import Link

VERSION = "slurm 22.05.8"
"""The release whose recorded answers the tests compare with. `mpirun` asks for it."""
_LIMITS = ("AS", "CORE", "DATA", "FSIZE", "MEMLOCK", "NOFILE", "NPROC", "STACK")
_CANNOT_RUN = (126, 127)  # the codes of a shell


@of_job
async def main(session: Session, words: list[str]) -> int:
    variables = inherited()
    options = Options(words, variables)
    if options.given.keys() & {"version", "help"}:
        print_lines(VERSION if "version" in options.given else f"Usage: srun [OPTION]... COMMAND\nOptions: {SUPPORTED}")
        return 0
    check_command(options)
    if not session.plan.in_first_pod:
        raise FailureError("`srun` cannot be used with --in-every-pod; leave out one of them")
    if options.text("jobid") not in ("", session.job_id):
        raise options.error("jobid", "names another job")
    if (limit_s := seconds_in(options.text("time") or "0")) is None:
        raise options.error("time", "is no length of time")
    layout = layout_of(options, session.slurm, session.nodes, is_nested="SLURM_STEP_ID" in variables)
    head = await session.connect()
    grant = await _granted(head, layout, session.job_id)
    run = _Run(session, options, layout, grant, exported(options, variables))
    status = await run.until_ended(limit_s)
    head.send("result", status=0 if run.was_ended_by_script else status, unstarted=run.unstarted)
    await head.receive()
    return status


async def _granted(head: Link, layout: Layout, job_id: str) -> Grant:
    head.send("step", request=layout.request)
    if (answer := await head.receive()) and answer["kind"] == "busy":
        print_error(
            f"srun: Job {job_id} step creation temporarily disabled, retrying (Requested nodes are busy); "
            "--overlap shares them"
        )
        answer = await head.receive()
    if answer is None:
        raise ConnectionError("the script's pod has ended")
    return Grant(*answer["grant"])


class _Run:
    """A step that has its nodes."""

    def __init__(
        self, session: Session, options: Options, layout: Layout, grant: Grant, variables: dict[str, str]
    ) -> None:
        self._session, self._options, self._name = session, options, f"{session.job_id}.{grant.step}"
        shared, tasks = tasks_of(session, options, layout, grant, variables)
        self._directory = shared["PWD"] = os.path.abspath(options.text("chdir") or ".")
        kinds = (getattr(resource, f"RLIMIT_{name}") for name in _LIMITS)
        os.umask(umask := os.umask(0))
        count = sum(map(len, tasks.values()))
        launch = Launch(
            options.command,
            [],
            shared,
            self._directory,
            umask,
            tuple((kind, resource.getrlimit(kind)[0]) for kind in kinds),
            refuses_mpi=count > 1 and options.text("mpi") != "none",
        )
        self._launches = {rank: launch._replace(tasks=own) for rank, own in tasks.items()}
        self._nodes = {task.number: session.nodes[rank] for rank, own in tasks.items() for task in own}
        self._files: dict[Path, int] = {}
        allow_files(2 * count)
        width = len(str(count - 1))
        streams = {task.number: self._streams(task, shared, width) for own in tasks.values() for task in own}
        self._step = Step(streams, self._on_exit)
        self._has_ended_itself = False
        self.unstarted = ""
        """The program, if a task could not start it."""

    @property
    def was_ended_by_script(self) -> bool:
        return self._step.is_terminated and not self._has_ended_itself

    def _streams(self, task: Task, shared: dict[str, str], width: int) -> tuple[Lines, Lines]:
        options = self._options
        label = f"{task.number:{width}}: " * options.is_on("label")
        output, errors = (
            Lines(self._descriptor(pattern, own, task, shared), label, is_buffered=not options.is_on("unbuffered"))
            for own, pattern in enumerate((options.text("output"), options.text("error") or options.text("output")), 1)
        )
        return output, errors

    def _descriptor(self, pattern: str, own: int, task: Task, shared: dict[str, str]) -> int:
        if pattern in ("", "all", str(task.number)):
            return own
        is_dropped = pattern == "none" or pattern.isdecimal()
        path = Path(self._directory, os.devnull if is_dropped else file_name(pattern, shared | task.variables))
        if path not in self._files:
            appends = self._options.text("open-mode").startswith("a") or "SLURM_RESTART_COUNT" in shared
            flags = os.O_WRONLY | os.O_CREAT | os.O_APPEND | (0 if appends else os.O_TRUNC)
            try:
                path.parent.mkdir(parents=True, exist_ok=True)
                self._files[path] = os.open(path, flags, 0o666)
            except OSError as error:
                raise FailureError(f"`srun` cannot write {path}: {error.strerror}") from None
        return self._files[path]

    async def until_ended(self, limit_s: int) -> int:
        """Run the tasks, and return the exit status of `srun`."""
        given = self._options.text("input")
        source = None if given == "none" else 0
        if given not in ("", "all", "none") and not given.isdecimal():
            try:
                source = os.open(Path(self._directory, given), os.O_RDONLY)
            except OSError as error:
                raise self._options.error("input", f"cannot be read: {error.strerror}") from None
        if limit_s:
            asyncio.get_running_loop().call_later(limit_s, self._end, signal.SIGTERM, "its time limit is reached")
        await self._step.run(self._session, self._launches, source, [int(given)] if given.isdecimal() else None)
        return self._step.status

    def _on_exit(self, task: int, code: int, error: str) -> None:
        if code in _CANNOT_RUN or (error and code > 0):
            self.unstarted = f"{self._options.command[0]} on {self._nodes[task]}"
        if code and not self.was_ended_by_script:
            how = f"Exited with exit code {code}" if code > 0 else signal.strsignal(-code)
            print_error(f"srun: error: {self._nodes[task]}: task {task}: {how}" + f" ({error})" * bool(error))
        if code and self._options.is_on("kill-on-bad-exit"):
            self._end(signal.SIGTERM, f"task {task} has failed")
        if len(self._step.codes) == 1 and (wait_s := self._options.count("wait")):
            cause = f"its first task exited {wait_s}s ago"
            asyncio.get_running_loop().call_later(wait_s, self._end, signal.SIGKILL, cause)

    def _end(self, number: int, cause: str) -> None:
        if len(self._step.codes) < len(self._nodes) and (number == signal.SIGKILL or not self._step.is_terminated):
            self._has_ended_itself |= not self._step.is_terminated
            print_error(f"srun: Terminating StepId={self._name}: {cause}")
            self._step.signal(number)
