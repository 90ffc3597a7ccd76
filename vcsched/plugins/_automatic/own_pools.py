"""Computes a queue's own share of the CPUs and memory on a subset of the nodes, for `protected_share`.

A queue could stay within its share of the whole cluster, and still fill the only nodes that another queue can use with
pods that cannot be evicted. So such subsets of nodes are divided among the queues too:

- The CPUs and memory of GPU nodes are divided in the same proportions as the GPUs.
- The nodes that a job without devices can use are divided in the same proportions as the whole cluster.
"""

from math import ceil, inf
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np

from vcsched.columns.space import CPU, MEMORY
from vcsched.model.amounts.gpu_types import is_gpu, is_typed
from vcsched.model.rules.node_affinity import rule_of
from vcsched.shares.crowding import may_have_pool

if TYPE_CHECKING:
    from collections.abc import Hashable

    from vcsched.columns.table import FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task

_CACHED: Final = 1_000


class Pool(NamedTuple):
    """The total CPUs or memory of a set of nodes, of which a queue's protected pods may use only a fraction.

    `nodes` is a mask with one byte for each node row, `column` is the resource, and `size` is the total. A pod counts
    against the pool if these are exactly the nodes in service that it can use.
    """

    nodes: bytes
    column: int
    size: float


class Pools:
    """Cache of the node pools that jobs without devices can use, by pod form and node groups.

    A change of any node empties the cache and changes `version`.
    """

    _ssn: Session

    def __init__(self) -> None:
        self.version: object = None
        self._known: dict[Hashable, list[Pool]] = {}
        self._of_gpus: set[bytes] = set()  # the nodes of each GPU column

    def begin(self, ssn: Session) -> None:
        """Start a session. Empty the cache if a node has changed, or if the cache has grown too large."""
        self._ssn = ssn
        if self.version is not ssn.usable.pools() or len(self._known) > _CACHED:
            self.version, self._known = ssn.usable.pools(), {}
            alloc, in_service = ssn.node_table.alloc[:, : ssn.node_table.n], ssn.usable.pools().in_service
            self._of_gpus = {((alloc[column] > 0) & in_service).tobytes() for column in gpu_columns(ssn)}

    def of(self, job: Job, task: Task) -> list[Pool]:
        """Return one `Pool` for the CPUs and one for the memory of the nodes that a pod can use.

        Return [] if the pod selects its nodes by name. Also return [] if these are exactly the nodes of one GPU type,
        which `beside_gpus` divides.
        """
        usable = self._ssn.usable
        key = task.form, usable.groups_of(job)
        if key not in self._known:
            nodes = usable.pools().reach(*key).allowed & usable.pools().in_service
            sizes: list[float] = (self._ssn.node_table.alloc[: MEMORY + 1, : len(nodes)] @ nodes).tolist()
            found = [Pool(nodes.tobytes(), column, size) for column, size in enumerate(sizes) if size]
            self._known[key] = found if may_have_pool(task) or not rule_of(task.form).restricts else []
        return [pool for pool in self._known[key] if pool.nodes not in self._of_gpus]


def gpu_columns(ssn: Session) -> list[int]:
    """Return the resource columns of the cluster's GPUs: one per GPU type, or the plain resource if it has no types."""
    types = ssn.type_columns
    bases = [column for column, name in enumerate(ssn.space.names) if is_gpu(name) and not is_typed(name)]
    return [column for base in bases for column in sorted(types.members(base)) or [base] if ssn.total[column]]


def beside_gpus(alloc: FloatArray, parts: dict[int, float], own: list[float]) -> dict[tuple[int, int], float]:
    """Return the CPUs and memory that a queue owns on the nodes of each GPU type, by (GPU column, resource column).

    `parts` has the fraction of each GPU type that the queue owns. For example, a quarter of the A100s gives a quarter
    of the CPUs of the A100 nodes. A value is infinity if the queue owns all of the resource on these nodes.

    `own` is the queue's own share of the cluster, by column. If that is more than the amounts above plus all nodes
    without GPUs, the difference is spread over the GPU nodes too. `alloc` has the nodes' allocatable amounts.
    """
    nodes = {gpu: alloc[gpu] > 0 for gpu in parts}
    of_node = np.full(alloc.shape[1], -1.0)
    for gpu, part in parts.items():
        of_node[nodes[gpu]] = np.maximum(of_node[nodes[gpu]], min(part, 1.0))
    of_node[of_node < 0] = 1.0
    found: dict[tuple[int, int], float] = {}
    for column in CPU, MEMORY:
        owned = alloc[column] * of_node
        rest = alloc[column] - owned
        owned += rest * max(0.0, own[column] - float(owned.sum())) / (float(rest.sum()) or 1.0)
        for gpu, rows in nodes.items():
            amount = float(ceil(float(owned @ rows)))
            found[gpu, column] = amount if amount < float(alloc[column] @ rows) else inf
    return found
