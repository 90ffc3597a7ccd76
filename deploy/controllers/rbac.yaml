# What the controllers may do. The comment above a rule names the controllers that need it; a rule can be removed
# when all of them are switched off with --controllers.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: vcsched-controllers
  namespace: volcano-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: vcsched-controllers
rules:
  # all: pods are watched, also to notice Volcano's controllers. A review tells whether a pod with their label in
  # another namespace has their rights.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
  # all: the token of a scraper is reviewed.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  # all
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  # job, queue, podgroup
  - apiGroups: [scheduling.volcano.sh]
    resources: [podgroups]
    verbs: [get, list, watch]
  # job, podgroup
  - apiGroups: [scheduling.volcano.sh]
    resources: [podgroups]
    verbs: [create, patch, delete]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, patch]
  # job, queue, webhook
  - apiGroups: [scheduling.volcano.sh]
    resources: [queues]
    verbs: [get, list, watch]
  # job, queue
  - apiGroups: [bus.volcano.sh]
    resources: [commands]
    verbs: [list, watch, delete]
  # queue
  - apiGroups: [scheduling.volcano.sh]
    resources: [queues, queues/status]
    verbs: [patch]
  # job, gc, cronjob, jobflow, jobtemplate
  - apiGroups: [batch.volcano.sh]
    resources: [jobs]
    verbs: [get, list, watch]
  # job: defaults are written into the spec. Owner references that block deletion need the finalizers.
  - apiGroups: [batch.volcano.sh]
    resources: [jobs, jobs/status, jobs/finalizers]
    verbs: [update]
  - apiGroups: [""]
    resources: [pods]
    verbs: [create]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, create]
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    verbs: [list, watch]
  # job, retry: when a pod of a gang fails, the heartbeats of the other nodes tell whether one of them has died.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [list]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
  # retry: whether evictions are paused
  - apiGroups: [scheduling.volcano.sh]
    resources: [queues]
    resourceNames: [root]
    verbs: [get]
  # retry, stop: a failed pod of a deleted namespace loses its finalizer, and a stopped pod gets a deadline.
  - apiGroups: [""]
    resources: [pods]
    verbs: [patch]
  # retry, podgroup, stop
  - apiGroups: [""]
    resources: [pods/status]
    verbs: [patch]
  # job, plugins svc and ray
  - apiGroups: [""]
    resources: [services]
    verbs: [get, create, delete]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, create, patch, delete]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, create, delete]
  # job, plugin ssh: not needed with --disable-job-plugins=ssh
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create, patch, delete]
  # gc, cronjob, jobflow
  - apiGroups: [batch.volcano.sh]
    resources: [jobs]
    verbs: [delete]
  # cronjob, jobflow
  - apiGroups: [batch.volcano.sh]
    resources: [jobs]
    verbs: [create]
  # cronjob
  - apiGroups: [batch.volcano.sh]
    resources: [cronjobs]
    verbs: [get, list, watch]
  - apiGroups: [batch.volcano.sh]
    resources: [cronjobs/status, cronjobs/finalizers]
    verbs: [update]
  # jobflow, jobtemplate
  - apiGroups: [flow.volcano.sh]
    resources: [jobtemplates]
    verbs: [get, list, watch]
  # jobflow
  - apiGroups: [flow.volcano.sh]
    resources: [jobflows]
    verbs: [get, list, watch]
  - apiGroups: [flow.volcano.sh]
    resources: [jobflows/status, jobflows/finalizers]
    verbs: [update]
  # jobtemplate
  - apiGroups: [flow.volcano.sh]
    resources: [jobtemplates/status]
    verbs: [update]
  # podgroup: annotations of the owner are inherited, and the group of a workload scaled to zero is deleted.
  - apiGroups: [apps]
    resources: [replicasets, statefulsets]
    verbs: [get, list, watch]
  - apiGroups: [apps]
    resources: [daemonsets]
    verbs: [get]
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch]
  # podgroup: a Job with the label vcsched.io/auto-resume is resumed when its dependencies are met.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [patch]
  # podgroup: such a Job also waits until its quotas have room for its whole gang.
  - apiGroups: [""]
    resources: [resourcequotas, limitranges]
    verbs: [list, watch]
  # stop: a workload that has reached its queue's time limit, or is idle, is ended so that it replaces no pod.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, patch]
  - apiGroups: [jobset.x-k8s.io]
    resources: [jobsets]
    verbs: [get]
  - apiGroups: [jobset.x-k8s.io]
    resources: [jobsets/status]
    verbs: [patch]
  - apiGroups: [sparkoperator.k8s.io]
    resources: [sparkapplications]
    verbs: [get, patch]
  - apiGroups: [ray.io]
    resources: [rayclusters, rayjobs]
    verbs: [get, patch]
  - apiGroups: [workspace.devfile.io]
    resources: [devworkspaces]
    verbs: [get, patch]
  - apiGroups: [kubeflow.org]
    resources: [pytorchjobs, tfjobs, xgboostjobs, jaxjobs, paddlejobs, mpijobs, notebooks, workspaces]
    verbs: [get, patch]
  # stop: Kueue would resume a suspended workload whose Workload is active.
  - apiGroups: [kueue.x-k8s.io]
    resources: [workloads]
    verbs: [list, patch]
  # job, podgroup, retry, webhook: the default queue of a namespace, and whether it is being deleted
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  # podgroup: the same without a request for each group
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [list, watch]
  # hypernode
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list, watch]
  - apiGroups: [topology.volcano.sh]
    resources: [hypernodes]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [topology.volcano.sh]
    resources: [hypernodes/status]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: vcsched-controllers
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: vcsched-controllers
subjects:
  - kind: ServiceAccount
    name: vcsched-controllers
    namespace: volcano-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: vcsched-controllers
  namespace: volcano-system
rules:
  # all: leader election
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [vc-controller-manager]
    verbs: [get, update]
  # hypernode: the discovery configuration
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [volcano-controller-configmap]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: vcsched-controllers
  namespace: volcano-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: vcsched-controllers
subjects:
  - kind: ServiceAccount
    name: vcsched-controllers
    namespace: volcano-system
