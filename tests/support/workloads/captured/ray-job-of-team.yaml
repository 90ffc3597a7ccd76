# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: ray.io/v1
  kind: RayJob
  metadata: &id006
    generation: 2
    labels: {volcano.sh/queue-name: team}
    name: a
    namespace: default
    uid: 2b67f1da-b2c2-4437-af2f-700f87648def
  spec: &id007
    backoffLimit: 0
    entrypoint: 'true'
    rayClusterSpec: &id002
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
    submissionMode: K8sJobMode
    submitterPodTemplate:
      metadata: {}
      spec:
        containers:
        - image: none
          name: main
          resources:
            requests: {cpu: '1'}
        restartPolicy: Never
        schedulerName: volcano
    ttlSecondsAfterFinished: 0
  status:
    failed: 0
    jobDeploymentStatus: Initializing
    jobId: a-5mjrk
    rayClusterName: a-hlcws
    rayClusterStatus: &id003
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
      head: {podName: a-hlcws-head-tqntl, serviceName: a-hlcws-head-svc}
      maxWorkerReplicas: 10
      minWorkerReplicas: 2
      observedGeneration: 1
    rayJobInfo: {}
    startTime: '2026-12-27T20:07:54Z'
    succeeded: 0
- apiVersion: ray.io/v1
  kind: RayCluster
  metadata: &id008
    generation: 1
    labels: {ray.io/job-submission-mode: K8sJobMode, ray.io/originated-from-cr-name: a, ray.io/originated-from-crd: RayJob,
      volcano.sh/queue-name: team}
    name: a-hlcws
    namespace: default
    ownerReferences:
    - {apiVersion: ray.io/v1, controller: true, kind: RayJob, name: a, uid: 2b67f1da-b2c2-4437-af2f-700f87648def}
    uid: 93bfeb3d-cc05-475d-8a9d-679d81d33847
  spec: *id002
  status: *id003
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-hlcws-head-tqntl
    namespace: default
    uid: c187015f-969b-4df1-8c0c-fe9d0639cb8b
    generation: 1
    labels: {app.kubernetes.io/created-by: kuberay-operator, app.kubernetes.io/name: kuberay, ray.io/cluster: a-hlcws, ray.io/group: headgroup,
      ray.io/identifier: a-hlcws-head, ray.io/is-ray-node: 'yes', ray.io/node-type: head}
    annotations: {ray.io/ft-enabled: 'false', ray.io/kuberay-version: v1.7.0, ray.io/upgrade-strategy-recreate-hash: 9KOBTN4NB1H85B66G04T3H0416A3Q74T}
    ownerReferences: &id004
    - {apiVersion: ray.io/v1, kind: RayCluster, name: a-hlcws, uid: 93bfeb3d-cc05-475d-8a9d-679d81d33847, controller: true}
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
    name: a-hlcws-w-worker-7tpv7
    namespace: default
    uid: db732edd-98dd-43e3-87dc-b6af8f24cbeb
    generation: 1
    labels: {app.kubernetes.io/created-by: kuberay-operator, app.kubernetes.io/name: kuberay, ray.io/cluster: a-hlcws, ray.io/group: w,
      ray.io/identifier: a-hlcws-worker, ray.io/is-ray-node: 'yes', ray.io/node-type: worker, ray.io/worker-group-replica-index: '1'}
    ownerReferences: *id004
  spec: &id005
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
    name: a-hlcws-w-worker-8cz4h
    namespace: default
    uid: a0ff3563-0d63-407d-ae10-4990e70a99fe
    generation: 1
    labels: {app.kubernetes.io/created-by: kuberay-operator, app.kubernetes.io/name: kuberay, ray.io/cluster: a-hlcws, ray.io/group: w,
      ray.io/identifier: a-hlcws-worker, ray.io/is-ray-node: 'yes', ray.io/node-type: worker, ray.io/worker-group-replica-index: '0'}
    ownerReferences: *id004
  spec: *id005
  status: {phase: Pending}
started:
- apiVersion: ray.io/v1
  kind: RayJob
  metadata: *id006
  spec: *id007
  status:
    dashboardURL: a-hlcws-head-svc.ray-job-of-team.svc.cluster.local:8265
    failed: 0
    jobDeploymentStatus: Running
    jobId: a-5mjrk
    jobStatus: RUNNING
    rayClusterName: a-hlcws
    rayClusterStatus: &id009
      availableWorkerReplicas: 2
      conditions:
      - {reason: HeadPodRunningAndReady, status: 'True', type: HeadPodReady}
      - {reason: AllPodRunningAndReadyFirstTime, status: 'True', type: RayClusterProvisioned}
      - {reason: RayClusterSuspended, status: 'False', type: RayClusterSuspended}
      - {reason: RayClusterSuspending, status: 'False', type: RayClusterSuspending}
      desiredCPU: '3'
      desiredGPU: '0'
      desiredMemory: '0'
      desiredTPU: '0'
      desiredWorkerReplicas: 2
      endpoints: {client: '10001', dashboard: '8265', gcs-server: '6379', metrics: '8080', serve: '8000'}
      head: {podName: a-hlcws-head-tqntl, serviceName: a-hlcws-head-svc}
      maxWorkerReplicas: 10
      minWorkerReplicas: 2
      observedGeneration: 1
      readyWorkerReplicas: 2
      state: ready
      stateTransitionTimes: {ready: '2026-12-27T20:07:56Z'}
    rayJobInfo: {}
    startTime: '2026-12-27T20:07:54Z'
    succeeded: 0
- apiVersion: ray.io/v1
  kind: RayCluster
  metadata: *id008
  spec: *id002
  status: *id009
- apiVersion: batch/v1
  kind: Job
  metadata:
    name: a
    namespace: default
    uid: 4075570f-8ce1-4d76-8d33-e0ae9b8f1c33
    generation: 1
    labels: {app.kubernetes.io/created-by: kuberay-operator, ray.io/originated-from-cr-name: a, ray.io/originated-from-crd: RayJob}
    ownerReferences:
    - {apiVersion: ray.io/v1, kind: RayJob, name: a, uid: 2b67f1da-b2c2-4437-af2f-700f87648def, controller: true}
  spec:
    parallelism: 1
    completions: 1
    backoffLimit: 2
    selector:
      matchLabels: {batch.kubernetes.io/controller-uid: 4075570f-8ce1-4d76-8d33-e0ae9b8f1c33}
    manualSelector: false
    template:
      metadata:
        labels: &id010 {app.kubernetes.io/created-by: kuberay-operator, batch.kubernetes.io/controller-uid: 4075570f-8ce1-4d76-8d33-e0ae9b8f1c33,
          batch.kubernetes.io/job-name: a, controller-uid: 4075570f-8ce1-4d76-8d33-e0ae9b8f1c33, job-name: a, ray.io/originated-from-cr-name: a,
          ray.io/originated-from-crd: RayJob}
      spec:
        containers:
        - name: main
          image: none
          resources:
            requests: {cpu: '1'}
        restartPolicy: Never
        terminationGracePeriodSeconds: 30
        schedulerName: volcano
    completionMode: NonIndexed
    suspend: false
    podReplacementPolicy: TerminatingOrFailed
  status:
    startTime: '2026-12-27T20:07:56Z'
    active: 1
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 0
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-bd47v
    namespace: default
    uid: e5e9f45e-883c-4cf8-9d81-8408d8d29ce1
    generation: 1
    labels: *id010
    ownerReferences:
    - {apiVersion: batch/v1, kind: Job, name: a, uid: 4075570f-8ce1-4d76-8d33-e0ae9b8f1c33, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '1'}
    restartPolicy: Never
    terminationGracePeriodSeconds: 30
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
