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

from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import click

from benchmarks.cloud.measure import peak_mb
from benchmarks.cloud.play import AGEING, EVICTING, SEED, STEADY, Play, configuration
from benchmarks.cloud.scene import Cloud
from benchmarks.sampler import Sampler
from benchmarks.worlds.play import SHIPPED
from tests.support.verify import verify
from vcsched.conf.findings import ConfigurationError
from vcsched.conf.reader import parse


class Sampled(Play):
    """A Play whose sessions are sampled."""

    sampler: Sampler

    def timed(self, work: Callable[[], object]) -> float:
        with self.sampler.sampling():
            return super().timed(work)


@click.command(help=__doc__.replace("\n\n    ", "\n\n\b\n    "))
@click.argument("nodes", type=click.IntRange(1), default=200)
@click.option("--evict", type=click.Choice(list(EVICTING)), default="none", help="With the pod or the gang actions.")
@click.option(
    "--conf",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    default=SHIPPED,
    help="deviceshare is appended if it is missing.",
)
@click.option("--tree", is_flag=True, help="With capacity and its hierarchy in place of proportion.")
@click.option("--ageing", type=click.IntRange(0), default=AGEING, help="How many sessions of ageing.")
@click.option("--sessions", type=click.IntRange(0), default=STEADY, help="How many steady ones.")
@click.option("--seed", default=SEED)
@click.option("--limit", type=click.FloatRange(1), default=60.0, help="CPU seconds after which a session is given up.")
@click.option("--profile", is_flag=True, help="Say in which lines the time went.")
@click.option("--verify", is_flag=True, help="Check the scheduler's sums at the end.")
def main(**given: Any) -> None:
    args = SimpleNamespace(**given)
    try:
        parse(conf := configuration(args.evict, args.conf, tree=args.tree))
    except (ConfigurationError, UnicodeError) as error:
        raise click.BadParameter(str(error), param_hint="--conf") from None
    with closing(Sampled(args.nodes, conf, args.seed)) as play:
        play.sampler = Sampler(play.cache, args.limit, profiles=args.profile)
        print(f"{args.nodes:,} nodes, {len(play.cache.cluster_state.tasks):,} pods")
        for label, sessions in play.phases(args.ageing, args.sessions):
            if sessions:
                play.sampler.say(label, sessions, play.cloud.call(Cloud.pending_jobs))
        print(f"peak memory {peak_mb():,.0f} MB")
        if args.verify:
            verify(play.cache)
            print("the sums are right")


if __name__ == "__main__":
    main()
