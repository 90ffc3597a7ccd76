"""Keeps the clocks of jobs where they outlast pods and restarts: in a ConfigMap of the scheduler's namespace.

The record on a pod is written at once, but goes with the pod. The ledger also has the jobs that have no pod, such as
suspended ones. It is written once in `SAVE_S` and at a shutdown. After a crash it may lack some used time, but it never
has too much.
"""

import logging
import re
from typing import TYPE_CHECKING, Final

import msgspec

from vcsched import formats
from vcsched.kube.workloads.references import scoped_uid
from vcsched.model.workloads.membership import Workloads
from vcsched.policies.time_limits.clocks import Saved
from vcsched.policies.time_limits.terms import grouping_key

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from vcsched.cache.cache import SchedulerCache

log = logging.getLogger(__name__)

NAME: Final = "vcsched-run-times"
SAVE_S: Final = 60.0
MOST_PARKED: Final = 10_000
"""How many clocks without pods stay in memory. The one that was parked first is dropped first."""
MOST_BYTES: Final = 300_000
"""How much one scheduler stores: about 2,000 clocks. The schedulers of all shards share the ConfigMap's 1 MiB."""


class Entry(msgspec.Struct, array_like=True, frozen=True):
    """One clock. `owner` is the `scoped_uid` of its job, if the scheduler watches that and so learns of its end."""

    key: str
    queue: str
    owner: str
    clock: Saved


class _Document(msgspec.Struct, rename="camel"):
    format_version: int
    clocks: msgspec.Raw


class Ledger:
    """The clocks without pods, which are *parked*, and their copy in the ConfigMap.

    `on_read` is called when the stored entries have been added to the parked ones.
    """

    def __init__(self, cache: SchedulerCache, on_read: Callable[[], None]) -> None:
        self._cache = cache
        self._on_read = on_read
        options = cache.options
        names = *options.scheduler_names, options.shard, options.sharding_name * (options.sharding_mode != "none")
        self._key = re.sub(r"[^a-zA-Z0-9.-]+", "_", " ".join(filter(None, names))) + ".json"
        self.parked: dict[str, Entry] = {}
        self.unlimited: set[str] = set()  # the queues without a time limit
        self._is_read = False
        self._dropped: set[str] = set()  # queues that were seen without a limit before the ConfigMap was read
        self._stored = _document([])
        self._due = 0.0
        self._error = ""

    @property
    def unknown(self) -> str:
        """What the gate for ending jobs must be told is missing, or ""."""
        return "" if self._is_read else f"ConfigMap {NAME}"

    def drop_queues(self, unlimited: set[str]) -> None:
        """Forget the clocks of the queues that have no limit. If such a queue gets one again, that is a new limit."""
        self.unlimited = unlimited
        if not self._is_read:
            self._dropped = unlimited | self._dropped.intersection(self._cache.cluster_state.queues)
        self.parked = {key: entry for key, entry in self.parked.items() if entry.queue not in unlimited}

    def park(self, entry: Entry) -> None:
        self.parked[entry.key] = entry
        if len(self.parked) > MOST_PARKED:
            del self.parked[next(iter(self.parked))]

    def advance(self, *, has_limits: bool, running: Callable[[], Iterable[Entry]]) -> None:
        """Read the ConfigMap or write it, if that is due. `running` returns the clocks that have pods."""
        if self._cache.steady() < self._due or not (has_limits or self._is_read):
            return
        self._due, namespace = self._cache.steady() + SAVE_S, self._cache.options.own_pod.namespace
        if not self._is_read:
            self._cache.config_maps.read(namespace, NAME, self._read)
            return
        if self.parked and not self._cache.end_gate.unwatched():
            self._prune()
        self.save(running())

    def save(self, running: Iterable[Entry]) -> None:
        """Write the parked clocks and the `running` ones, if the ConfigMap was read and they differ from it."""
        longest_first = sorted(running, key=lambda entry: -entry.clock.used_s)
        if self._is_read and (text := _document([*reversed(self.parked.values()), *longest_first])) != self._stored:
            namespace = self._cache.options.own_pod.namespace
            self._cache.config_maps.write(namespace, NAME, {}, {self._key: text}, lambda _, why: self._wrote(text, why))

    def _prune(self) -> None:
        """Forget the parked clocks whose job is gone, or has moved to a queue without a limit."""
        state = self._cache.cluster_state
        owners = *state.part(Workloads).by_uid.values(), *state.vcjobs.values()
        watched = {scoped_uid(each.metadata.namespace, each.metadata.uid) for each in owners}
        unlimited = {grouping_key(job) for job in state.attached.values() if job.queue_name in self.unlimited}
        for key, entry in list(self.parked.items()):
            if (entry.owner and entry.owner not in watched) or key.partition(" ")[0] in unlimited:
                del self.parked[key]

    def _read(self, data: dict[str, str], error: str) -> None:
        if self._is_read or self._has_failed(error, "read, so no job is ended at its time limit"):
            return
        self._stored = data.get(self._key, self._stored)
        try:
            document = msgspec.json.decode(self._stored, type=_Document)
            if self._has_failed(formats.too_new(document.format_version, formats.RUN_TIMES), "read"):
                return
            entries = msgspec.json.decode(document.clocks, type=list[Entry])
        except msgspec.DecodeError as flaw:
            log.warning("ConfigMap %s is damaged, so jobs without pods begin with a new clock: %s", NAME, flaw)
            entries = []
        stored = {each.key: each for each in reversed(entries) if each.queue not in self._dropped}
        self.parked = stored | self.parked
        self._is_read = True
        self._on_read()

    def _wrote(self, text: str, error: str) -> None:
        if not self._has_failed(error, "written, so a restart would lose the time that suspended jobs have used"):
            self._stored = text

    def _has_failed(self, error: str, consequence: str) -> bool:
        if error and error != self._error:
            log.warning("ConfigMap %s cannot be %s: %s", NAME, consequence, error)
        self._error = error
        return bool(error)


def _document(entries: Iterable[Entry]) -> str:
    """Return the JSON text of as many of the first entries as fit."""
    kept, size = [], 0
    for entry in entries:
        if (size := size + len(encoded := msgspec.json.encode(entry)) + 1) > MOST_BYTES:
            break
        kept.append(msgspec.Raw(encoded))
    return msgspec.json.encode({"formatVersion": formats.RUN_TIMES, "clocks": kept}).decode()
