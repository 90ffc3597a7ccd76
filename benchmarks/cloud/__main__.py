"""Play the cloud at any size, optionally with a profile by source line.

    PYTHONHASHSEED=0 python -m benchmarks.cloud [NODES] [--evict pods|gangs] [--tree] [--sessions N] [--profile]

It prints one line for each kind of session, in CPU seconds, with the number of jobs that wait afterwards:

    fill     the first three sessions, which place the initial jobs
    ageing   sessions five minutes apart, which fragment the cluster
    settle   eight sessions five seconds apart, in which the evictions of the last long step finish
    steady   sessions five seconds apart, in which jobs end and arrive
    one job  sessions a second apart, before each of which one CPU job ends and one arrives
    quiet    sessions a second apart, after nothing has happened
"""

from __future__ import annotations

import argparse
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

from benchmarks.cloud.measure import peak_mb
from benchmarks.cloud.play import AGEING, EVICTING, SEED, STEADY, Play, configuration
from benchmarks.cloud.scene import Cloud
from benchmarks.sampler import Sampler
from benchmarks.worlds.play import SHIPPED
from vcsched.cache.verify import verify


class Sampled(Play):
    """A Play whose sessions are sampled."""

    sampler: Sampler

    def timed(self, work: Callable[[], object]) -> float:
        with self.sampler.sampling():
            return super().timed(work)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("nodes", type=int, nargs="?", default=200)
    parser.add_argument("--evict", choices=EVICTING, default="none", help="by reclaim and preempt, or the gang actions")
    parser.add_argument("--conf", type=Path, default=SHIPPED, help="deviceshare is appended if it is missing")
    parser.add_argument("--tree", action="store_true", help="with capacity and its hierarchy in place of proportion")
    parser.add_argument("--ageing", type=int, default=AGEING, help="how many sessions of ageing")
    parser.add_argument("--sessions", type=int, default=STEADY, help="how many steady ones")
    parser.add_argument("--seed", type=int, default=SEED)
    parser.add_argument("--limit", type=float, default=60.0, help="CPU seconds after which a session is given up")
    parser.add_argument("--profile", action="store_true", help="say in which lines the time went")
    parser.add_argument("--verify", action="store_true", help="check the scheduler's sums at the end")
    args = parser.parse_args()
    with closing(Sampled(args.nodes, configuration(args.evict, args.conf, tree=args.tree), args.seed)) as play:
        play.sampler = Sampler(play.cache, args.limit, profiles=args.profile)
        print(f"{args.nodes:,} nodes, {len(play.cache.cluster_state.tasks):,} pods")
        for label, sessions in play.phases(args.ageing, args.sessions):
            if sessions:
                play.sampler.say(label, sessions, play.cloud.call(Cloud.pending_jobs))
        print(f"peak memory {peak_mb():,.0f} MB")
        if args.verify:
            verify(play.cache)


if __name__ == "__main__":
    main()
