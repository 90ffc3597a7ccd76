apiVersion: kueue.x-k8s.io/v1beta1
kind: ResourceFlavor
metadata: { name: spot }
spec:
  nodeLabels: { pool: spot }
---
apiVersion: kueue.x-k8s.io/v1beta1
kind: ClusterQueue
metadata: { name: vision }
spec:
  cohort: research
  namespaceSelector: {}
  queueingStrategy: StrictFIFO
  preemption: { reclaimWithinCohort: Any }
  resourceGroups:
    - coveredResources: [cpu, memory]
      flavors:
        - name: on-demand
          resources:
            - { name: cpu, nominalQuota: 4, borrowingLimit: 1, lendingLimit: 3 }
            - { name: memory, nominalQuota: 16Gi }
        - name: spot
          resources:
            - { name: cpu, nominalQuota: "2", borrowingLimit: 500m }
            - { name: memory, nominalQuota: 8Gi, borrowingLimit: 1Gi }
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata: { name: speech }
spec:
  cohortName: research
  namespaceSelector: { matchLabels: { team: speech } }
  fairSharing: { weight: "2" }
  resourceGroups:
    - coveredResources: [cpu]
      flavors:
        - name: on-demand
          resources: [{ name: cpu, nominalQuota: 4 }]
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: Cohort
metadata: { name: research }
spec:
  resourceGroups:
    - coveredResources: [cpu]
      flavors:
        - name: on-demand
          resources: [{ name: cpu, nominalQuota: 2 }]
---
apiVersion: kueue.x-k8s.io/v1beta1
kind: ClusterQueue
metadata: { name: alone }
spec:
  namespaceSelector: {}
  resourceGroups:
    - coveredResources: [cpu]
      flavors:
        - name: on-demand
          resources: [{ name: cpu, nominalQuota: 3 }]
---
apiVersion: kueue.x-k8s.io/v1beta1
kind: LocalQueue
metadata: { name: main, namespace: cameras }
spec: { clusterQueue: vision }
---
apiVersion: kueue.x-k8s.io/v1beta1
kind: WorkloadPriorityClass
metadata: { name: urgent }
value: 1000
---
apiVersion: batch/v1
kind: Job
metadata:
  name: train
  namespace: default
  labels: { kueue.x-k8s.io/queue-name: main }
spec:
  suspend: true
  template:
    spec:
      restartPolicy: Never
      containers: [{ name: work, image: work }]
