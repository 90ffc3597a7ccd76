"""The types of all answers, which the command line, the HTTP API and the web page share.

`make docs` generates docs/reference/answers.schema.json from these classes and their docstrings. Amounts are Kubernetes
quantities, keys are NAMESPACE/NAME, and ages and times are seconds. A caller who may not list a PodGroup reads "another
job" instead of its key.
"""

import msgspec

from vcsched.formats import ANSWER


class Answer(msgspec.Struct, rename="camel", gc=False):
    """Fields are written in camel case, as Kubernetes' own."""


class Versioned(Answer, tag_field="formatVersion", tag=ANSWER):
    """A whole answer, which states its format version."""


# ------------------------------------------------------------------ why


class Reason(Answer):
    """The first obstacle on the way: a stage with a short name, and a sentence that says what to change."""

    stage: str
    sentence: str


class Trouble(Answer):
    """Why a job does not do its work, where the cause is not the scheduler's. `pod` is one that shows it, and `task`
    its number in an array. A sentence that blames `failed_pods` is `before_failure` and then `failure_text`."""

    stage: str
    sentence: str
    pod: str = ""
    task: int | None = None
    failed_pods: tuple[str, ...] = ()
    failure_text: str = ""
    before_failure: str = ""


class Gang(Answer):
    """How many pods it needs to start, how many there are, have a place, are held by gates, or cannot be used; all by
    their status."""

    needs: int
    created: int
    placed: int
    gated: int
    statuses: dict[str, int]
    invalid: int = 0


class Against(Answer):
    """On how many nodes a reason stood against the pod."""

    reason: str
    nodes: int


class Examined(Answer):
    """What stood against a pod on the nodes that were looked at, and what plugins remark."""

    examined: int
    reasons: list[Against]
    remarks: list[str]


class Ahead(Answer):
    """How many jobs of its queue wait before it, how many younger ones have passed it, and a name for each. `queues`:
    those whose turn comes first, with the number of jobs that wait there."""

    waiting: int
    first: str
    queues: list[tuple[str, int]]
    passed: int
    last: str


class Reservation(Answer, omit_defaults=True):
    """Nodes that are kept for the job, and in how many seconds they should be free, which may be a guess. Without
    nodes, only its part of a capability is kept, and an autoscaler is then asked for nodes."""

    nodes: list[str]
    in_seconds: int
    is_guessed: bool = False


class Usage(Answer, omit_defaults=True):
    """What a queue and those below it hold of a resource; its limit and what it deserves, where there is one."""

    resource: str
    used: str
    limit: str = ""
    deserved: str = ""


class History(Answer):
    """What a queue has held of a resource on average; what it held a half-life ago counts half. `namespaces` has the
    same for some of its namespaces, the largest first."""

    resource: str
    half_life_seconds: int
    average: str
    namespaces: list[tuple[str, str]]


class QueueUsage(Answer, omit_defaults=True):
    """All resources of a queue, and its history if a plugin keeps one."""

    weight: int
    resources: list[Usage]
    history: list[History] = []


class Outside(Answer):
    """What the pods of a namespace that count for no queue hold of a device. The namespace "" stands for all that the
    caller may not see."""

    namespace: str
    resource: str
    used: str
    pods: int


class Prediction(Answer):
    """What becomes of a job in a trial. `stopped`: there was no time to see the end, and this is what was found.
    `domain`: the topology domain in which it starts, if any. The hours are the work that the evicted pods lose."""

    starts: bool
    stopped: bool
    pods: int
    nodes: list[tuple[str, int]]
    evicts: list[tuple[str, int]]
    why: Reason | None
    domain: str = ""
    gpu_hours_lost: float = 0.0
    cpu_hours_lost: float = 0.0


class Help(Prediction, kw_only=True):
    """A change that lets the job start, and how."""

    change: str


class Helps(Answer):
    """Changes that would help, and how many others there was no time to try. `tried`: how many trials have
    ended. `running`: more are to come, and `/helps` gives them."""

    found: list[Help]
    untried: int
    tried: int = 0
    running: bool = False


class AboutPodGroup(Versioned):
    """`explain` of a PodGroup or job. `inCacheOnly`: no PodGroup defines it. `kind`, `name`: of its workload.
    `batchJob`: the batch/v1 Job that owns the pods, if any. `warnings`: what may harm the job later.
    `domain`: the topology domain of its placed pods. `devices`: how many devices its claims hold, by driver.
    `progress`: how many tasks of an array have ended. `timeLimit`: how long its queue lets it run."""

    pod_group: str
    name: str
    in_cache_only: bool
    queue: str
    priority: int
    phase: str
    age_seconds: int | None
    gang: Gang
    why: Reason | None
    nodes: Examined | None
    reservation: Reservation | None
    queue_usage: QueueUsage | None
    ahead: Ahead | None = None
    helps: Helps | None = None
    batch_job: str = ""
    warnings: list[str] = []
    domain: str = ""
    devices: list[tuple[str, int]] = []
    kind: str = "PodGroup"
    state: str = ""
    trouble: Trouble | None = None
    progress: str = ""
    outside: list[Outside] = []
    time_limit: str = ""


class PodClaim(Answer):
    """A resource claim of a pod: its classes, its devices as `driver/pool/device`, and how many pods use it."""

    claim: str
    classes: list[str]
    devices: list[str]
    pods: int


class AboutPod(Versioned, omit_defaults=True):
    """`explain` of a pod. `fitsOn`: a node where it alone would fit."""

    pod: str
    status: str
    node: str
    priority: int
    age_seconds: int | None
    why: Reason | None
    nodes: Examined | None
    fits_on: str | None
    group: AboutPodGroup | None
    claims: list[PodClaim] = []


class Waiting(Answer, omit_defaults=True):
    """One job that waits; of one that cannot be read only the reason. `name`: that of its workload, if it differs.
    `pods`: of a group without a PodGroup, those that wait. `placed` and `created` leave out finished pods."""

    pod_group: str
    why: Reason | None
    queue: str | None = None
    age_seconds: int | None = None
    placed: int | None = None
    needs: int | None = None
    created: int | None = None
    name: str = ""
    pods: list[str] = []


class AllWaiting(Versioned):
    """`explain` without a name: how many wait, and the first of them by age."""

    count: int
    first: list[Waiting]
    stranded: list[str] = []  # a sentence for each running job with a pod on a node that is not ready
    evictions_paused: str = ""  # a sentence while they are
    outside: list[Outside] = []


class Setting(Answer):
    """A cap on users, a time limit or an idle time. `name` is that of its flag, and `queue` the one that states it."""

    name: str
    value: str
    queue: str


class AboutQueue(Versioned):
    """`explain` of a queue. `protectionLimitSeconds`: the limit in force, which may be an ancestor's. `warnings`: the
    ignored settings of the queue and its ancestors."""

    queue: str
    exists: bool
    is_open: bool
    state: str
    jobs: int
    waiting: AllWaiting
    queue_usage: QueueUsage | None
    protection_limit_seconds: float | None = None
    warnings: list[str] = []
    settings: list[Setting] = []
    outside: list[Outside] = []


class Free(Answer):
    """What is free of a resource on a node, and what it has."""

    resource: str
    free: str
    of: str


class Holder(Answer):
    """A job, and how many pods it has there."""

    job: str
    pods: int


class SharedCard(Answer):
    """A card that pods share. For MindCluster chips `memory` counts AI CPUs."""

    kind: str
    id: str
    type: str
    healthy: bool
    containers: int
    memory: int
    memory_used: int
    cores: int
    cores_used: int


class AboutNode(Versioned):
    """`explain` of a node. `outage`: why it takes no pods. `maintenance`: when it is down. `health`: its faults."""

    node: str
    cordoned: bool
    taints: list[str]
    refuses_binds: bool
    kept_for: list[str]
    resources: list[Free]
    pods: int
    jobs: list[Holder]
    cards: list[SharedCard] = msgspec.field(default_factory=list)
    card_problems: list[str] = msgspec.field(default_factory=list)
    outage: str = ""
    maintenance: str = ""
    health: list[str] = []
    outside: list[Outside] = []


# ------------------------------------------------------------------ who holds what


class Share(Answer, omit_defaults=True):
    """A queue, so deep in the tree; what it has none of is left out, and so is the `state` Open.
    `lent`: the part of its share that it does not use, whether or not another queue borrows it.
    `pods`: how many count against its `pod_limit`, if it has one. `protectionLimitSeconds`: as in `explain`."""

    name: str
    depth: int
    waits: int
    jobs: int
    used: str
    deserved: str = ""
    guaranteed: str = ""
    limit: str = ""
    lent: str = ""
    borrowed: str = ""
    average: str = ""
    state: str = ""
    pods: str = ""
    pod_limit: str = ""
    protection_limit_seconds: float | None = None
    settings: list[Setting] = []


class TypeShares(Answer):
    """The shares of one GPU type. `jobs` and `waits` count all jobs of a queue, whatever their type."""

    resource: str
    total: str
    queues: list[Share]
    unavailable: str = ""


class Queues(Versioned):
    """`queues`: each after its parent. `offered`: the resources that nodes have. `ignored`: the fields of a queue that
    no plugin reads, each with the cause. `unavailable`: the part of `total` that is idle on nodes that take no pods.
    `types`: the same for each GPU type of the resource. `warnings`: the settings that are ignored. `autoscaled`: an
    autoscaler may add nodes with other resources."""

    resource: str
    total: str
    queues: list[Share]
    offered: list[str] = []
    ignored: dict[str, str] = {}
    unavailable: str = ""
    types: list[TypeShares] = []
    warnings: list[str] = []
    autoscaled: bool = False
    outside: list[Outside] = []


# ------------------------------------------------------------------ what if, and when


class Planned(Prediction, tag_field="formatVersion", tag=ANSWER, kw_only=True):
    """`plan -f`: what would become of one job of the manifest. `never`, for a manifest of one job: why it could not
    start even if all other jobs had ended. `timeLimit`: what its queue allows, if that is less than it states."""

    job: str
    queue: str
    note: str = ""
    never: str = ""
    time_limit: str = ""


class Compared(Versioned):
    """`plan` with other rules or shares: pairs of what the next sessions do as things are, and then. `queues`: what
    those hold that would hold something else. `starts` and `waits`: jobs that would, and else would not.
    `needsAutoscaler`: this assumes new nodes."""

    sessions: int
    placed: tuple[int, int]
    evicted: tuple[int, int]
    queues: dict[str, tuple[dict[str, str], dict[str, str]]]
    starts: list[str]
    waits: list[str]
    needs_autoscaler: bool = False


class Ground(Answer):
    """What an estimate rests on: how many jobs of its queue start before it, how many pods end by then, and of how many
    of these the end is known. `timer`: it starts when nodes reopen, when it may evict, or when a broken gang's time is
    up."""

    ahead: int
    ended: int
    known: int
    timer: bool = False


class Estimate(Versioned):
    """`when`: in how many seconds, and between which. `held`: so many of so many earlier estimates were right.
    `reliable`: neither too little is known, nor were too many of them wrong. `domain`: where it is expected to start.
    `ahead`, `podGroup`: as in `explain`. `stoppedAtSeconds`: how far the simulation got, if it ran out of time.
    `withinSeconds`: where too little is known, the start if no pod with an unknown run time ends.
    `needsAutoscaler`: the start assumes new nodes, or there is none because it depends on the autoscaler."""

    job: str
    started: bool
    seconds: int | None = None
    between: tuple[int | None, int | None] = (None, None)
    why: Reason | None = None
    ground: Ground = msgspec.field(default_factory=lambda: Ground(0, 0, 0))
    learned_from: int = 0
    held: tuple[int, int] = (0, 0)
    reliable: bool = False
    stopped_at_seconds: int | None = None
    domain: str = ""
    ahead: Ahead | None = None
    pod_group: str = ""
    within_seconds: int | None = None
    needs_autoscaler: bool = False


# ------------------------------------------------------------------ lists


class ListedJob(Answer):
    """A job that is not over yet. `requests`: of all its pods, in the list's resource. `position`: its place
    among the pending jobs of its queue, from 1. `startsInSeconds` is null where it cannot be estimated.
    `startIsGuessed`: it may depend on assumed or learned run times. `progress`: as in `explain`.
    `requestsKnown` is false where `requests` is 0 only because there are no pods to read it from.
    `nodes`: the first 20 of `nodeCount`. `secondsLeft`: until the last running pod reaches its time limit, or the
    limit of a waiting job; null without one. `needsAutoscaler`: the start assumes new nodes.
    The command adds the last four fields from the history, to a job whose GPUs have readings."""

    pod_group: str
    namespace: str
    kind: str
    name: str
    queue: str
    state: str
    priority: int
    placed: int
    pods: int
    requests: str
    age_seconds: int | None
    position: int | None
    why: Reason | None
    starts_in_seconds: int | None = None
    trouble: Trouble | None = None
    progress: str = ""
    start_is_guessed: bool = False
    requests_known: bool = True
    user: str = ""
    nodes: list[str] = []
    node_count: int = 0
    seconds_left: int | None = None
    needs_autoscaler: bool = False
    measured_gpu_hours: float | msgspec.UnsetType = msgspec.UNSET
    gpu_utilization: float | msgspec.UnsetType = msgspec.UNSET
    idle_gpu_hours: float | msgspec.UnsetType = msgspec.UNSET
    idle_warning: str | msgspec.UnsetType = msgspec.UNSET


class JobList(Versioned):
    """`jobs`: how many match, and the first of them. `isEstimating`: some starts await a simulation."""

    resource: str
    count: int
    jobs: list[ListedJob]
    is_estimating: bool = False


class NodeGroup(Answer):
    """The nodes of one GPU type in one domain. `down`: they take no pods, so nothing on them is free. `idle`: none of
    the first resource is used. `held`: the part of `free` that is withheld for jobs that do not run yet."""

    gpu_type: str
    domain: str
    nodes: int
    down: int
    idle: int
    total: dict[str, str]
    used: dict[str, str]
    free: dict[str, str]
    held: dict[str, str] = {}


class Capacity(Versioned):
    """`nodes`: the domains are the values of the label `by`. `marked`: nodes by their fault or maintenance.
    `pool_types`: the GPU types that the pools of an autoscaler are known to have; None without an autoscaler."""

    by: str
    resources: list[str]
    groups: list[NodeGroup]
    marked: dict[str, list[str]] = {}
    pool_types: list[str] | None = None
    outside: list[Outside] = []


ANSWERS = {
    "jobs": JobList,
    "nodes": Capacity,
    "explain podgroup": AboutPodGroup,
    "explain job": AboutPodGroup,
    "explain pod": AboutPod,
    "explain queue": AboutQueue,
    "explain node": AboutNode,
    "explain": AllWaiting,
    "queues": Queues,
    "plan -f": list[Planned],
    "plan": Compared,
    "when": Estimate,
}
"""The type of each answer, by the command that shows it."""
