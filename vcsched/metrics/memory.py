"""Metrics of the container's memory use and memory limit, so that an alert on memory needs no kubelet metrics."""

import math
import mmap
import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import override

from prometheus_client.metrics_core import GaugeMetricFamily
from prometheus_client.registry import Collector

CGROUP = Path("/sys/fs/cgroup")
_LIMITS = ("memory.max", "memory/memory.limit_in_bytes")  # of cgroups v2 and v1
_NO_LIMIT = 1 << 60  # v1 has a huge number where v2 has "max"


class MemoryCollector(Collector):
    """Reports the resident memory of this process and of the pids in `helpers`, and the container's limit. Forked
    simulations are left out, because they are brief and share most of their pages.
    """

    def __init__(self, cgroup: Path = CGROUP) -> None:
        self.helpers: list[int] = []
        self._cgroup = cgroup

    @override
    def collect(self) -> Iterator[GaugeMetricFamily]:
        used = sum(map(_resident_bytes, (os.getpid(), *self.helpers)))
        yield GaugeMetricFamily("vcsched_memory_bytes", "Resident memory, with the scheduler's I/O process", used)
        yield GaugeMetricFamily("vcsched_memory_limit_bytes", "The container's memory limit, or +Inf", self._limit())

    def _limit(self) -> float:
        for name in _LIMITS:
            with suppress(OSError, ValueError):
                if (limit := int((self._cgroup / name).read_text())) < _NO_LIMIT:
                    return limit
        return math.inf


def _resident_bytes(pid: int) -> int:
    try:
        return int(Path(f"/proc/{pid}/statm").read_text().split()[1]) * mmap.PAGESIZE
    except OSError:  # it has ended, or there is no /proc
        return 0
