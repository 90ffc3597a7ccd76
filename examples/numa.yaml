# A machine with two NUMA nodes of 8 CPUs, of which 6 and 5 are free, and two pods that want theirs in one NUMA node: one of
# 5 CPUs runs, one of 8 waits and is told why. For the simulator, since it brings its own node; `numa-aware` must be in
# scheduler.conf (docs/scheduling/placement.md).
apiVersion: v1
kind: Node
metadata:
  name: twin
status:
  allocatable: &all {cpu: "16", memory: 64Gi, pods: "110"}
  capacity: *all
  conditions: [{type: Ready, status: "True"}]
---
# In a real cluster an agent on the node writes this.
apiVersion: nodeinfo.volcano.sh/v1alpha1
kind: Numatopology
metadata:
  name: twin
spec:
  policies: {CPUManagerPolicy: static, TopologyManagerPolicy: single-numa-node}
  numares:
    cpu: {allocatable: "0-5,8-12", capacity: 16}
  cpuDetail:
    "0": {numa: 0, socket: 0, core: 0}
    "1": {numa: 0, socket: 0, core: 0}
    "2": {numa: 0, socket: 0, core: 1}
    "3": {numa: 0, socket: 0, core: 1}
    "4": {numa: 0, socket: 0, core: 2}
    "5": {numa: 0, socket: 0, core: 2}
    "6": {numa: 0, socket: 0, core: 3}
    "7": {numa: 0, socket: 0, core: 3}
    "8": {numa: 1, socket: 1, core: 4}
    "9": {numa: 1, socket: 1, core: 4}
    "10": {numa: 1, socket: 1, core: 5}
    "11": {numa: 1, socket: 1, core: 5}
    "12": {numa: 1, socket: 1, core: 6}
    "13": {numa: 1, socket: 1, core: 6}
    "14": {numa: 1, socket: 1, core: 7}
    "15": {numa: 1, socket: 1, core: 7}
---
apiVersion: v1
kind: Pod
metadata:
  name: small
  namespace: default
  annotations: {volcano.sh/numa-topology-policy: single-numa-node}
spec:
  schedulerName: volcano
  containers:
    - name: main
      image: registry.k8s.io/pause:3.10
      resources:
        requests: &five {cpu: "5", memory: 1Gi}
        limits: *five
---
apiVersion: v1
kind: Pod
metadata:
  name: solver
  namespace: default
  annotations: {volcano.sh/numa-topology-policy: single-numa-node}
spec:
  schedulerName: volcano
  containers:
    - name: main
      image: registry.k8s.io/pause:3.10
      resources:
        requests: &eight {cpu: "8", memory: 1Gi}
        limits: *eight
