apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata:
  name: top
spec:
  parent: root
  deserved:
    nvidia.com/gpu: '32'
    pods: '4'
  capability:
    nvidia.com/gpu: '32'
    pods: '4'
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata:
  name: lab
spec:
  parent: top
  deserved:
    nvidia.com/gpu: '16'
    pods: '2'
  capability:
    pods: '3'
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata:
  name: c
spec:
  parent: top
  deserved:
    nvidia.com/gpu: '8'
    pods: '2'
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata:
  name: d
spec:
  parent: top
  deserved:
    nvidia.com/gpu: '8'
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata:
  name: a
spec:
  parent: lab
  deserved:
    nvidia.com/gpu: '8'
    pods: '2'
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata:
  name: b
spec:
  parent: lab
  deserved:
    nvidia.com/gpu: '8'
