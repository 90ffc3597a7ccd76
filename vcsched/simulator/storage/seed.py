"""The objects that every simulated cluster starts with: the standard namespaces, and the project's CRDs.

The CRD objects exist only for clients to fetch, for example to check that they are installed, or for `kubectl explain`.
The module `resources` defines which kinds are served.
"""

from vcsched.simulator.storage.definitions import definitions
from vcsched.simulator.storage.store import Obj

_NAMESPACES = ("default", "kube-node-lease", "kube-public", "kube-system", "volcano-system")


def objects() -> list[Obj]:
    """Return the initial objects of every simulated cluster: the standard namespaces and the project's CRDs."""
    return [
        *map(_namespace, _NAMESPACES),
        *map(_established, definitions()),
    ]


def _namespace(name: str) -> Obj:
    return {
        "apiVersion": "v1",
        "kind": "Namespace",
        "metadata": {"name": name, "labels": {"kubernetes.io/metadata.name": name}},
        "spec": {"finalizers": ["kubernetes"]},
        "status": {"phase": "Active"},
    }


def _established(definition: Obj) -> Obj:
    """The CRD as the API server keeps it once its kind is served."""
    spec = definition["spec"]
    status = {
        "acceptedNames": spec["names"],
        "storedVersions": [version["name"] for version in spec["versions"]],
        "conditions": [
            {"type": "NamesAccepted", "status": "True", "reason": "NoConflicts"},
            {"type": "Established", "status": "True", "reason": "InitialNamesAccepted"},
        ],
    }
    return {**definition, "status": status}
