"""The cache's start-up options."""

from dataclasses import dataclass

from vcsched.kube.link import Reference

_UNKNOWN_POD = Reference("Pod", "volcano-system", "", "")


@dataclass(frozen=True, slots=True)
class CacheOptions:
    """The cache's start-up options, such as scheduler names and defaults. The daemon fills them from its flags."""

    scheduler_names: tuple[str, ...] = ("volcano",)
    default_queue: str = "default"
    team_namespaces: tuple[str, ...] = ()  # they count as having the label `keys.TEAM`
    node_selector: tuple[tuple[str, str], ...] = ()  # (label, value), any of them; empty: every node
    is_part: bool = False  # other schedulers have the rest of the cluster
    shard: str = ""  # the name of this part, for reasons: "volcano-1 of 3"
    is_silent: bool = False  # the reasons why jobs wait are neither computed nor written
    gangs_from: tuple[str, ...] = ()  # "groups", "owners": the sources of `cache.derived`
    bare_pods: bool = True  # pods without PodGroup get a group kept in the cache (`barePods`)

    is_live: bool = True  # false in trials and replays, where plugins must not call other services

    sharding_mode: str = "none"  # "hard" or "soft": the nodes of a NodeShard are the only, or the preferred, ones
    sharding_name: str = "volcano"
    gate_removals: int = 0  # how many queue allocation gates are removed at a time; 0: the feature is off

    compares_tolerations: bool = False  # the operators Lt and Gt tolerate taints
    checks_declared_features: bool = False  # pods need nodes that declare the features they use

    scores_capacity: bool = False  # nodes are compared by the storage that is left

    force_delete: str = "annotated"  # or "batch" or "never": the pods that are ended on a dead node

    node_autoscaling: str = "auto"  # or "true" or "false"
    node_wait_s: float = 900.0  # how long a job waits for an autoscaler's nodes
    request_scheduler: str = "volcano-node-request"  # the scheduler name of request pods
    own_pod: Reference = _UNKNOWN_POD  # owns the request pods, in its namespace

    @property
    def component(self) -> str:
        """The scheduler's name in events and in the condition of an evicted pod."""
        return self.scheduler_names[0] if len(self.scheduler_names) == 1 else "volcano"
