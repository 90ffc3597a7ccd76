# What the scheduler may do: read what decides a placement, bind and evict pods, and write down what it decided.
# It also works with the wider role of the scheduler it replaces, so a Deployment may keep that one.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: vcsched-scheduler
  namespace: volcano-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: vcsched-scheduler
rules:
  # The picture of the cluster.
  - apiGroups: [""]
    resources: [nodes, namespaces, services, replicationcontrollers, resourcequotas]
    verbs: [list, watch]
  - apiGroups: [apps]
    resources: [replicasets, statefulsets]
    verbs: [list, watch]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list, watch]
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    verbs: [list, watch]
  # Where the volumes of pods are, and where new ones can be made. A volume is given to a claim, and a claim told its
  # node, before the pod is bound.
  - apiGroups: [""]
    resources: [persistentvolumeclaims, persistentvolumes]
    verbs: [get, list, watch, update]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses, csinodes, csidrivers, csistoragecapacities, volumeattachments]
    verbs: [list, watch]
  # Devices. A claim gets a finalizer, its allocation and its consumers before the pod is bound. Claims are created
  # only for extended resources that a device class backs. Templates are read to plan for pods that do not exist yet.
  - apiGroups: [resource.k8s.io]
    resources: [deviceclasses, resourceslices, resourceclaimtemplates, devicetaintrules]
    verbs: [list, watch]
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaims]
    verbs: [get, list, watch, create, update, patch]
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaims/status, resourceclaims/binding]
    verbs: [update]
  # How long vcjobs say they will run; read if the plugin reservation is configured.
  - apiGroups: [batch.volcano.sh]
    resources: [jobs]
    verbs: [list, watch]
  # For `explain`: whether a Job has a podFailurePolicy.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get]
  # --gangs-from=groups: the groups of Kubernetes, which get conditions, and of scheduler-plugins.
  - apiGroups: [scheduling.k8s.io]
    resources: [podgroups, compositepodgroups, workloads]
    verbs: [get, list, watch]
  - apiGroups: [scheduling.k8s.io]
    resources: [podgroups/status]
    verbs: [patch]
  - apiGroups: [scheduling.x-k8s.io]
    resources: [podgroups]
    verbs: [list, watch]
  # --gangs-from=owners. Only the kinds that the cluster serves are watched.
  - { apiGroups: [batch], resources: [jobs, cronjobs], verbs: [list, watch] }
  - { apiGroups: [jobset.x-k8s.io], resources: [jobsets], verbs: [list, watch] }
  - { apiGroups: [leaderworkerset.x-k8s.io], resources: [leaderworkersets], verbs: [list, watch] }
  - { apiGroups: [trainer.kubeflow.org], resources: [trainjobs], verbs: [list, watch] }
  - { apiGroups: [ray.io], resources: [rayclusters, rayjobs, rayservices], verbs: [list, watch] }
  - { apiGroups: [sparkoperator.k8s.io], resources: [sparkapplications], verbs: [list, watch] }
  - { apiGroups: [scheduler.grove.io], resources: [podgangs], verbs: [list, watch] }
  - { apiGroups: [serving.knative.dev], resources: [revisions], verbs: [list, watch] }
  - { apiGroups: [workspace.devfile.io], resources: [devworkspaces], verbs: [list, watch] }
  - { apiGroups: [argoproj.io], resources: [workflows], verbs: [list, watch] }
  - { apiGroups: [tekton.dev], resources: [taskruns, pipelineruns], verbs: [list, watch] }
  - apiGroups: [kubeflow.org]
    resources: [pytorchjobs, tfjobs, xgboostjobs, jaxjobs, paddlejobs, mpijobs, notebooks, workspaces]
    verbs: [list, watch]
  # With the same flag: what admission will add to pods that do not exist yet.
  - { apiGroups: [""], resources: [limitranges], verbs: [list, watch] }
  - { apiGroups: [node.k8s.io], resources: [runtimeclasses], verbs: [list, watch] }
  # The CPUs of nodes, as an agent on each reports them; read if the plugin numa-aware is configured.
  - apiGroups: [nodeinfo.volcano.sh]
    resources: [numatopologies]
    verbs: [list, watch]
  # The load of nodes, if metrics.type in the configuration is prometheus_adaptor.
  - apiGroups: [custom.metrics.k8s.io]
    resources: [nodes/node_cpu_usage_avg, nodes/node_memory_usage_avg]
    verbs: [get]
  # The domains of the network; read if the plugin network-topology-aware or group-topology-affinity is configured.
  - apiGroups: [topology.volcano.sh]
    resources: [hypernodes]
    verbs: [list, watch]
  # Pods: bind, evict (a plain delete, with the conditions that say why), and tell why one waits.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch, delete]
  - apiGroups: [""]
    resources: [pods/binding]
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  # PodGroups have no status subresource. Queues are created only if root or default is missing.
  - apiGroups: [scheduling.volcano.sh]
    resources: [podgroups]
    verbs: [get, list, watch, patch]
  - apiGroups: [scheduling.volcano.sh]
    resources: [queues]
    verbs: [get, list, watch, create]
  - apiGroups: [scheduling.volcano.sh]
    resources: [queues/status]
    verbs: [patch]
  # With the feature gate SchedulingGatesQueueAdmission: remove the gate from a pod.
  - apiGroups: [""]
    resources: [pods]
    verbs: [patch]
  # With the feature gate NamespaceQueue.
  - apiGroups: [scheduling.volcano.sh]
    resources: [namespacequeues]
    verbs: [get, list, watch]
  - apiGroups: [scheduling.volcano.sh]
    resources: [namespacequeues/status]
    verbs: [update]
  # With --scheduler-sharding-mode: report the nodes in use, and announce binds in an annotation of the node.
  - apiGroups: [shard.volcano.sh]
    resources: [nodeshards]
    verbs: [get, list, watch]
  - apiGroups: [shard.volcano.sh]
    resources: [nodeshards/status]
    verbs: [update]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, patch]
  # The device configuration of the plugin deviceshare. Its node locks use the rule for nodes above.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [volcano-vgpu-device-config]
    verbs: [get]
  # Unless --node-autoscaling is false: detect an autoscaler, and read its events about pods.
  - apiGroups: [karpenter.sh]
    resources: [nodepools]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [cluster-autoscaler-status]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [events]
    verbs: [list, watch]
  # What a caller may see, and whether a scraper may read the metrics.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: vcsched-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: vcsched-scheduler
subjects:
  - kind: ServiceAccount
    name: vcsched-scheduler
    namespace: volcano-system
---
# The lease that lets one replica at a time decide. A right to create cannot be limited to a name.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: vcsched-scheduler-lease
  namespace: volcano-system
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [volcano]
    verbs: [get, update]
  # Request pods, which ask an autoscaler for nodes. request-pods-policy.yaml allows no others.
  - apiGroups: [""]
    resources: [pods]
    verbs: [create]
  # The used time of jobs under a time limit, and the history of the plugin fairshare if it has persistState.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [vcsched-run-times, fairshare-usage-state]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: vcsched-scheduler-lease
  namespace: volcano-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: vcsched-scheduler-lease
subjects:
  - kind: ServiceAccount
    name: vcsched-scheduler
    namespace: volcano-system
