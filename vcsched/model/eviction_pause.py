"""Reads the annotation with which an administrator pauses all evictions and force deletions.

The annotation is on the Queue `root`, because that object always exists, belongs to no Helm release, and is the same
for all replicas and shards. `Evictor` enforces the pause in the scheduler, and `Cluster.evict` in the controllers.
"""

from collections.abc import Mapping

from vcsched.kube.keys import EVICTIONS_PAUSED

LONGEST_NOTE = 200


def pause_of(root_annotations: Mapping[str, str]) -> str:
    """Return a sentence about the pause, with the administrator's note; "" if evictions are not paused."""
    note = root_annotations.get(EVICTIONS_PAUSED, "false").strip()
    if note.lower() == "false":
        return ""
    sentence = "an administrator has paused all evictions and force deletions"
    return sentence if note.lower() in ("", "true") else f"{sentence} ({note[:LONGEST_NOTE]})"
