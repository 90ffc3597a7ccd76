"""Interns the forms, requests and shapes of pods, so that the pods of one template share the same instances.

This module decides which fields of a pod make up its form: pods of one form must get the same answer from every filter
and score. The names of volumes and mounts are left out. Otherwise no two pods would share a form, because each pod's
service account token volume has a random name (docs/design.md#shapes).
"""

from typing import TYPE_CHECKING, Any

from vcsched.model.form import DEVICES, VOLUMES, Shape
from vcsched.model.health import UNEXPOSED
from vcsched.model.lengths import never_ends

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.amounts.charge import Charge
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task

from collections.abc import Callable, Hashable
from weakref import WeakValueDictionary

import msgspec

from vcsched.columns.space import CPU, MEMORY, PODS, Space
from vcsched.kube.objects import Container, Pod
from vcsched.model.amounts import algebra
from vcsched.model.amounts.quantity import MOST, QuantityError
from vcsched.model.amounts.requests import asked_by, nonzero_request, pod_request
from vcsched.model.amounts.resources import human, in_order
from vcsched.model.form import Form
from vcsched.model.rules.declared_features import required_features
from vcsched.model.rules.taints import without_comparisons
from vcsched.model.rules.volumes.disks import disks_of
from vcsched.model.task import Request

_encode = msgspec.msgpack.Encoder().encode

_ALWAYS = {"cpu": 0.0, "memory": 0.0}  # part of every request, because a node may be overcommitted in them

ShapeKey = Callable[[Pod], Hashable]


class UnreadPod(Exception):
    """Raised when a plugin cannot read a pod. The message names the plugin."""


class Forms:
    """Interns the forms and requests of pods, so that equal ones share one instance.

    `shape_keys` has functions from the enabled plugins. Pods get different forms if one of these functions returns
    different values for them. A form or request is referenced weakly, and is dropped with its last pod.
    """

    def __init__(self, space: Space, *, compares_tolerations: bool = False) -> None:
        self._space = space
        self._compares_tolerations = compares_tolerations
        self._requests: WeakValueDictionary[Hashable, Request] = WeakValueDictionary()
        # by the raw request lists, which are parsed once
        self._read: WeakValueDictionary[Hashable, Request] = WeakValueDictionary()
        self._forms: WeakValueDictionary[Hashable, Form] = WeakValueDictionary()
        self._nothing = Request(((CPU, 0.0), (MEMORY, 0.0), (PODS, 1.0)), {"pods": 1.0}, False, 0.0, 0.0)
        self.uncharged = Request(((CPU, 0.0), (MEMORY, 0.0), (PODS, 0.0)), {}, False, 0.0, 0.0)  # of a stray task
        self.shape_keys: tuple[ShapeKey, ...] = ()
        self.failed: Callable[[ShapeKey, BaseException], str] = lambda key, error: str(error)
        """Called when a shape key raises; returns the message for the pod."""

    def request(self, pod: Pod) -> Request:
        """Return a pod's interned request. Raises a `QuantityError` that names the resource."""
        asked = asked_by(pod)
        found = self._read.get(asked)
        if found is None:
            found = self._sum_up(pod)
            if asked is not None:
                self._read[asked] = found
        return found

    def _sum_up(self, pod: Pod) -> Request:
        amounts = pod_request(pod)
        if unread := self._space.ask(amounts):
            raise QuantityError(unread)
        for name, amount in amounts.items():
            if not -MOST <= amount <= MOST:
                most = human(name, MOST)
                raise QuantityError(f"{name} comes to {human(name, amount)}; at most {most} can be counted exactly")
        nonzero = nonzero_request(pod)
        key = (tuple(amounts.items()), nonzero)
        found = self._requests.get(key)
        if found is None:
            index = self._space.index
            found = self._requests[key] = Request(
                items=tuple((index[name], amount) for name, amount in {**_ALWAYS, **amounts}.items()),
                by_name=amounts,
                best_effort=algebra.is_empty(amounts),
                nonzero_cpu=nonzero[0],
                nonzero_memory=nonzero[1],
            )
        return found

    def forget(self, resources: set[str]) -> None:
        """Drop the interned requests that name any of `resources`.

        Call this when these resources lose their table columns. Such a request has outdated column numbers. It may
        still be interned although its pods are gone, because another cache refers to it.
        """
        for table in (self._read, self._requests):
            for key, request in list(table.items()):
                if not resources.isdisjoint(request.as_demand().by_name.keys() | request.by_name.keys()):
                    del table[key]

    def with_claims(self, request: Request) -> Request:
        """Return `request` as it applies to a pod with claims or disks: the same amounts, but never best effort.

        A gang does not wait for its best-effort pods, queue limits ignore them, and they preempt only each other. None
        of that is right for a pod that competes for devices or volumes.
        """
        return self._replaced(request, {}, None)

    def charged(self, asked: Request, charge: Charge) -> Request:
        """Return the request `asked`, with the amount of each resource in `charge` replaced by the charged amount."""
        least = {**dict.fromkeys(charge.most, 0.0), **charge.least}
        most = self._replaced(asked, charge.most, None) if least != charge.most else None
        return self._replaced(asked, least, most)

    def _replaced(self, asked: Request, changes: dict[str, float], most: Request | None) -> Request:
        if most is None and not asked.best_effort and all(asked.get(name) == changes[name] for name in changes):
            return asked
        key = asked, frozenset(changes.items()), most
        found = self._requests.get(key)
        if found is None:
            amounts = {**asked.by_name, **changes}
            amounts = {name: amounts[name] for name in in_order(amounts) if amounts[name] or name not in changes}
            index = self._space.index
            if any(name not in index for name in amounts) and self._space.ask(amounts):  # no node offers it yet
                self._space.offer(amounts)  # the limit on unknown names is for those that users write
            items = tuple([(index[name], amount) for name, amount in {**_ALWAYS, **amounts}.items()])
            found = self._requests[key] = Request(items, amounts, False, asked.nonzero_cpu, asked.nonzero_memory, most)
        return found

    def variant(self, asked: Form, request: Request) -> Form:
        """Return the form `asked` with its request replaced by `request`, which includes the charges for devices."""
        if request is asked.request:
            return asked
        found = self._forms.get((asked, request))
        if found is None:
            found = self._forms[asked, request] = Form(asked.namespace, request, asked.spec, asked.extra)
            found.asked = asked
        return found

    def nothing_asked(self) -> Request:
        """Return the stand-in request for a pod whose own request is invalid.

        It requests only 1 of the resource `pods`. The stand-in is not best effort. Otherwise the pod would count
        towards its gang's minimum, although it can never be placed.
        """
        return self._nothing

    def extra(self, pod: Pod) -> tuple[Hashable, ...]:
        """Return the result of each function in `shape_keys` for a pod. Raises `UnreadPod` if a function fails."""
        extra: list[Hashable] = []
        for key in self.shape_keys:
            try:
                value = key(pod)
                hash(value)
            except (Exception, SystemExit) as error:
                raise UnreadPod(self.failed(key, error)) from error
            extra.append(value)
        return tuple(extra)

    def form(self, pod: Pod, request: Request, extra: tuple[Hashable, ...] = ()) -> Form:
        """Return the interned form of a pod. Pass the results of the methods `request` and `extra` for that pod."""
        spec = pod.spec
        containers = spec.containers
        inits = spec.init_containers
        key = (
            pod.metadata.namespace,
            id(request),
            _encode((spec.node_selector, spec.affinity, spec.tolerations, spec.topology_spread_constraints))
            if spec.node_selector or spec.affinity or spec.tolerations or spec.topology_spread_constraints
            else None,
            tuple([container.image for container in containers]),
            tuple([container.image for container in inits]) if inits else None,
            tuple([_host_ports(container) if container.ports else None for container in (*containers, *inits)]),
            disks_of(spec) if spec.volumes else (),
            required_features(spec),
            extra,
        )
        found = self._forms.get(key)
        if found is None:
            if not self._compares_tolerations and (plain := without_comparisons(spec.tolerations)) != spec.tolerations:
                spec = msgspec.structs.replace(spec, tolerations=plain)
            found = self._forms[key] = Form(pod.metadata.namespace, request, spec, extra)
        return found


def _host_ports(container: Container) -> Hashable:
    return tuple([(port.protocol, port.host_ip, port.host_port) for port in container.ports if port.host_port]) or None


class Shapes:
    """Intern table of shapes. Entries are weak, so a shape is dropped with its last user.

    The key is a pod's form, the selectors that it matches, its needs, its queue's keys, its exposure to bad nodes, and
    whether it never ends. A task's shape is recomputed when the selectors, its exposure or its queue's keys change.
    """

    def __init__(self, cluster_state: ClusterState) -> None:
        self._cluster_state = cluster_state
        self._shapes: WeakValueDictionary[Hashable, Shape] = WeakValueDictionary()
        self._queue_keys: tuple[Callable[[Queue], Hashable], ...] = ()
        self._is_by_queue = False  # stays set, because tasks may still have such shapes

    def set_queue_keys(self, keys: tuple[Callable[[Queue], Hashable], ...]) -> None:
        """Set the functions by which plugins make a pod's shape depend on its queue.

        Two pods get different shapes if one of the functions returns different values for their queues.
        """
        self._queue_keys = keys
        self._is_by_queue = self._is_by_queue or bool(keys)

    def of(self, task: Task) -> Shape:
        """Return the current shape of a task."""
        counters = self._cluster_state.counters
        of_queue: tuple[Hashable, ...] = ()
        if self._is_by_queue:
            queue = task.job.queue if task.job is not None else None
            of_queue = tuple([read(queue) for read in self._queue_keys]) if queue is not None else ()
            if task.match_version >= 0 and task.shape.of_queue != of_queue:
                task.match_version = -1
        health = self._cluster_state.health
        exposure = health.exposure(task) if health.is_active else UNEXPOSED
        if task.match_version != counters.version or task.shape.exposure != exposure:
            match = counters.match(task)
            needs = _needs_of(task) if task.held else ()
            is_endless = never_ends(task)
            key = (task.form, match, needs, of_queue, exposure, is_endless)
            shape = self._shapes.get(key)
            if shape is None:
                by_kind = dict(needs)
                shape = Shape(task.form, match, by_kind.get(VOLUMES), of_queue, by_kind.get(DEVICES))
                shape.needs, shape.exposure, shape.never_ends = by_kind, exposure, is_endless
                self._shapes[key] = shape
            task.shape = shape
            task.match_version = counters.version
        return task.shape


def _needs_of(task: Task) -> tuple[tuple[str, Any], ...]:
    return tuple([(kind.name, need) for kind in task.held if (need := kind.need(task)) is not None])
