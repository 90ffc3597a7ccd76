"""The types of all answers, which the command line, the HTTP API and the web page share.

`make docs` generates docs/reference/answers.schema.json from these classes and their docstrings. Amounts are Kubernetes
quantities, keys are NAMESPACE/NAME, and ages and times are seconds. A caller who may not list a PodGroup reads "another
job" instead of its key.
"""

import msgspec

from vcsched.formats import ANSWER


class Answer(msgspec.Struct, rename="camel", gc=False):
    """The base of all parts of an answer. Field names are written in camel case, as in Kubernetes."""


class Versioned(Answer, tag_field="formatVersion", tag=ANSWER):
    """A whole answer, which states its format version."""


# ------------------------------------------------------------------ why


class Reason(Answer):
    """The first obstacle that keeps a job waiting. `stage` is its short code, and the sentence says what to change."""

    stage: str
    sentence: str


class Trouble(Answer):
    """A problem of a job that the scheduler does not cause, such as a crashing pod. `stage` is its short code. `pod`
    names an affected pod, and `task` is that pod's number in an array. If `sentence` blames the pods in `failedPods`,
    its two halves are also given separately: `beforeFailure`, and `failureText` about those pods.
    """

    stage: str
    sentence: str
    pod: str = ""
    task: int | None = None
    failed_pods: tuple[str, ...] = ()
    failure_text: str = ""
    before_failure: str = ""


class Gang(Answer):
    """The pod counts of a gang: how many pods it needs to start, and how many exist, have a node, are held by
    scheduling gates, or cannot be used. Pods are counted by their status."""

    needs: int
    created: int
    placed: int
    gated: int
    statuses: dict[str, int]
    invalid: int = 0


class Against(Answer):
    """One reason for which nodes refused a pod, and the number of those nodes."""

    reason: str
    nodes: int


class Examined(Answer):
    """Why the examined nodes refused a pod, with the remarks of plugins."""

    examined: int
    reasons: list[Against]
    remarks: list[str]


class Ahead(Answer):
    """A waiting job's place in its queue. `waiting` counts the jobs that wait ahead of it, and `first` names the first
    of them. `passed` counts the younger jobs that have overtaken it, and `last` names the youngest of them. `queues`
    lists the queues that are served before the job's queue, each with its number of waiting jobs.
    """

    waiting: int
    first: str
    queues: list[tuple[str, int]]
    passed: int
    last: str


class Reservation(Answer, omit_defaults=True):
    """The nodes that are reserved for a job, and in how many seconds they should be free, which may be a guess. If
    `nodes` is empty, only a part of the queue's capability is reserved, and an autoscaler is asked for nodes later.
    """

    nodes: list[str]
    in_seconds: int
    is_guessed: bool = False


class Usage(Answer, omit_defaults=True):
    """How much of one resource a queue and its descendants hold. The queue's limit and deserved share are included if
    it has them."""

    resource: str
    used: str
    limit: str = ""
    deserved: str = ""


class History(Answer):
    """A queue's average past use of one resource. Use that is one half-life old counts half. `namespaces` has the
    averages of some of the queue's namespaces, the largest first."""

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
    """How much of one device resource is held by the pods of a namespace that belong to no queue. The namespace "" sums
    up all namespaces that the caller may not see."""

    namespace: str
    resource: str
    used: str
    pods: int


class Prediction(Answer):
    """The simulated outcome for a job. `stopped` means that the simulation ran out of time, so the result is partial.
    `nodes` counts the job's pods by node, and `evicts` counts the evicted pods by job. `domain` is the topology domain
    in which the job starts, if any. `gpuHoursLost` and `cpuHoursLost` measure the work that evicted pods lose.
    """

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
    """A change that would let a job start, with the simulated outcome."""

    change: str


class Helps(Answer):
    """The changes that would let a job start, and the number of changes that there was no time to try. `tried` counts
    the finished trials. `running` means that more results will follow at `/helps`."""

    found: list[Help]
    untried: int
    tried: int = 0
    running: bool = False


class AboutPodGroup(Versioned):
    """The answer of `explain` for a PodGroup or job. `inCacheOnly` means that no PodGroup object defines the job.
    `kind` and `name` identify its workload, and `batchJob` the batch/v1 Job that owns its pods, if any. `warnings`
    lists what may harm the job later. `domain` is the topology domain of its placed pods, and `devices` counts the
    devices of its claims by driver. `progress` says how many tasks of an array have ended, and `timeLimit` how long the
    queue lets the job run. `startedLimitSeconds` is that limit once the job has run under it, and otherwise 0."""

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
    started_limit_seconds: int = 0


class PodClaim(Answer):
    """A resource claim of a pod: its classes, its devices as `driver/pool/device`, and how many pods use it."""

    claim: str
    classes: list[str]
    devices: list[str]
    pods: int


class AboutPod(Versioned, omit_defaults=True):
    """The answer of `explain` for a pod. `fitsOn` names a node on which the pod would fit without the rest of its
    gang."""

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
    """A waiting job. An entry for a job that cannot be read has only the reason. `name` is the workload's name, if that
    differs from the key. If the job's pods have no PodGroup, `pods` lists the names of the waiting ones. `placed` and
    `created` count pods, without the finished ones.
    """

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
    """The answer of `explain` without a name: the number of waiting jobs, and the oldest ones."""

    count: int
    first: list[Waiting]
    stranded: list[str] = []  # a sentence for each running job with a pod on a node that is not ready
    evictions_paused: str = ""  # a sentence while they are
    outside: list[Outside] = []


class Setting(Answer):
    """A queue's cap on users, time limit or idle time. `name` is the flag that sets it, and `queue` is the queue on
    which it is set."""

    name: str
    value: str
    queue: str


class AboutQueue(Versioned):
    """The answer of `explain` for a queue. `protectionLimitSeconds` is the protection limit in force, which may be
    inherited from an ancestor. `warnings` lists the ignored settings of the queue and its ancestors."""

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
    """The free and the total amount of one resource on a node."""

    resource: str
    free: str
    of: str


class Holder(Answer):
    """A job with pods on a node, and the number of those pods."""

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
    """The answer of `explain` for a node. `outage` says why the node takes no pods, `maintenance` when it will be down,
    and `health` which faults it has."""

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
    """One row of `queues`: a queue, its depth in the tree, and its amounts. Empty fields are left out, and so is
    `state` if it is Open. If the queue has a `podLimit`, `pods` counts the pods that count against that limit.
    `protectionLimitSeconds` is the `vcsched.io/protection-limit` that applies to the queue.
    """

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
    """The answer of `queues`, with each queue after its parent. `offered` names the resources that nodes have.
    `ignored` lists the fields of queues that no plugin reads, each with the cause, and `warnings` the ignored settings.
    `unavailable` is the part of `total` that is idle on nodes that take no pods. `types` repeats the shares for each
    GPU type of the resource. `autoscaled` means that an autoscaler may add nodes with other resources.
    `missingForSharing` says what the configuration lacks for teams that share the cluster."""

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
    missing_for_sharing: list[str] = []


# ------------------------------------------------------------------ what if, and when


class Statement(Answer):
    """A sentence for people. If it introduces a list, `items` has that."""

    text: str
    items: list[str] = []


class Planned(Prediction, tag_field="formatVersion", tag=ANSWER, kw_only=True):
    """The answer of `plan -f` for one job of a manifest. If the manifest has only one job, `never` says why that job
    could not start even after all other jobs had ended. `timeLimit` is the run time that the queue allows, if the job
    asks for more. With `never`, `largestNode` has the most of each requested resource that one node offers, where
    that is less than a pod needs. `says` has the answer in words."""

    job: str
    queue: str
    note: str = ""
    never: str = ""
    largest_node: dict[str, float] = {}
    time_limit: str = ""
    says: list[Statement] = []


class Compared(Versioned):
    """The answer of `plan` for changed rules, shares or nodes. Each pair gives the result of the next sessions without
    the change and with it. `queues` has the queues whose usage would differ, and `shares` those whose deserved amounts
    would. `starts` lists the jobs that run only with the change, and `waits` those that wait only with it.
    `interrupts` counts, by job, the pods that only the change evicts. `needsAutoscaler` means that the result assumes
    new nodes. `command` would make the change, and `says` has the answer in words."""

    sessions: int
    placed: tuple[int, int]
    evicted: tuple[int, int]
    queues: dict[str, tuple[dict[str, str], dict[str, str]]]
    starts: list[str]
    waits: list[str]
    needs_autoscaler: bool = False
    interrupts: list[tuple[str, int]] = []
    shares: dict[str, tuple[dict[str, str], dict[str, str]]] = {}
    warnings: list[str] = []
    command: str = ""
    says: list[Statement] = []


class TooLarge(Versioned):
    """The waiting jobs that would exceed a limit of a changed Queue, even if no other job ran. `warnings` has
    those about queues that the change would add to the answer of `queues`."""

    jobs: list[str]
    warnings: list[str]


class Ground(Answer):
    """The basis of a job's estimated start. `ahead` counts the jobs of the same queue that start earlier. `ended`
    counts the pods that end before the job starts, and `known` says how many of them have a known end time. `timer`
    means that the job starts at a fixed time: when nodes reopen, when the job may evict, or when a broken gang's time
    to recover is up.
    """

    ahead: int
    ended: int
    known: int
    timer: bool = False


class Estimate(Versioned):
    """The answer of `when`.

    - `seconds`: the expected wait. `between` has its lower and upper bound.
    - `held`: how many earlier estimates were right, and how many were checked.
    - `reliable`: false if too few run times are known, or too many earlier estimates were wrong.
    - `withinSeconds`: set if too few run times are known. It is the wait if only pods with known run times end.
    - `stoppedAtSeconds`: how far the simulation got, if it ran out of time.
    - `needsAutoscaler`: the start assumes new nodes, or is unknown because it depends on the autoscaler.
    - `domain`: the topology domain in which the job should start.
    - `ahead`, `podGroup`: as in `explain`.
    """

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
    """A job that is not over yet, as `jobs` lists it.

    - `requests`: what all its pods request of the list's resource.
    - `requestsKnown`: false if `requests` is 0 only because the job has no pods yet.
    - `position`: its place among the pending jobs of its queue, from 1.
    - `startsInSeconds`: the estimated wait, or null if it cannot be estimated.
    - `startIsGuessed`: the estimate may depend on assumed or learned run times.
    - `needsAutoscaler`: the estimate assumes new nodes.
    - `progress`: as in `explain`.
    - `nodes`: the first 20 of its nodes. `nodeCount` counts all of them.
    - `secondsLeft`: the time until its last running pod reaches its time limit. For a waiting job, it is the time
      limit. It is null without a limit.

    If the history has utilization readings of the job's GPUs, the command adds `measuredGpuHours`, `gpuUtilization`,
    `idleGpuHours` and `idleWarning`.
    """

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
    """The answer of `jobs`: the number of matching jobs, and the first ones. `isEstimating` means that some start times
    are still being simulated."""

    resource: str
    count: int
    jobs: list[ListedJob]
    is_estimating: bool = False


class NodeGroup(Answer):
    """The nodes of one GPU type in one topology domain. `down` counts the nodes that take no pods; their resources do
    not count as `free`. `idle` counts the nodes on which the first of the answer's `resources`, usually GPUs, is
    entirely unused. `held` is the part of `free` that is withheld for jobs that do not run yet.
    """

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
    """The answer of `nodes`. Its domains are the values of the node label `by`. `marked` groups nodes by their fault or
    maintenance. `poolTypes` lists the GPU types that an autoscaler's pools are known to have, and is null without an
    autoscaler.
    """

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
