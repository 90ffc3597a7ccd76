"""Detects that a node has lost devices, such as GPUs, and builds the warnings for the jobs on the node.

Kubernetes leaves the pods that use a lost device running, so their users would not notice otherwise.
"""

from contextlib import suppress
from typing import TYPE_CHECKING

from vcsched.model.amounts.quantity import QuantityError
from vcsched.model.amounts.resources import amounts, human
from vcsched.resources.devices.devices import Devices

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task

_MOST_WARNINGS = 3
_NO_DEVICE = "kubernetes.io/"  # such as the oversubscribed CPUs of Volcano's agent, which vary


def losses_of(state: ClusterState, node: Node) -> dict[str, list[Task]]:
    """Return a sentence for each device loss on a node, with the pods that it may affect."""
    found: dict[str, list[Task]] = {}
    with suppress(QuantityError):
        found = _of_plugins(state, node)
    for task in node.tasks.values() if state.part(Devices).is_in_use and not state.is_loading else ():
        for claim in task.devices.claims if task.devices is not None else ():
            for pool, name, _ in claim.held:
                if name not in pool.by_name:
                    found.setdefault(f"node {node.name} has lost the device {pool.driver}/{name}", []).append(task)
    return found


def _of_plugins(state: ClusterState, node: Node) -> dict[str, list[Task]]:
    """Find the extended resources, served by device plugins, of which a node has lost some devices.

    Return a map from a sentence about each loss to the pods on the node that use that resource.
    """
    found, status, cells = {}, node.obj.status, state.nodes.cells
    for name, quantity in status.capacity.items():
        if "/" not in name or name.startswith(_NO_DEVICE) or name not in state.space.index:
            continue
        column = state.space.index[name]
        offered, had = cells.alloc[column][node.row], cells.used[column][node.row]
        # A kubelet leaves an unhealthy device in `capacity`, but removes a vanished one. So the allocatable amount is
        # compared with both the capacity and the usage.
        if quantity != status.allocatable.get(name):
            had = max(had, amounts({name: quantity}).get(name, 0.0))
        if offered < had:
            sentence = f"node {node.name} has lost {human(name, had - offered)} of its {human(name, had)} {name}"
            found[sentence] = [task for task in node.tasks.values() if task.request.get(name)]
    return found


def warning(loss: str, task: Task) -> str:
    return f"{loss}, which pod {task.name} may be using; if it hangs, delete that pod"


def device_warnings(state: ClusterState, job: Job) -> list[str]:
    """Return the first few warnings about lost devices that a job's pods may be using."""
    found = []
    for node in {task.node: None for task in job.tasks.values() if task.node is not None}:
        for loss, tasks in losses_of(state, node).items():
            found += [warning(loss, task) for task in tasks if task.job is job][:1]
    return found[:_MOST_WARNINGS]
