"""The command: chooses the system, prints the differences and writes the files."""

from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path
from textwrap import indent
from typing import Any

import click
import yaml

from vcsched.cli.common.command import Command
from vcsched.cli.common.options import OUTPUT
from vcsched.cli.common.output import show
from vcsched.cli.migrate import cluster, files, kai, kueue, volcano, yunikorn
from vcsched.cli.migrate.model import Difference, InputError, Migration, Source
from vcsched.cli.text.user_files import CHART_CONFIGURATION
from vcsched.client.explain.words import listed, number

_SYSTEMS = {"volcano": volcano, "kueue": kueue, "kai": kai, "yunikorn": yunikorn}
_NAMED = 3  # objects that a table names for one difference
_AS_UNDER_VOLCANO = """\
  scheduler_gangs_from: [] # as under Volcano; without this line, Jobs and JobSets are gangs
  plain_metrics_enable: true # as under Volcano, any pod can read all job names; otherwise scrapers need a token
"""


@click.command(cls=Command, epilog="Example: vcsched migrate --from kueue --out migrated")
@click.option(
    "-f",
    "--filename",
    "paths",
    multiple=True,
    type=click.Path(exists=True, allow_dash=True, path_type=Path),
    help="Manifests to read instead of a cluster: a file, a folder, or - for standard input. Repeatable.",
)
@click.option("--kubeconfig", default="", help="Path of the kubeconfig, as for kubectl.")
@click.option("--context", default="", help="Context of the kubeconfig, as for kubectl.")
@click.option(
    "--from", "system", type=click.Choice(list(_SYSTEMS), case_sensitive=False), help="Default: the one found."
)
@click.option("--out", type=click.Path(file_okay=False, path_type=Path), help="Folder for queues and configuration.")
@click.option("--force", is_flag=True, help="Replace files in that folder.")
@OUTPUT
def migrate(
    paths: tuple[Path, ...],
    kubeconfig: str,
    context: str,
    system: str | None,
    out: Path | None,
    force: bool,
    output: str,
) -> None:
    """Report what would behave differently after a move from Volcano, Kueue, KAI or YuniKorn.

    With --out, queues and configuration are written to files. Nothing in the cluster is changed. Ends with status 1 if
    none of these systems is found, and 2 if the input cannot be used.
    """
    if paths and (kubeconfig or context):
        raise click.UsageError("give either -f, or --kubeconfig and --context")
    wanted = [system] if system else list(_SYSTEMS)
    sources, gaps = (files.read(paths), []) if paths else cluster.read(kubeconfig, context, wanted)
    system = _found(sources, wanted, gaps)
    migration: Migration = _SYSTEMS[system].translate(sources)
    answer = {
        "from": system,
        "queues": migration.queues,
        "priorityClasses": migration.priority_classes,
        "configuration": migration.configuration,
        "values": migration.values,
        "differences": [each._asdict() for each in (*gaps, *migration.differences)],
        "written": _write(migration, out, force, is_swap=system == "volcano") if out is not None else [],
    }
    show(answer, output, partial(_lines, has_folder=out is not None))


def _found(sources: Sequence[Source], wanted: Sequence[str], gaps: Sequence[Difference]) -> str:
    present = [name for name in wanted if _SYSTEMS[name].is_present(sources)]
    if len(present) > 1:
        raise InputError(f"found {' and '.join(present)}; choose one with --from")
    if not present:
        unread = "".join(f"; {gap.about} {gap.text}" for gap in gaps[:1])
        raise click.ClickException(f"found no queues or configuration of {', '.join(wanted)}{unread}")
    return present[0]


def _write(migration: Migration, folder: Path, force: bool, *, is_swap: bool) -> list[str]:
    """Write a migration's non-empty output files into `folder`, and return their paths.

    If one of them exists and `force` is false, write nothing and raise `InputError`. `is_swap` says that vcsched
    replaces Volcano, so that the chart values must keep Volcano's behaviour.
    """
    indented = "".join(f"    {line}\n" for line in migration.configuration.splitlines())
    custom = indent(yaml.safe_dump(migration.values, sort_keys=False), "  ") if migration.values else ""
    custom += indented and f"  {CHART_CONFIGURATION}: |2\n{indented}"
    texts = {
        "queues.yaml": yaml.safe_dump_all(migration.queues, sort_keys=False),
        "priorityclasses.yaml": yaml.safe_dump_all(migration.priority_classes, sort_keys=False),
        "scheduler.conf": migration.configuration,
        "values.yaml": custom and f"custom:\n{_AS_UNDER_VOLCANO * is_swap}{custom}",
    }
    targets = {folder / name: text for name, text in texts.items() if text}
    if not force and (existing := [str(path) for path in targets if path.exists()]):
        raise InputError(f"{existing[0]} exists; give another --out, or --force")
    try:
        folder.mkdir(parents=True, exist_ok=True)
        for path, text in targets.items():
            path.write_text(text, encoding="utf-8")
    except OSError as error:
        raise InputError(f"cannot write {error.filename or folder}: {error.strerror}") from None
    return list(map(str, targets))


def _lines(answer: dict[str, Any], wide: bool, *, has_folder: bool) -> Iterator[str]:
    """Yield the lines of the migration report. Objects with the same difference share an entry."""
    objects: dict[str, list[str]] = {}
    for difference in answer["differences"]:
        objects.setdefault(difference["text"], []).append(difference["about"])
    yield f"from {answer['from']}: {number(len(answer['queues']), 'queue')}, {number(len(objects), 'difference')}"
    entries: dict[str, list[str]] = {}
    for text, names in objects.items():
        entries.setdefault(listed(names, len(names) if wide else _NAMED), []).append(f"  - {text}")
    for heading, texts in entries.items():
        yield from ("", heading, *texts)
    yield ""
    if answer["written"]:
        yield f"wrote {', '.join(answer['written'])}"
    else:
        yield "there is nothing to write" if has_folder else "nothing was written; --out FOLDER does that"
