# A queue that may use 4 cpu, and two gangs in it: one of 3 pods runs, one of 5 waits with a reason.
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata:
  name: limited
spec:
  capability:
    cpu: "4"
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: PodGroup
metadata:
  name: fits
  namespace: default
spec:
  queue: limited
  minMember: 3
  minResources: {cpu: "3"}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: fits
  namespace: default
spec:
  replicas: 3
  selector:
    matchLabels: {app: fits}
  template:
    metadata:
      labels: {app: fits}
      annotations:
        scheduling.k8s.io/group-name: fits
    spec:
      schedulerName: volcano
      containers:
        - name: work
          image: registry.k8s.io/pause:3.10
          resources:
            requests: {cpu: "1"}
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: PodGroup
metadata:
  name: waits
  namespace: default
spec:
  queue: limited
  minMember: 5
  minResources: {cpu: "5"}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: waits
  namespace: default
spec:
  replicas: 5
  selector:
    matchLabels: {app: waits}
  template:
    metadata:
      labels: {app: waits}
      annotations:
        scheduling.k8s.io/group-name: waits
    spec:
      schedulerName: volcano
      containers:
        - name: work
          image: registry.k8s.io/pause:3.10
          resources:
            requests: {cpu: "1"}
