"""The sources of a replay, with one module for each format."""

from pathlib import Path
from typing import TYPE_CHECKING

from vcsched.cli.replay.sources import dump, objects, recording, swf, table
from vcsched.cli.replay.sources.errors import SourceError
from vcsched.cli.replay.sources.queues import with_queues
from vcsched.cli.replay.sources.sheet import NoHeaderError
from vcsched.kube.link import Upsert
from vcsched.kube.objects import Node
from vcsched.reading import PACKED

if TYPE_CHECKING:
    from vcsched.cli.replay.workload import Workload


def read(path: Path, nodes: Path | None, queues: Path | None = None) -> Workload:
    """Read a workload from a file, choosing the format by the file's name. Raises `SourceError`."""
    workload = _read(path, nodes, queues)
    if not workload.arrivals:
        raise SourceError(f"{path}: it has no jobs")
    came = [change.news.obj for change in workload.changes if isinstance(change.news, Upsert)]
    if not any(isinstance(obj, Node) for obj in (*workload.cluster, *came)):
        raise SourceError(f"{path}: it has no nodes")
    return workload


def _read(path: Path, nodes: Path | None, queues: Path | None) -> Workload:
    name = path.name.lower()
    suffix = Path(path.stem if path.suffix.lower() in PACKED else name).suffix.lower()
    if suffix not in (".rec", ".swf", ".yaml", ".yml", ".json"):
        try:
            workload = table.read(path, nodes)
        except NoHeaderError as error:
            if suffix in (".csv", ".tsv"):
                raise
            known = "snapshot-….json, or end with .rec.gz, .yaml, .csv or .swf"
            raise SourceError(f"{error}; the format is unknown: its name should be {known}") from None
        return workload if queues is None else with_queues(workload, queues)
    if queues is not None:
        raise SourceError(f"{path} describes its own queues; --queues is for CSV and sacct")
    if nodes is not None:
        raise SourceError(f"{path} describes its own nodes; --nodes is for CSV and sacct")
    if suffix == ".rec":
        return recording.read(path)
    if suffix == ".swf":
        return swf.read(path)
    return dump.read(path) if name.startswith("snapshot-") and suffix == ".json" else objects.read(path)
