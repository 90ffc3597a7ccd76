"""`python -m benchmarks SUITE [--only NAME ...] [--baseline COMMIT [--rounds N]] [--all] [--json DIR] [--profile]`."""

import os
import sys
from pathlib import Path

import click
from rich.console import Console

from benchmarks import baseline, profiles, report, runner
from benchmarks.catalogue import LONG, SUITES

OUT = Path(__file__).with_name("out")


@click.command()
@click.argument("suite", type=click.Choice(list(SUITES)))
@click.option("--only", "names", multiple=True, metavar="NAME", help="Only these; may be repeated.")
@click.option("--all", "everything", is_flag=True, help="Also what takes long.")
@click.option("--json", "folder", type=click.Path(path_type=Path), default=OUT, help="Where the JSON files go.")
@click.option("--profile", is_flag=True, help="Also write flame graphs and the cost of a placement by stage.")
@click.option(
    "--baseline", "commit", metavar="COMMIT", help="Also run this release, commit or checkout; show CPU ratios."
)
@click.option("--rounds", type=click.IntRange(1), default=5, show_default=True, help="How often the two take turns.")
def main(
    suite: str, names: tuple[str, ...], everything: bool, folder: Path, profile: bool, commit: str | None, rounds: int
) -> None:
    """Measure how fast the scheduler is. Exit code 1 if a benchmark failed; a missed gate is no failure."""
    unknown = set(names) - set(SUITES[suite])
    if unknown:
        raise click.BadParameter(f"{suite} has {', '.join(SUITES[suite])}", param_hint=f"--only {min(unknown)}")
    os.environ.setdefault("PYTHONHASHSEED", "0")  # every process of a benchmark makes the same decisions
    tree = baseline.checkout(commit, OUT / "baselines") if commit else None
    console = Console(width=None if sys.stdout.isatty() else 160)
    results: list[runner.Result] = []
    for name in names or [name for name in SUITES[suite] if everything or name not in LONG]:
        result = runner.run(suite, name) if tree is None else baseline.compare(suite, name, tree, rounds)
        if not results:
            report.heading(console, result)
        report.show(console, result)
        results.append(result)
        report.write(folder, [result], latest=False)
    report.write(folder, results, latest=suite == "quick" and not names)
    report.ending(console, results)
    if profile:
        profiles.write(console, folder)
    sys.exit(any(result.failure for result in results))


if __name__ == "__main__":
    main()
