"""Gives each program of a shell script one SIGTERM, and time to save its work.

Slurm by default signals only the script, so scripts for it forward the signal with a trap. Other scripts forward
nothing, and their programs need it from here.

A *saver* is a program that survives SIGTERM. It stops its own children, as it would after `exec`: it may need them
while it saves, or forward the signal. A *reader* takes the output of a saver or of a shell with a trap, which would die
of SIGPIPE without it. Children and readers get the signal only after their saver has ended.
"""

import os
import stat
import time
from collections.abc import Callable, Iterable
from contextlib import suppress
from pathlib import Path
from signal import SIGCONT, SIGINT, SIGQUIT, SIGSTOP, SIGTERM, SIGVTALRM

from vcsched.runner.processes import Process, living, send

PATIENCE_S = 3.0
"""The time for a trap to forward a signal, and for a child to end after its program."""
_TICK_S = 0.05
_FILTERS = ("sort", "gzip", "xz", "pv")  # they catch the signal only to exit


def terminate(root: int, find: Callable[[], list[Process]]) -> None:
    """Signal the process `root`, or if that is a shell all that `find` returns. Return when they have ended.

    A container ends with its first process, so the runner must not exit earlier.
    """
    first = living(root)
    if first is not None and not _is_shell(first):
        send(SIGTERM, [first])
        _await([first])
        return
    script = _Script(found := find())
    held, paused = (script.hold_exit_traps(), script.pause_savers()) if script.traps else ([], [])
    send(SIGTERM, [*script.others, *script.savers])  # shells come before their children, so none runs another line
    if paused:
        _await_traps(find, script, held)
        send(SIGCONT, paused)
    if held:
        _await(each for each in script.savers if not _has(each, "SigIgn", SIGTERM))
        send(SIGCONT, held)
    _await(script.savers)
    _finish(script.children)
    _await([*script.writers, *script.children])
    _finish(script.readers)
    _await(found)


class _Script:
    """The processes of a shell script, parents first, divided by how they take SIGTERM."""

    def __init__(self, found: list[Process]) -> None:
        self._by_pid = {each.pid: each for each in found}
        self.savers: list[Process] = []
        self.children: list[Process] = []
        self.traps: list[Process] = []
        self.writers: list[Process] = []
        self.readers: list[Process] = []
        saving = set[int]()
        for each in found:
            if each.parent in saving:
                self.children.append(each)
                saving.add(each.pid)
            elif _survives(each) and _is_shell(each):
                self.traps.append(each)
            elif _survives(each):
                self.savers.append(each)
                saving.add(each.pid)
        # A saver is no reader, and nor is a loop that runs one, since it would start the next.
        callers = {caller.pid for each in self.savers for caller in self._callers(each)}
        self._find_readers([each for each in found if each.pid not in saving | callers])
        self.others = [each for each in found if each.pid not in saving and each not in self.readers]

    def _callers(self, process: Process) -> Iterable[Process]:
        while parent := self._by_pid.get(process.parent):
            yield (process := parent)

    def _find_readers(self, candidates: list[Process]) -> None:
        inputs = [(each, pipe) for each in candidates if (pipe := _pipe(each, 0))]
        sources = [*self.savers, *self.traps]
        for source in sources:  # the list grows meanwhile
            outputs = _pipe(source, 1), _pipe(source, 2)
            for reader in (each for each, pipe in inputs if pipe in outputs):
                if source not in self.readers:
                    self.writers.append(source)
                if reader not in self.readers:
                    self.readers.append(reader)
                    sources.append(reader)

    def hold_exit_traps(self) -> list[Process]:
        """Stop each bash that would run its EXIT trap without waiting for a saver in its foreground. Return those.

        Bash catches SIGVTALRM only with an EXIT trap. `&` makes a program ignore SIGQUIT and SIGINT, and bash itself
        always ignores the first. A shell is not stopped for a program in its background, which may wait for what a TERM
        trap does.
        """
        held = []
        for saver in self.savers:
            if _has(saver, "SigIgn", SIGTERM):  # it saves nothing, and may end only after the shell
                continue
            for shell in self._callers(saver):
                if _has(saver, "SigIgn", SIGQUIT) and not _has(shell, "SigIgn", SIGINT):
                    break
                if _has(shell, "SigCgt", SIGVTALRM) and _stop(shell):
                    held.append(shell)
        return held

    def pause_savers(self) -> list[Process]:
        """Stop the savers, and return those that are stopped.

        Nothing shows whether a trap will forward the signal. But a stopped process keeps only one pending SIGTERM.
        """
        paused = list(filter(_stop, self.savers))
        _until(lambda: all(now is None or now.state == "T" for now in (living(each.pid) for each in paused)))
        return paused


def _await_traps(find: Callable[[], list[Process]], script: _Script, held: list[Process]) -> None:
    """Wait until the shells have ended or wait again. That is checked twice, as reading /proc is not atomic."""
    untouched = {each.pid for each in (*script.savers, *script.children, *script.readers, *held)}
    signalled = {each.pid for each in script.others}

    def is_quiet() -> bool:
        time.sleep(2 * _TICK_S)
        return all(each.pid in untouched or (each.pid in signalled and each.state == "S") for each in find())

    _until(lambda: is_quiet() and is_quiet())


def _stop(process: Process) -> bool:
    """Stop a process, unless job control would take that for its end. Return whether it is stopped."""
    if process.group != process.session:
        return False
    send(SIGSTOP, [process])
    return True


def _until(condition: Callable[[], bool]) -> bool:
    give_up = time.monotonic() + PATIENCE_S
    while not (holds := condition()) and time.monotonic() < give_up:
        time.sleep(_TICK_S)
    return holds


def _await(processes: Iterable[Process]) -> None:
    for each in processes:
        while living(each.pid):
            time.sleep(_TICK_S)


def _finish(processes: list[Process]) -> None:
    """Signal processes unless they soon end by themselves."""
    if not _until(lambda: not any(living(each.pid) for each in processes)):
        send(SIGTERM, processes)


def _is_shell(process: Process) -> bool:
    with suppress(OSError):
        return os.readlink(f"/proc/{process.pid}/exe").endswith(("sh", "/busybox"))
    return False


def _read(process: Process, name: str) -> str:
    with suppress(OSError):
        return Path(f"/proc/{process.pid}/{name}").read_text(errors="replace")
    return ""


def _has(process: Process, mask: str, number: int) -> bool:
    """Return whether a signal is in one of the masks of /proc/PID/status."""
    bits = _read(process, "status").partition(f"\n{mask}:")[2].partition("\n")[0]
    return bool(int(bits or "0", 16) >> (number - 1) & 1)


def _survives(process: Process) -> bool:
    if _read(process, "comm").strip() in _FILTERS:
        return False
    is_masked = any(_has(process, mask, SIGTERM) for mask in ("SigBlk", "SigIgn", "SigCgt"))
    return is_masked or "sigtimedwait" in _read(process, "wchan")  # `sigwait` clears the bit while it waits


def _pipe(process: Process, descriptor: int) -> tuple[int, int] | None:
    with suppress(OSError):
        if stat.S_ISFIFO((found := os.stat(f"/proc/{process.pid}/fd/{descriptor}")).st_mode):
            return found.st_dev, found.st_ino
    return None
