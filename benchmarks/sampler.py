"""Prints session times and a profile by source line, for the command lines of `worlds` and `cloud`."""

import os
import signal
import statistics
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from benchmarks.worlds.play import Played
from vcsched.cache.cache import SchedulerCache


class Sampler:
    """Samples the stack during sessions, and ends the program when one takes more than `limit_s` of CPU."""

    def __init__(self, cache: SchedulerCache, limit_s: float, *, profiles: bool) -> None:
        self._cache, self._limit_s, self._profiles = cache, limit_s, profiles
        self._samples: Counter[str] = Counter()
        self._ticks, self._began = 0, 0.0
        signal.signal(signal.SIGPROF, self._sample)

    @contextmanager
    def sampling(self) -> Iterator[None]:
        self._began = time.thread_time()
        signal.setitimer(signal.ITIMER_PROF, *[0.005 if self._profiles else 0.5] * 2)
        try:
            yield
        finally:
            signal.setitimer(signal.ITIMER_PROF, 0)

    def say(self, label: str, sessions: list[Played], waiting: int) -> None:
        seconds, bound, evicted, writes = zip(*sessions, strict=True)
        print(
            f"{label:7} median {statistics.median(seconds):7.3f} s  worst {max(seconds):7.3f} s"
            f"  all {sum(seconds):7.2f} s"
            f"  {sum(bound):6,} bound {sum(evicted):6,} evicted {sum(writes):7,} writes {waiting:6,} wait",
            flush=True,
        )
        self._say_profile()

    def _say_profile(self) -> None:
        for place, count in self._samples.most_common(45 if self._profiles and self._ticks > 20 else 0):
            print(f"    {count / self._ticks:4.0%} {place}", flush=True)
        self._samples.clear()
        self._ticks = 0

    def _sample(self, _: int, frame: Any) -> None:
        places = set()
        while frame is not None:
            if "/vcsched/" in (file := frame.f_code.co_filename):
                places.add(f"{file.rpartition('/vcsched/')[2]}:{frame.f_lineno} {frame.f_code.co_name}")
            frame = frame.f_back
        self._samples.update(places)
        self._ticks += 1
        if time.thread_time() - self._began > self._limit_s:
            print(
                f"given up after {self._limit_s:g} s in one session; {self._cache.binder.sent:,} bound so far",
                flush=True,
            )
            self._say_profile()
            os._exit(1)
