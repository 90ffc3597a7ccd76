# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: ray.io/v1
  kind: RayCluster
  metadata: {generation: 1, name: a, namespace: default, uid: bf3477fb-5ee6-4265-aa6c-d584f22c9e54}
  spec:
    enableInTreeAutoscaling: true
    headGroupSpec:
      rayStartParams: {}
      template: &id001
        spec:
          containers:
          - image: none
            name: main
            resources:
              requests: {cpu: '7'}
          schedulerName: volcano
    rayVersion: 2.46.0
    workerGroupSpecs:
    - groupName: w
      maxReplicas: 10
      minReplicas: 1
      numOfHosts: 1
      priority: 0
      rayStartParams: {}
      replicas: 3
      template: *id001
  status:
    conditions:
    - {reason: Unknown, status: 'False', type: HeadPodReady}
    - {reason: RayClusterPodsProvisioning, status: 'False', type: RayClusterProvisioned}
    - {reason: RayClusterSuspended, status: 'False', type: RayClusterSuspended}
    - {reason: RayClusterSuspending, status: 'False', type: RayClusterSuspending}
    desiredCPU: '28'
    desiredGPU: '0'
    desiredMemory: '0'
    desiredTPU: '0'
    desiredWorkerReplicas: 3
    endpoints: {client: '10001', dashboard: '8265', gcs-server: '6379', metrics: '8080', serve: '8000'}
    head: {podName: a-head-zrcc9, serviceName: a-head-svc}
    maxWorkerReplicas: 10
    minWorkerReplicas: 1
    observedGeneration: 1
- apiVersion: scheduling.volcano.sh/v1beta1
  kind: PodGroup
  metadata:
    generation: 1
    name: ray-a-pg
    namespace: default
    ownerReferences:
    - {apiVersion: ray.io/v1, controller: true, kind: RayCluster, name: a, uid: bf3477fb-5ee6-4265-aa6c-d584f22c9e54}
    uid: 3b20fdc4-a57a-4e66-8ce3-e1400243ad10
  spec:
    minMember: 2
    minResources: {cpu: '14'}
    queue: default
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-head-zrcc9
    namespace: default
    uid: 0745cee5-2cc9-4168-b2f5-c9273c137c7c
    generation: 1
    labels: {app.kubernetes.io/created-by: kuberay-operator, app.kubernetes.io/name: kuberay, ray.io/cluster: a, ray.io/group: headgroup,
      ray.io/identifier: a-head, ray.io/is-ray-node: 'yes', ray.io/node-type: head}
    annotations: {ray.io/ft-enabled: 'false', ray.io/kuberay-version: v1.7.0, ray.io/upgrade-strategy-recreate-hash: U0CQ8PFF6BIMS35O8TTD7MEPOLJE9E18,
      scheduling.k8s.io/group-name: ray-a-pg, volcano.sh/task-spec: headgroup}
    ownerReferences: &id002
    - {apiVersion: ray.io/v1, kind: RayCluster, name: a, uid: bf3477fb-5ee6-4265-aa6c-d584f22c9e54, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '7'}
    - name: autoscaler
      image: none
      resources:
        limits: {cpu: 500m, memory: 512Mi}
        requests: {cpu: 500m, memory: 512Mi}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    serviceAccountName: a
    serviceAccount: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-w-worker-7nkd8
    namespace: default
    uid: c2080cca-ea80-4107-9dcd-c9760d3c9606
    generation: 1
    labels: {app.kubernetes.io/created-by: kuberay-operator, app.kubernetes.io/name: kuberay, ray.io/cluster: a, ray.io/group: w,
      ray.io/identifier: a-worker, ray.io/is-ray-node: 'yes', ray.io/node-type: worker, ray.io/worker-group-replica-index: '0'}
    annotations: {scheduling.k8s.io/group-name: ray-a-pg, volcano.sh/task-spec: w}
    ownerReferences: *id002
  spec: &id003
    initContainers:
    - name: wait-gcs-ready
      image: none
      resources:
        limits: {cpu: 200m, memory: 256Mi}
        requests: {cpu: 200m, memory: 256Mi}
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '7'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-w-worker-7t6q8
    namespace: default
    uid: 59006117-b7f0-4946-b5a7-8e8775da6815
    generation: 1
    labels: {app.kubernetes.io/created-by: kuberay-operator, app.kubernetes.io/name: kuberay, ray.io/cluster: a, ray.io/group: w,
      ray.io/identifier: a-worker, ray.io/is-ray-node: 'yes', ray.io/node-type: worker, ray.io/worker-group-replica-index: '2'}
    annotations: {scheduling.k8s.io/group-name: ray-a-pg, volcano.sh/task-spec: w}
    ownerReferences: *id002
  spec: *id003
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-w-worker-kg4t2
    namespace: default
    uid: 880ca6c6-6896-4876-aa07-9a5ec1f7e2b7
    generation: 1
    labels: {app.kubernetes.io/created-by: kuberay-operator, app.kubernetes.io/name: kuberay, ray.io/cluster: a, ray.io/group: w,
      ray.io/identifier: a-worker, ray.io/is-ray-node: 'yes', ray.io/node-type: worker, ray.io/worker-group-replica-index: '1'}
    annotations: {scheduling.k8s.io/group-name: ray-a-pg, volcano.sh/task-spec: w}
    ownerReferences: *id002
  spec: *id003
  status: {phase: Pending}
