"""The JSON in a node's annotation of bind intents; `cache.writes.bind_intents` explains the protocol."""

from vcsched.kube.objects.base import Wire


class Intent(Wire, frozen=True, kw_only=True):
    """A shard means to bind a pod, until a unix time at the latest."""

    shard: str
    until: float


class Intents(Wire, frozen=True, kw_only=True):
    """`version` is that of the format, `serial` counts the writes, and `pods` has the intents by uid."""

    version: int
    serial: int
    pods: dict[str, Intent]
