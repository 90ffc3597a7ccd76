"""Reads a recording of `vcsched record` as the source of a replay. The file has one event a line, and is gzipped.

Changes of nodes and queues, and the creation of jobs, are replayed. Pods that ran when the recording began stay on
their nodes. The recorded scheduler's later decisions are not replayed; they are used only to find how long each job
ran.

A job that had not ended runs for its deadline or estimated run time, or else for an hour. It never runs for less time
than it did in the recording.
"""

import gzip
import io
import zlib
from codecs import BOM_UTF8
from collections.abc import Container, Iterable, Iterator
from contextlib import suppress
from pathlib import Path

import msgspec
from msgspec.structs import replace

from vcsched import reading
from vcsched.answers.recorder import GANG, HEADER, Gang, Line
from vcsched.cli.replay.sources.errors import SourceError
from vcsched.cli.replay.sources.gaps import as_podgroup, with_gaps_noted
from vcsched.cli.replay.sources.objects import ELSE_S, workload_of
from vcsched.cli.replay.sources.values import LONGEST_S
from vcsched.cli.replay.workload import Arrival, Change, Workload, in_order
from vcsched.conf.duration import parse_duration
from vcsched.formats import RECORDING, too_new
from vcsched.kube.keys import NUMA_TOPOLOGY_POLICY, RUNNING_ESTIMATE
from vcsched.kube.link import Deleted, Upsert
from vcsched.kube.objects import KINDS, Object, Pod, PodGroup, ResourceClaim, ResourceClaimTemplate, decode, key_of
from vcsched.kube.workloads import kinds

LONGEST_EVENT = 16 << 20
MOST_UNPACKED_BYTES = 16 << 30
_KINDS = {resource.kind: kind for kind, resource in KINDS.items()}
_OF_JOBS = (Pod, PodGroup, ResourceClaim, ResourceClaimTemplate)
"""The kinds that belong to jobs. Their recorded deletions are not replayed.

A job may start later in the replay than it did in the recording, and then still needs its objects.
"""
_ENDED = ("Succeeded", "Failed")


def read(path: Path) -> Workload:
    """Read a workload from a recording (`.rec.gz`)."""
    there: dict[tuple[type, str], Object] = {}
    changes: list[Change] = []
    began: dict[str, float] = {}  # pods by uid
    ended: dict[str, float] = {}
    running: dict[str, Pod] = {}  # when the recording began
    notes: list[str] = []
    gangs: dict[str, Gang] = {}  # by uid
    start = last = 0.0
    version = 1
    try:
        with gzip.open(io.BytesIO(reading.read_bytes(path, reading.MOST_DATA_BYTES))) as file:
            for line in _lines(file, path, notes):
                if line.kind == HEADER:
                    version = line.format_version
                    if flaw := too_new(version, RECORDING):
                        raise SourceError(f"{path}: {flaw}")
                    continue
                if line.kind == GANG:
                    _note_gang(gangs, msgspec.json.decode(line.obj, type=Gang))
                    continue
                start = start or line.at
                last, kind = line.at, _KINDS[line.kind]
                if line.gone:
                    ended.setdefault(line.gone, last)
                    if kind not in _OF_JOBS:
                        changes.append(Change(last - start, Deleted(kind, line.key, line.gone)))
                    continue
                obj = decode(kind, line.obj)
                if type(obj) is Pod:
                    if obj.spec.node_name:
                        began.setdefault(obj.metadata.uid, last)
                        if last == start:
                            running[obj.metadata.uid] = obj
                    if obj.status.phase in _ENDED:
                        ended.setdefault(obj.metadata.uid, last)
                if kind in _OF_JOBS:
                    there.setdefault((kind, obj.metadata.uid), obj)
                elif last > start:
                    changes.append(Change(last - start, Upsert(obj)))
                else:
                    there[kind, obj.metadata.uid] = obj
    except reading.UnreadableError as error:
        raise SourceError(str(error)) from None
    except (OSError, RecursionError, KeyError, zlib.error, msgspec.DecodeError) as error:
        raise SourceError(f"{path} is no recording that can be read: {error}") from None
    if not start:
        raise SourceError(f"{path} is no recording that can be read: it is {'truncated' if notes else 'empty'}")
    made = workload_of(path.name, _with_gangs(there, gangs))
    if version == 1 and (owned := sum(a.group is None and _has_workload(a.pods[0]) for a in made.arrivals)):
        notes.append(f"{path.name}: format 1 has no derived gangs; {owned:,} pods of workloads are replayed one by one")
    claims = {key_of(obj) for obj in made.cluster if type(obj) is ResourceClaim}
    if version < 3:
        notes += [f"{path.name}: format {version} {gap}" for gap in _gaps_before_format_3(there.values(), running)]
    arrivals, guessed = [], 0
    for arrival in made.arrivals:
        uids = [pod.metadata.uid for pod in arrival.pods]
        old = [running[uid] for uid in uids if uid in running]
        first = min((began[uid] for uid in uids if uid in began), default=None)
        runs_s = max(ended.get(uid, last) for uid in uids) - first if first is not None else 0.0
        if first is None or not all(uid in ended for uid in uids):
            stated_s = _stated_s(arrival)
            ran_s = start - min(
                (pod.status.start_time.timestamp() for pod in old if pod.status.start_time), default=start
            )
            runs_s = max(runs_s, ELSE_S if stated_s is None else stated_s - ran_s)
            guessed += stated_s is None
        at_s = 0.0 if old else max(0.0, arrival.at_s + made.start - start)
        placed = tuple((pod.metadata.uid, pod.spec.node_name) for pod in old)
        pods = tuple([_with_claims_of(running.get(pod.metadata.uid), pod, claims) for pod in arrival.pods])
        arrivals.append(arrival._replace(at_s=at_s, runs_s=max(0.0, runs_s), pods=pods, placed=placed))
    if guessed:
        notes.append(f"{path.name}: {guessed:,} jobs had not ended and state no length; each runs for at least an hour")
    made = made._replace(arrivals=in_order(arrivals), start=start, changes=tuple(changes), notes=(*made.notes, *notes))
    return with_gaps_noted(made)


def _with_claims_of(running: Pod | None, pod: Pod, claims: Container[str]) -> Pod:
    """Return `pod` with the names of the ResourceClaims that had been generated for it when the recording began.

    `running` is the pod as it was at that time, or None if it was not running. `claims` has the "namespace/name" of the
    recorded claims; other claims are left out.
    """
    statuses = running.status.resource_claim_statuses if running is not None else ()
    known = tuple([each for each in statuses if f"{pod.metadata.namespace}/{each.resource_claim_name}" in claims])
    return replace(pod, status=replace(pod.status, resource_claim_statuses=known)) if known else pod


def _gaps_before_format_3(objects: Iterable[Object], running: dict[str, Pod]) -> Iterator[str]:
    if count := sum(bool(pod.spec.resource_claims) for pod in running.values()):
        yield f"does not say which devices {count:,} running pods have; other pods may get them"
    if count := sum(type(obj) is Pod and NUMA_TOPOLOGY_POLICY in obj.metadata.annotations for obj in objects):
        yield f"has no NUMA reports; {count:,} pods have a topology policy, which needs them"


def _note_gang(gangs: dict[str, Gang], seen: Gang) -> None:
    """Merge one recorded state of a derived gang into `gangs`.

    The gang accumulates all pods that were ever seen. Its PodGroup is the version that was recorded when the last new
    pod arrived.
    """
    known = gangs.setdefault(seen.group.metadata.uid, seen)
    if not seen.roles.keys() <= known.roles.keys():
        known.group = seen.group
        known.roles |= seen.roles


def _with_gangs(there: dict[tuple[type, str], Object], gangs: dict[str, Gang]) -> list[Object]:
    """Return the recorded objects, with a PodGroup for each derived gang."""
    found: list[Object] = []
    for gang in reversed(gangs.values()):  # a pod that changed its gang belongs to the later one
        pods = [pod for uid in gang.roles if isinstance(pod := there.pop((Pod, uid), None), Pod)]
        there.pop((PodGroup, gang.group.metadata.uid), None)  # that of an operator, which lacks the stages
        found += as_podgroup(gang.group, pods, gang.roles) if pods else ()
    return [*there.values(), *found]


def _has_workload(pod: Pod) -> bool:
    sources = (kinds.BY_KIND.get((owner.api_version, owner.kind)) for owner in pod.metadata.owner_references)
    return any(source is not None and source not in kinds.REPLICATED for source in sources)


def _lines(file: gzip.GzipFile, path: Path, notes: list[str]) -> Iterator[Line]:
    """Yield the events of a recording. If the file is truncated, append a note for the user to `notes`."""
    decoder, left = msgspec.json.Decoder(Line), MOST_UNPACKED_BYTES
    try:
        while line := file.readline(LONGEST_EVENT + 1):
            if len(line) > LONGEST_EVENT or (left := left - len(line)) < 0:
                limits = f"{MOST_UNPACKED_BYTES >> 20:,} MiB, or has a line of over {LONGEST_EVENT >> 20} MiB"
                raise SourceError(f"{path}, unpacked, is larger than {limits}")
            if line.strip():
                yield decoder.decode(line.removeprefix(BOM_UTF8))
    except EOFError:
        notes.append(f"{path.name}: it is truncated or still being written, and is replayed as far as it goes")


def _stated_s(arrival: Arrival) -> float | None:
    """Return the shorter of a job's deadline and its running estimate; None if it has neither."""
    pod = arrival.pods[0]
    of_group = arrival.group.metadata.annotations if arrival.group is not None else {}
    lengths = [float(pod.spec.active_deadline_seconds or 0)]
    with suppress(ValueError):
        lengths.append(parse_duration((of_group | pod.metadata.annotations).get(RUNNING_ESTIMATE, "0")))
    return min((length for length in lengths if 0 < length <= LONGEST_S), default=None)
