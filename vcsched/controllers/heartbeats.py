"""Checks whether the other nodes of a gang were alive when one of its pods failed.

If a node dies, the gang's other pods may fail at once, and such failures should not use up a retry. Kubernetes marks
the node NotReady only after about 50 seconds. But a kubelet renews its Lease every ten seconds, so a renewal after the
failure proves much sooner that its node was alive.
"""

import asyncio
import math
import time
from collections.abc import Collection
from typing import NamedTuple

from vcsched.controllers import kinds
from vcsched.controllers.cluster import Cluster, decode
from vcsched.controllers.objects import at, name_of, seconds
from vcsched.kube.http.errors import ApiError
from vcsched.kube.keys import POD_READY

POLL_S = 2.0
_LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
_OVERDUE_S = 20.0
_MARGIN_S = 3.0  # for clocks, and because a kubelet reports its own eviction only when the pod has stopped
_LONGEST_DOUBT_S = 90.0


class Liveness(NamedTuple):
    """What is known about the health of a gang's nodes.

    `lost` names a node that is not ready or is gone. If `lost` is "", all nodes were alive up to the unix time
    `until_s`.
    """

    lost: str = ""
    until_s: float = math.inf


class Heartbeats:
    """Checks whether nodes are alive, from the renewal times of their Leases.

    Leases are listed only after a pod has failed, and all jobs share that list for `POLL_S` seconds. A node without a
    Lease is judged by its Ready condition alone. Without the RBAC permission for these requests, nodes count as alive.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._renewed: dict[str, float] = {}
        self._listed_s = -math.inf
        self._listing = asyncio.Lock()

    async def of(self, nodes: Collection[str]) -> Liveness:
        """Return the `Liveness` of `nodes`: either a node that is lost, or the time until which all were alive.

        Raises `ApiError`.
        """
        if not nodes:
            return Liveness()
        try:
            renewed, now = await self._renewals(), time.time()
            for name in sorted(nodes):
                if renewed.get(name, 0.0) < now - _OVERDUE_S and await self._is_lost(name):
                    return Liveness(name)
        except ApiError as error:
            if error.status != 403:
                raise
            return Liveness()
        oldest_s = min(renewed.get(name, math.inf) for name in nodes)
        return Liveness(until_s=max(oldest_s - _MARGIN_S, now - _LONGEST_DOUBT_S))

    async def _renewals(self) -> dict[str, float]:
        async with self._listing:
            if time.monotonic() - self._listed_s >= POLL_S:
                leases = decode(await self._cluster.client.get(_LEASES, {"resourceVersion": "0"})).get("items") or ()
                self._renewed = {name_of(each): seconds(at(each, "spec", "renewTime")) for each in leases}
                self._listed_s = time.monotonic()
        return self._renewed

    async def _is_lost(self, name: str) -> bool:
        node = await self._cluster.get(kinds.NODE, name)
        conditions = at(node, "status", "conditions") or ()
        return node is None or any(each["type"] == POD_READY and each["status"] != "True" for each in conditions)
