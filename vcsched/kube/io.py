"""The *I/O side* of the scheduler: all communication with the API server, on one asyncio loop in a separate thread.

The session thread owns the cluster state and never waits for a socket. The I/O thread owns the sockets and has no
access to the cluster state. The two exchange the messages in `link` (docs/design.md#processes). In the daemon, the I/O
thread runs in a process of its own (see `process`).

The public methods of `IO` are called from outside the loop, in this order (spec 02 §2): `start`, `ensure_queue`,
`elect`, `follow`, `stop`.
"""

import asyncio
import logging
import threading
from collections.abc import Awaitable, Callable, Collection, Coroutine, Iterable, Mapping
from contextlib import suppress
from typing import Any

import uvloop

from vcsched.kube import certificates, probe, queues, reviews
from vcsched.kube.agreement import Agreement
from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError, FencedError
from vcsched.kube.http.fence import Fence
from vcsched.kube.http.login import Login
from vcsched.kube.http.tally import Figures
from vcsched.kube.lease import Election
from vcsched.kube.link import Deleted, Inbound, Link, Upsert
from vcsched.kube.objects import KINDS, NamespaceQueue, Node, Object, Pod, PodGroup, Queue, VolcanoJob, Workload
from vcsched.kube.settings import IOSettings, Stats
from vcsched.kube.watch.autoscalers import AutoscalerWatches
from vcsched.kube.watch.filters import Filter, own_or_bound, own_part
from vcsched.kube.watch.known import Known
from vcsched.kube.watch.reflector import Reflector
from vcsched.kube.watch.ring import Ring
from vcsched.kube.watch.ungrouped import UngroupedPods
from vcsched.kube.watch.workloads import WorkloadWatches
from vcsched.kube.write.apply import Applier
from vcsched.kube.write.events import Recorder
from vcsched.kube.write.rights import Verbs
from vcsched.kube.write.writer import Writer

log = logging.getLogger(__name__)


_VITAL = (Node, Pod)
_DECIDE_ENDS = (*_VITAL, PodGroup, Queue, NamespaceQueue, VolcanoJob)  # and the workloads
_LOOK_S = 0.05  # how often a wait checks whether it is stopped
_DELIVERY_S = 1.0  # how long the last results may take to reach the session side


class IO:
    """Runs the scheduler's watches, writes and leader election on an event loop of its own.

    The constructor reads the credentials and may raise `LoginError`. Its arguments:

    - `settings`: includes `own_names`, the scheduler names to serve. Pods of other schedulers reach the session thread
      only once they are bound or nominated to a node.
    - `on_lost()`: called on the loop when the lease is lost, after all API requests have been blocked.
    - `alive()`: awaited before each renewal of the lease. It returns once the daemon has answered a ping.

    Methods that may wait long take `stopped`, an event that ends the wait.
    """

    def __init__(
        self,
        link: Link,
        settings: IOSettings,
        on_lost: Callable[[], None] | None = None,
        alive: Callable[[], Awaitable[None]] | None = None,
    ) -> None:
        self.fence = Fence()
        self._link = link
        self._settings = settings
        self._on_lost = on_lost
        self._alive = alive
        self._login = Login.load(settings.kubeconfig, settings.master)
        self._client = Client(self._login, qps=settings.qps, burst=settings.burst, fence=self.fence)
        self._verbs = Verbs(self._client)
        self._workloads = WorkloadWatches(self._client, link, settings, self._reflect)
        self._autoscalers = AutoscalerWatches(
            self._client,
            link.put,
            settings.node_autoscaling,
            lambda each: self._spawn(self._reflect(each)),
            settings.pace,
        )
        self._ungrouped = UngroupedPods(self._workloads.gate.put if settings.gangs_from else link.put, link.put)
        self._stateless: set[str] = set()  # own queues whose state no controller had set when they were last seen
        own_names = settings.own_names
        self._recorder = Recorder(self._client, own_names[0] if len(own_names) == 1 else "volcano")
        self._agreement: Agreement | None = None
        self._election: Election | None = None
        self._reflectors: list[Reflector[Any]] = []
        self._writer: Writer | None = None
        self._own_queues: dict[str, bool] = {}  # the queues that must exist, and whether they are reclaimable
        self._tasks: set[asyncio.Task[None]] = set()
        self.loop: asyncio.AbstractEventLoop = uvloop.new_event_loop()
        self._thread = threading.Thread(target=self._run_loop, name="io", daemon=True)

    # ---------------------------------------------------------------- called from outside the loop

    def start(self) -> str:
        """Start the thread and connect to the server; returns its version. Raises `ApiError`."""
        self._thread.start()
        return self.call(self._open())

    def call[T](self, work: Coroutine[Any, Any, T], timeout_s: float | None = None) -> T:
        """Run a coroutine on the I/O loop and wait for its result."""
        return asyncio.run_coroutine_threadsafe(work, self.loop).result(timeout_s)

    def ensure_queue(self, name: str, reclaimable: bool, stopped: threading.Event) -> bool:
        """Create a queue if it does not exist, and again whenever it is deleted. Return False if `stopped` is set
        first. Raises `ApiError` after a minute of failures.
        """
        self._own_queues[name] = reclaimable
        return self._wait(queues.ensure_queue(self._client, name, reclaimable), stopped)

    def missing_rights(self, kinds: Iterable[type[Object]]) -> list[str]:
        """Return the RBAC permissions that the scheduler needs for these kinds and lacks, as texts for the log.

        A permission with a permitted alternative, such as `update` for `patch`, is not returned. The writer is told to
        use the alternative.
        """
        gaps = self.call(probe.review(self._client, kinds))
        for right in gaps.avoidable:
            self.loop.call_soon_threadsafe(self._verbs.refuse, right)
        return gaps.missing

    def unwatchable(self, kinds: Iterable[type[Object]]) -> list[str]:
        """Try to watch each kind, and return an error message for each kind that cannot be watched."""
        return self.call(probe.unwatchable(self._client, kinds))

    def read(self, path: str, timeout_s: float) -> bytes:
        """GET one object of a kind that is not watched. Raises `ApiError`."""
        return self.call(self._client.get(path, timeout_s=timeout_s))

    def listable(
        self, token: str, namespaces: Collection[str], caller_namespace: str = "", of_logs: bool = False
    ) -> list[str] | None:
        """Return the namespaces among `namespaces` in which the owner of `token` may list jobs.

        Return None if the owner may list them cluster-wide. For the other arguments, see `reviews.listable`. Raises
        `ApiError`.
        """
        return self.call(reviews.listable(self._client, token, namespaces, caller_namespace, of_logs))

    def certificate(self, secret: str) -> bytes:
        """Return the certificate and key in a Secret, as `certificates.from_secret` does."""
        return self.call(certificates.from_secret(self._client, secret))

    def may_scrape(self, token: str) -> bool:
        """Return whether the owner of a token may get /metrics. Raises `ApiError`."""
        return self.call(reviews.may_scrape(self._client, token))

    def elect(self, stopped: threading.Event) -> bool:
        """Wait until this replica is the leader. Return False if `stopped` is set first. Without leader election,
        return True at once.
        """
        lease, member = self._settings.lease, self._settings.member
        if lease is None:
            return True
        if member is not None:
            self._agreement = Agreement(self._client, lease, member)
        self._election = Election(self._client, lease, self._agreement, self._alive)
        return self._wait(self._election.acquire(), stopped)

    def follow(self, kinds: Iterable[type[Object]]) -> None:
        """Start watching these kinds, and start the writer. Later calls add kinds that are not watched yet."""
        self.call(self._follow(kinds))

    def lagging(self) -> dict[str, str]:
        """Return the kinds whose first list has not arrived, each with the reason (spec 02 W9)."""
        return {KINDS[r.kind].plural: r.lag for r in self._reflectors if not r.synced} | self._workloads.lagging()

    def stats(self) -> Stats:
        writer = self._writer
        return Stats(
            unfinished_writes=writer.unfinished if writer is not None else 0,
            parallelism=writer.parallelism.now if writer is not None else 0,
            dropped_events=self._recorder.dropped,
            objects={KINDS[r.kind].plural: len(r.known) for r in self._reflectors},
            leading=self._election.leading if self._election is not None else self._settings.lease is None,
            leader=self._election.holder if self._election is not None else "",
            has_podgroup_controller=self._ungrouped.has_controller,
        )

    def requests(self) -> Figures:
        """Return the counts and latencies of API requests so far."""
        return self._client.tally.figures

    def shut_fence(self, why: str = "fenced") -> None:
        """Block all further API requests, with `why` as their error. Any thread may call this, and it takes effect at
        once.
        """
        self.fence.shut(why)

    def stop(self, drain_timeout_s: float = 10.0) -> bool:
        """Finish all writes, release the lease and end the I/O thread. Return False if writes had to be abandoned."""
        if not self._thread.is_alive():
            return True
        try:
            return self.call(self._close(drain_timeout_s))
        finally:
            self.loop.call_soon_threadsafe(self.loop.stop)
            self._thread.join()
            self.loop.close()

    def _wait(self, work: Coroutine[Any, Any, None], stopped: threading.Event) -> bool:
        """Run a long coroutine on the I/O loop and wait for it. If `stopped` is set first, cancel it and return
        False.
        """
        running = asyncio.run_coroutine_threadsafe(work, self.loop)
        while not running.done():
            if stopped.wait(_LOOK_S):
                running.cancel()
                return False
        running.result()
        return True

    # ---------------------------------------------------------------- on the loop

    def _run_loop(self) -> None:
        asyncio.set_event_loop(self.loop)
        self.loop.run_forever()

    async def _open(self) -> str:
        await self._client.open()
        self.fence.on_shut.append(self._on_shut)
        self._spawn(self._login.keep_fresh())
        version = await probe.server_version(self._client)
        log.info("API server %s, version %s", self._login.server, version)
        return version

    def _filters(self) -> Mapping[type[Object], Filter]:
        """Return the filter for each kind of which only some objects are passed to the scheduler."""
        names, member = self._settings.own_names, self._settings.member
        requests = self._settings.request_scheduler
        if self._agreement is None or member is None:
            return {Pod: own_or_bound((*names, requests))}
        ring = Ring(member.base, self._agreement.count)
        return own_part(names, lambda key: ring.owner(key) == member.ordinal, requests)

    async def _follow(self, kinds: Iterable[type[Object]]) -> None:
        if self._writer is None:
            for queue in list(self._own_queues):
                await self._look_for_controller(queue)
        puts: dict[type[Object], Callable[[Inbound], None]] = {
            Queue: self._put_queue,
            Pod: self._ungrouped.put,
            PodGroup: self._ungrouped.put_group,
        }
        followed = {Workload, *(reflector.kind for reflector in self._reflectors)}
        filters = self._filters()
        new = [
            Reflector(
                self._client,
                kind,
                puts.get(kind, self._link.put),
                filters.get(kind),
                vital=kind in _VITAL,
                pace=self._settings.pace,
                room=self._link.room,
                on_state=self._link.put if kind in _DECIDE_ENDS else None,
            )
            for kind in kinds
            if kind not in followed
        ]
        self._reflectors += new
        if self._writer is None:
            if self._settings.gangs_from:
                self._spawn(self._workloads.run())
            self._autoscalers.begin()
            self._begin_to_write({reflector.kind: reflector.known for reflector in new})
        for reflector in new:
            self._spawn(self._reflect(reflector))

    def _begin_to_write(self, known: dict[type[Object], Known[Any]]) -> None:
        applier = Applier(
            self._client, known, self._recorder.record, verbs=self._verbs, replied=self._ungrouped.replied
        )
        self._writer = Writer(self._link, applier, self._recorder, self.fence, patience=self._settings.patience)
        self._link.on_send = self._writer.wake
        if self._election is not None:
            self._recorder.record(self._election.event("became leader"))
            self._spawn(self._hold(self._election))
        self._client.on_written = self._writer.turns.answered
        self._spawn(self._writer.turns.run())
        self._writer.wake()

    def _put_queue(self, message: Inbound) -> None:
        self._link.put(message)
        if isinstance(message, Deleted) and message.key in self._own_queues:
            self._spawn(self._restore(message.key))
        elif isinstance(message, Upsert) and (name := message.obj.metadata.name) in self._own_queues:
            if not message.obj.status.state:
                self._stateless.add(name)
            elif name in self._stateless:
                self._stateless.remove(name)
                self._spawn(self._look_for_controller(name))

    async def _look_for_controller(self, queue: str) -> None:
        with suppress(FencedError):
            if await queues.has_foreign_controller(self._client, queue) and not self._ungrouped.has_controller:
                log.info("a controller manages queue %s: new pods without a PodGroup wait for it to make one", queue)
                self._ungrouped.has_controller = True

    async def _restore(self, queue: str) -> None:
        log.warning("queue %s was deleted; it is recreated, because its jobs would wait forever", queue)
        try:
            await queues.ensure_queue(self._client, queue, self._own_queues[queue])
        except (ApiError, FencedError) as error:
            log.error("queue %s could not be recreated: %s", queue, error)

    async def _reflect(self, reflector: Reflector[Any]) -> None:
        """Run a reflector, and start it again with a new list after an unexpected error."""
        if reflector.kind is Pod and self._settings.gangs_from:
            await self._workloads.head_start()
        if reflector.kind is Pod:
            await self._autoscalers.head_start()
        while True:
            try:
                await reflector.run()
            except FencedError:
                return
            except Exception:
                log.exception("following %s failed unexpectedly", KINDS[reflector.kind].plural)
                await asyncio.sleep(5.0)

    async def _hold(self, election: Election) -> None:
        try:
            await election.hold()
        except Exception:
            log.exception("the lease could not be held any longer")
            self.fence.shut("the lease is lost")
        if self._on_lost is not None:
            self._on_lost()

    def _on_shut(self) -> None:
        self.loop.call_soon_threadsafe(self._fenced)

    def _fenced(self) -> None:
        if self._writer is not None:
            self._writer.give_up("fenced: the lease is lost")
        self._spawn(self._client.close())

    async def _close(self, drain_timeout_s: float) -> bool:
        done = True
        if self._election is not None and self._election.leading:
            self._recorder.record(self._election.event("stopped leading"))
        if self._writer is not None:
            self._link.on_send = None
            done = await self._writer.drain(drain_timeout_s)
        for task in self._tasks:  # includes the renewal of the lease, which must not reverse its release
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        if self._election is not None:
            await self._election.release()
        self.fence.on_shut.clear()
        self.fence.shut("the daemon ended")
        if self._writer is not None:
            await self._writer.stop()
        await self._client.close()
        await self._link.delivered(_DELIVERY_S)
        return done

    def _spawn(self, work: Coroutine[Any, Any, None]) -> None:
        task = self.loop.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
