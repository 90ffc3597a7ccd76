"""Play one workload at any size, optionally with a profile by source line.

    python -m benchmarks.worlds WORLD [NODES] [--evict] [--sessions N] [--limit SECONDS] [--profile]

It prints one line for each kind of session, in CPU seconds:

    fill     the first three sessions, which place the initial jobs
    steady   the sessions that follow, each after the workload's own events
    quiet    a session after nothing has happened
"""

import argparse
from pathlib import Path

from benchmarks.sampler import Sampler
from benchmarks.worlds.play import SHIPPED, Play, Played
from benchmarks.worlds.scenes import WORLDS


class Sampled(Play):
    """A Play whose sessions are sampled."""

    sampler: Sampler

    def decide(self) -> float:
        with self.sampler.sampling():
            return super().decide()

    def say(self, label: str, sessions: list[Played]) -> None:
        self.sampler.say(label, sessions, sum("nodeName" not in pod["spec"] for pod in self.scene.pods.values()))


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
    play.sampler = Sampler(play.stage.cache, args.limit, profiles=args.profile)
    play.say("fill", play.fill())
    play.say("steady", play.steady(args.sessions))
    play.say("quiet", play.quiet())


if __name__ == "__main__":
    main()
