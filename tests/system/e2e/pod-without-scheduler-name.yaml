# A pod as Metaflow, Snakemake or KubeSpawner create it. It asks for more GPUs than its team may use.
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: speech}
spec: {weight: 1, allowedNamespaces: [speech], capability: {nvidia.com/gpu: 2}}
---
apiVersion: v1
kind: Namespace
metadata:
  name: speech
  annotations: {scheduling.volcano.sh/queue-name: speech}
---
apiVersion: v1
kind: Pod
metadata: {name: step, namespace: speech}
spec:
  restartPolicy: Never
  containers: [{name: main, image: busybox, command: [sleep, "600"], resources: {limits: {cpu: 1, nvidia.com/gpu: 8}}}]
