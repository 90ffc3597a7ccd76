"""What the schedulers cost, read from `/proc`: the CPU of single sessions, memory and descriptors.

Flat means: between the second fifth of a process's life and the last its memory grows by at most a tenth and 8 MiB,
and its descriptors by at most 32 (connections of a burst are kept for a minute). Only the last process of each
replica is judged, as the others did not live for long, and only from its first lists on: a standby holds little.
"""

import contextlib
import re
import time
import urllib.error
from collections import defaultdict
from pathlib import Path
from typing import NamedTuple

import psutil

from tests.system.soak.stage import Replica
from vcsched.daemon.session_thread import NICENESS

MOST_CPU_S = 1.0
_ASK_S = MOST_CPU_S / 2
_SESSIONS = re.compile(r"^volcano_e2e_scheduling_latency_milliseconds_count (\S+)$", re.M)
_TICKS = 100.0  # USER_HZ, the same on every Linux
_UTIME, _STIME, _NICE = 11, 12, 16  # fields of /proc/PID/task/TID/stat after the name
MEASURE_EVERY_S = 1.0
LISTED = "all initial lists were processed"
MOST_MEMORY = (1.1, 8.0)  # times what it was, and so many MiB
MOST_DESCRIPTORS = 32
COLUMNS = 10


class Sample(NamedTuple):
    """What a process held at a moment."""

    memory_mib: float
    descriptors: int


class Vitals:
    """Follows one replica. `long_sessions` says how much CPU each session above the limit had used."""

    def __init__(self, replica: Replica) -> None:
        self.long_sessions: list[str] = []
        self._replica = replica
        self._pid = 0
        self._since = (0.0, "")  # the thread's CPU when the count of ended sessions was last seen to change
        self._samples: defaultdict[str, list[Sample]] = defaultdict(list)
        self._measured_at = 0.0
        self._memory: defaultdict[str, dict[float, float]] = defaultdict(dict)  # MiB by time, over all processes
        self._leads = False

    def look(self) -> None:
        """Called some times a second."""
        if self._replica.daemon.pid != self._pid:
            self._pid = self._replica.daemon.pid
            self._since = (0.0, "")
            self._samples.clear()
            self._leads = False
        self._look_at_sessions()
        if time.monotonic() - self._measured_at >= MEASURE_EVERY_S:
            self._measured_at = time.monotonic()
            self._measure()

    def _look_at_sessions(self) -> None:
        """The page of metrics is asked for only when the thread has worked enough for one long session."""
        used_s = session_cpu_s(self._pid)
        since_s, count = self._since
        if used_s - since_s < _ASK_S:
            return
        try:
            found = _SESSIONS.search(self._replica.daemon.metrics(timeout_s=1))
        except urllib.error.URLError, OSError:
            return  # it is stopped, or has ended
        now = found.group(1) if found else ""
        if now != count or not now:
            self._since = (used_s, now)
        elif used_s - since_s > MOST_CPU_S:
            self.long_sessions.append(f"session {float(now) + 1:.0f} of process {self._pid}: {used_s - since_s:.1f} s")
            self._since = (used_s, now)

    def _measure(self) -> None:
        self._leads = self._leads or LISTED in self._replica.daemon.log
        if not self._leads:
            return
        for part, process in self._replica.processes().items():
            with contextlib.suppress(psutil.NoSuchProcess):
                sample = Sample(process.memory_info().rss / 2**20, process.num_fds())
                self._samples[part].append(sample)
                self._memory[part][self._measured_at] = sample.memory_mib

    def memory_over(self, began: float, ended: float) -> dict[str, str]:
        """The most MiB of each part in each of `COLUMNS` equal periods; "-" where the replica did not lead."""
        step_s, rows = (ended - began) / COLUMNS, {}
        for part, by_time in self._memory.items():
            periods = [[mib for at, mib in by_time.items() if (at - began) // step_s == n] for n in range(COLUMNS)]
            rows[part] = "".join(f"{max(each):5.0f}" if each else "    -" for each in periods)
        return rows

    def grown(self) -> list[str]:
        """What is not flat."""
        found = []
        for part, samples in self._samples.items():
            first, last = _settled(samples)
            times, more_mib = MOST_MEMORY
            if last.memory_mib > times * first.memory_mib + more_mib:
                found.append(f"{part} {self._pid}: {first.memory_mib:.0f} MiB, then {last.memory_mib:.0f}")
            if last.descriptors > first.descriptors + MOST_DESCRIPTORS:
                found.append(f"{part} {self._pid}: {first.descriptors} descriptors, then {last.descriptors}")
        return found

    def summary(self) -> str:
        """Memory and descriptors at the begin and the end of what is judged."""
        parts = []
        for part, samples in self._samples.items():
            first, last = _settled(samples)
            parts.append(
                f"{part} {first.memory_mib:.0f} → {last.memory_mib:.0f} MiB, "
                f"{first.descriptors} → {last.descriptors} descriptors"
            )
        return "; ".join(parts)


def _settled(samples: list[Sample]) -> tuple[Sample, Sample]:
    """The most of the second fifth of a life, and of the last."""
    fifth = max(len(samples) // 5, 1)
    return _most(samples[fifth : 2 * fifth] or samples), _most(samples[-fifth:])


def _most(samples: list[Sample]) -> Sample:
    return Sample(max(each.memory_mib for each in samples), max(each.descriptors for each in samples))


def session_cpu_s(pid: int) -> float:
    """CPU time of the thread that decides. It is the one that lets all others go first."""
    used = []
    with contextlib.suppress(OSError):
        for task in Path(f"/proc/{pid}/task").iterdir():
            fields = (task / "stat").read_text().rpartition(")")[2].split()
            used.append((int(fields[_NICE]), (int(fields[_UTIME]) + int(fields[_STIME])) / _TICKS))
    least = min(used, default=(0, 0.0))[0]
    return max((cpu_s for nice, cpu_s in used if nice == least + NICENESS), default=0.0)
