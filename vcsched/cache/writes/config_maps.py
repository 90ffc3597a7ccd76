"""Reads and writes the ConfigMaps in which plugins keep their state. Results arrive by callback, between sessions."""

from collections.abc import Callable
from typing import TYPE_CHECKING

from vcsched.kube.link import ReadConfigMap, WriteConfigMap, Wrote

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.cache.writes.outbox import Outbox

Done = Callable[[dict[str, str], str], None]
"""The callback for a ConfigMap read or write.

It gets the data that was read (empty for a write, or if there is no such ConfigMap), and the error or "".
"""


class ConfigMaps:
    """Reads and writes single ConfigMaps."""

    def __init__(self, outbox: Outbox, cluster_state: ClusterState) -> None:
        self._outbox = outbox
        self._cluster_state = cluster_state

    def read(self, namespace: str, name: str, done: Done) -> None:
        """Start reading a ConfigMap; `done` is called with the result.

        The reply counts as a change of the cluster state, so that jobs which a plugin held back meanwhile are tried
        again.
        """
        self._outbox.send(ReadConfigMap(self._outbox.number(self._read, done), namespace, name))

    def write(self, namespace: str, name: str, labels: dict[str, str], data: dict[str, str], done: Done) -> None:
        """Set some keys of a ConfigMap, which is created with `labels` if it does not exist."""
        self._outbox.send(WriteConfigMap(self._outbox.number(_ended, done), namespace, name, labels, data))

    def _read(self, done: Done, wrote: Wrote) -> None:
        self._cluster_state.changes += 1
        _ended(done, wrote)


def _ended(done: Done, wrote: Wrote) -> None:
    done(wrote.obj.data if wrote.obj is not None else {}, "" if wrote.ok else wrote.reason or "no answer")
