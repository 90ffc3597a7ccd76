apiVersion: kueue.x-k8s.io/v1beta2
kind: ResourceFlavor
metadata: { name: fast }
spec:
  nodeLabels: { nvidia.com/gpu.product: h100 }
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ResourceFlavor
metadata: { name: cheap }
spec:
  nodeLabels: { pool: old }
---
apiVersion: v1
kind: Node
metadata:
  name: old-0
  labels: { pool: old, nvidia.com/gpu.product: t4 }
status:
  allocatable: { nvidia.com/gpu: "8" }
---
apiVersion: v1
kind: Node
metadata:
  name: old-cpus
  labels: { pool: old }
status:
  allocatable: { nvidia.com/gpu: "0" }
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata: { name: a }
spec:
  cohortName: lab
  namespaceSelector: {}
  preemption: { reclaimWithinCohort: Any }
  resourceGroups:
    - coveredResources: [nvidia.com/gpu]
      flavors:
        - name: fast
          resources: [{ name: nvidia.com/gpu, nominalQuota: 8 }]
        - name: cheap
          resources: [{ name: nvidia.com/gpu, nominalQuota: 8, borrowingLimit: 0 }]
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata: { name: b }
spec:
  cohortName: lab
  namespaceSelector: {}
  preemption: { reclaimWithinCohort: Any }
  resourceGroups:
    - coveredResources: [nvidia.com/gpu]
      flavors:
        - name: fast
          resources: [{ name: nvidia.com/gpu, nominalQuota: 24, lendingLimit: 16 }]
        - name: cheap
          resources: [{ name: nvidia.com/gpu, nominalQuota: 0 }]
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata: { name: c }
spec:
  cohortName: lab
  namespaceSelector: {}
  preemption: { reclaimWithinCohort: Any }
  resourceGroups:
    - coveredResources: [nvidia.com/gpu]
      flavors:
        - name: cheap
          resources: [{ name: nvidia.com/gpu, nominalQuota: 16 }]
