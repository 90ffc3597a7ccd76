apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: { name: default }
spec:
  resources:
    cpu: { quota: -1, limit: -1, overQuotaWeight: 1 }
    memory: { quota: -1, limit: -1, overQuotaWeight: 1 }
    gpu: { quota: 8, limit: 8, overQuotaWeight: 1 }
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: { name: training }
spec:
  parentQueue: default
  priority: 200
  resources:
    cpu: { quota: 2500, limit: 4000 }
    memory: { quota: 4000, limit: -1 }
    gpu: { quota: 12, limit: -1, overQuotaWeight: 2 }
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: { name: notebooks }
spec:
  parentQueue: default
  resources:
    cpu: { quota: 0, limit: -1 }
    memory: { quota: 0, limit: -1 }
    gpu: { quota: 4.5, limit: 16 }
---
apiVersion: v1
kind: Pod
metadata:
  name: half
  annotations: { gpu-fraction: "0.5" }
spec: { schedulerName: kai-scheduler }
