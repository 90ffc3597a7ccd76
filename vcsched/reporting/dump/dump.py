"""The cache dump: the whole cluster state for people and tools, as a JSON file or in the log (spec 02 §19).

It is made between sessions, so it shows what a session would see. The file has one JSON document per line. The first
six are Volcano's, with Volcano's field names. The seventh has what those leave out: queues, jobs that are not
scheduled, pods whose node is unknown, refused objects, writes in flight, and why each job waits.

The dump contains no secrets: the cluster state has no environment variables of containers, and only the annotations
that the scheduler reads are written. Only the file's owner may read the file. It is written under a temporary name and
then renamed.
"""

import logging
import os
import tempfile
import zlib
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING

from vcsched.reporting.dump import texts
from vcsched.reporting.dump.beyond import beyond
from vcsched.reporting.dump.hypernodes import hypernode_documents, hypernode_lines
from vcsched.reporting.dump.jobs import job_document
from vcsched.reporting.dump.nodes import count_images, node_document
from vcsched.reporting.dump.values import Resources, encode, encode_map

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache

log = logging.getLogger(__name__)


def dump_json(cache: SchedulerCache, directory: str | os.PathLike[str]) -> Path:
    """Write `snapshot-<unix seconds>.json` into the directory and return its path. Raises `OSError`."""
    path = Path(directory) / f"snapshot-{int(cache.clock())}.json"
    handle, made = tempfile.mkstemp(dir=directory, prefix=".snapshot-", suffix=".json")
    try:
        with os.fdopen(handle, "wb") as file:
            for piece in _documents(cache):
                file.write(piece)
        os.replace(made, path)
    except BaseException:
        os.unlink(made)
        raise
    return path


def dump_gzip(cache: SchedulerCache) -> bytes:
    """Return the JSON dump of the cluster state, as `dump_json` writes it, compressed with gzip."""
    packer = zlib.compressobj(1, wbits=31)
    return b"".join([packer.compress(piece) for piece in _documents(cache)]) + packer.flush()


def dump_log(cache: SchedulerCache) -> None:
    """Write nodes, jobs and a few numbers to the log, at info level."""
    cluster_state = cache.cluster_state
    log.info("Dump of nodes info in scheduler cache")
    for node in cluster_state.nodes_by_name.values():
        _log_lines(texts.node_text(cluster_state, node))
    log.info("Dump of jobs info in scheduler cache")
    for job in cluster_state.jobs.values():
        _log_lines(texts.job_text(cluster_state, job))
    log.info("Dump of hyperNodes info in scheduler cache")
    for line in hypernode_lines(cluster_state):
        log.info("%s", line)
    log.info("%s", texts.statistics(cache))


def _log_lines(text: str) -> None:
    for line in text.split("\n"):
        log.info("%s", line)


def _documents(cache: SchedulerCache) -> Iterator[bytes]:
    """Yield the dump in chunks of bytes: Volcano's six JSON documents and vcsched's own, one per line."""
    cluster_state = cache.cluster_state
    resources = Resources(cluster_state.space)
    images = count_images(cluster_state)
    yield from encode_map(
        (name, node_document(cluster_state, node, resources, images))
        for name, node in sorted(cluster_state.nodes_by_name.items())
    )
    yield from map(encode, hypernode_documents(cluster_state))
    yield from encode_map(
        (key, job_document(cluster_state, job, resources))
        for key, job in sorted(cluster_state.jobs.items())
        if job.attached or job.denial or job.awaited
    )
    yield encode(beyond(cache, resources))
