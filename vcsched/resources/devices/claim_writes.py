"""Writes ResourceClaims: allocates and reserves them before a bind, and deallocates them if the bind never happens.

Each claim has at most one write in flight. The write reserves the claim for all pods that are waiting for it.

Kubernetes deallocates a claim when its pods end, but not while the claim is reserved for a pending pod. A claim is left
in that state if a bind fails, or if the scheduler stops between the write and the bind. The scheduler first tries to
place such a pod with the devices that its claim already has. If the pod is still pending after `STRANDED_S`, the
scheduler deallocates the claim (spec 07 §12.2).
"""

import logging
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any, override

import msgspec

from vcsched.cache.writes.pre_bind import DONE, NOT_YET, WRITING, PreBindStep
from vcsched.kube.link import ReleaseClaim, ReserveClaim, Wrote
from vcsched.model.rules.devices import results
from vcsched.resources.devices.allocations import needing_claim_on
from vcsched.resources.devices.devices import Devices

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.cache.writes.outbox import Outbox
    from vcsched.model.node import Node
    from vcsched.model.rules.devices.claims import ResourceClaim
    from vcsched.model.task import Task

log = logging.getLogger(__name__)

STRANDED_S = 5.0


class ClaimWrites(PreBindStep):
    """The step before a bind that writes the allocation and reservation to a pod's ResourceClaims.

    The bind waits until the watch shows these writes, and until the devices' binding conditions are true.
    """

    subject = "devices"

    def __init__(self, outbox: Outbox, cluster_state: ClusterState, steady: Callable[[], float]) -> None:
        self._outbox = outbox
        self._cluster_state = cluster_state
        self._devices = cluster_state.part(Devices)
        self._steady = steady
        self._unsent: dict[ResourceClaim, dict[str, Task]] = {}  # the pods that a claim is to be reserved for
        self._unanswered: dict[str, set[ResourceClaim]] = {}  # by uid of the pod
        self._errors: dict[str, str] = {}
        self._moved: set[str] = set()
        self._stranded: dict[ResourceClaim, float] = {}  # when each is to be deallocated

    @override
    def takes(self, task: Task) -> bool:
        return task.job_key in self._devices.allocations.jobs

    @override
    def begin(self, task: Task, node: Node) -> None:
        if self._devices.is_simulated:
            return
        for claim in self._devices.allocations.claims_of(task):
            if claim.is_extended or not claim.is_reserved_for(task.uid):
                self._unsent.setdefault(claim, {})[task.uid] = task
                self._unanswered.setdefault(task.uid, set()).add(claim)

    @override
    def end(self, task: Task, *, has_failed: bool) -> None:
        if self._devices.is_simulated:
            return  # nothing is written, so the pod keeps what was chosen until it ends
        for claim in self._devices.allocations.claims_of(task):
            self._unsent.get(claim, {}).pop(task.uid, None)
            if has_failed:
                self._stranded[claim] = self._steady()  # another attempt with the same devices would fail again
        self._unanswered.pop(task.uid, None)
        self._errors.pop(task.uid, None)
        self._devices.allocations.release(task)

    # ------------------------------------------------------------------ waiting

    @override
    def state(self, task: Task, node: Node) -> str:
        if task.uid in self._errors:
            return self._errors[task.uid]
        if self._unanswered.get(task.uid):
            return WRITING
        state = DONE
        for claim in self._devices.allocations.claims_of(task):
            if claim.is_leaving or not (claim.exists or claim.choice is not None):
                return f'resourceclaim "{claim.name}" was deleted'
            if claim.is_open:
                return f"claim {claim.key} got deallocated elsewhere in the meantime"
            if not claim.is_reserved_for(task.uid):
                return WRITING  # the watch has not shown our write yet
            if not results.is_available_on(claim.status, node.labels, node.name):
                return f"the devices of claim {claim.key} are not available on the node"
            pending, failure = results.binding_state(claim.status)
            if failure:
                return f"claim {claim.key}: {failure}"
            if pending:
                state = NOT_YET
            for pool, name, _ in claim.allocated:
                if pool.usage.taken.get(name, 0) > 1:
                    return f"device {name} of pool {pool} was allocated to another claim in the meantime"
        return state

    @override
    def awaited(self, task: Task) -> str:
        for claim in self._devices.allocations.claims_of(task):
            if not claim.is_reserved_for(task.uid):
                return f"claim {claim.name}"
            if pending := results.binding_state(claim.status)[0]:
                return f"{pending} in claim {claim.name}"
        return ""

    # ------------------------------------------------------------------ writing

    @override
    def advance(self) -> Iterable[str]:
        devices = self._devices
        if devices.is_simulated or not (self._unsent or devices.changed or self._stranded or self._moved):
            return ()
        for claim in [claim for claim in self._unsent if not claim.is_writing]:
            if tasks := list(self._unsent.pop(claim).values()):
                with self._cluster_state.object_faults.isolate_pod(tasks[0]):
                    self._reserve(claim, tasks)
        now, known = self._steady(), self._cluster_state.tasks
        for claim in devices.changed:
            self._moved.update([known[uid].job_key for uid in claim.holders if uid in known])
            if not claim.holders and devices.allocations.is_stranded(claim, known):
                self._stranded.setdefault(claim, now if claim.is_extended else now + STRANDED_S)
        devices.changed = {}
        for claim in [claim for claim, due in self._stranded.items() if due <= now and not claim.is_writing]:
            del self._stranded[claim]
            if devices.allocations.is_stranded(claim, known):
                self._release(claim)
        moved, self._moved = self._moved, set()
        return moved

    def _reserve(self, claim: ResourceClaim, tasks: list[Task]) -> None:
        choice, spec = claim.choice, claim.spec
        allocation: dict[str, Any] | None = None
        if choice is not None and spec is not None:
            allocation = results.allocation(spec, choice.picks, choice.node_name, self._devices.inventory.classes)
        number = self._outbox.number(self._reserved, (claim, tasks))
        pods = tuple([(task.name, task.uid) for task in tasks])
        message = ReserveClaim(number, claim.namespace, claim.name, claim.uid, pods, allocation)
        own, node = tasks[0].devices, tasks[0].node
        if claim.is_extended and spec is not None and own is not None and node is not None:
            served = needing_claim_on(node, own.backed)
            message.mappings = tuple([(name, each.resource, asked) for each in served for name, asked in each.users])
            message.requests = msgspec.to_builtins(spec.obj.requests)
        claim.is_writing = True
        self._outbox.send(message)

    def _reserved(self, about: tuple[ResourceClaim, list[Task]], wrote: Wrote) -> None:
        claim, tasks = about
        for task in tasks:
            unanswered = self._unanswered.get(task.uid)
            if unanswered is not None and task.uid not in self._unsent.get(claim, {}):
                unanswered.discard(claim)
                self._moved.add(task.job_key)
                if not wrote.ok:
                    self._errors[task.uid] = wrote.reason or f"claim {claim.key} could not be written"
        self._written(claim)

    def _release(self, claim: ResourceClaim) -> None:
        log.info("deallocating resource claim %s, whose pods were not bound", claim.key)
        pods = tuple([(consumer.name, consumer.uid) for consumer in claim.status.reserved_for])
        number = self._outbox.number(self._released, claim)
        claim.is_writing = True
        self._devices.retry(claim.users.values())
        self._outbox.send(ReleaseClaim(number, claim.namespace, claim.name, claim.uid, pods))

    def _released(self, claim: ResourceClaim, wrote: Wrote) -> None:
        if not wrote.ok:
            self._stranded[claim] = self._steady() + STRANDED_S
        self._written(claim)

    def _written(self, claim: ResourceClaim) -> None:
        claim.is_writing = False
        self._devices.allocations.drop_unless_held(claim)
        self._devices.retry(claim.users.values())
        self._devices.drop_if_unused(claim)
        self._cluster_state.changes += 1
