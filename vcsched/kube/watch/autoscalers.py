"""Detects Karpenter and the Cluster Autoscaler, and follows what they report about pending pods.

Karpenter is detected by its NodePools, and the Cluster Autoscaler by its status ConfigMap. Only the ConfigMap in
`kube-system` counts, because any user could create one elsewhere. An autoscaler's Events are watched once it is
detected, or from the start if the setting `node_autoscaling` is "true".
"""

# ruff: noqa: RUF012 (msgspec copies the empty dict of a field for each object)

import asyncio
import re
import textwrap
from collections.abc import Callable
from contextlib import suppress
from datetime import datetime
from typing import Any

import msgspec

from vcsched.kube.http.client import Client
from vcsched.kube.keys import (
    CLUSTER_AUTOSCALER,
    GPU_PRODUCT,
    KARPENTER,
    KARPENTER_MISMATCHES,
    KARPENTER_POOL,
    REASON_FAILED_SCHEDULING,
)
from vcsched.kube.link import Autoscalers, Deleted, Inbound, NodePool, ScaleUpAnswer, Synced, Upsert
from vcsched.kube.objects import KINDS, ConfigMap, NodeSelectorRequirement, Object, ObjectMeta, Taint, key_of
from vcsched.kube.objects.base import Meta, Quantities, Wire, part
from vcsched.kube.objects.kinds import Resource
from vcsched.kube.settings import Pace
from vcsched.kube.watch.reflector import Reflector
from vcsched.kube.watch.workloads import HEAD_START_S

_NODE_POOLS = Resource("karpenter.sh", "v1", "nodepools", False, "NodePool")
_EVENTS = Resource("", "v1", "events", True, "Event")
WATCHED = _NODE_POOLS, KINDS[ConfigMap], _EVENTS
_SOURCES = {KARPENTER: (KARPENTER, "eks-auto-mode/compute"), CLUSTER_AUTOSCALER: (CLUSTER_AUTOSCALER,)}  # of events
# The status is YAML since 1.30, and free text before.
_GROUP = re.compile(r"^(?:- |(?= +Name:))", re.MULTILINE)
_NAME = re.compile(r"^ *[Nn]ame: +\"?([^\s\"]+)", re.MULTILINE)
_NUMBER = re.compile(r"\b(minSize|maxSize|ready)[:=] ?(\d+)")
_ORDERED_IN = re.compile(r"\{(\S+) \d+->|nodeclaim/(\S+)-\w+$")
_REFUSALS = (REASON_FAILED_SCHEDULING, "NotTriggerScaleUp")
_NEW_CLAIM = re.compile(r"nodeclaim/[^\s,]+$")  # a node that exists is named after its claim
_MOST_CAUSES, _LONGEST_CAUSE = 3, 200


class _NodeSpec(Wire, frozen=True, kw_only=True):
    requirements: tuple[NodeSelectorRequirement, ...] = ()
    taints: tuple[Taint, ...] = ()


class _NodeTemplate(Wire, frozen=True, kw_only=True):
    metadata: ObjectMeta = part(ObjectMeta)
    spec: _NodeSpec = part(_NodeSpec)


class _PoolSpec(Wire, frozen=True, kw_only=True):
    limits: Quantities = {}
    replicas: int | None = None  # set for a pool of fixed size
    template: _NodeTemplate = part(_NodeTemplate)


class _PoolStatus(Wire, frozen=True, kw_only=True):
    resources: Quantities = {}


class _NodePool(Object, frozen=True, kw_only=True):
    spec: _PoolSpec = part(_PoolSpec)
    status: _PoolStatus = part(_PoolStatus)


class _Event(Object, frozen=True, kw_only=True):
    involved_object: Meta = part(Meta)
    reason: str = ""
    message: str = ""
    last_timestamp: datetime | None = None


class AutoscalerWatches:
    """Watches the objects and Events of node autoscalers, and passes `Autoscalers` and `ScaleUpAnswer` messages to
    `put`.

    - `mode`: "false" watches nothing, "auto" detects autoscalers, and "true" also watches the Events of undetected
      ones.
    - `start`: runs a reflector in the background.
    """

    def __init__(
        self,
        client: Client,
        put: Callable[[Inbound], None],
        mode: str,
        start: Callable[[Reflector[Any]], object],
        pace: Pace | None = None,
    ) -> None:
        self._client, self._put, self._mode, self._start, self._pace = client, put, mode, start, pace
        self._objects: dict[str, Object] = {}
        self._sent = Autoscalers()
        self._followed: set[str] = set()  # the autoscalers whose events are watched
        self._unlisted: set[type] = set()
        self._listed = asyncio.Event()

    def begin(self) -> None:
        if self._mode == "false":
            return
        self._unlisted = {_NodePool, ConfigMap}
        self._watch(_NodePool, _NODE_POOLS, self._take_object)
        status = "metadata.name=cluster-autoscaler-status"
        self._watch(ConfigMap, KINDS[ConfigMap], self._take_object, status, "kube-system")
        if self._mode == "true":
            self._follow_events((KARPENTER, CLUSTER_AUTOSCALER))

    async def head_start(self) -> None:
        """Wait briefly for the first lists, so that the first session does not wrongly assume that the cluster has no
        autoscaler.
        """
        if self._unlisted:
            with suppress(TimeoutError):
                async with asyncio.timeout(HEAD_START_S):
                    await self._listed.wait()

    def _watch(
        self, kind: type[Any], resource: Resource, take: Callable[[Inbound], None], fields: str = "", inside: str = ""
    ) -> None:
        watch = Reflector(self._client, kind, take, pace=self._pace, resource=resource, fields=fields, namespace=inside)
        watch.known.decode = msgspec.json.Decoder(kind).decode
        watch.is_optional = kind is not _Event
        self._start(watch)

    def _take_object(self, message: Inbound) -> None:
        if isinstance(message, Upsert):
            self._objects[key_of(message.obj)] = message.obj
        elif isinstance(message, Deleted):
            self._objects.pop(message.key, None)
        elif isinstance(message, Synced):
            self._unlisted.discard(message.kind)
            if not self._unlisted:
                self._listed.set()
        if (found := _summary([self._objects[key] for key in sorted(self._objects)])) != self._sent:
            self._sent = found
            self._put(found)
            self._follow_events(found.names)

    def _follow_events(self, names: tuple[str, ...]) -> None:
        for name in sorted(set(names) - self._followed):
            self._followed.add(name)
            for source in _SOURCES[name]:
                self._watch(_Event, _EVENTS, self._take_event, f"involvedObject.kind=Pod,source={source}")

    def _take_event(self, message: Inbound) -> None:
        if not isinstance(message, Upsert) or (event := message.obj).last_timestamp is None:
            return
        is_new_claim = event.reason == "Nominated" and _NEW_CLAIM.search(event.message) is not None
        is_purchase = is_new_claim or event.reason == "TriggeredScaleUp"
        if is_purchase or event.reason in _REFUSALS:
            pod, at = (event.metadata.namespace, event.involved_object.uid), event.last_timestamp.timestamp()
            pools = tuple(group or pool for group, pool in _ORDERED_IN.findall(event.message))
            self._put(ScaleUpAnswer(pod, at, is_purchase, _gist(event.message), pools))


def _gist(message: str) -> str:
    """Shorten Karpenter's message about why it adds no node for a pod.

    The message has a cause for each NodePool. Causes that only say that a pool does not match the pod are the least
    useful, and come last.
    """
    causes = sorted(dict.fromkeys(message.removeprefix("Failed to schedule pod, ").split("; ")), key=_mismatches)
    shown = [textwrap.shorten(cause, _LONGEST_CAUSE, placeholder=" …") for cause in causes[:_MOST_CAUSES]]
    return "; ".join(shown + ["…"] * (len(causes) > _MOST_CAUSES))


def _mismatches(cause: str) -> list[bool]:
    return [cause.startswith(each) for each in KARPENTER_MISMATCHES]


def _summary(objects: list[Object]) -> Autoscalers:
    names: set[str] = set()
    pools: list[NodePool] = []
    claims: dict[str, int] = {}
    groups: dict[str, int] = {}
    growing: list[str] = []
    for obj in objects:
        if isinstance(obj, ConfigMap):
            names.add(CLUSTER_AUTOSCALER)
            maxima = []
            for name, text in _node_groups(obj.data.get("status", "")):  # it has none while it starts
                numbers = {key: int(value) for key, value in reversed(_NUMBER.findall(text))}
                maxima.append(str(numbers.get("maxSize", 0)))
                if numbers.get("maxSize", 0) > numbers.get("minSize", 0):
                    groups[name] = numbers.get("ready", 0)
                growing += [name] * ("InProgress" in text)
            pools += [NodePool(version=" ".join(sorted(maxima)))] * bool(maxima)
        elif isinstance(obj, _NodePool) and obj.spec.replicas is None:
            names.add(KARPENTER)
            claims[obj.metadata.name] = _count(str(obj.status.resources.get("nodes", 0)))
            taints = obj.spec.template.spec.taints
            pools.append(NodePool(obj.metadata.name, str(obj.spec), _labels_of(obj), obj.spec.limits, taints))
    labels: dict[str, list[str]] = {}
    for each in pools:
        labels |= {key: sorted({*values, *labels.get(key, ())}) for key, values in each.labels.items() if values}
    return Autoscalers(tuple(sorted(names)), tuple(pools), labels, claims, groups, tuple(growing))


def _node_groups(status: str) -> list[tuple[str, str]]:
    """Return the name and the text of each node group in the Cluster Autoscaler's status."""
    return [(name[1], text) for text in _GROUP.split(status)[1:] if (name := _NAME.search(text))]


def _count(quantity: str) -> int:
    """Read a number of nodes. Kubernetes writes 2000 as 2k."""
    digits = quantity.replace("k", "000")
    return int(digits) if digits.isdecimal() else 0


def _labels_of(pool: _NodePool) -> dict[str, list[str]]:
    """Return the values that each label can have on the nodes of a Karpenter NodePool.

    If the pool does not mention the GPU product label, that label gets an empty list of values. The reason is that
    Karpenter adds no node from such a pool for a pod that selects a GPU type.
    """
    template = pool.spec.template
    fixed = template.metadata.labels | {KARPENTER_POOL: pool.metadata.name}
    listed = {each.key: list(each.values) for each in template.spec.requirements if each.operator == "In"}
    if all(each.key != GPU_PRODUCT for each in template.spec.requirements):
        listed[GPU_PRODUCT] = []
    return listed | {key: [value] for key, value in fixed.items()}
