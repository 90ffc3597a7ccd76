"""`make bench-check`: fails if a figure of the suite `check` takes much more CPU time than in the last release.

The speed of a shared core changes from second to second. Both versions therefore run at the same time on one core,
where each change affects both. If the operating system cannot pin a process, they take turns.
"""

import os
import statistics
import subprocess
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from itertools import islice
from pathlib import Path

import click

from benchmarks import baseline
from benchmarks.catalogue import SUITES
from benchmarks.releases import LAST_RELEASE

ROOT = baseline.HERE.parent
LIMIT = 1.3
CAN_PIN = hasattr(os, "sched_setaffinity")
MAX_CORES = 4  # bounds the memory


@click.command()
@click.option("--only", "names", multiple=True, type=click.Choice(list(SUITES["check"])), help="May be repeated.")
@click.option("--baseline", "commit", default=LAST_RELEASE, show_default=True, help="A release, commit or checkout.")
@click.option("--rounds", type=click.IntRange(1), default=5, show_default=True, help="How often each version runs.")
def main(names: tuple[str, ...], commit: str, rounds: int) -> None:
    """Compare CPU times with the last release. Exit code 1 if a median ratio is too high or a benchmark failed."""
    os.environ.setdefault("PYTHONHASHSEED", "0")
    tree = baseline.checkout(commit, baseline.HERE / "out" / "baselines")
    click.echo(f"CPU time as a ratio to {commit}: median of {rounds} (range)")
    slower = []
    names = names or tuple(SUITES["check"])
    with _workers() as workers:
        results = workers.map(partial(_ratios, tree), [name for name in names for _ in range(rounds)])
        for name in names:
            found = list(islice(results, rounds))
            for figure in found[0]:
                ratios = [each[figure] for each in found]
                median = statistics.median(ratios)
                line = f"{median:6.2f} ({min(ratios):.2f} to {max(ratios):.2f})  {name}: {figure}"
                click.echo(line)
                if median > LIMIT:
                    slower.append(line)
    if slower:
        raise click.ClickException("\n".join([f"these ratios are above {LIMIT}:", *slower]))
    click.echo(f"No ratio is above {LIMIT}.")


def _workers() -> ThreadPoolExecutor:
    """Return threads that are each pinned to a different core, as are the threads and processes that they start."""
    if not CAN_PIN:
        return ThreadPoolExecutor(1)
    cores = sorted(os.sched_getaffinity(0))[:MAX_CORES]
    return ThreadPoolExecutor(len(cores), initializer=lambda: os.sched_setaffinity(0, {cores.pop()}))


def _ratios(tree: Path, name: str) -> dict[str, float]:
    """Run a benchmark once here and once in the baseline's tree, and return the ratio of each figure."""
    try:
        with ThreadPoolExecutor(2 if CAN_PIN else 1) as pair:
            ours, theirs = pair.map(partial(baseline.timed_figures, "check", name), (ROOT, tree))
    except subprocess.CalledProcessError as error:
        raise click.ClickException(f"the benchmark {name} failed:\n{error.stderr}") from None
    if missing := theirs.keys() - ours.keys():
        raise click.ClickException(f'the benchmark {name} lacks the baseline\'s figure "{min(missing)}"')
    return {of: baseline.time_ratio(ours[of], figure.cpu) for of, figure in theirs.items()}


if __name__ == "__main__":
    main()
