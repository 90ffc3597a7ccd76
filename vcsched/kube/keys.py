"""Every label, annotation, gate, resource and condition name that the scheduler reads or writes.

Spec 01 §13 has the catalogue with who sets what; spec 08 §9 the conditions. No key is spelled elsewhere, and none
stands here before somebody reads it; `tests/kube/test_keys.py` holds both.
"""

from __future__ import annotations

# ---------------------------------------------------------------- API groups

SCHEDULING_GROUP = "scheduling.volcano.sh"
NODE_INFO_GROUP = "nodeinfo.volcano.sh"
TOPOLOGY_GROUP = "topology.volcano.sh"
SHARD_GROUP = "shard.volcano.sh"
SCHEDULING_API = "scheduling.volcano.sh/v1beta1"

# ---------------------------------------------------------------- membership, roles, queues

GROUP_NAME = "scheduling.k8s.io/group-name"  # pod annotation: name of its PodGroup
GROUP_MIN_MEMBER = "scheduling.volcano.sh/group-min-member"  # pod annotation: minimum of a gang without PodGroup
QUEUE_NAME = "scheduling.volcano.sh/queue-name"  # pod or namespace annotation
QUEUE_ALLOCATION_GATE = "scheduling.volcano.sh/queue-allocation-gate"  # pod annotation and gate name
TASK_SPEC = "volcano.sh/task-spec"  # pod annotation, then label: role of the pod
TASK_PRIORITY = "volcano.sh/task-priority"  # pod annotation: overrides the pod's priority
JOB_NAME = "volcano.sh/job-name"
SCORING_TYPE = "volcano.sh/resource-strategy-scoring-type"  # pod annotation: LeastAllocated or MostAllocated
SCORING_WEIGHTS = "volcano.sh/resource-strategy-weight"  # pod annotation: JSON, resource -> weight

# ---------------------------------------------------------------- gangs without a Volcano PodGroup (spec 10)

PLUGINS_GROUP = "scheduling.x-k8s.io/pod-group"  # pod label: name of its PodGroup of scheduler-plugins
OLD_PLUGINS_GROUP = "pod-group.scheduling.sigs.k8s.io"
KAI_MIN_MEMBER = "kai.scheduler/batch-min-member"  # this and the next: annotations of an owner
KUEUE_MIN_PARALLELISM = "kueue.x-k8s.io/job-min-parallelism"
KUEUE_GROUP = "kueue.x-k8s.io/pod-group-name"  # label of plain pods
KUEUE_GROUP_SIZE = "kueue.x-k8s.io/pod-group-total-count"  # their annotation
JOBSET_ROLE = "jobset.sigs.k8s.io/replicatedjob-name"
JOBSET_EXCLUSIVE = "alpha.jobset.sigs.k8s.io/exclusive-topology"  # annotation of a JobSet or of a Job template
LWS_NAME = "leaderworkerset.sigs.k8s.io/name"
LWS_GROUP_INDEX = "leaderworkerset.sigs.k8s.io/group-index"
LWS_WORKER_INDEX = "leaderworkerset.sigs.k8s.io/worker-index"
LWS_SIZE = "leaderworkerset.sigs.k8s.io/size"  # pod annotation
LWS_EXCLUSIVE = "leaderworkerset.sigs.k8s.io/exclusive-topology"  # this and the next: annotations of the set
LWS_SUBGROUP_EXCLUSIVE = "leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology"
KUBEFLOW_REPLICA_TYPE = "training.kubeflow.org/replica-type"
KUBEFLOW_JOB_ROLE = "training.kubeflow.org/job-role"
RAY_GROUP = "ray.io/group"
RAY_PRIORITY_CLASS = "ray.io/priority-class-name"
SPARK_APPLICATION = "sparkoperator.k8s.io/app-name"
SPARK_SELECTOR = "spark-app-selector"
SPARK_ROLE = "spark-role"
SPARK_EXECUTOR_ID = "spark-exec-id"
GROVE_GANG = "grove.io/podgang"
GROVE_CLIQUE = "grove.io/podclique"
KNATIVE_REVISION = "serving.knative.dev/revision"
KNATIVE_MIN_SCALE = "autoscaling.knative.dev/min-scale"
KNATIVE_OLD_MIN_SCALE = "autoscaling.knative.dev/minScale"
NOTEBOOK_NAME = "notebook-name"
DEV_WORKSPACE_NAME = "controller.devfile.io/devworkspace_name"
GROUP_SCHEDULED = "PodGroupInitiallyScheduled"  # condition of Kubernetes' own PodGroups
OLD_GROUP_SCHEDULED = "PodGroupScheduled"  # its name in v1alpha2

# ---------------------------------------------------------------- eviction

PREEMPTABLE = "volcano.sh/preemptable"  # pod and PodGroup, annotation then label
REVOCABLE_ZONE = "volcano.sh/revocable-zone"  # pod and PodGroup annotation, node label
COOLDOWN_TIME = "volcano.sh/cooldown-time"  # pod label, then annotation
JDB_MIN_AVAILABLE = "volcano.sh/jdb-min-available"  # PodGroup annotation
JDB_MAX_UNAVAILABLE = "volcano.sh/jdb-max-unavailable"

# ---------------------------------------------------------------- jobs

SLA_WAITING_TIME = "volcano.sh/sla-waiting-time"  # PodGroup annotation
SLA_WAITING_TIME_SHORT = "sla-waiting-time"  # read where the long one is missing
RUNNING_ESTIMATE = "volcano.sh/running-estimate"  # pod or PodGroup annotation: how long the pods will run
GUEST_OF = "volcano.sh/guest-of"  # pod annotation, written by us: uid of the gang whose reserved node it borrows
JOB_ALLOCATED_HYPERNODE = "volcano.sh/job-allocated-hypernode"  # PodGroup annotation, written by us

# ---------------------------------------------------------------- queues

HIERARCHY = "volcano.sh/hierarchy"  # queue annotation: "root/a/b"
HIERARCHY_WEIGHTS = "volcano.sh/hierarchy-weights"  # queue annotation: "1/2/4"
FAIRSHARE_WEIGHT = "volcano.sh/fairshare-weight"  # namespace annotation, ours: its use counts divided by this
NODE_GROUP_LIMITS = "volcano.sh/nodegroup-resource-limits"  # queue annotation: JSON, group -> resource -> quantity

# ---------------------------------------------------------------- nodes

OVERSUBSCRIPTION = "volcano.sh/oversubscription"  # node label, informational
OVERSUBSCRIPTION_CPU = "volcano.sh/oversubscription-cpu"  # node annotation: milli-cores
OVERSUBSCRIPTION_MEMORY = "volcano.sh/oversubscription-memory"  # node annotation: bytes
BIND_INTENTS = "volcano.sh/bind-intents"  # node annotation, ours: JSON, pods that a shard is about to bind there
NODE_GROUP = "volcano.sh/nodegroup-name"  # node label
OFFLINE_JOB_EVICTING = "volcano.sh/offline-job-evicting"

HOSTNAME = "kubernetes.io/hostname"
ZONE = "topology.kubernetes.io/zone"
REGION = "topology.kubernetes.io/region"
OLD_ZONE = "failure-domain.beta.kubernetes.io/zone"
OLD_REGION = "failure-domain.beta.kubernetes.io/region"
TAINT_CONTROL_PLANE = "node-role.kubernetes.io/control-plane"
TAINTS_OF_NODE_STATE = "node.kubernetes.io/"  # prefix: not-ready, unreachable, unschedulable, disk-pressure …
TAINT_UNSCHEDULABLE = "node.kubernetes.io/unschedulable"

# ---------------------------------------------------------------- claims and volumes

SELECTED_NODE = "volume.kubernetes.io/selected-node"  # claim annotation: make a volume for this node
BIND_COMPLETED = "pv.kubernetes.io/bind-completed"  # claim annotation: claim and volume name each other
BOUND_BY_CONTROLLER = "pv.kubernetes.io/bound-by-controller"  # whoever bound them may part them again
NO_PROVISIONER = "kubernetes.io/no-provisioner"  # of classes whose volumes are made by hand
OLD_STORAGE_CLASS = "volume.beta.kubernetes.io/storage-class"  # annotation of claims and volumes: wins over the field

# ---------------------------------------------------------------- NUMA, devices

NUMA_TOPOLOGY_POLICY = "volcano.sh/numa-topology-policy"  # pod annotation
TOPOLOGY_DECISION = "volcano.sh/topology-decision"  # pod annotation, written by us: how many CPUs of which NUMA node
NUMA_CPUS = "volcano.sh/numa-cpus"  # pod annotation, written by us: which CPUs

GPU_PRODUCT = "nvidia.com/gpu.product"  # node label: which GPUs it has

# ---------------------------------------------------------------- controllers (spec 08 §1 to §5, 09)

VOLCANO_PREFIX = "volcano.sh/"  # a PodGroup inherits the annotations of its pods' owner that begin with this
TASK_INDEX = "volcano.sh/task-index"  # this and the next seven: labels and annotations of the pods of a vcjob
JOB_NAMESPACE = "volcano.sh/job-namespace"
JOB_QUEUE_NAME = "volcano.sh/queue-name"
JOB_VERSION = "volcano.sh/job-version"
JOB_RETRY_COUNT = "volcano.sh/job-retry-count"
TEMPLATE_UID = "volcano.sh/template-uid"
PARTITION_ID = "volcano.sh/partition-id"
HCCL_RANK = "hccl/rankIndex"
OUT_OF_SYNC = "volcano.sh/controller-out-of-sync"  # pod annotation: the job controller itself deletes the pod
REPLACES = "volcano.sh/replaces"  # pod annotation, ours: "<event>,<exit code>,<Unix time>" of the pod's predecessor
CRON_SCHEDULED = "volcano.sh/cronjob-scheduled-timestamp"  # this and the next two: on a vcjob, where it came from
CREATED_BY_TEMPLATE = "volcano.sh/createdByJobTemplate"
CREATED_BY_FLOW = "volcano.sh/createdByJobFlow"
CLOSED_BY_PARENT = "volcano.sh/closed-by-parent"  # queue annotation
TOPOLOGY_MODE = "volcano.sh/network-topology-mode"  # pod annotation
TOPOLOGY_HIGHEST_TIER = "volcano.sh/network-topology-highest-tier"  # pod annotation
TOPOLOGY_SOURCE = "volcano.sh/network-topology-source"  # HyperNode label: which discovery made it
RESOURCE_GROUP = "volcano.sh/resource-group"  # pod annotation, read by the webhook
LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"

# ---------------------------------------------------------------- what Kubernetes itself puts on pods

TAINT_NOT_READY = "node.kubernetes.io/not-ready"
TAINT_UNREACHABLE = "node.kubernetes.io/unreachable"
JOB_CONTROLLER = "kubernetes.io/job-controller"
BATCH_JOB_NAME = "batch.kubernetes.io/job-name"
BATCH_CONTROLLER_UID = "batch.kubernetes.io/controller-uid"
COMPLETION_INDEX = "batch.kubernetes.io/job-completion-index"
STATEFUL_POD_NAME = "statefulset.kubernetes.io/pod-name"
POD_INDEX = "apps.kubernetes.io/pod-index"
JOBSET_JOB_INDEX = "jobset.sigs.k8s.io/job-index"
KUBEFLOW_REPLICA_INDEX = "training.kubeflow.org/replica-index"
LWS_WORKER_INDEX = "leaderworkerset.sigs.k8s.io/worker-index"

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
GPU_SHARE_NUMBER = "volcano.sh/gpu-number"
GPU_UNHEALTHY_IDS = "volcano.sh/gpu-unhealthy-ids"
GPU_INDEX = "volcano.sh/gpu-index"
GPU_PREDICATE_TIME = "volcano.sh/predicate-time"

VGPU_NUMBER = "volcano.sh/vgpu-number"
VGPU_MEMORY = "volcano.sh/vgpu-memory"
VGPU_MEMORY_PERCENTAGE = "volcano.sh/vgpu-memory-percentage"
VGPU_CORES = "volcano.sh/vgpu-cores"
VGPU_REGISTER = "volcano.sh/node-vgpu-register"
VGPU_MODE = "volcano.sh/vgpu-mode"
VGPU_USE_UUID = "volcano.sh/vgpu-use-gpuuuid"
VGPU_NO_USE_UUID = "volcano.sh/vgpu-nouse-gpuuuid"
VGPU_GROUP_POLICY = "volcano.sh/vgpu-podgroup-policy"
VOLCANO_GROUP_NAME = "scheduling.volcano.sh/group-name"
USE_GPU_TYPE = "nvidia.com/use-gputype"
NO_USE_GPU_TYPE = "nvidia.com/nouse-gputype"
VGPU_NODE = "volcano.sh/vgpu-node"
VGPU_TIME = "volcano.sh/vgpu-time"
VGPU_IDS = "volcano.sh/vgpu-ids-new"
VGPU_TO_ALLOCATE = "volcano.sh/devices-to-allocate"
VGPU_BIND_PHASE = "volcano.sh/bind-phase"
VGPU_BIND_TIME = "volcano.sh/bind-time"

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

REASON_SCHEDULED = "Scheduled"  # also a condition of PodGroups
REASON_UNSCHEDULABLE = "Unschedulable"  # also a condition of PodGroups
REASON_SCHEDULABLE = "Schedulable"
REASON_SCHEDULER_ERROR = "SchedulerError"
REASON_FAILED_SCHEDULING = "FailedScheduling"
REASON_RESIZE_INFEASIBLE = "Infeasible"
REASON_INVALID = "Invalid"
REASON_NOT_ENOUGH_RESOURCES = "NotEnoughResources"
REASON_NOT_ENOUGH_TASKS = "NotEnoughTasks"
REASON_NOT_ENOUGH_PODS_OF_TASK = "NotEnoughPodsOfTask"
REASON_TASKS_READY = "tasks in gang are ready to be scheduled"
REASON_EVICT = "Evict"
REASON_EVICTION_REFUSED = "EvictionRefused"
REASON_PREEMPTION = "PreemptionByScheduler"
REASON_CONFIGURATION_REFUSED = "ConfigurationRefused"
REASON_LEADER_ELECTION = "LeaderElection"

TOKEN_HEADER = "X-Vcsched-Token"  # the bearer token of a question that comes through the API server's proxy
EXEC_EXTENSION = "client.authentication.k8s.io/exec"  # of a cluster in a kubeconfig: data for exec plugins

# Topology by node label. The value of a "required" or "preferred" annotation is the key of a node label.
TOPOLOGY_REQUIRED = "vcsched.io/topology-required"
TOPOLOGY_PREFERRED = "vcsched.io/topology-preferred"
SEGMENT_SIZE = "vcsched.io/segment-size"
SEGMENT_TOPOLOGY_REQUIRED = "vcsched.io/segment-topology-required"
KUEUE_TOPOLOGY_REQUIRED = "kueue.x-k8s.io/podset-required-topology"
KUEUE_TOPOLOGY_PREFERRED = "kueue.x-k8s.io/podset-preferred-topology"
KUEUE_SLICE_SIZE = "kueue.x-k8s.io/podset-slice-size"
KUEUE_SLICE_TOPOLOGY_REQUIRED = "kueue.x-k8s.io/podset-slice-required-topology"
KUEUE_PODSET_GROUP = "kueue.x-k8s.io/podset-group-name"
KUEUE_WORKLOAD = "kueue.x-k8s.io/workload"  # pod annotation: Kueue has admitted the pod and chosen its domain
KAI_TOPOLOGY_REQUIRED = "kai.scheduler/topology-required-placement"
KAI_TOPOLOGY_PREFERRED = "kai.scheduler/topology-preferred-placement"
KAI_SEGMENT_SIZE = "kai.scheduler/segment-size"
KAI_SEGMENT_TOPOLOGY_REQUIRED = "kai.scheduler/segment-topology-required-placement"
TASK_TOPOLOGY_AFFINITY = "volcano.sh/task-topology-affinity"  # this and the next two: PodGroup annotations
TASK_TOPOLOGY_ANTI_AFFINITY = "volcano.sh/task-topology-anti-affinity"
TASK_TOPOLOGY_ORDER = "volcano.sh/task-topology-task-order"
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
