"""Stores the fairshare usage history in a ConfigMap, so that it survives a restart (spec 11 A7).

The key `state.json` has Volcano's format, so that the history also survives a switch from Volcano or back to it. The
key `vcsched.json` has all resources, and a format version. Nothing is written before the ConfigMap has been read.
"""

import logging
import math
from datetime import UTC, datetime
from typing import TYPE_CHECKING, Annotated

import msgspec

from vcsched.model.amounts import resources
from vcsched.model.status import HOLDING
from vcsched.plugins.fairshare.ledger import WHOLE_QUEUE, Key, UsageLedger, is_user
from vcsched.plugins.fairshare.tenants import tenants_of

if TYPE_CHECKING:
    from vcsched.framework.plugin import ConfigMaps
    from vcsched.framework.session import Session
    from vcsched.plugins.fairshare.settings import Settings

log = logging.getLogger(__name__)

VOLCANO_KEY, OWN_KEY = "state.json", "vcsched.json"
VERSION = 1
_LABELS = {"app": "volcano-scheduler", "component": "fairshare"}

_Used = Annotated[float, msgspec.Meta(ge=0)]


class _VolcanoState(msgspec.Struct, rename="camel"):
    last_cycle: datetime
    queues: dict[str, dict[str, _Used] | None] | None = None


class _Versioned(msgspec.Struct):
    version: int


class _OwnState(_Versioned, rename="camel", omit_defaults=True):
    """The usage history in vcsched's own format, as stored in the ConfigMap.

    - `queues[queue][namespace][resource]`: the usage, in seconds times millicores, bytes, or thousandths of a device.
    - `users`: the same values by `namespace/user`. This is a separate field so that releases that know no users can
      ignore it.
    """

    last_cycle: datetime
    queues: dict[str, dict[str, dict[str, _Used]]]
    users: dict[str, dict[str, dict[str, _Used]]] = {}


class Storage:
    """Reads the usage history from its ConfigMap once, and then writes it back periodically while it changes."""

    def __init__(self, ledger: UsageLedger) -> None:
        self._ledger = ledger
        self._data: dict[str, str] | None = None  # read, and not yet taken in
        self._is_loaded = self._is_busy = self._is_failing = False
        self._keeps_own_key = False  # it has a format of the future
        self._first_read_at: float | None = None
        self._next_at = -math.inf
        self._written_version = -1
        self._name = ""

    def is_awaited(self, ssn: Session, settings: Settings) -> bool:
        """Return whether pods should wait for the stored history.

        They wait while the first read is under way, for at most half the flush interval.
        """
        if self._is_loaded or self._is_failing or self._first_read_at is None:
            return False
        left_s = self._first_read_at + settings.flush_s / 2 - ssn.steady
        if left_s > 0:
            ssn.wake_in(left_s)
        return left_s > 0

    def load(self, ssn: Session, settings: Settings) -> None:
        """Add the stored history to the usage ledger if the ConfigMap has arrived, or else request it again."""
        if self._data is not None:
            data, self._data, self._is_loaded, self._next_at = self._data, None, True, -math.inf
            self._take(ssn, settings, data)
        self.request(ssn.config_maps, settings, ssn.steady)

    def request(self, config_maps: ConfigMaps, settings: Settings, steady: float) -> None:
        """Ask for the ConfigMap, unless it has been read or it is too early for another attempt."""
        self._name = f"{settings.namespace}/{settings.config_map}"
        if not self._is_loaded and self._data is None and self._begins(steady, settings):
            self._first_read_at = steady if self._first_read_at is None else self._first_read_at
            config_maps.read(settings.namespace, settings.config_map, self._was_read)

    def save(self, ssn: Session, settings: Settings) -> None:
        """Write the usage history to the ConfigMap, if the flush interval has passed.

        The write is skipped if nothing has run since the last one, because a reader can compute the decay itself.
        """
        ledger = self._ledger
        if not self._is_loaded or not self._begins(ssn.steady, settings):
            return
        accounts = [(key, account) for key, account in ledger.entries() if key[1] != WHOLE_QUEUE]
        if self._written_version == ledger.version and not any(account.amount for _, account in accounts):
            self._is_busy = False
            return
        now = datetime.fromtimestamp(ssn.now, UTC)
        own, theirs = _OwnState(VERSION, now, {}), dict[str, dict[str, float] | None]()
        for (queue, namespace, resource), account in accounts:
            used = ledger.value(account, ssn.now)
            part = own.users if is_user(namespace) else own.queues
            part.setdefault(queue, {}).setdefault(namespace, {})[resource] = used
            if part is own.queues and settings.covers(queue) and resource == settings.key_of(queue):
                of_queue = theirs[queue] = theirs.get(queue) or {}
                of_queue[namespace] = used * resources.scale(resource)
        data = {VOLCANO_KEY: msgspec.json.encode(_VolcanoState(now, theirs)).decode()}
        if not self._keeps_own_key:
            data[OWN_KEY] = msgspec.json.encode(own).decode()
        self._written_version = ledger.version
        ssn.config_maps.write(settings.namespace, settings.config_map, _LABELS, data, self._was_written)

    def _begins(self, steady: float, settings: Settings) -> bool:
        """Return whether the next read or write of the ConfigMap is due, and if so record that it is under way."""
        if self._is_busy or steady < self._next_at:
            return False
        self._is_busy, self._next_at = True, steady + settings.flush_s
        return True

    def _was_read(self, data: dict[str, str], error: str) -> None:
        self._data = None if error else data
        self._ended("read", error)

    def _was_written(self, _: dict[str, str], error: str) -> None:
        if error:
            self._written_version = -1
        self._ended("written", error)

    def _ended(self, done: str, error: str) -> None:
        if error and not self._is_failing:
            way_out = "the scheduler needs get, create and update on it; it is tried again"
            log.warning("plugin fairshare: ConfigMap %s cannot be %s: %s; %s", self._name, done, error, way_out)
        self._is_busy, self._is_failing = False, bool(error)

    def _take(self, ssn: Session, settings: Settings, data: dict[str, str]) -> None:
        """Add the stored history to the ledger.

        The history in vcsched's format is used, unless Volcano has written a newer history in Volcano's format.
        """
        own, theirs = self._own(data.get(OWN_KEY, "")), None
        if data.get(VOLCANO_KEY):
            try:
                theirs = msgspec.json.decode(data[VOLCANO_KEY], type=_VolcanoState)
            except msgspec.DecodeError as error:
                self._warn(VOLCANO_KEY, f"{error}; it is ignored, and will be overwritten")
        used: dict[Key, float]
        if own is not None and (theirs is None or own.last_cycle.timestamp() >= theirs.last_cycle.timestamp()):
            at = own.last_cycle.timestamp()
            used = {
                (queue, namespace, resource): value
                for queue, namespaces in [*own.queues.items(), *own.users.items()]
                for namespace, values in namespaces.items()
                for resource, value in values.items()
            }
        elif theirs is not None:
            at = theirs.last_cycle.timestamp()
            used = {
                (queue, namespace, settings.key_of(queue)): value / resources.scale(settings.key_of(queue))
                for queue, namespaces in (theirs.queues or {}).items()
                for namespace, value in (namespaces or {}).items()
            }
        else:
            return
        for key, value in used.items():
            if key[1] != WHOLE_QUEUE:
                self._ledger.add(key, value, at, ssn.now)
        self._charge_gap(ssn, settings, at)

    def _own(self, text: str) -> _OwnState | None:
        if not text:
            return None
        try:
            version = msgspec.json.decode(text, type=_Versioned).version
            if version <= VERSION:
                return msgspec.json.decode(text, type=_OwnState)
        except msgspec.DecodeError as error:
            self._warn(OWN_KEY, f"{error}; it is ignored, and will be overwritten")
        else:
            self._keeps_own_key = True
            self._warn(OWN_KEY, f"format {version} needs a newer vcsched; only {VOLCANO_KEY} is read and written")
        return None

    def _warn(self, key: str, sentence: str) -> None:
        log.warning("plugin fairshare: ConfigMap %s, key %s: %s", self._name, key, sentence)

    def _charge_gap(self, ssn: Session, settings: Settings, written_at: float) -> None:
        """Add to the ledger the usage of running pods that was not recorded while the scheduler was down.

        That is the time from the last write, or from a pod's start, until this ledger began.
        """
        ledger = self._ledger
        for job in ssn.jobs.values():
            for task in job.tasks.values():
                started = task.pod.status.start_time
                if task.status in HOLDING and started is not None:
                    seconds = ledger.began - max(started.timestamp(), written_at)
                    for resource in settings.resources:
                        if used := ledger.integral(task.request.get(resource), seconds):
                            for tenant in tenants_of(job, settings):
                                ledger.add((job.queue_name, tenant, resource), used, ledger.began, ssn.now)
