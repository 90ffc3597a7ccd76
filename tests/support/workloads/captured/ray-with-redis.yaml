# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: ray.io/v1
  kind: RayCluster
  metadata: {generation: 2, name: a, namespace: default, uid: 9c3f8cbc-58b3-47db-a5b5-f9cf49beea6b}
  spec: &id004
    gcsFaultToleranceOptions: {redisAddress: 'redis.invalid:6379'}
    headGroupSpec:
      rayStartParams: {}
      template: &id001
        metadata: {}
        spec:
          containers:
          - image: none
            name: main
            resources:
              requests: {cpu: '1'}
          schedulerName: volcano
    rayVersion: 2.46.0
    workerGroupSpecs:
    - groupName: w
      maxReplicas: 10
      minReplicas: 2
      numOfHosts: 1
      priority: 0
      rayStartParams: {}
      replicas: 2
      scaleStrategy: {}
      template: *id001
  status: &id005
    conditions:
    - {reason: Unknown, status: 'False', type: HeadPodReady}
    - {reason: RayClusterPodsProvisioning, status: 'False', type: RayClusterProvisioned}
    - {reason: RayClusterSuspended, status: 'False', type: RayClusterSuspended}
    - {reason: RayClusterSuspending, status: 'False', type: RayClusterSuspending}
    desiredCPU: '3'
    desiredGPU: '0'
    desiredMemory: '0'
    desiredTPU: '0'
    desiredWorkerReplicas: 2
    endpoints: {client: '10001', dashboard: '8265', gcs-server: '6379', metrics: '8080', serve: '8000'}
    head: {podName: a-head-mrw4b, serviceName: a-head-svc}
    maxWorkerReplicas: 10
    minWorkerReplicas: 2
    observedGeneration: 2
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-head-mrw4b
    namespace: default
    uid: 7145d51f-c844-4c7c-82c7-1ea5d1f16a3a
    generation: 1
    labels: {app.kubernetes.io/created-by: kuberay-operator, app.kubernetes.io/name: kuberay, ray.io/cluster: a, ray.io/group: headgroup,
      ray.io/identifier: a-head, ray.io/is-ray-node: 'yes', ray.io/node-type: head}
    annotations: {ray.io/external-storage-namespace: 9c3f8cbc-58b3-47db-a5b5-f9cf49beea6b, ray.io/ft-enabled: 'true', ray.io/kuberay-version: v1.7.0,
      ray.io/upgrade-strategy-recreate-hash: QL6RG0DHT2ES14GBCI4G730SAVGSU003}
    ownerReferences: &id002
    - {apiVersion: ray.io/v1, kind: RayCluster, name: a, uid: 9c3f8cbc-58b3-47db-a5b5-f9cf49beea6b, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '1'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-w-worker-qlpzs
    namespace: default
    uid: 27ddd730-d217-4dce-8729-f96476082215
    generation: 1
    labels: {app.kubernetes.io/created-by: kuberay-operator, app.kubernetes.io/name: kuberay, ray.io/cluster: a, ray.io/group: w,
      ray.io/identifier: a-worker, ray.io/is-ray-node: 'yes', ray.io/node-type: worker, ray.io/worker-group-replica-index: '1'}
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
        requests: {cpu: '1'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-w-worker-s7mvt
    namespace: default
    uid: b35f842f-434f-4e15-91b3-2dbf043599f0
    generation: 1
    labels: {app.kubernetes.io/created-by: kuberay-operator, app.kubernetes.io/name: kuberay, ray.io/cluster: a, ray.io/group: w,
      ray.io/identifier: a-worker, ray.io/is-ray-node: 'yes', ray.io/node-type: worker, ray.io/worker-group-replica-index: '0'}
    ownerReferences: *id002
  spec: *id003
  status: {phase: Pending}
deleted:
- apiVersion: ray.io/v1
  kind: RayCluster
  metadata: {deletionGracePeriodSeconds: 0, deletionTimestamp: '2026-12-27T20:07:42Z', generation: 3, name: a, namespace: default,
    uid: 9c3f8cbc-58b3-47db-a5b5-f9cf49beea6b}
  spec: *id004
  status: *id005
- apiVersion: batch/v1
  kind: Job
  metadata:
    name: a-redis-cleanup
    namespace: default
    uid: 92d157b3-0bd0-4730-a604-aae615eb1f79
    generation: 1
    labels: {app.kubernetes.io/created-by: kuberay-operator, app.kubernetes.io/name: kuberay, ray.io/cluster: a, ray.io/group: headgroup,
      ray.io/identifier: a-head, ray.io/is-ray-node: 'yes', ray.io/node-type: redis-cleanup}
    annotations: &id006 {ray.io/external-storage-namespace: 9c3f8cbc-58b3-47db-a5b5-f9cf49beea6b, ray.io/ft-enabled: 'true'}
    ownerReferences: *id002
  spec:
    parallelism: 1
    completions: 1
    activeDeadlineSeconds: 300
    backoffLimit: 0
    selector:
      matchLabels: {batch.kubernetes.io/controller-uid: 92d157b3-0bd0-4730-a604-aae615eb1f79}
    manualSelector: false
    template:
      metadata:
        namespace: default
        labels: &id007 {app.kubernetes.io/created-by: kuberay-operator, app.kubernetes.io/name: kuberay, batch.kubernetes.io/controller-uid: 92d157b3-0bd0-4730-a604-aae615eb1f79,
          batch.kubernetes.io/job-name: a-redis-cleanup, controller-uid: 92d157b3-0bd0-4730-a604-aae615eb1f79, job-name: a-redis-cleanup,
          ray.io/cluster: a, ray.io/group: headgroup, ray.io/identifier: a-head, ray.io/is-ray-node: 'yes', ray.io/node-type: redis-cleanup}
        annotations: *id006
        ownerReferences: *id002
      spec:
        containers: &id008
        - name: main
          image: none
          resources:
            limits: {cpu: 200m, memory: 256Mi}
            requests: {cpu: 200m, memory: 256Mi}
        restartPolicy: Never
        terminationGracePeriodSeconds: 30
        schedulerName: volcano
    completionMode: NonIndexed
    suspend: false
    podReplacementPolicy: TerminatingOrFailed
  status:
    startTime: '2026-12-27T20:07:42Z'
    active: 1
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 0
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-redis-cleanup-7w84f
    namespace: default
    uid: 632ffb4b-ef0f-47cc-8af5-6efbd46554e4
    generation: 1
    labels: *id007
    annotations: *id006
    ownerReferences:
    - {apiVersion: batch/v1, kind: Job, name: a-redis-cleanup, uid: 92d157b3-0bd0-4730-a604-aae615eb1f79, controller: true}
  spec:
    containers: *id008
    restartPolicy: Never
    terminationGracePeriodSeconds: 30
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
finished: []
