"""Helpers that encode the dump's JSON and resource amounts as Volcano does (spec 02 §19).

Keys are sorted, `<`, `>` and `&` are escaped, and a set is an object whose values are empty objects.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

import msgspec

from vcsched.columns.space import Space
from vcsched.columns.table import FloatArray
from vcsched.kube import keys
from vcsched.kube.keys import PODS
from vcsched.kube.objects import ObjectMeta
from vcsched.model.amounts import resources
from vcsched.model.amounts.gpu_types import is_typed
from vcsched.model.amounts.quantity import QuantityError
from vcsched.model.amounts.resources import CPU, MEMORY, Amounts

_encoder = msgspec.json.Encoder(order="sorted")
_ESCAPED = {b"<": b"\\u003c", b">": b"\\u003e", b"&": b"\\u0026"}

READ = frozenset((
    keys.GROUP_NAME, keys.GROUP_MIN_MEMBER, keys.QUEUE_NAME, keys.QUEUE_ALLOCATION_GATE, keys.TASK_SPEC,
    keys.TASK_PRIORITY, keys.SCORING_TYPE, keys.SCORING_WEIGHTS, keys.KAI_MIN_MEMBER, keys.KUEUE_MIN_PARALLELISM,
    keys.KUEUE_GROUP_SIZE, keys.LWS_SIZE, keys.PREEMPTABLE, keys.REVOCABLE_ZONE, keys.COOLDOWN_TIME,
    keys.JDB_MIN_AVAILABLE, keys.JDB_MAX_UNAVAILABLE, keys.SLA_WAITING_TIME, keys.SLA_WAITING_TIME_SHORT,
    keys.LAST_CHECKPOINT, keys.MIN_RUNTIME, keys.MAINTENANCE, keys.KEEP_BROKEN_GANG, keys.SAFE_TO_FORCE_DELETE,
    keys.PROTECTION_LIMIT, keys.GPU_NODES, keys.AFTER,
    keys.KUEUE_SAFE_TO_FORCE_DELETE,
    keys.RUNNING_ESTIMATE, keys.GUEST_OF, keys.JOB_ALLOCATED_HYPERNODE, keys.HIERARCHY, keys.HIERARCHY_WEIGHTS,
    keys.FAIRSHARE_WEIGHT, keys.NODE_GROUP_LIMITS, keys.OVERSUBSCRIPTION_CPU, keys.OVERSUBSCRIPTION_MEMORY,
    keys.BIND_INTENTS, keys.OFFLINE_JOB_EVICTING, keys.SELECTED_NODE, keys.BIND_COMPLETED, keys.BOUND_BY_CONTROLLER,
    keys.OLD_STORAGE_CLASS, keys.NUMA_TOPOLOGY_POLICY, keys.TOPOLOGY_DECISION, keys.NUMA_CPUS,
    keys.EXTENDED_RESOURCE_CLAIM, keys.TASK_TOPOLOGY_AFFINITY, keys.TASK_TOPOLOGY_ANTI_AFFINITY,
    keys.TASK_TOPOLOGY_ORDER, keys.COMPLETION_INDEX, keys.KUBEFLOW_REPLICA_INDEX, keys.LWS_WORKER_INDEX, keys.POD_INDEX,
    keys.TASK_INDEX, keys.JOBSET_JOB_INDEX, *keys.TOPOLOGY_ANNOTATIONS, keys.KUEUE_UNCONSTRAINED,
    keys.KUEUE_WORKLOAD, keys.GPU_UNHEALTHY_IDS, keys.GPU_INDEX, keys.VGPU_REGISTER, keys.VGPU_MODE, keys.VGPU_USE_UUID,
    keys.VGPU_NO_USE_UUID, keys.VGPU_GROUP_POLICY, keys.VGPU_IDS, keys.VOLCANO_GROUP_NAME, keys.USE_GPU_TYPE,
    keys.NO_USE_GPU_TYPE, keys.HAMI_VNPU_CORE, keys.VNPU_MODE, keys.NPU_CORE, keys.NPU_BASE_DEVICES, keys.ASCEND_REAL,
    keys.ROUTED_FROM, keys.WORK_KIND, keys.USER, keys.HUB_USER, keys.MAX_GPUS_PER_USER, keys.MAX_JOBS_PER_USER,
    keys.DEFAULT_TIME_LIMIT, keys.MAX_TIME_LIMIT, keys.IDLE_WARN_AFTER, keys.IDLE_END_AFTER,
))  # fmt: skip
"""The annotations that the scheduler reads. Only these are written to the dump.

Other annotations may contain anything: kubectl, kapp and Rancher keep a copy of the whole object there, including
secrets in environment variables.
"""
READ_PREFIXES = (keys.HAMI_REGISTER_PREFIX, keys.HAMI_USE_PREFIX, keys.HAMI_NO_USE_PREFIX)
"""The key prefixes of further annotations that the scheduler reads. The rest of such a key is a card's model."""


def encode(value: Any) -> bytes:
    """Encode one document as a line of JSON, including the newline."""
    return _escaped(_encoder.encode(value)) + b"\n"


def encode_map(items: Iterable[tuple[str, Any]]) -> Iterator[bytes]:
    """Encode a large map as one line of JSON, and yield it in chunks. `items` must be sorted by key."""
    opening = b"{"
    for key, value in items:
        yield opening + _escaped(_encoder.encode(key) + b":" + _encoder.encode(value))
        opening = b","
    yield b"}\n" if opening == b"," else b"{}\n"


def _escaped(line: bytes) -> bytes:
    for plain, written in _ESCAPED.items():
        line = line.replace(plain, written)
    return line


def as_set(members: Iterable[str]) -> dict[str, dict[str, Any]]:
    return {member: {} for member in members}


def wire(obj: Any) -> Any:
    """Return an API object as plain JSON values, with only the fields and annotations that the scheduler reads."""
    plain = msgspec.to_builtins(obj)
    if isinstance(plain.get("metadata"), dict):
        plain["metadata"]["annotations"] = annotations_of(obj.metadata)
    return plain


def annotations_of(meta: ObjectMeta) -> dict[str, str]:
    """Return the annotations that the scheduler reads."""
    return {key: value for key, value in meta.annotations.items() if key in READ or key.startswith(READ_PREFIXES)}


class Resources:
    """Converts resource amounts to Volcano's JSON form and units."""

    def __init__(self, space: Space) -> None:
        self._space = space

    def of(self, amounts: Mapping[str, float]) -> dict[str, Any]:
        """Convert amounts by resource name to Volcano's form."""
        scalars = {name: a * resources.scale(name) for name, a in amounts.items() if name not in (CPU, MEMORY)}
        return {
            "MilliCPU": amounts.get(CPU, 0.0),
            "Memory": amounts.get(MEMORY, 0.0),
            "ScalarResources": scalars or None,
            "MaxTaskNum": int(amounts.get(PODS, 0.0)),
        }

    def row(self, column: FloatArray, row: int) -> dict[str, Any]:
        """Convert the non-zero amounts in one row of a table column to Volcano's form."""
        names = enumerate(self._space.names)
        return self.of({name: float(column[c, row]) for c, name in names if column[c, row] and not is_typed(name)})

    def listed(self, quantities: Mapping[str, Any] | None) -> dict[str, Any]:
        """Convert the resource list of an API object to Volcano's form. An invalid list counts as empty."""
        return self.of(readable(quantities or {}))


def readable(quantities: Mapping[str, Any]) -> Amounts:
    try:
        return resources.amounts(quantities)
    except QuantityError:
        return {}
