# A model server on several nodes beside batch jobs. Each replica, a leader and a worker, is a gang of its own.
# With the action preempt, its priority lets it take the GPUs of the batch jobs in its queue.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: { name: serving }
value: 1000
---
apiVersion: leaderworkerset.x-k8s.io/v1
kind: LeaderWorkerSet
metadata:
  name: llm
  annotations: { scheduling.volcano.sh/queue-name: default }
spec:
  replicas: 2
  leaderWorkerTemplate:
    size: 2
    restartPolicy: RecreateGroupOnPodRestart
    workerTemplate:
      spec:
        schedulerName: volcano
        priorityClassName: serving
        containers:
          - name: server
            image: registry.example.com/server:1.0
            resources:
              requests: { cpu: "4", memory: 16Gi }
              limits: { nvidia.com/gpu: 1 }
