"""Withholds new pods without a PodGroup from the scheduler while a controller is about to create their PodGroup.

Volcano's PodGroup controller takes the gang's minimum from the pod's owner, and Volcano's webhook takes the queue from
the namespace (spec 08 §1). A pod that is bound before its PodGroup exists would start without its gang, or outside its
queue. Without such a controller nothing is withheld, and the cache groups the pods itself.

A pod is passed on as soon as its PodGroup is ready. The annotation that names the PodGroup is added here, without
waiting for the controller to write it. The pod's bind then stores that annotation, which saves vcsched's controller a
patch.

A controller is assumed to be running once it has grouped a pod or set the state of a queue. It may have stopped since.
So if it groups no waiting pod for `WAIT_S`, it is assumed to be gone, and all pods are passed on.
"""

import asyncio
import logging
import time
from collections.abc import Callable

from msgspec.structs import replace

from vcsched.kube.generated_groups import SCALED_OWNERS, generated_name, is_generated
from vcsched.kube.keys import AUTO_RESUME, GROUP_NAME, POD_SCHEDULED
from vcsched.kube.link import Deleted, Inbound, Unreadable, Upsert
from vcsched.kube.objects import ObjectMeta, Pod, key_of
from vcsched.kube.workloads.references import controller_uid

log = logging.getLogger(__name__)

WAIT_S = 15.0
"""How long pods wait for a PodGroup controller that groups none of them. The controller then counts as gone."""

LONGEST_WAIT_S = 300.0
"""The longest that a pod waits for its PodGroup while the controller is busy grouping other pods."""


class UngroupedPods:
    """Delays new pods without a PodGroup on their way to the link, until a controller has created their PodGroup. Use
    it only on the I/O loop.
    """

    def __init__(self, put: Callable[[Inbound], None], put_group: Callable[[Inbound], None] | None = None) -> None:
        self.has_controller = False
        self._put = put
        self._put_group = put_group or put
        self._pods: dict[str, Pod] = {}  # by uid: those that are withheld, or whose annotation is assumed
        self._members: dict[str, dict[str, Pod]] = {}  # the same by the key of their PodGroup
        self._ready: set[str] = set()  # keys of the PodGroups that a new pod can join
        self._held: dict[str, float] = {}  # by uid, oldest first: since when
        self._grouped_at = -WAIT_S  # when a withheld pod last got its PodGroup
        self._timer: asyncio.TimerHandle | None = None

    def put(self, message: Inbound) -> None:
        """Pass a message on, unless it is about a new pod that waits for its PodGroup."""
        if type(message) is Upsert:
            pod = message.obj
            meta = pod.metadata
            was_waiting = self._forget(meta.uid)
            if group := meta.annotations.get(GROUP_NAME):
                self.has_controller = self.has_controller or is_generated(group, meta)
            elif _needs_one(pod) and (was_waiting or (self.has_controller and _is_new(pod))):
                if _group_key(meta) in self._ready:
                    self._remember(pod)
                    message, group = Upsert(_annotated(pod)), _group_name(meta)
                elif self.has_controller and _is_new(pod):
                    self._hold(pod)
                    return
            if self._held.pop(meta.uid, None) is not None and group:
                self._grouped_at = time.monotonic()
        elif isinstance(message, Deleted | Unreadable):
            self._forget(message.uid)
            self._held.pop(message.uid, None)
        self._put(message)

    def put_group(self, message: Inbound) -> None:
        """Pass on a message about a PodGroup, followed by the pods that were waiting for this PodGroup.

        If the PodGroup is deleted or no longer ready (`_is_ready`), the pods that were assumed to be in it are also
        processed again.
        """
        self._put_group(message)
        if type(message) is Upsert:
            key, is_ready = key_of(message.obj), _is_ready(message.obj.metadata)
        elif type(message) is Deleted:
            key, is_ready = message.key, False
        else:
            return
        if is_ready != (key in self._ready):
            self._ready ^= {key}
            for pod in list(self._members.get(key, {}).values()):
                self.put(Upsert(pod))

    def replied(self, pod: Pod) -> Pod:
        """Return the pod from a write's response, with the PodGroup annotation added if the scheduler has already seen
        it.

        This class adds that annotation to pods before the API server has it. Without this method, the response would
        make the pod appear to have left its PodGroup.
        """
        meta = pod.metadata
        if meta.uid in self._held or not self._forget(meta.uid) or meta.annotations.get(GROUP_NAME):
            return pod
        self._remember(pod)
        return _annotated(pod)

    def _remember(self, pod: Pod) -> None:
        self._pods[pod.metadata.uid] = self._members.setdefault(_group_key(pod.metadata), {})[pod.metadata.uid] = pod

    def _forget(self, uid: str) -> bool:
        """Forget a pod, and return whether it was known."""
        if (pod := self._pods.pop(uid, None)) is not None:
            key = _group_key(pod.metadata)
            del self._members[key][uid]
            if not self._members[key]:
                del self._members[key]
        return pod is not None

    def _hold(self, pod: Pod) -> None:
        self._remember(pod)
        self._held.setdefault(pod.metadata.uid, time.monotonic())
        if self._timer is None:
            self._timer = asyncio.get_running_loop().call_later(WAIT_S, self._release)

    def _release(self) -> None:
        """Pass on the pods that have waited `LONGEST_WAIT_S` for their PodGroup.

        If the PodGroup controller has grouped no pod for `WAIT_S`, assume that it is gone, and pass on all waiting
        pods.
        """
        self._timer, now = None, time.monotonic()
        if not self._held:
            return
        if now - max(next(iter(self._held.values())), self._grouped_at) >= WAIT_S:
            self.has_controller = False
            log.warning("no controller has made a PodGroup for %g s; new pods no longer wait for one", WAIT_S)
        for uid, since in list(self._held.items()):
            if not self.has_controller or now - since >= LONGEST_WAIT_S:
                del self._held[uid]
                self._put(Upsert(self._pods[uid]))
                self._forget(uid)
        if self._held:
            self._timer = asyncio.get_running_loop().call_later(WAIT_S / 10, self._release)


def _is_new(pod: Pod) -> bool:
    """Return whether a pod has no PodScheduled condition.

    A scheduler sets that condition when it decides on the pod. vcsched's PodGroup controller sets it if the pod's
    PodGroup was refused. In both cases, the pod should no longer wait for a PodGroup.
    """
    return all(each.type != POD_SCHEDULED for each in pod.status.conditions)


def _needs_one(pod: Pod) -> bool:
    """Return whether a pod needs a Volcano PodGroup: it is unbound, and names no group of Kubernetes' own API."""
    return not pod.spec.node_name and pod.spec.scheduling_group is None and pod.spec.workload_ref is None


def _is_ready(group: ObjectMeta) -> bool:
    """Return whether a new pod can be added to this PodGroup without waiting for the PodGroup controller.

    That is so for a generated PodGroup, with two exceptions in which the controller still has to update the PodGroup:

    - The PodGroup belongs to a ReplicaSet or StatefulSet, and is updated for each new pod.
    - The PodGroup was built from a suspended Job's pod template. It has the label `AUTO_RESUME` until the controller
      has seen a real pod.
    """
    is_scaled = any(owner.controller and owner.kind in SCALED_OWNERS for owner in group.owner_references)
    return is_generated(group.name, group) and not is_scaled and AUTO_RESUME not in group.labels


def _group_name(pod: ObjectMeta) -> str:
    return generated_name(controller_uid(pod) or pod.uid)


def _group_key(pod: ObjectMeta) -> str:
    return f"{pod.namespace}/{_group_name(pod)}"


def _annotated(pod: Pod) -> Pod:
    meta = pod.metadata
    return replace(pod, metadata=replace(meta, annotations=meta.annotations | {GROUP_NAME: _group_name(meta)}))
