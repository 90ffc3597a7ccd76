"""Lists and watches all kinds of objects that the history reads."""

import asyncio
import logging
from collections.abc import Coroutine
from typing import Any, override

import msgspec

from vcsched.history.collect.gpus import may_hold_devices
from vcsched.history.collect.objects import DetailedPod, Vcjob
from vcsched.history.settings import Settings
from vcsched.kube import objects
from vcsched.kube.http.client import Client
from vcsched.kube.link import Inbound, Link, Unwatched, Upsert
from vcsched.kube.objects import KINDS
from vcsched.kube.settings import IOSettings
from vcsched.kube.watch.reflector import Reflector
from vcsched.kube.watch.workloads import WorkloadWatches
from vcsched.kube.workloads.kinds import OWNERS

log = logging.getLogger(__name__)

_PLAIN: tuple[type[objects.Object], ...] = (
    objects.PodGroup, objects.Queue, objects.Node, objects.Namespace, objects.PriorityClass, objects.ResourceClaim,
    objects.ResourceSlice, objects.ReplicaSet, objects.StatefulSet,
)  # fmt: skip


class _PodReflector(Reflector[DetailedPod]):
    """The pod watch. It sets `has_heard` at every event, as proof that the watch is alive.

    This includes the events that it drops: bookmarks, and events for other schedulers' pods without devices.
    """

    has_heard = False

    @override
    def _take(self, line: bytes | msgspec.Raw) -> None:
        super()._take(line)
        self.has_heard = True


class Watches:
    """Lists and watches all kinds that the history reads. The constructor starts the watches.

    `is_broken` becomes true when any watch may have missed events. The caller must then replace the whole instance,
    because finding a pod's job needs equally fresh lists of pods and of their owners.

    Workloads such as Jobs are watched regardless of `--gangs-from`, since their status gives a job's state.
    """

    def __init__(self, client: Client, settings: Settings) -> None:
        self.link = Link()
        self.is_broken = False
        self._names = settings.scheduler_names
        kinds = IOSettings(
            "", "", (), gangs_from=(OWNERS, *settings.gangs_from), workload_kinds=settings.workload_kinds
        )
        self._workloads = WorkloadWatches(client, self.link, kinds, lambda each: self._follow(each.run()))
        self._pods = _PodReflector(
            client, DetailedPod, self._put, self._is_recorded, vital=True, resource=KINDS[objects.Pod]
        )
        self._reflectors: list[Reflector[Any]] = [
            self._pods,
            Reflector(client, Vcjob, self._put, resource=KINDS[objects.VolcanoJob], on_state=self.link.put),
        ]
        for each in self._reflectors:
            each.known.decode = msgspec.json.Decoder(each.kind).decode
        self._reflectors += [Reflector(client, kind, self._put, vital=kind is objects.PodGroup) for kind in _PLAIN]
        if settings.prometheus_url:  # their jobs have the idle times of the Queue above
            self._reflectors.append(Reflector(client, objects.NamespaceQueue, self._put))
        runs = self._workloads.run(), *(each.run() for each in self._reflectors)
        self._tasks = [asyncio.create_task(self._follow(run)) for run in runs]

    @property
    def is_listed(self) -> bool:
        """Whether the lists of all kinds are complete."""
        return all(each.synced for each in self._reflectors) and not self._workloads.lagging()

    def take_heard(self) -> bool:
        """Return whether the pod watch is unbroken and has delivered an event or a bookmark since the last call."""
        has_heard, self._pods.has_heard = self._pods.has_heard, False
        return has_heard and not self.is_broken

    async def aclose(self) -> None:
        """End all watches."""
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    def _is_recorded(self, pod: DetailedPod) -> bool:
        return pod.spec.scheduler_name in self._names or may_hold_devices(pod)

    def _put(self, message: Inbound) -> None:
        self.is_broken |= type(message) is Unwatched
        if self.is_broken:
            return
        if type(message) is Upsert and type(message.obj) is not DetailedPod:
            self.link.put(message)
        else:
            self._workloads.gate.put(message)  # it also discovers kinds that were installed since

    async def _follow(self, run: Coroutine[Any, Any, None]) -> None:
        try:
            await run
        except Exception:
            log.exception("a watch failed unexpectedly")
            self.is_broken = True
