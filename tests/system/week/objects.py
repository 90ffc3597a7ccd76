"""The Jobs and pods of the week, and the labels, annotations and taints of its objects."""

from dataclasses import dataclass, field

from tests.system.week.clock import DAY

GPU, MODEL, RACK = "nvidia.com/gpu", "nvidia.com/gpu.product", "example.com/rack"
ZONE = "topology.kubernetes.io/zone"
CORDONED, UNREACHABLE = "node.kubernetes.io/unschedulable", "node.kubernetes.io/unreachable"
MAINTENANCE, PROTECTION_LIMIT = "vcsched.io/maintenance", "vcsched.io/protection-limit"
QUEUE_NAME, MIN_MEMBER = "scheduling.volcano.sh/queue-name", "scheduling.volcano.sh/group-min-member"
ESTIMATE, PREEMPTABLE = "volcano.sh/running-estimate", "volcano.sh/preemptable"
TOPOLOGY, EVICTED_FOR = "vcsched.io/topology-required", "vcsched.io/EvictedFor"
AFTER, AUTO_RESUME = "vcsched.io/after", "vcsched.io/auto-resume"
VCJOB = "batch.volcano.sh/v1alpha1"
PRIORITIES = {"low": 10, "normal": 100, "high": 1000}


@dataclass(eq=False)
class Job:
    """An Indexed Job, one task of an array, or a workload of another `kind`.

    It works only while all pods run, and saves a checkpoint every hour.
    """

    name: str
    team: str  # the name of its namespace and its queue
    size: int = 1
    gpus: int = 0  # this and the next two are for each pod
    cpu: int = 1
    memory_gi: int = 1
    model: str = ""  # selects nodes by GPU type
    tolerates: bool = True  # the taint of GPU nodes, if it asks for GPUs
    tolerates_all: bool = False
    one_rack: bool = False
    one_zone: bool = False
    one_model: bool = False
    zone: str = ""  # selects nodes by zone
    zones: tuple[str, ...] = ()  # the same with a node affinity
    models: tuple[str, ...] = ()  # each in its own term of a node affinity
    priority: str = "normal"
    work_s: float = 30 * DAY  # from the last checkpoint to the end
    estimate_s: int = 0
    annotated: bool = False  # with group-min-member; otherwise the gang is derived from the Job
    failure_policy: bool = True  # the README's, with which Kubernetes replaces a pod only when it has ended
    force_delete: bool = False  # its pods may be ended on a dead node, as those of `submit`
    crashes: bool = False  # soon after each start
    timeout_s: int = 0  # the other ranks exit so long after one is lost; with 0 they wait for it
    is_protected: bool = False  # not preemptable
    min_runtime_s: int = 0
    annotations: dict[str, str] = field(default_factory=dict)  # further ones of its pods
    array: str = ""  # the name of the Job whose task this is, or of the ReplicaSet whose replica
    is_deferred: bool = False  # it waits without pods until it is admitted, as those of `submit`
    after: str = ""  # the name of a Job that must complete before a deferred one
    kind: str = "Job"  # or vcjob, or the kind of the owner of a single pod: ReplicaSet or StatefulSet
    loads_s: int = 0  # from the start of a pod until it is ready

    # Set by the Job controller.
    uid: str = ""
    tasks: list[Job] = field(default_factory=list, repr=False)  # those of its array, or else only itself
    state: str = ""  # Suspended, Complete, Failed or Deleted
    pods: list[Pod] = field(default_factory=list, repr=False)  # those that have not ended
    failures: int = 0
    counted_failures: int = 0  # against backoffLimit
    retry_at: float = 0

    # Set by its program.
    starts: int = 0
    running_since: float = 0  # 0 unless all its pods run

    @property
    def topology(self):
        """The label in which all its nodes must agree, or ""."""
        return RACK if self.one_rack else ZONE if self.one_zone else MODEL * self.one_model

    @property
    def pending(self):
        return [pod for pod in self.pods if not pod.node]

    @property
    def placed(self):
        return [pod for pod in self.pods if pod.node and not pod.is_terminating]

    @property
    def is_running(self):
        return bool(self.running_since)

    @property
    def is_waiting(self):
        """Whether it has all its pods, and some of them wait for the scheduler."""
        return bool(self.pending) and len(self.pending) + len(self.placed) == self.size

    @property
    def pending_gpus(self):
        return self.gpus * len(self.pending)

    def __str__(self):
        domain = "one rack" if self.one_rack else "one zone" * self.one_zone
        wishes = ", ".join(filter(None, [self.model, domain, f"{self.priority} priority"]))
        return f"{self.name} ({self.size} x {self.gpus} GPUs, {self.cpu} CPUs, {self.memory_gi}Gi; {wishes})"


@dataclass(eq=False)
class Pod:
    """A pod of a Job; `obj` is its newest version."""

    job: Job
    index: int
    obj: dict = field(repr=False)
    is_counted: bool = False  # the Job controller has counted its failure, or has deleted it

    @property
    def node(self):
        return self.obj["spec"].get("nodeName")

    @property
    def phase(self):
        return self.obj["status"]["phase"]

    @property
    def is_terminating(self):
        return "deletionTimestamp" in self.obj["metadata"]

    def condition(self, kind):
        return next((each for each in self.obj["status"].get("conditions", ()) if each["type"] == kind), {})
