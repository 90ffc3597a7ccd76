# teams.yaml
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata:
  name: vision
  annotations: {vcsched.io/protection-limit: 1h}
spec: {weight: 3, allowedNamespaces: [vision]}
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata:
  name: speech
  annotations: {vcsched.io/protection-limit: 1h}
spec: {weight: 1, allowedNamespaces: [speech]}
---
apiVersion: v1
kind: Namespace
metadata:
  name: vision
  annotations: {scheduling.volcano.sh/queue-name: vision}
---
apiVersion: v1
kind: Namespace
metadata:
  name: speech
  annotations: {scheduling.volcano.sh/queue-name: speech}
