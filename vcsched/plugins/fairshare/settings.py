"""The arguments of the fairshare plugin (spec 11 A2).

Volcano expects all values as strings. Here plain numbers and booleans are accepted too.
"""

from typing import TYPE_CHECKING

from vcsched.kube.keys import MEMORY, NVIDIA_GPU, PODS
from vcsched.model.amounts import resources

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments

_KEY = "fairshare.resourceKey"
_UNITS = {MEMORY: 2.0**30, PODS: 1.0}  # what a resource weight is given for; others are kept in thousandths


class Settings:
    """The parsed arguments of the fairshare plugin. `resources` lists all resources whose usage is recorded."""

    def __init__(self, args: Arguments) -> None:
        about = "Queues inside which namespaces are ordered; all if empty."
        self._queues = frozenset(args.names("fairshare.targetQueues", about=about))
        about = "`namespaces`, or `users` to also order the users inside each namespace."
        tenants = args.str("fairshare.tenants", "namespaces", about=about)
        if tenants not in ("namespaces", "users"):
            tenants = args.unusable("fairshare.tenants", tenants, "namespaces or users", "namespaces")
        self.has_users = tenants == "users"
        self._key = _resource(args, _KEY, NVIDIA_GPU, "The resource whose use counts.")
        args.declare(f"{_KEY}.<queue>", "string", "", "The same for one queue.")
        keys = [key for key in args if key.startswith(f"{_KEY}.")]
        self._keys = {key.removeprefix(f"{_KEY}."): _resource(args, key, self._key, "") for key in keys}
        about = "Order by a weighted sum instead: resource name to the weight of one core, GiB or device."
        weights = args.typed("fairshare.resourceWeights", dict[str, float], {}, about=about)
        if not all(0 <= weight < 1e12 and resources.column(name) for name, weight in weights.items()):
            weights = args.unusable("fairshare.resourceWeights", weights, "resources with weights of 0 or more", {})
        self._weights = {name: weight * 1000 / _unit(name) for name, weight in weights.items()}
        self.resources = tuple(sorted({self._key, *self._keys.values(), *self._weights}))
        self.half_life_s = 60.0 * _whole(args, "fairshare.halfLifeMinutes", 240, "After this time, use counts half.")
        about = "Do not admit jobs of a namespace that holds its max-min share of the queue."
        self.has_gate = _flag(args, "fairshare.enableEnqueueGate", about)
        about = "How much history changes the shares of queues: 0 not at all; at 1, twice a share of late leaves none."
        self.history_weight = args.float("fairshare.queueHistoryWeight", 0.0, about=about, least=0)
        about = "How long a pod runs before history lets another queue reclaim it."
        self.min_runtime_s = args.duration_s("fairshare.minRuntime", "30m", about=about, may_be_zero=True)
        self.persists = _flag(args, "fairshare.persistState", "Keep the history in a ConfigMap, across restarts.")
        self.namespace = args.str("fairshare.stateNamespace", "volcano-system", about="Namespace of that ConfigMap.")
        self.config_map = args.str("fairshare.stateConfigMap", "fairshare-usage-state", about="Its name.")
        self.flush_s = _whole(args, "fairshare.flushIntervalSeconds", 30, "Least time between two writes of it.")

    def covers(self, queue: str) -> bool:
        """Return whether the plugin applies to the namespaces inside a queue, for both job order and admission."""
        return not self._queues or queue in self._queues

    def key_of(self, queue: str) -> str:
        """Return the name of the resource whose usage counts in a queue."""
        return self._keys.get(queue, self._key)

    def weights_of(self, queue: str) -> dict[str, float]:
        """Return the weight of each resource in the usage by which a queue's namespaces and users are ordered."""
        return self._weights if self._weights and queue not in self._keys else {self.key_of(queue): 1.0}


def _unit(resource: str) -> float:
    return _UNITS[MEMORY] if resources.column(resource) is resources.Kind.BYTES else _UNITS.get(resource, 1000.0)


def _resource(args: Arguments, key: str, default: str, about: str) -> str:
    name = args.str(key, default, about=about).strip() or default
    return name if resources.column(name) else args.unusable(key, name, "the name of a resource, such as cpu", default)


def _whole(args: Arguments, key: str, default: int, about: str) -> int:
    args.declare(key, "integer of at least 1", default, about)
    value = args.get(key, default)
    text = str(value).strip()
    if text.isascii() and text.isdigit() and len(text) < 10 and int(text) > 0:
        return int(text)
    return args.unusable(key, value, "a whole number above 0", default)


def _flag(args: Arguments, key: str, about: str) -> bool:
    value = args.get(key)
    if isinstance(value, str) and value.lower() in ("true", "false"):
        args.declare(key, "boolean", False, about)
        return value.lower() == "true"
    return args.bool(key, False, about=about)
