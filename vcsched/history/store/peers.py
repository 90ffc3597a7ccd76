"""Decides whether a pod failed because another pod of its gang was disrupted."""

from vcsched.history.answers import Entry, Run
from vcsched.kube.keys import REASON_NODE_LOST, REASON_NODE_NOT_READY

HARDWARE = (REASON_NODE_LOST, "DeletionByPodGC", "DeletionByDeviceTaintManager")
PEERS_BEFORE_S = 120.0  # a peer can fail before Kubernetes notices the dead node
PEERS_AFTER_S = 1800.0  # or as late as PyTorch's default timeout


def explains(entry: Entry, run: Run) -> bool:
    """Return whether the pod of `run` probably failed because its gang lost another pod.

    That is assumed if the timeline `entry` is an eviction or a hardware outage, and the pod exited with an error at
    about that time.
    """
    is_outage = entry.reason in (*HARDWARE, REASON_NODE_NOT_READY)
    if run.reason != "Error" or run.ended is None or not (is_outage or entry.what == "evicted"):
        return False
    return run.started < entry.at and -PEERS_BEFORE_S * is_outage <= run.ended - entry.at <= PEERS_AFTER_S
