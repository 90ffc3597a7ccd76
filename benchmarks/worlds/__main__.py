"""Play one workload at any size, optionally with a profile by source line.

    python -m benchmarks.worlds WORLD [NODES] [--evict] [--sessions N] [--limit SECONDS] [--profile]

It prints one line for each kind of session, in CPU seconds:

    fill     the first three sessions, which place the initial jobs
    steady   the sessions that follow, each after the workload's own events
    quiet    a session after nothing has happened
"""

from __future__ import annotations

import argparse
import os
import signal
import statistics
import time
from collections import Counter
from pathlib import Path
from typing import Any

from benchmarks.worlds.play import SHIPPED, Play, Played
from benchmarks.worlds.scenes import WORLDS


class Sampled(Play):
    """Samples the stack during sessions, and ends the program when one takes more than `limit_s` of CPU."""

    def watch(self, limit_s: float, *, profiles: bool) -> None:
        self._limit_s, self._profiles = limit_s, profiles
        self._samples: Counter[str] = Counter()
        self._ticks, self._began = 0, 0.0
        signal.signal(signal.SIGPROF, self._sample)

    def decide(self) -> float:
        self._began = time.thread_time()
        signal.setitimer(signal.ITIMER_PROF, *[0.005 if self._profiles else 0.5] * 2)
        seconds = super().decide()
        signal.setitimer(signal.ITIMER_PROF, 0)
        return seconds

    def say(self, label: str, sessions: list[Played]) -> None:
        seconds, bound, evicted, writes = zip(*sessions, strict=True)
        waiting = sum("nodeName" not in pod["spec"] for pod in self.scene.pods.values())
        print(
            f"{label:7} median {statistics.median(seconds):7.3f} s  worst {max(seconds):7.3f} s"
            f"  all {sum(seconds):7.2f} s"
            f"  {sum(bound):6,} bound {sum(evicted):6,} evicted {sum(writes):7,} writes {waiting:6,} wait", flush=True,
        )  # fmt: skip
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
                f"given up after {self._limit_s:g} s in one session; {self.stage.cache.binder.sent:,} bound so far",
                flush=True,
            )
            self._say_profile()
            os._exit(1)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("world", choices=WORLDS)
    parser.add_argument("nodes", type=int, nargs="?", default=1000)
    parser.add_argument("--evict", action="store_true", help="with reclaim and preempt")
    parser.add_argument("--conf", type=Path, default=SHIPPED)
    parser.add_argument("--sessions", type=int, default=8, help="how many steady ones")
    parser.add_argument("--limit", type=float, default=60.0, help="CPU seconds after which a session is given up")
    parser.add_argument("--profile", action="store_true", help="say in which lines the time went")
    args = parser.parse_args()
    scene = WORLDS[args.world](args.nodes)
    print(f"{args.world}{' with reclaim and preempt' * args.evict}: {args.nodes:,} nodes, {len(scene.pods):,} pods")
    play = Sampled(scene, args.conf, evict=args.evict)
    play.watch(args.limit, profiles=args.profile)
    play.say("fill", play.fill())
    play.say("steady", play.steady(args.sessions))
    play.say("quiet", play.quiet())


if __name__ == "__main__":
    main()
