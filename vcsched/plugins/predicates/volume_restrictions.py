"""Volume restrictions: enforces the volumes that only one pod may use at a time.

A claim with the access mode ReadWriteOncePod serves one pod in the whole cluster; a pod of higher priority may take it
by preemption. Some disks serve only one pod per node.
"""

from collections.abc import Hashable
from typing import Any

import numpy as np

from vcsched.framework.plugin import Ask, Form, Nodes, OneNode, Verdict
from vcsched.model.node import Node
from vcsched.model.rules.volumes.disks import DiskUse, clash, disks_of
from vcsched.model.status import UNSCHEDULABLE

IN_USE = (
    "node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod"
)
NO_DISK = "node(s) had no available disk"


def has_exclusive(ask: Ask) -> bool:
    need = ask.shape.need
    return need is not None and bool(need.exclusive)


def users(ask: Ask) -> Hashable:
    """Return how many placed pods use each of the pod's ReadWriteOncePod claims.

    The cached results of `refuse_second` stay valid while this value is the same.
    """
    need = ask.shape.need
    return tuple([claim.placed for claim in need.exclusive]) if need is not None else ()


def refuse_second(ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
    need = ask.shape.need
    if need is not None and any(claim.placed for claim in need.exclusive):
        verdict.fail(np.ones(nodes.k, dtype=np.bool_), IN_USE, UNSCHEDULABLE)


def has_disks(ask: Ask) -> bool:
    return bool(_disks(ask.form))


def refuse_disks(ask: Ask, nodes: Nodes, verdict: Any) -> None:
    disks = _disks(ask.form)
    taken = [node is not None and _is_taken(disks, node) for node in nodes.objects()]
    verdict.fail(taken[0] if isinstance(nodes, OneNode) else np.array(taken, dtype=np.bool_), NO_DISK, UNSCHEDULABLE)


def _is_taken(disks: tuple[DiskUse, ...], node: Node) -> bool:
    there = [disk for task in node.tasks.values() if not task.hidden for disk in _disks(task.form)]
    return any(clash(disk, other) for disk in disks for other in there)


def _disks(form: Form) -> tuple[DiskUse, ...]:
    found: tuple[DiskUse, ...] = form.compiled(_read)
    return found


def _read(form: Form) -> tuple[DiskUse, ...]:
    return disks_of(form.spec) if form.spec.volumes else ()
