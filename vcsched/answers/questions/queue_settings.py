"""Lists a queue's per-user caps, time limits and limits on idle GPU time, each with the queue that sets it."""

from math import inf
from typing import TYPE_CHECKING

from vcsched.answers.questions.schema import Setting
from vcsched.conf.duration import short_duration
from vcsched.kube.keys import DEFAULT_TIME_LIMIT, MAX_GPUS_PER_USER, MAX_JOBS_PER_USER
from vcsched.model.queue import lineage, with_named_parents
from vcsched.model.queue_times import KEYS, queue_times
from vcsched.model.user_caps import gpu_counts, gpus_text, job_count

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

    from vcsched.model.queue import Queue


def settings_of(queue: Queue | None, queues: Mapping[str, Queue]) -> list[Setting]:
    """Return the caps on users, time limits and idle times that apply to a queue, each with the queue that sets it.

    The caps of all ancestors apply together, so one kind of cap may be listed several times.
    """
    found = [*_caps(lineage(queue, queues)), *_times(with_named_parents(queue, queues))]
    return [Setting(key.rpartition("/")[2], value, source.name) for key, value, source in found]


def _caps(path: list[Queue]) -> Iterator[tuple[str, str, Queue]]:
    for queue in path:
        if counts := gpu_counts(queue.obj.metadata.annotations.get(MAX_GPUS_PER_USER, "")):
            yield MAX_GPUS_PER_USER, gpus_text(counts), queue
    for queue in path:
        if jobs := job_count(queue.obj.metadata.annotations.get(MAX_JOBS_PER_USER, "")):
            yield MAX_JOBS_PER_USER, str(jobs), queue


def _times(path: list[Queue]) -> Iterator[tuple[str, str, Queue]]:
    stated = [queue.obj.metadata.annotations for queue in path]
    times = queue_times(stated)
    for field, (key, seconds) in enumerate(zip(KEYS, times, strict=True)):
        if seconds < inf and (key != DEFAULT_TIME_LIMIT or seconds < times.max_s):
            source = next(queue for n, queue in enumerate(path, 1) if queue_times(stated[:n])[field] == seconds)
            yield key, short_duration(seconds, with_days=True), source
