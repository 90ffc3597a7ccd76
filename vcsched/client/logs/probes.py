"""Detects nodes that die while the logs of their pods are followed.

The log streams of a dead node stay open, and Kubernetes needs about 50 s to notice the failure.
"""

import asyncio
import re
import time
from collections.abc import AsyncIterator, Callable
from itertools import compress

from vcsched.client.logs.progress import Progress
from vcsched.kube.http.errors import ApiError
from vcsched.kube.workloads.outline import Obj, text

PROBE_S = 5.0
"""How long a node's log streams may be silent before the node is probed, and also the timeout of the probe."""
_MOST_PROBES = 10  # at a time

_UNREACHABLE = re.compile("no route to host|is unreachable|i/o timeout|timed out|handshake timeout|connection lost")


class NodeProbes:
    """Detects dead nodes by requesting an empty log from them.

    A node is probed only while the followed logs of its pods are silent. The node that was checked least recently comes
    first.
    """

    def __init__(self, job: Progress) -> None:
        self._job = job
        self._checked_at: dict[str, float] = {}  # by node, the time of its last line or probe

    def note_answer(self, node: str) -> None:
        self._checked_at[node] = time.monotonic()

    async def dead_nodes(self, followed: Callable[[], list[tuple[Obj, str]]]) -> AsyncIterator[str]:
        """Probe silent nodes until cancelled, and yield a node's name whenever its probe fails.

        `followed` returns the pod and the container name of each log that is currently being followed.
        """
        while True:
            since = time.monotonic()
            await asyncio.sleep(PROBE_S)
            targets = {text(pod, "spec.nodeName"): (pod, container) for pod, container in followed()}
            silent = [node for node in targets if self._checked_at.get(node, since) < since]
            due = sorted(silent, key=self._checked_at.__getitem__)[:_MOST_PROBES]
            self._checked_at |= dict.fromkeys(due, since)
            for node in compress(due, await asyncio.gather(*(self._fails(*targets[node]) for node in due))):
                yield node

    async def _fails(self, pod: Obj, container: str) -> bool:
        query = {"container": container, "tailLines": "0"}
        try:
            async for _batch in self._job.client.lines(self._job.log_path(pod), query, PROBE_S, 0):
                pass
        except ApiError as error:
            return is_node_down(error)
        return False


def is_node_down(error: ApiError) -> bool:
    """Return whether the error of a log request means that the API server cannot reach the kubelet.

    A timeout in this client counts too, because the API server may take much longer to report its own timeout.
    """
    return error.reason == "Timeout" or (error.status >= 500 and bool(_UNREACHABLE.search(error.message)))
