# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: kubeflow.org/v2beta1
  kind: MPIJob
  metadata: &id003 {generation: 1, name: a, namespace: default, uid: efc6bed5-2f11-4675-a080-0e1faf091404}
  spec: &id004
    launcherCreationPolicy: WaitForWorkersReady
    mpiImplementation: OpenMPI
    mpiReplicaSpecs:
      Launcher:
        replicas: 1
        template: &id001
          spec:
            containers:
            - image: none
              name: main
              resources:
                requests: {cpu: '8'}
            schedulerName: volcano
      Worker:
        replicas: 3
        template: *id001
    runLauncherAsWorker: false
    slotsPerWorker: 1
    sshAuthMountPath: /root/.ssh
  status:
    conditions:
    - {reason: MPIJobCreated, status: 'True', type: Created}
    replicaStatuses:
      Worker: {}
    startTime: '2026-12-27T20:07:17Z'
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0
    namespace: default
    uid: 392c74b6-3488-4e03-bbd6-eb16d48c885c
    generation: 1
    labels: &id009 {training.kubeflow.org/job-name: a, training.kubeflow.org/job-role: worker, training.kubeflow.org/operator-name: mpi-operator,
      training.kubeflow.org/replica-index: '0'}
    ownerReferences: &id002
    - {apiVersion: kubeflow.org/v2beta1, kind: MPIJob, name: a, uid: efc6bed5-2f11-4675-a080-0e1faf091404, controller: true}
  spec: &id010
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: Never
    terminationGracePeriodSeconds: 30
    hostname: a-worker-0
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-1
    namespace: default
    uid: 974bc2a0-4833-4f72-a150-9881546612f8
    generation: 1
    labels: &id011 {training.kubeflow.org/job-name: a, training.kubeflow.org/job-role: worker, training.kubeflow.org/operator-name: mpi-operator,
      training.kubeflow.org/replica-index: '1'}
    ownerReferences: *id002
  spec: &id012
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: Never
    terminationGracePeriodSeconds: 30
    hostname: a-worker-1
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-2
    namespace: default
    uid: 6978c7b3-02c0-4a88-a28d-4fd10e51073c
    generation: 1
    labels: &id013 {training.kubeflow.org/job-name: a, training.kubeflow.org/job-role: worker, training.kubeflow.org/operator-name: mpi-operator,
      training.kubeflow.org/replica-index: '2'}
    ownerReferences: *id002
  spec: &id014
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: Never
    terminationGracePeriodSeconds: 30
    hostname: a-worker-2
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
started:
- apiVersion: kubeflow.org/v2beta1
  kind: MPIJob
  metadata: *id003
  spec: *id004
  status:
    conditions:
    - {reason: MPIJobCreated, status: 'True', type: Created}
    replicaStatuses:
      Launcher: {}
      Worker: {active: 3}
    startTime: '2026-12-27T20:07:17Z'
- apiVersion: batch/v1
  kind: Job
  metadata: &id006
    name: a-launcher
    namespace: default
    uid: a83646ff-426a-4025-b60e-486906c7a6da
    generation: 1
    labels: {app: a}
    ownerReferences: *id002
  spec: &id007
    parallelism: 1
    completions: 1
    backoffLimit: 6
    selector:
      matchLabels: {batch.kubernetes.io/controller-uid: a83646ff-426a-4025-b60e-486906c7a6da}
    manualSelector: false
    template:
      metadata:
        labels: &id005 {batch.kubernetes.io/controller-uid: a83646ff-426a-4025-b60e-486906c7a6da, batch.kubernetes.io/job-name: a-launcher,
          controller-uid: a83646ff-426a-4025-b60e-486906c7a6da, job-name: a-launcher, training.kubeflow.org/job-name: a, training.kubeflow.org/job-role: launcher,
          training.kubeflow.org/operator-name: mpi-operator}
        ownerReferences: *id002
      spec:
        containers:
        - name: main
          image: none
          resources:
            requests: {cpu: '8'}
        restartPolicy: OnFailure
        terminationGracePeriodSeconds: 30
        hostname: a-launcher
        subdomain: a
        schedulerName: volcano
    completionMode: NonIndexed
    suspend: false
    podReplacementPolicy: Failed
  status:
    startTime: '2026-12-27T20:07:19Z'
    active: 1
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 0
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-launcher-hfwj5
    namespace: default
    uid: 1d3aef02-1bb4-4156-9abd-848026a1fb5a
    generation: 1
    labels: *id005
    ownerReferences:
    - {apiVersion: batch/v1, kind: Job, name: a-launcher, uid: a83646ff-426a-4025-b60e-486906c7a6da, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: OnFailure
    terminationGracePeriodSeconds: 30
    hostname: a-launcher
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
launched:
- apiVersion: kubeflow.org/v2beta1
  kind: MPIJob
  metadata: *id003
  spec: *id004
  status:
    conditions: &id008
    - {reason: MPIJobCreated, status: 'True', type: Created}
    - {reason: MPIJobRunning, status: 'True', type: Running}
    replicaStatuses:
      Launcher: {active: 1}
      Worker: {active: 3}
    startTime: '2026-12-27T20:07:17Z'
- apiVersion: batch/v1
  kind: Job
  metadata: *id006
  spec: *id007
  status:
    startTime: '2026-12-27T20:07:19Z'
    active: 1
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 1
replaced:
- apiVersion: kubeflow.org/v2beta1
  kind: MPIJob
  metadata: *id003
  spec: *id004
  status:
    conditions: *id008
    replicaStatuses:
      Launcher: {failed: 1}
      Worker: {}
    startTime: '2026-12-27T20:07:17Z'
- apiVersion: batch/v1
  kind: Job
  metadata: *id006
  spec: *id007
  status:
    startTime: '2026-12-27T20:07:19Z'
    failed: 1
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 0
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0
    namespace: default
    uid: 0349b71a-81f8-4f64-aafa-877b54ca85a5
    generation: 1
    labels: *id009
    ownerReferences: *id002
  spec: *id010
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-1
    namespace: default
    uid: 05b6bb6d-dc6a-4273-b48e-5f30b0d34dd4
    generation: 1
    labels: *id011
    ownerReferences: *id002
  spec: *id012
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-2
    namespace: default
    uid: d08006eb-a203-4e1b-9515-143c1fe07b43
    generation: 1
    labels: *id013
    ownerReferences: *id002
  spec: *id014
  status: {phase: Pending}
