"""Identifies the daemon's own pod, so that events can name it, and writes that pod's termination message."""

import contextlib
import logging
import socket
from collections.abc import Mapping
from pathlib import Path
from typing import override

from vcsched.kube.link import Reference
from vcsched.kube.printable import printable_lines

TERMINATION_LOG = Path("/dev/termination-log")
_NAMESPACE = Path("/var/run/secrets/kubernetes.io/serviceaccount/namespace")
_KUBELET_LIMIT_BYTES = 4096


def own_pod(environment: Mapping[str, str], default_namespace: str) -> Reference:
    """Return a reference to the daemon's own pod.

    It comes from the downward API, or else from the host name and the service account. Without the downward API the
    reference has no UID. Events about it then appear in `kubectl get events`, but not in `kubectl describe pod`.
    """
    namespace = environment.get("POD_NAMESPACE", "")
    if not namespace:
        with contextlib.suppress(OSError):
            namespace = _NAMESPACE.read_text().strip()
    name = environment.get("POD_NAME") or socket.gethostname().lower()
    return Reference("Pod", namespace or default_namespace, name, environment.get("POD_UID", ""))


class TerminationMessage(logging.Handler):
    """Writes the first critical log message to the file that the kubelet shows as the reason of a container's end.

    Outside a pod the file does not exist, and is not created.
    """

    def __init__(self, path: Path = TERMINATION_LOG) -> None:
        super().__init__(logging.CRITICAL)
        self._path = path
        self._written = False

    @override
    def emit(self, record: logging.LogRecord) -> None:
        if self._written:  # later messages are consequences of the first
            return
        self._written = True
        with contextlib.suppress(OSError), self._path.open("r+b") as file:
            file.write(printable_lines(record.getMessage()).encode()[:_KUBELET_LIMIT_BYTES])
            file.truncate()
