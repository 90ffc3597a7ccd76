"""The JSON in a node's annotation of bind intents; `cache.writes.bind_intents` explains the protocol."""

from vcsched.kube.objects.base import Wire


class Intent(Wire, frozen=True, kw_only=True):
    """A shard's announcement that it will bind a pod, valid until the unix time `until`."""

    shard: str
    until: float


class Intents(Wire, frozen=True, kw_only=True):
    """The bind intents that shards have announced on a node.

    - `version`: the version of the format.
    - `serial`: the number of writes so far.
    - `pods`: the intents by pod uid.
    """

    version: int
    serial: int
    pods: dict[str, Intent]
