# For deviceshare.AscendMindClusterVNPUEnable: the scheduler reads the health of each node's chips from a ConfigMap that
# is named after the node, so these rights cannot be limited to names. Apply this after MindCluster is installed.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: vcsched-scheduler-mindcluster
rules:
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: vcsched-scheduler-mindcluster
  namespace: kube-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: vcsched-scheduler-mindcluster
subjects:
  - kind: ServiceAccount
    name: vcsched-scheduler
    namespace: volcano-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: vcsched-scheduler-mindcluster
  namespace: mindx-dl
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: vcsched-scheduler-mindcluster
subjects:
  - kind: ServiceAccount
    name: vcsched-scheduler
    namespace: volcano-system
