# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: ray.io/v1
  kind: RayCluster
  metadata: {generation: 1, name: a, namespace: default, uid: 4709d8f6-cf38-4cee-9c72-e169cef04e1f}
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
      numOfHosts: 2
      priority: 0
      rayStartParams: {}
      replicas: 2
      template: *id001
  status:
    conditions:
    - {reason: Unknown, status: 'False', type: HeadPodReady}
    - {reason: RayClusterPodsProvisioning, status: 'False', type: RayClusterProvisioned}
    - {reason: RayClusterSuspended, status: 'False', type: RayClusterSuspended}
    - {reason: RayClusterSuspending, status: 'False', type: RayClusterSuspending}
    desiredCPU: '35'
    desiredGPU: '0'
    desiredMemory: '0'
    desiredTPU: '0'
    desiredWorkerReplicas: 4
    endpoints: {client: '10001', dashboard: '8265', gcs-server: '6379', metrics: '8080', serve: '8000'}
    head: {podName: a-head-kn5wd, serviceName: a-head-svc}
    maxWorkerReplicas: 20
    minWorkerReplicas: 2
    observedGeneration: 1
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-head-kn5wd
    namespace: default
    uid: c04e5c93-438b-4e04-963f-9f0c90d12e02
    generation: 1
    labels: {app.kubernetes.io/created-by: kuberay-operator, app.kubernetes.io/name: kuberay, ray.io/cluster: a, ray.io/group: headgroup,
      ray.io/identifier: a-head, ray.io/is-ray-node: 'yes', ray.io/node-type: head}
    annotations: {ray.io/ft-enabled: 'false', ray.io/kuberay-version: v1.7.0, ray.io/upgrade-strategy-recreate-hash: 7SEVPCJ1UHF189S526JDHBMJ3VQKEOSI}
    ownerReferences: &id002
    - {apiVersion: ray.io/v1, kind: RayCluster, name: a, uid: 4709d8f6-cf38-4cee-9c72-e169cef04e1f, controller: true}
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
    name: a-w-worker-4g568
    namespace: default
    uid: a0616a6f-07fd-453b-926e-c8b25e6284b2
    generation: 1
    labels: {app.kubernetes.io/created-by: kuberay-operator, app.kubernetes.io/name: kuberay, ray.io/cluster: a, ray.io/group: w,
      ray.io/identifier: a-worker, ray.io/is-ray-node: 'yes', ray.io/node-type: worker, ray.io/replica-host-index: '0', ray.io/worker-group-replica-index: '0',
      ray.io/worker-group-replica-name: w-8jhxf}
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
    name: a-w-worker-d5tst
    namespace: default
    uid: 4b16b96d-a075-40fd-ae07-8af2abd8dba2
    generation: 1
    labels: {app.kubernetes.io/created-by: kuberay-operator, app.kubernetes.io/name: kuberay, ray.io/cluster: a, ray.io/group: w,
      ray.io/identifier: a-worker, ray.io/is-ray-node: 'yes', ray.io/node-type: worker, ray.io/replica-host-index: '1', ray.io/worker-group-replica-index: '1',
      ray.io/worker-group-replica-name: w-sch6z}
    ownerReferences: *id002
  spec: *id003
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-w-worker-pk5mt
    namespace: default
    uid: a5322474-62cc-48d2-be14-c8d4622e7d40
    generation: 1
    labels: {app.kubernetes.io/created-by: kuberay-operator, app.kubernetes.io/name: kuberay, ray.io/cluster: a, ray.io/group: w,
      ray.io/identifier: a-worker, ray.io/is-ray-node: 'yes', ray.io/node-type: worker, ray.io/replica-host-index: '1', ray.io/worker-group-replica-index: '0',
      ray.io/worker-group-replica-name: w-8jhxf}
    ownerReferences: *id002
  spec: *id003
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-w-worker-xwkvq
    namespace: default
    uid: d996e248-e17f-4543-b41d-a73a0289e03e
    generation: 1
    labels: {app.kubernetes.io/created-by: kuberay-operator, app.kubernetes.io/name: kuberay, ray.io/cluster: a, ray.io/group: w,
      ray.io/identifier: a-worker, ray.io/is-ray-node: 'yes', ray.io/node-type: worker, ray.io/replica-host-index: '0', ray.io/worker-group-replica-index: '1',
      ray.io/worker-group-replica-name: w-sch6z}
    ownerReferences: *id002
  spec: *id003
  status: {phase: Pending}
