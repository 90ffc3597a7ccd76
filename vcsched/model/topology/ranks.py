"""The rank of a pod in its job, from the index that its controller gives it (docs/scheduling/placement.md#ranks)."""

from typing import TYPE_CHECKING, Final

from vcsched.kube import keys
from vcsched.model.gotext import parse_int

if TYPE_CHECKING:
    from vcsched.kube.objects import ObjectMeta

_INDEXES: Final = (
    keys.COMPLETION_INDEX,
    keys.KUBEFLOW_REPLICA_INDEX,
    keys.LWS_WORKER_INDEX,
    keys.POD_INDEX,
    keys.TASK_INDEX,
)

Rank = tuple[int, int]
"""The index of the pod's Job in a JobSet (0 for other pods), and the pod's own index."""


def rank_of(meta: ObjectMeta) -> Rank | None:
    """Return the rank of a pod: from the first index label or annotation, else from the number that ends its name.
    Returns None if it has neither."""
    for key in _INDEXES:
        index = _number(meta, key)
        if index is not None:
            return _number(meta, keys.JOBSET_JOB_INDEX) or 0, index
    index = parse_int(meta.name.rpartition("-")[2])
    return None if index is None else (0, index)


def _number(meta: ObjectMeta, key: str) -> int | None:
    text = meta.labels.get(key) or meta.annotations.get(key)
    return parse_int(text) if text else None
