apiVersion: v1
kind: ConfigMap
metadata: { name: volcano-scheduler-configmap, namespace: default }
data:
  volcano-scheduler.conf: |
    actions: "enqueue, allocate"
    tiers:
    - plugins:
      - name: gang
      - name: proportoin
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: volcano-scheduler
  namespace: default
  labels: { app: volcano-scheduler }
spec:
  replicas: 0
  selector: { matchLabels: { app: volcano-scheduler } }
  template:
    metadata: { labels: { app: volcano-scheduler } }
    spec:
      containers:
        - name: scheduler
          image: vc-scheduler
          args: [--leader-elect=false, --node-worker-threads=40, -v=3, 2>&1]
          resources: { limits: { memory: 300Mi } }
      volumes: [{ name: config, configMap: { name: volcano-scheduler-configmap } }]
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: { name: research, resourceVersion: "7", labels: { team: a } }
spec: { weight: 2 }
status: { state: Open }
