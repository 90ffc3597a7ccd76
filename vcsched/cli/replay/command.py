"""The command `vcsched replay`: it reads a source, replays it once for each configuration, and writes the report."""

import json
import math
import os
import time
from pathlib import Path
from typing import Any

import click

from vcsched.answers.trials.conf_check import as_meant
from vcsched.built import built
from vcsched.cli.common.command import Command
from vcsched.cli.common.options import SCHEDULER
from vcsched.cli.past.times import period_options
from vcsched.cli.replay.course import Course
from vcsched.cli.replay.history import History
from vcsched.cli.replay.report import DELAY_TITLES, delay_rows, never_started_lines, page
from vcsched.cli.replay.sources import export, read
from vcsched.cli.replay.sources.errors import SourceError
from vcsched.cli.replay.sources.queues import with_queues
from vcsched.cli.replay.workload import Workload
from vcsched.cli.shipped import ConfigurationPath
from vcsched.cli.text.durations import Seconds
from vcsched.cli.text.user_files import read_configuration
from vcsched.client.access.asking import ask
from vcsched.client.errors import InvalidError
from vcsched.conf.configuration import Configuration
from vcsched.conf.findings import ConfigurationError
from vcsched.conf.loader import BUILT_IN
from vcsched.conf.reader import parse
from vcsched.formats import REPORT
from vcsched.framework.registry import PluginLoadError, Registry
from vcsched.kube.printable import printable

FILE = click.Path(exists=True, dir_okay=False, path_type=Path)
LONGEST_PERIOD_S = 7 * 86400.0


@click.command(
    cls=Command, epilog="Example: vcsched replay jobs.csv --nodes nodes.csv --conf today.conf --conf tomorrow.conf"
)
@click.argument("source", type=FILE, required=False)
@click.option("--history", is_flag=True, help="Replay the cluster's job history instead of a file.")
@period_options()
@click.option("--nodes", type=FILE, help="For CSV and sacct: the file of its nodes, if it is not beside SOURCE.")
@click.option("--queues", type=FILE, help="For CSV, sacct and --history: Queues, as from `kubectl get queues -o yaml`.")
@click.option(
    "--conf",
    "files",
    type=ConfigurationPath(),
    multiple=True,
    help="A scheduler.conf, or `shipped`; may be repeated, to compare them. Default: with --history the cluster's, "
    "and otherwise the built-in one.",
)
@click.option("--plugins-dir", default="", help="Directory of custom plugins, as for the scheduler.")
@click.option("--seed", type=int, default=0, show_default=True, help="Random seed.")
@click.option(
    "--period", type=Seconds(min=0.1), help="Seconds between sessions. Default: chosen by the history's size."
)
@click.option("-o", "--output", type=click.Path(path_type=Path), default=Path("replay.html"), show_default=True)
@SCHEDULER
def replay(
    source: Path | None,
    history: bool,
    since: str,
    until: str,
    nodes: Path | None,
    queues: Path | None,
    files: tuple[Path, ...],
    plugins_dir: str,
    seed: int,
    period: float | None,
    output: Path,
) -> None:
    """Replay a history under one or more configurations, and compare the results.

    SOURCE is a recording of `vcsched record`, a dump of the scheduler, objects in YAML, the output of `sacct -P`, or a
    trace in CSV or SWF. The report is one HTML file, with a JSON file of the same figures beside it. The same
    source, seed and version give the same bytes.
    """
    if period is not None and not (math.isfinite(period) and period <= LONGEST_PERIOD_S):
        raise click.BadParameter(f"it must be at most {LONGEST_PERIOD_S:,.0f} seconds", param_hint="--period")
    if (source is not None) == bool(history or since or until):
        raise click.UsageError("give either SOURCE, or --history with its --since and --until")
    if source is None and nodes is not None:
        raise click.UsageError("the history has the cluster's own nodes; --nodes is for CSV and sacct")
    _check_output(output, [*files, *filter(None, (source, nodes, queues))])
    registry = Registry(plugins_dir)
    try:
        registry.load_custom()
        configurations = _configurations(files, registry)
        workload = read(source, nodes, queues) if source else export.read(since, until)
        if queues and not source:
            workload = with_queues(workload, queues)
        if not (source or files):
            configuration, notes = _of_cluster(registry)
            configurations = [("the cluster's configuration", configuration)]
            workload = workload._replace(notes=(*workload.notes, *notes))
    except (SourceError, PluginLoadError, OSError) as error:
        raise click.ClickException(printable(str(error))) from None
    for note in workload.notes:
        click.echo(printable(note), err=True)
    runs = []
    for name, configuration in configurations:
        began = time.perf_counter()
        figures = _run(workload, Course(workload, configuration, seed=seed, period_s=period or 0.0, registry=registry))
        runs.append({"name": name, "figures": figures})
        click.echo(f"{name}: {_summary(figures)}; {time.perf_counter() - began:.0f} s")
        for line in never_started_lines(figures):
            click.echo(printable(f"  {line}"))
        for queue, *cells in delay_rows(figures):
            said = ", ".join(f"{title} {cell}" for title, cell in zip(DELAY_TITLES, cells, strict=True))
            click.echo(printable(f"  queue {queue}: {said}"))
        for gpu_type, each in figures.get("byGpuType", {}).items():
            click.echo(printable(f"  type {gpu_type}: {each['untilLastArrival']:.1%} in use"))
    report: dict[str, Any] = {"formatVersion": REPORT, "source": (source or workload).name}
    report |= {"version": built().version, "seed": seed, "notes": list(workload.notes), "runs": runs}
    try:
        output.write_text(page(report), encoding="utf-8", errors="replace")
        output.with_suffix(".json").write_text(json.dumps(report, indent=1) + "\n", encoding="utf-8")
    except OSError as error:
        raise click.ClickException(f"the report cannot be written: {error}") from None
    click.echo(f"{output} and {output.with_suffix('.json')} are written")


def _check_output(output: Path, inputs: list[Path]) -> None:
    """Raise `InvalidError` if the report cannot be written to `output`, or would overwrite one of the `inputs`."""
    if os.path.isdir(output) or output.suffix.lower() == ".json":
        raise InvalidError(f"-o {output}: name the HTML file, such as replay.html; the JSON file is written beside it")
    for path in (output, output.with_suffix(".json")):
        try:
            if path.exists() and any(path.samefile(each) for each in inputs):
                raise InvalidError(f"-o {output}: the report would replace the input {path}; choose another name")
            is_new = not os.path.lexists(path)
            path.open("a").close()
            if is_new:
                path.unlink()
        except OSError as error:
            raise InvalidError(f"-o {output}: {path} cannot be written: {error.strerror}") from None


def _summary(figures: dict[str, Any]) -> str:
    parts = [f"{figures['untilLastArrival']:.1%} of {figures['resource']} in use"]
    if figures["started"]:
        wait = figures["wait"]
        parts.append(f"mean wait {wait['meanMinutes']:,.1f} min, worst {wait['worstMinutes']:,.1f} min")
    if figures["neverStarted"]:
        parts.append(f"{figures['neverStarted']:,} of {figures['jobs']:,} jobs never started")
    return ", ".join(parts)


def _configurations(files: tuple[Path, ...], registry: Registry) -> list[tuple[str, Configuration]]:
    if not files:
        return [("built-in configuration", parse(BUILT_IN))]
    found = []
    for file in files:
        try:
            found.append((file.name, as_meant(read_configuration(file), registry)))
        except ValueError as error:
            raise click.ClickException(printable(f"{file}: {error}")) from None
    return found


def _of_cluster(registry: Registry) -> tuple[Configuration, list[str]]:
    """Return the scheduler's configuration, and a note for each of its plugins that is not replayed."""
    answer = ask("/configuration", {})
    try:
        configuration = parse(answer["text"], registry.action_names(), registry.plugin_names())
    except ConfigurationError as error:
        cause = next(each.message for each in error.findings if each.refuses)
        raise SourceError(
            f"the cluster's configuration cannot be replayed: {cause}; give --plugins-dir or --conf"
        ) from None
    return configuration, [f"the cluster's plugin {name} is not replayed" for name in answer["leftOut"]]


def _run(workload: Workload, course: Course) -> dict[str, Any]:
    history = History(workload)
    for moved in course.run():
        history.take(moved)
    return history.figures(course)
