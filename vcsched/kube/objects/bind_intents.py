"""The JSON of the node annotation in which schedulers with NodeShards announce their binds to each other.

Such an announcement is called a bind intent. `cache.writes.bind_intents` explains the protocol.
"""

from vcsched.kube.objects.base import Wire


class Intent(Wire, frozen=True, kw_only=True):
    """An announcement that the scheduler of the NodeShard `shard` is about to bind a pod. It expires at the unix time
    `until`.
    """

    shard: str
    until: float


class Intents(Wire, frozen=True, kw_only=True):
    """The value of a node's annotation in which schedulers with NodeShards announce the pods that they are about to
    bind.

    - `version`: the version of the format.
    - `serial`: how often the annotation has been written.
    - `pods`: the announcements by pod uid.
    """

    version: int
    serial: int
    pods: dict[str, Intent]
