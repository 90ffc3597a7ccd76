"""The dump: the whole cluster state for people and tools, as a JSON file or in the log (spec 02 §19).

Made between sessions, so it is what a session would see. The first six lines of the file are the documents of the
reference under the names of its fields; the seventh has what those leave out: queues, jobs that take no part, pods
whose node has not come, refused objects, writes in flight, what each job is held back by. It contains no secrets: the
cluster state has no environment variables of containers, and of annotations only those are written that are read here.
Only its owner may read the file, which is written to a temporary name and then renamed.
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
    """Return the content of that file, compressed with gzip."""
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
    """The six documents of Volcano and our own, one per line, in pieces."""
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
