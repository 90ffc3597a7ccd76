"""Every label, annotation, gate, resource and condition name that the scheduler reads or writes.

A key with a docstring of the form "Where: Meaning." appears in docs/reference/annotations.md (`make docs`). Spec 01 §13
has Volcano's catalogue, and spec 08 §9 its conditions. `tests/kube/test_keys.py` checks that no key is spelled
elsewhere, and that each is used.
"""

# ---------------------------------------------------------------- API groups

SCHEDULING_GROUP = "scheduling.volcano.sh"
NODE_INFO_GROUP = "nodeinfo.volcano.sh"
TOPOLOGY_GROUP = "topology.volcano.sh"
SHARD_GROUP = "shard.volcano.sh"
SCHEDULING_API = "scheduling.volcano.sh/v1beta1"

# ---------------------------------------------------------------- membership, roles, queues

GROUP_NAME = "scheduling.k8s.io/group-name"
"""Pod annotation: The name of the pod's PodGroup."""
GROUP_MIN_MEMBER = "scheduling.volcano.sh/group-min-member"
"""Pod or owner annotation: The minimum of a gang that has no PodGroup."""
QUEUE_NAME = "scheduling.volcano.sh/queue-name"
"""Pod, owner or namespace annotation: The queue of pods that have no PodGroup. On a namespace, also that of
vcjobs that name none."""
QUEUE_ALLOCATION_GATE = "scheduling.volcano.sh/queue-allocation-gate"
"""Pod annotation: `"true"` lets the scheduler remove the scheduling gate of this name when the queue can hold the
pod."""
TASK_SPEC = "volcano.sh/task-spec"
"""Pod annotation or label: The pod's role in its job."""
TASK_PRIORITY = "volcano.sh/task-priority"
"""Pod annotation: A number that replaces the pod's priority."""
JOB_NAME = "volcano.sh/job-name"
"""Pod label, written by vcsched: The name of the pod's vcjob."""
SCORING_TYPE = "volcano.sh/resource-strategy-scoring-type"
"""Pod annotation: `LeastAllocated` or `MostAllocated`, for the plugin `resource-strategy-fit`."""
SCORING_WEIGHTS = "volcano.sh/resource-strategy-weight"
"""Pod annotation: A JSON map from resource to weight, for the plugin `resource-strategy-fit`."""

# ---------------------------------------------------------------- gangs without a Volcano PodGroup (spec 10)

PLUGINS_GROUP = "scheduling.x-k8s.io/pod-group"
"""Pod label: The name of the pod's PodGroup of scheduler-plugins."""
OLD_PLUGINS_GROUP = "pod-group.scheduling.sigs.k8s.io"
KAI_MIN_MEMBER = "kai.scheduler/batch-min-member"
"""Owner annotation: The gang's minimum, in KAI's spelling."""
KUEUE_MIN_PARALLELISM = "kueue.x-k8s.io/job-min-parallelism"
"""Owner annotation: The gang's minimum, in Kueue's spelling."""
KUEUE_GROUP = "kueue.x-k8s.io/pod-group-name"
"""Pod label: Plain pods with the same value form a gang."""
KUEUE_GROUP_SIZE = "kueue.x-k8s.io/pod-group-total-count"
"""Pod annotation: The minimum of a gang of plain pods."""
KUEUE_QUEUE = "kueue.x-k8s.io/queue-name"  # label of a job
KUEUE_JOB_UID = "kueue.x-k8s.io/job-uid"  # label of Kueue's Workload
KUEUE_ORIGIN = "kueue.x-k8s.io/multikueue-origin"  # label of the copy of a job in a worker cluster
KUEUE_FAST_ADMISSION = "kueue.x-k8s.io/pod-group-fast-admission"  # pod annotation: the pods come one by one
JOBSET_ROLE = "jobset.sigs.k8s.io/replicatedjob-name"
JOBSET_NAME = "jobset.sigs.k8s.io/jobset-name"
JOBSET_JOB_KEY = "jobset.sigs.k8s.io/job-key"
JOBSET_PRIORITY = "jobset.sigs.k8s.io/priority"  # placement is exclusive among pods with an equal value
JOBSET_NODE_SELECTOR = "alpha.jobset.sigs.k8s.io/node-selector"  # annotation: exclusive placement on labelled nodes
JOBSET_NAMESPACED_JOB = "alpha.jobset.sigs.k8s.io/namespaced-job"  # the label of those nodes
JOBSET_NO_SCHEDULE = "alpha.jobset.sigs.k8s.io/no-schedule"  # and their taint
JOBSET_EXCLUSIVE = "alpha.jobset.sigs.k8s.io/exclusive-topology"  # annotation of a JobSet or of a Job template
LWS_NAME = "leaderworkerset.sigs.k8s.io/name"
LWS_GROUP_INDEX = "leaderworkerset.sigs.k8s.io/group-index"
LWS_WORKER_INDEX = "leaderworkerset.sigs.k8s.io/worker-index"
LWS_GROUP_KEY = "leaderworkerset.sigs.k8s.io/group-key"
LWS_SUBGROUP_INDEX = "leaderworkerset.sigs.k8s.io/subgroup-index"
LWS_SUBGROUP_KEY = "leaderworkerset.sigs.k8s.io/subgroup-key"
LWS_SUBGROUP_SIZE = "leaderworkerset.sigs.k8s.io/subgroup-size"  # this and the next: pod annotations
LWS_SUBGROUP_POLICY = "leaderworkerset.sigs.k8s.io/subgroup-policy-type"
LWS_SIZE = "leaderworkerset.sigs.k8s.io/size"  # pod annotation
LWS_EXCLUSIVE = "leaderworkerset.sigs.k8s.io/exclusive-topology"  # this and the next: annotations of the set
LWS_SUBGROUP_EXCLUSIVE = "leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology"
KUBEFLOW_REPLICA_TYPE = "training.kubeflow.org/replica-type"
KUBEFLOW_JOB_NAME = "training.kubeflow.org/job-name"
KUBEFLOW_JOB_ROLE = "training.kubeflow.org/job-role"
RAY_GROUP = "ray.io/group"
RAY_SERVE = "ray.io/serve"  # on all pods of a RayService
RAY_REPLICA = "ray.io/worker-group-replica-name"
RAY_PRIORITY_CLASS = "ray.io/priority-class-name"
SPARK_APPLICATION = "sparkoperator.k8s.io/app-name"
SPARK_CONNECT = "sparkoperator.k8s.io/connect-name"  # on a Spark Connect server and its executors
SPARK_SELECTOR = "spark-app-selector"
SPARK_ROLE = "spark-role"
SPARK_EXECUTOR_ID = "spark-exec-id"
GROVE_GANG = "grove.io/podgang"
GROVE_CLIQUE = "grove.io/podclique"
KNATIVE_REVISION = "serving.knative.dev/revision"
KNATIVE_MIN_SCALE = "autoscaling.knative.dev/min-scale"
KNATIVE_OLD_MIN_SCALE = "autoscaling.knative.dev/minScale"
NOTEBOOK_NAME = "notebook-name"
WORKSPACE_NAME = "workspaces.kubeflow.org/workspace-name"
DEV_WORKSPACE_NAME = "controller.devfile.io/devworkspace_name"
GROUP_SCHEDULED = "PodGroupInitiallyScheduled"  # condition of Kubernetes' own PodGroups
OLD_GROUP_SCHEDULED = "PodGroupScheduled"  # its name in v1alpha2

# ---------------------------------------------------------------- eviction

PREEMPTABLE = "volcano.sh/preemptable"
"""Pod or PodGroup annotation or label: `"false"` protects the pods from eviction."""
REVOCABLE_ZONE = "volcano.sh/revocable-zone"
"""Node label, pod or PodGroup annotation: The node's zone for the plugin `tdm`; `"*"` lets pods use such nodes."""
COOLDOWN_TIME = "volcano.sh/cooldown-time"
"""Pod label or annotation: How long after its placement the plugin `cdp` protects the pod, such as `10m`."""
JDB_MIN_AVAILABLE = "volcano.sh/jdb-min-available"
"""PodGroup annotation: How many pods the plugin `tdm` must leave running, as a number or a percentage."""
JDB_MAX_UNAVAILABLE = "volcano.sh/jdb-max-unavailable"
"""PodGroup annotation: How many pods the plugin `tdm` may evict, as a number or a percentage."""

# ---------------------------------------------------------------- jobs

SLA_WAITING_TIME = "volcano.sh/sla-waiting-time"
"""PodGroup annotation: The wait after which the plugin `sla` favours the job, such as `1h`."""
SLA_WAITING_TIME_SHORT = "sla-waiting-time"  # read where the long one is missing
RUNNING_ESTIMATE = "volcano.sh/running-estimate"
"""Pod or PodGroup annotation: How long the pods will run, such as `45m`."""
LAST_CHECKPOINT = "vcsched.io/last-checkpoint"
"""Pod annotation: When the pod last saved its work, such as `2026-01-31T09:00:00Z`; an eviction loses only the rest."""
MIN_RUNTIME = "vcsched.io/min-runtime"
"""Pod, owner, PodGroup or Queue annotation: How long a pod runs before it may be evicted: `30m`, `1d12h`."""
AFTER = "vcsched.io/after"
"""Pod, owner or PodGroup annotation: The jobs of its namespace that must succeed first, or with `any:` end in any way,
such as `prepare,any:job/download`."""
AFTER_PROGRESS = "vcsched.io/after-progress"
"""PodGroup annotation or pod condition, written by vcsched: Which jobs of `vcsched.io/after` have ended, as JSON."""
AUTO_RESUME = "vcsched.io/auto-resume"
"""Job label: With `true`, a suspended Job is resumed once, when the jobs of its `vcsched.io/after` have ended. Its
PodGroup has the label until the first pod exists. Under a ResourceQuota, the Job also waits for room, and then has
the value `resumed` until its gang's pods exist."""
AWAITED_QUOTA = "vcsched.io/awaited-quota"
"""Job annotation, written by vcsched: Which ResourceQuota keeps a Job with `vcsched.io/auto-resume` suspended."""
REPLACED_JOB = "vcsched.io/replaces"
"""Pod or PodGroup annotation, written by vcsched: The uid of the job that `vcsched update` has replaced by this one."""
QUEUED_SINCE = "vcsched.io/queued-since"
"""Pod condition, written by vcsched: The job's uid, and the unix time since which the job that it replaces waited."""
PROTECTION_LIMIT = "vcsched.io/protection-limit"
"""Queue annotation: The longest minimum run time or cooldown of its pods, such as `1h` or `1d`. Their other
protections from reclaim then hold only within the queue's own share."""
DEFAULT_TIME_LIMIT = "vcsched.io/default-time-limit"
"""Queue annotation: The time limit of its jobs that state none, such as `12h`."""
MAX_TIME_LIMIT = "vcsched.io/max-time-limit"
"""Queue annotation: How long its jobs may run at most, such as `7d`."""
IDLE_WARN_AFTER = "vcsched.io/idle-warn-after"
"""Queue annotation: How long all GPUs of a job may be idle before the job is warned, such as `1h`."""
IDLE_END_AFTER = "vcsched.io/idle-end-after"
"""Queue annotation: How long after that warning a job that is still idle is ended."""
MAX_GPUS_PER_USER = "vcsched.io/max-gpus-per-user"
"""Queue annotation: How many GPUs each user may hold in it and the queues below it, such as `8` or
`nvidia.com/gpu=8,nvidia.com/gpu:Tesla-T4=4`."""
MAX_JOBS_PER_USER = "vcsched.io/max-jobs-per-user"
"""Queue annotation: How many jobs each user may run at once in it and the queues below it."""
EVICTIONS_PAUSED = "vcsched.io/evictions-paused"
"""Queue annotation: On `root`, any value but `"false"` pauses all evictions and force deletions, and is shown to users.
`vcsched evictions pause` sets it."""
INHERITED_MIN_RUNTIME = "vcsched.io/inherited-min-runtime"
"""PodGroup annotation: Set by the controllers to mark a minimum run time as the owner's, which it then follows."""
SAFE_TO_FORCE_DELETE = "vcsched.io/safe-to-force-delete"
"""Pod, owner or PodGroup annotation: `true` allows force deletion on a dead node once the pod's toleration has
ended; `false` forbids it."""
KUEUE_SAFE_TO_FORCE_DELETE = "kueue.x-k8s.io/safe-to-forcefully-delete"
"""Pod annotation: As in Kueue, `true` allows force deletion on an unreachable node once the pod is terminating."""
TASK_STAGES = "vcsched.io/task-stages"
"""PodGroup annotation, set by the vcjob controller: a pod of each task as JSON, if the minimum includes a task with
`dependsOn`."""
SAFE_TO_EVICT = "cluster-autoscaler.kubernetes.io/safe-to-evict"
"""Pod annotation: Set to `false` at the bind of a job's pod on a cluster that scales, unless the pod has it."""
DO_NOT_DISRUPT = "karpenter.sh/do-not-disrupt"
"""Pod annotation: Set to `true` at the bind of a job's pod on a cluster that scales, unless the pod has it."""
NODE_REQUEST = "vcsched.io/node-request"
"""Pod label, written by vcsched: Marks the request pods of one job, which ask an autoscaler for nodes."""
NODE_REQUEST_FOR = "vcsched.io/node-request-for"
"""Pod annotation, written by vcsched: The PodGroup for which a request pod asks."""
GPU_NODES = "vcsched.io/gpu-nodes"
"""PodGroup annotation, set by the vcjob controller: the `nodeSelector`, `affinity` and `tolerations` of its GPU pods as
JSON. It tells the scheduler the job's GPU types before the pods exist."""
KEEP_BROKEN_GANG = "vcsched.io/keep-broken-gang"
"""Pod, owner or PodGroup annotation: `true` keeps the other pods of a gang that has lost some; `false` lets them be
released also if they are Ready."""
APPLICATION = "app.kubernetes.io/name"  # label that is `vcsched` on the pods of an installation
DELETION_COST = "controller.kubernetes.io/pod-deletion-cost"
"""Pod annotation: Set at the bind of a Deployment's GPU pod by the plugin `fragmentation`, unless the pod has
it."""
COMPONENT = "app.kubernetes.io/component"
WORK_KIND = "vcsched.io/work-kind"
"""Pod annotation: `batch`, `service` or `interactive`, in place of the kind of work that the pod's owner implies."""
JUDGE_FAILURES = "vcsched.io/judge-failures"
"""Pod annotation: With `true`, the controller `retry` decides which failures count. `submit` sets it."""
MAX_RUNS = "vcsched.io/max-runs"
"""Pod annotation: How many runs a job of `submit` may ask for, with the first. A pod asks by exiting with 199."""
REQUEUE_AT_LIMIT = "vcsched.io/requeue-at-limit"
"""Pod annotation: With `true`, a job of `submit` asks for a further run at its time limit."""
RESTARTS = "vcsched.io/restarts"
"""Pod annotation, written by vcsched: How many runs the job, or the array's task, has had before this pod's."""
REQUEUES = "vcsched.io/requeues"
"""Pod annotation, written by vcsched: How many of those runs have asked for a further one."""
KEPT_OUTPUT = "vcsched.io/kept-output"
"""Pod annotation: Where a job of `submit` keeps its output, so that `logs` finds it."""
SUBMIT_DEFAULTS = "vcsched.io/submit-defaults"
"""Namespace annotation: The defaults of `submit` and `shell` there, as YAML. `team add --defaults` sets it."""
FINGERPRINT = "vcsched.io/fingerprint"
"""Job and pod label: A hash by which `submit` finds the earlier run of a job that has no `--name`."""
USER = "vcsched.io/user"
"""Pod or PodGroup annotation or label: Who submitted the job, for the history, `fairshare` and caps on users."""
HUB_USER = "hub.jupyter.org/username"
"""Pod annotation: The user of a JupyterHub server, for the history and caps if `vcsched.io/user` is not set."""
NOTEBOOK_STOPPED = "kubeflow-resource-stopped"
"""Notebook annotation, written by vcsched: Stops a notebook that has reached its time limit or is idle."""
STOP_NOTE = "vcsched.io/stop-note"
"""Workload annotation, written by vcsched: Which rule of its queue has suspended the workload, which then counts as
failed."""
EXIT_CODE = "vcsched.io/exit-code"
"""Job annotation, written by vcsched: The status with which a `shell` ended, for the history."""
CANCELLED_BY = "vcsched.io/cancelled-by"
"""Workload annotation, written by vcsched: The user who runs `cancel`, for the history."""
CANCEL_REASON = "vcsched.io/cancel-reason"
"""Workload annotation, written by vcsched: The text of `cancel --reason`, for the history."""
GUEST_OF = "volcano.sh/guest-of"
"""Pod annotation, written by vcsched: The UID of the gang whose reserved node the pod borrows."""
JOB_ALLOCATED_HYPERNODE = "volcano.sh/job-allocated-hypernode"
"""PodGroup annotation, written by vcsched: The HyperNode in which the job runs."""

# ---------------------------------------------------------------- queues

HIERARCHY = "volcano.sh/hierarchy"
"""Queue annotation: The queue's path for hierarchical `drf`, such as `root/a/b`."""
HIERARCHY_WEIGHTS = "volcano.sh/hierarchy-weights"
"""Queue annotation: The weights along that path, such as `1/2/4`."""
FAIRSHARE_WEIGHT = "volcano.sh/fairshare-weight"
"""Namespace annotation: The plugin `fairshare` divides the namespace's usage by this number."""
ROUTE = "vcsched.io/route"
"""Namespace label: `devices` sends the pods that ask for devices to vcsched, and `all` sends all pods."""
TEAM = "vcsched.io/team"
"""Namespace label, written by `team add`: All pods of the namespace go to vcsched, and it uses only its own queues."""
ROUTED_FROM = "vcsched.io/routed-from"
"""Pod annotation, written by admission: The scheduler that the pod named before it was sent to vcsched."""
NODE_GROUP_LIMITS = "volcano.sh/nodegroup-resource-limits"
"""Queue annotation: A JSON map from node group to resource limits, for the plugin `nodegroup`."""

# ---------------------------------------------------------------- nodes

OVERSUBSCRIPTION = "volcano.sh/oversubscription"
"""Node label: Marks a node that Volcano's agent oversubscribes. It is only shown in dumps."""
OVERSUBSCRIPTION_CPU = "volcano.sh/oversubscription-cpu"
"""Node annotation: Millicores that are added to the node's allocatable CPU."""
OVERSUBSCRIPTION_MEMORY = "volcano.sh/oversubscription-memory"
"""Node annotation: Bytes that are added to the node's allocatable memory."""
MAINTENANCE = "vcsched.io/maintenance"
"""Node annotation: When the node goes down, as `START` or `START/END` in RFC 3339. `vcsched maintenance` sets it."""
BIND_INTENTS = "volcano.sh/bind-intents"
"""Node annotation, written by vcsched: The pods that the scheduler of a NodeShard is about to bind there."""
NODE_GROUP = "volcano.sh/nodegroup-name"
"""Node label: The node's group, for the plugin `nodegroup`."""
OFFLINE_JOB_EVICTING = "volcano.sh/offline-job-evicting"
"""Node annotation: Volcano's agent sets it while it evicts offline jobs. It is only shown in dumps."""

KARPENTER, CLUSTER_AUTOSCALER = "karpenter", "cluster-autoscaler"  # as the sources of events
# How its refusals begin for a NodePool that does not suit a pod, the least informative first.
KARPENTER_MISMATCHES = "incompatible requirements", "did not tolerate", "no instance type has enough resources"
KARPENTER_POOL = "karpenter.sh/nodepool"
HOSTNAME = "kubernetes.io/hostname"
POD_SECURITY_LEVEL = "pod-security.kubernetes.io/enforce"  # a label of a Namespace
NAMESPACE_NAME = "kubernetes.io/metadata.name"  # a label of every Namespace
INSTANCE_TYPE = "node.kubernetes.io/instance-type"
ZONE = "topology.kubernetes.io/zone"
REGION = "topology.kubernetes.io/region"
OLD_ZONE = "failure-domain.beta.kubernetes.io/zone"
OLD_REGION = "failure-domain.beta.kubernetes.io/region"
TAINT_CONTROL_PLANE = "node-role.kubernetes.io/control-plane"
TAINTS_OF_DOWN_NODES = ("node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable")
TAINTS_OF_NODE_STATE = "node.kubernetes.io/"  # prefix: not-ready, unreachable, unschedulable, disk-pressure …
TAINT_OUT_OF_SERVICE = "node.kubernetes.io/out-of-service"
TAINT_UNSCHEDULABLE = "node.kubernetes.io/unschedulable"

# ---------------------------------------------------------------- claims and volumes

SELECTED_NODE = "volume.kubernetes.io/selected-node"  # claim annotation: make a volume for this node
BIND_COMPLETED = "pv.kubernetes.io/bind-completed"  # claim annotation: claim and volume name each other
BOUND_BY_CONTROLLER = "pv.kubernetes.io/bound-by-controller"  # whoever bound them may part them again
NO_PROVISIONER = "kubernetes.io/no-provisioner"  # of classes whose volumes are made by hand
OLD_STORAGE_CLASS = "volume.beta.kubernetes.io/storage-class"  # annotation of claims and volumes: wins over the field

# ---------------------------------------------------------------- NUMA, devices

NUMA_TOPOLOGY_POLICY = "volcano.sh/numa-topology-policy"
"""Pod annotation: `single-numa-node`, `restricted`, `best-effort` or `none`, for the plugin `numa-aware`."""
TOPOLOGY_DECISION = "volcano.sh/topology-decision"
"""Pod annotation, written by vcsched: How many CPUs the pod gets on each NUMA node."""
NUMA_CPUS = "volcano.sh/numa-cpus"
"""Pod annotation, written by vcsched: The CPUs that were chosen for the pod."""

GPU_PRODUCT = "nvidia.com/gpu.product"
"""Node label: The GPU type, which queues share and limit separately."""
GKE_ACCELERATOR = "cloud.google.com/gke-accelerator"
"""Node label: The GPU model on GKE, by which the history knows how many MIG slices a GPU has."""
GKE_GPU_PARTITION = "cloud.google.com/gke-gpu-partition-size"
"""Node label: The MIG profile that each `nvidia.com/gpu` has on GKE."""
GKE_GPU_CLIENTS = "cloud.google.com/gke-max-shared-clients-per-gpu"
"""Node label: How many time-sliced replicas a GPU has on GKE."""
NETWORKS = "k8s.v1.cni.cncf.io/networks"
"""Pod annotation: Further networks, by which the history tells a network card from a renamed GPU."""

# ---------------------------------------------------------------- controllers (spec 08 §1 to §5, 09)

VOLCANO_PREFIX = "volcano.sh/"  # a PodGroup inherits the annotations of its pods' owner that begin with this
TASK_INDEX = "volcano.sh/task-index"
"""Pod label and annotation, written by vcsched: The pod's index in its task of a vcjob."""
JOB_NAMESPACE = "volcano.sh/job-namespace"
"""Pod label, written by vcsched: The namespace of the pod's vcjob."""
JOB_QUEUE_NAME = "volcano.sh/queue-name"
"""Pod label and annotation, written by vcsched: The queue of the pod's vcjob."""
JOB_VERSION = "volcano.sh/job-version"
"""Pod annotation, written by vcsched: The version of the vcjob for which the pod was created."""
JOB_RETRY_COUNT = "volcano.sh/job-retry-count"
"""Pod annotation, written by vcsched: The vcjob's retry count when the pod was created."""
TEMPLATE_UID = "volcano.sh/template-uid"
"""Pod annotation, written by vcsched: The vcjob and task whose template the pod has."""
PARTITION_ID = "volcano.sh/partition-id"
"""Pod label, written by vcsched: The pod's partition in its task of a vcjob."""
HCCL_RANK = "hccl/rankIndex"
"""Pod annotation, written by vcsched: The rank from the job plugin `hcclrank`."""
OUT_OF_SYNC = "volcano.sh/controller-out-of-sync"
"""Pod annotation, written by vcsched: The job controller itself is deleting the pod."""
REPLACES = "volcano.sh/replaces"
"""Pod annotation, written by vcsched: The event, exit code and Unix time of the pod's predecessor."""
CRON_SCHEDULED = "volcano.sh/cronjob-scheduled-timestamp"
"""vcjob annotation, written by vcsched: The time for which a CronJob scheduled the job."""
CREATED_BY_TEMPLATE = "volcano.sh/createdByJobTemplate"
"""vcjob label and annotation, written by vcsched: The JobTemplate from which the job was created."""
CREATED_BY_FLOW = "volcano.sh/createdByJobFlow"
"""vcjob label and annotation, written by vcsched: The JobFlow that created the job."""
CLOSED_BY_PARENT = "volcano.sh/closed-by-parent"
"""Queue annotation, written by vcsched: Whether the queue is closed because its parent is."""
TOPOLOGY_MODE = "volcano.sh/network-topology-mode"
"""Pod or owner annotation: `hard` or `soft`, for the `networkTopology` of a gang without a PodGroup of its own."""
TOPOLOGY_HIGHEST_TIER = "volcano.sh/network-topology-highest-tier"
"""Pod or owner annotation: The `highestTierAllowed` of such a gang."""
TOPOLOGY_SOURCE = "volcano.sh/network-topology-source"
"""HyperNode label, written by vcsched: The discovery source that created the HyperNode."""
RESOURCE_GROUP = "volcano.sh/resource-group"
"""Pod annotation: Selects a resource group of the webhook's `--admission-conf`."""
LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"

# ---------------------------------------------------------------- what Kubernetes itself puts on pods

TAINT_NOT_READY = "node.kubernetes.io/not-ready"
TAINT_UNREACHABLE = "node.kubernetes.io/unreachable"
NAMESPACE_SELECTORS = ("scheduler.alpha.kubernetes.io/node-selector", "openshift.io/node-selector")  # annotations
NAMESPACE_TOLERATIONS = "scheduler.alpha.kubernetes.io/defaultTolerations"  # annotation
JOB_CONTROLLER = "kubernetes.io/job-controller"
BATCH_JOB_NAME = "batch.kubernetes.io/job-name"
BATCH_CONTROLLER_UID = "batch.kubernetes.io/controller-uid"
INDEX_FAILURES = "batch.kubernetes.io/job-index-failure-count"
INDEX_IGNORED_FAILURES = "batch.kubernetes.io/job-index-ignored-failure-count"
JOB_TRACKING = "batch.kubernetes.io/job-tracking"  # finalizer
COMPLETION_INDEX = "batch.kubernetes.io/job-completion-index"
REVISION = "deployment.kubernetes.io/revision"  # annotation of a ReplicaSet
DESIRED_REPLICAS = "deployment.kubernetes.io/desired-replicas"  # annotation of a ReplicaSet: those of its Deployment
STATEFUL_POD_NAME = "statefulset.kubernetes.io/pod-name"
POD_INDEX = "apps.kubernetes.io/pod-index"
JOBSET_JOB_INDEX = "jobset.sigs.k8s.io/job-index"
KUBEFLOW_REPLICA_INDEX = "training.kubeflow.org/replica-index"

# ---------------------------------------------------------------- resource names

CPU = "cpu"
MEMORY = "memory"
PODS = "pods"
EPHEMERAL_STORAGE = "ephemeral-storage"
HUGEPAGES_PREFIX = "hugepages-"
NVIDIA_GPU = "nvidia.com/gpu"
NPU_CORE = "huawei.com/npu-core"
ASCEND_PREFIX = "huawei.com/Ascend"  # and the model: cards, or shares of cards; with -memory or -core always shares
DEVICE_CLASS_PREFIX = "deviceclass/"  # and a class: its devices, in queues and in the requests of pods with claims
IMPLICIT_DEVICE_PREFIX = "deviceclass.resource.kubernetes.io/"  # and a class: the extended resource that it backs

# ---------------------------------------------------------------- shared devices

GPU_SHARE_MEMORY = "volcano.sh/gpu-memory"
"""Container resource: Memory of one card, with gpu-share."""
GPU_SHARE_NUMBER = "volcano.sh/gpu-number"
"""Container resource: A number of whole cards, with gpu-share."""
GPU_UNHEALTHY_IDS = "volcano.sh/gpu-unhealthy-ids"
"""Node annotation: The cards that gpu-share reports as unhealthy."""
GPU_INDEX = "volcano.sh/gpu-index"
"""Pod annotation, written by vcsched: The pod's cards, for gpu-share."""
GPU_PREDICATE_TIME = "volcano.sh/predicate-time"
"""Pod annotation, written by vcsched: When the cards were chosen, for gpu-share."""

VGPU_NUMBER = "volcano.sh/vgpu-number"
"""Container resource: The number of cards of which the container gets a part."""
VGPU_MEMORY = "volcano.sh/vgpu-memory"
"""Container resource: MiB on each card."""
VGPU_MEMORY_PERCENTAGE = "volcano.sh/vgpu-memory-percentage"
"""Container resource: The percentage of each card's memory."""
VGPU_CORES = "volcano.sh/vgpu-cores"
"""Container resource: The percentage of each card's cores."""
VGPU_REGISTER = "volcano.sh/node-vgpu-register"
"""Node annotation: The cards that the vGPU device plugin offers."""
VGPU_MODE = "volcano.sh/vgpu-mode"
"""Pod annotation: Use only cards in the mode `hami-core` or `mig`."""
VGPU_USE_UUID = "volcano.sh/vgpu-use-gpuuuid"
"""Pod annotation: Use only these cards."""
VGPU_NO_USE_UUID = "volcano.sh/vgpu-nouse-gpuuuid"
"""Pod annotation: Never use these cards."""
VGPU_GROUP_POLICY = "volcano.sh/vgpu-podgroup-policy"
"""Pod annotation: `spread` keeps the pods of a PodGroup on different cards."""
VOLCANO_GROUP_NAME = "scheduling.volcano.sh/group-name"
"""Pod annotation: The PodGroup that the vGPU policy `spread` refers to."""
USE_GPU_TYPE = "nvidia.com/use-gputype"
"""Pod annotation: Use only cards whose type contains one of these names."""
NO_USE_GPU_TYPE = "nvidia.com/nouse-gputype"
"""Pod annotation: Never use cards whose type contains one of these names."""
VGPU_NODE = "volcano.sh/vgpu-node"
"""Pod annotation, written by vcsched: The node of the pod's vGPUs."""
VGPU_TIME = "volcano.sh/vgpu-time"
"""Pod annotation, written by vcsched: When the vGPUs were chosen, in nanoseconds."""
VGPU_IDS = "volcano.sh/vgpu-ids-new"
"""Pod annotation, written by vcsched: The cards of each container, with memory and cores."""
VGPU_TO_ALLOCATE = "volcano.sh/devices-to-allocate"
"""Pod annotation, written by vcsched: The vGPUs that the device plugin has yet to allocate."""
VGPU_BIND_PHASE = "volcano.sh/bind-phase"
"""Pod annotation, written by vcsched: `allocating` until the device plugin has served the pod."""
VGPU_BIND_TIME = "volcano.sh/bind-time"
"""Pod annotation, written by vcsched: When the pod was bound, for the device plugin."""

HUAWEI_PREFIX = "huawei.com/"
HAMI_PREFIX = "hami.io/"
HAMI_REGISTER_PREFIX = "hami.io/node-register-"  # and a model: the node annotation with its cards
HAMI_USE_PREFIX = "hami.io/use-"  # and MODEL-uuid
HAMI_NO_USE_PREFIX = "hami.io/no-use-"
HAMI_VNPU_CORE = "hami-vnpu-core"
HAMI_LOCK = "hami.io/mutex.lock"
HAMI_NODE = "hami.io/vgpu-node"
HAMI_TIME = "hami.io/vgpu-time"
HAMI_BIND_PHASE = "hami.io/bind-phase"
HAMI_BIND_TIME = "hami.io/bind-time"
VNPU_MODE = "huawei.com/vnpu-mode"
"""Pod annotation: `hami-core` takes Ascend memory as requested, without rounding it to a template."""
NPU_PREDICATE_TIME = "predicate-time"

ATLAS_RING = "ring-controller.atlas"
VNPU_LEVEL = "vnpu-level"
VNPU_DVPP = "vnpu-dvpp"
NPU_SERVER = "servertype"
NPU_BASE_DEVICES = "baseDeviceInfos"
ASCEND_REAL = "huawei.com/AscendReal"

# ---------------------------------------------------------------- resource claims

CLAIM_FINALIZER = "resource.kubernetes.io/delete-protection"
EXTENDED_RESOURCE_CLAIM = "resource.kubernetes.io/extended-resource-claim"
POD_CLAIM_NAME = "resource.kubernetes.io/pod-claim-name"

# ---------------------------------------------------------------- conditions, reasons of conditions and events

POD_SCHEDULED = "PodScheduled"
POD_READY = "Ready"
QUEUE_READY = "Ready"  # condition of NamespaceQueues
POD_RESIZE_PENDING = "PodResizePending"
DISRUPTION_TARGET = "DisruptionTarget"
OWN_FAILURE = "vcsched.io/OwnFailure"
"""Pod condition, written by vcsched: Whether the failure of this pod uses a retry."""
TIME_LIMIT_REACHED = "vcsched.io/TimeLimitReached"
"""Pod condition, written by vcsched: The pod has reached its time limit, and is not retried."""
STOPPED = "vcsched.io/Stopped"
"""Pod condition, written by vcsched: A rule of its queue ends the pod. The reason is `TimeLimit` or `Idle`."""
RUN = "vcsched.io/Run"
"""Pod condition, written by vcsched: The message says how often the job has gone back to its queue before this pod."""
LAST_RUN = "vcsched.io/LastRun"
"""Pod condition, written by vcsched: The pod has reached its time limit, and no further run follows."""
RUN_TIME = "vcsched.io/RunTime"
"""Pod condition, written by vcsched: How much of its queue's time limit the job had used when this pod started."""
EVICTED_FOR = "vcsched.io/EvictedFor"
"""Pod condition, written by vcsched: The reason is the evicting action, and the message the UID of a pod or PodGroup of
the job that it evicts for."""
CHARGED_TO = "vcsched.io/ChargedTo"
"""Pod condition, written by vcsched: The message is the queue that the pod counts against. It is written only while
some Queue has `allowedNamespaces`."""

REASON_TIME_LIMIT = "TimeLimit"  # of the condition `STOPPED`; the next four are those of events
REASON_TIME_REQUESTED = "TimeRequested"
REASON_TIME_LIMIT_SET = "TimeLimitSet"
REASON_TIME_LIMIT_NEAR = "TimeLimitNear"
REASON_TIME_LIMIT_REACHED = "TimeLimitReached"
REASON_SCHEDULED = "Scheduled"  # also a condition of PodGroups
REASON_UNSCHEDULABLE = "Unschedulable"  # also a condition of PodGroups
REASON_SCHEDULABLE = "Schedulable"
REASON_SCHEDULER_ERROR = "SchedulerError"
REASON_FAILED_SCHEDULING = "FailedScheduling"
REASON_RESIZE_INFEASIBLE = "Infeasible"
REASON_INVALID = "Invalid"
REASON_NOT_READ = "RequirementNotRead"
REASON_SETTING_IGNORED = "SettingIgnored"
REASON_DEPENDENCY = "Dependency"
REASON_DEPENDENCIES_MET = "DependenciesMet"
REASON_DELETED_AFTER_END = "DeletedAfterEnd"
REASON_IDLE = "Idle"  # also of the condition Stopped
REASON_IDLE_GPUS = "IdleGPUs"  # the warning
REASON_QUEUE_DENIED = "QueueDenied"
REASON_NOT_ENOUGH_RESOURCES = "NotEnoughResources"
REASON_NOT_ENOUGH_TASKS = "NotEnoughTasks"
REASON_NOT_ENOUGH_PODS_OF_TASK = "NotEnoughPodsOfTask"
REASON_TASKS_READY = "tasks in gang are ready to be scheduled"
REASON_EVICT = "Evict"
REASON_EVICTION_REFUSED = "EvictionRefused"
REASON_NODE_NOT_READY = "NodeNotReady"
REASON_NODE_LOST = "NodeLost"  # also of the condition DisruptionTarget
REASON_NODE_SET_ASIDE = "NodeSetAside"
REASON_NODE_TRIED_LAST = "NodeTriedLast"
REASON_NODE_RETURNED = "NodeReturned"
REASON_DEVICE_LOST = "DeviceLost"
REASON_EVICTION_API = "EvictionByEvictionAPI"
REASON_PREEMPTION = "PreemptionByScheduler"
REASON_KUBELET = "TerminationByKubelet"  # under node pressure, at a shutdown, or for a critical pod
REASON_CONFIGURATION_REFUSED = "ConfigurationRefused"
REASON_LEADER_ELECTION = "LeaderElection"

TOKEN_HEADER = "X-Vcsched-Token"  # the bearer token of a question that comes through the API server's proxy
EXEC_EXTENSION = "client.authentication.k8s.io/exec"  # of a cluster in a kubeconfig: data for exec plugins

# ---------------------------------------------------------------- topology

TOPOLOGY_REQUIRED = "vcsched.io/topology-required"
"""Pod, owner or PodGroup annotation: A node label whose value all pods must share."""
TOPOLOGY_PREFERRED = "vcsched.io/topology-preferred"
"""Pod, owner or PodGroup annotation: A node label of which the pods should span few values."""
SEGMENT_SIZE = "vcsched.io/segment-size"
"""Pod, owner or PodGroup annotation: The number of pods in a segment."""
SEGMENT_TOPOLOGY_REQUIRED = "vcsched.io/segment-topology-required"
"""Pod, owner or PodGroup annotation: A node label whose value the pods of a segment must share."""
KUEUE_TOPOLOGY_REQUIRED = "kueue.x-k8s.io/podset-required-topology"
KUEUE_TOPOLOGY_PREFERRED = "kueue.x-k8s.io/podset-preferred-topology"
KUEUE_SLICE_SIZE = "kueue.x-k8s.io/podset-slice-size"
KUEUE_SLICE_TOPOLOGY_REQUIRED = "kueue.x-k8s.io/podset-slice-required-topology"
KUEUE_PODSET_GROUP = "kueue.x-k8s.io/podset-group-name"
KUEUE_WORKLOAD = "kueue.x-k8s.io/workload"  # pod annotation: Kueue has admitted the pod
KUEUE_UNCONSTRAINED = "kueue.x-k8s.io/podset-unconstrained-topology"  # pod annotation: Kueue chooses any domain
KAI_TOPOLOGY_REQUIRED = "kai.scheduler/topology-required-placement"
KAI_TOPOLOGY_PREFERRED = "kai.scheduler/topology-preferred-placement"
KAI_SEGMENT_SIZE = "kai.scheduler/segment-size"
KAI_SEGMENT_TOPOLOGY_REQUIRED = "kai.scheduler/segment-topology-required-placement"
TASK_TOPOLOGY_AFFINITY = "volcano.sh/task-topology-affinity"
"""PodGroup annotation: Roles that should share nodes, for the plugin `task-topology`."""
TASK_TOPOLOGY_ANTI_AFFINITY = "volcano.sh/task-topology-anti-affinity"
"""PodGroup annotation: Roles that should not share nodes, for the plugin `task-topology`."""
TASK_TOPOLOGY_ORDER = "volcano.sh/task-topology-task-order"
"""PodGroup annotation: The order in which roles are placed, for the plugin `task-topology`."""
KAI_TOPOLOGY = "kai.scheduler/topology"  # names KAI's tree of levels; the placements have the node labels themselves
SCHEDULER_PREFIXES = ("vcsched.io/", VOLCANO_PREFIX, "kueue.x-k8s.io/", "kai.scheduler/")
NETWORK_TOPOLOGY_ANNOTATIONS = (TOPOLOGY_MODE, TOPOLOGY_HIGHEST_TIER)
TOPOLOGY_ANNOTATIONS = (
    TOPOLOGY_REQUIRED,
    TOPOLOGY_PREFERRED,
    SEGMENT_SIZE,
    SEGMENT_TOPOLOGY_REQUIRED,
    KUEUE_TOPOLOGY_REQUIRED,
    KUEUE_TOPOLOGY_PREFERRED,
    KUEUE_SLICE_SIZE,
    KUEUE_SLICE_TOPOLOGY_REQUIRED,
    KUEUE_PODSET_GROUP,
    KAI_TOPOLOGY_REQUIRED,
    KAI_TOPOLOGY_PREFERRED,
    KAI_SEGMENT_SIZE,
    KAI_SEGMENT_TOPOLOGY_REQUIRED,
)
