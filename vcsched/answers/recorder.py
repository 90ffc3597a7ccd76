"""Records the scheduler's watch events in a file, for `vcsched replay`.

Each event is a line of JSON with only the fields that the scheduler uses. Environment variables, arguments and
annotations that it does not read are left out. A recording begins with a header and all existing objects. It ends when
its time is over or its file is full.
"""

import gzip
import logging
import os
from collections.abc import Collection, Iterable, Mapping
from itertools import chain
from pathlib import Path
from typing import TYPE_CHECKING, Any, BinaryIO

import msgspec
from msgspec.structs import replace

from vcsched.answers.questions.questions import Failed
from vcsched.formats import RECORDING
from vcsched.kube.keys import TASK_STAGES
from vcsched.kube.link import Deleted, Upsert
from vcsched.kube.objects import KINDS, HyperNode, Node, Object, Pod, PodGroup, PriorityClass, Queue, key_of
from vcsched.reporting.dump.values import annotations_of

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.held.kind import HeldResource
    from vcsched.kube.link import Inbound
    from vcsched.scheduler import Scheduler

log = logging.getLogger(__name__)

LONGEST_S = 7 * 86400.0
MOST_BYTES = 256 << 20
"""The size limit of one compressed recording."""
MOST_BYTES_IN_ALL = 1 << 30
"""The size limit of all recordings in the directory. A recording that could exceed it is not started."""
RECORDED: frozenset[type[Object]] = frozenset((Node, HyperNode, Queue, PriorityClass, PodGroup, Pod))
"""The kinds that are always recorded. Held resources, such as volumes and devices, add their own kinds."""


HEADER, GANG = "Recording", "DerivedGang"
"""The values of `Line.kind` for the two types of lines that are not watch events: the header and a derived gang."""


class Gang(msgspec.Struct):
    """A derived gang in a recording.

    - `group`: a PodGroup that describes the gang. No such PodGroup exists in the API server.
    - `roles`: the role names of some of the gang's pods, by pod uid.
    """

    group: PodGroup
    roles: dict[str, str]


class Line(msgspec.Struct, gc=False, omit_defaults=True):
    """One line of a recording: the current state of an object, or the uid of a deleted object in `gone`."""

    at: float
    kind: str
    key: str = ""
    gone: str = ""
    obj: msgspec.Raw = msgspec.Raw(b"null")
    format_version: int = msgspec.field(default=1, name="formatVersion")  # of the header


class Recorder:
    """Writes the watch events that the cache receives to a file, for a limited time. The question "record" calls
    `begin`.
    """

    def __init__(self, directory: str) -> None:
        self._directory = Path(directory)
        self._file: gzip.GzipFile | None = None
        self._raw: BinaryIO | None = None  # the file under `_file`
        self._until = 0.0
        self._held: dict[type, HeldResource] = {}  # by the kind of object that is recorded for it
        self._read: set[str] = set()  # the annotations that those name
        self._changed: list[str] = []  # uids of the pods of the last events, whose gangs are known after these

    def begin(self, cache: SchedulerCache, _: Scheduler, args: Mapping[str, Any]) -> str | Failed:
        """Start a recording of `args["seconds"]` seconds, and return its path. A running recording is ended first."""
        used = sum(path.lstat().st_size for path in self._directory.glob("vcsched-*.rec.gz"))
        if used + MOST_BYTES > MOST_BYTES_IN_ALL:
            return Failed(f"the recordings in {self._directory} take {used >> 20} MiB; delete some first", 507)
        now = cache.clock()
        path = self._directory / f"vcsched-{int(now)}.rec.gz"
        try:
            made = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW, 0o600)
        except FileExistsError:
            return Failed(f"{path} was started in this very second; ask again", 409)
        self._close(cache)
        self._raw = os.fdopen(made, "wb")
        self._file = gzip.GzipFile(fileobj=self._raw, mode="wb", compresslevel=1)
        self._until = cache.steady() + min(float(args["seconds"]), LONGEST_S)
        try:
            state = cache.cluster_state
            hypernodes = (members.obj for members in state.domains.hypernodes.values())
            self._append(Line(now, HEADER, format_version=RECORDING))
            self._held = {recorded: kind for kind in state.held.kinds for recorded in kind.recorded}
            self._read = {key for kind in state.held.kinds for key in kind.reads}
            self._read.update(*[policy.reads for policy in cache.policies])
            for obj in chain(hypernodes, *[kind.objects() for kind in state.held.kinds], cache.objects()):
                self._write_object(now, obj)
            self._write_gangs(cache)
            self._file.flush()
        except OSError as error:
            self._close(cache)
            return Failed(f"{path} is incomplete: {error}", 507)
        cache.on_events = lambda events: self._take(cache, events)
        return str(path)

    def _take(self, cache: SchedulerCache, events: Iterable[Inbound]) -> None:
        """Record a batch of events, or end the recording if its time is up or writing fails.

        The cache passes empty batches too, so that the recording of a quiet cluster ends on time.
        """
        try:
            self._write_gangs(cache)
            if cache.steady() < self._until:
                self._write(cache.clock(), events)
                return
        except Exception as error:  # a full disk, say, costs the recording and not the events
            log.error("the recording ends here: %s", error)
        self._close(cache)

    def _write(self, now: float, events: Iterable[Inbound]) -> None:
        """Append watch events to the recording. Raises OSError if writing fails or the file is full."""
        for event in events:
            if type(event) is Upsert:
                held = self._held.get(type(event.obj))
                obj = held.for_recording(event.obj) if held is not None else event.obj
                if obj is not None and (held is not None or type(obj) in RECORDED):
                    self._write_object(now, obj)
            elif type(event) is Deleted and (event.kind in RECORDED or event.kind in self._held):
                self._append(Line(now, KINDS[event.kind].kind, event.key, gone=event.uid))

    def _write_object(self, now: float, obj: Object) -> None:
        if type(obj) is Pod:
            self._changed.append(obj.metadata.uid)
        encoded = msgspec.Raw(msgspec.json.encode(_without_foreign(obj, self._read)))
        self._append(Line(now, KINDS[type(obj)].kind, key_of(obj), obj=encoded))

    def _write_gangs(self, cache: SchedulerCache) -> None:
        """Append a `Gang` line for each gang of the pods that were recorded since the last call.

        Only gangs that no real PodGroup fully describes get a line: derived gangs, and gangs that start in stages.
        """
        gangs: dict[str, Gang] = {}
        for uid in self._changed if cache.options.gangs_from else ():
            task = cache.cluster_state.tasks.get(uid)
            if (
                task is not None
                and (job := task.job) is not None
                and (job.derived or job.stages)
                and job.obj is not None
                and TASK_STAGES not in job.obj.metadata.annotations  # the PodGroup of a vcjob has all its minima
            ):
                gangs.setdefault(job.key, Gang(job.obj, {})).roles[uid] = task.role
        self._changed = []
        for key, gang in gangs.items():
            self._append(Line(cache.clock(), GANG, key, obj=msgspec.Raw(msgspec.json.encode(gang))))

    def _append(self, line: Line) -> None:
        assert self._file is not None
        assert self._raw is not None
        if self._raw.tell() >= MOST_BYTES:
            raise OSError(f"it has reached its limit of {MOST_BYTES >> 20} MiB")
        self._file.write(msgspec.json.encode(line) + b"\n")

    def _close(self, cache: SchedulerCache) -> None:
        file, raw = self._file, self._raw
        cache.on_events = self._file = self._raw = None
        if file is not None and raw is not None:
            try:
                with raw:
                    file.close()
            except OSError as error:
                log.error("the end of the recording is lost: %s", error)


def _without_foreign(obj: Object, also: Collection[str] = ()) -> Object:
    """Return a copy of an object with only the annotations that the scheduler reads, plus the annotations in `also`.

    All other annotations are dropped because they may hold secrets.
    """
    meta = obj.metadata
    kept = annotations_of(meta) | {key: meta.annotations[key] for key in also if key in meta.annotations}
    return replace(obj, metadata=replace(meta, annotations=kept))
