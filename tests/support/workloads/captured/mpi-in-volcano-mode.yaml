# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: kubeflow.org/v2beta1
  kind: MPIJob
  metadata: &id003 {generation: 1, name: a, namespace: default, uid: 5c95ae02-5cfc-4275-aefb-224af18cf3d6}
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
    startTime: '2026-12-28T00:40:02Z'
- apiVersion: scheduling.volcano.sh/v1beta1
  kind: PodGroup
  metadata:
    generation: 1
    name: a
    namespace: default
    ownerReferences:
    - {apiVersion: kubeflow.org/v2beta1, controller: true, kind: MPIJob, name: a, uid: 5c95ae02-5cfc-4275-aefb-224af18cf3d6}
    uid: 347690ed-278c-44b6-bc91-74d7ca636a99
  spec:
    minMember: 4
    minResources: {cpu: '32'}
    queue: default
  status: {}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0
    namespace: default
    uid: 0f6fd2be-8e94-41fc-8a81-759d14766583
    generation: 1
    labels: {training.kubeflow.org/job-name: a, training.kubeflow.org/job-role: worker, training.kubeflow.org/operator-name: mpi-operator,
      training.kubeflow.org/replica-index: '0'}
    annotations: {scheduling.k8s.io/group-name: a}
    ownerReferences: &id002
    - {apiVersion: kubeflow.org/v2beta1, kind: MPIJob, name: a, uid: 5c95ae02-5cfc-4275-aefb-224af18cf3d6, controller: true}
  spec:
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
    uid: 1e961450-0b54-4e6d-ab6d-45617caf7d81
    generation: 1
    labels: {training.kubeflow.org/job-name: a, training.kubeflow.org/job-role: worker, training.kubeflow.org/operator-name: mpi-operator,
      training.kubeflow.org/replica-index: '1'}
    annotations: {scheduling.k8s.io/group-name: a}
    ownerReferences: *id002
  spec:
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
    uid: aeced4c7-b72e-4e38-b8c6-8692d5d6d221
    generation: 1
    labels: {training.kubeflow.org/job-name: a, training.kubeflow.org/job-role: worker, training.kubeflow.org/operator-name: mpi-operator,
      training.kubeflow.org/replica-index: '2'}
    annotations: {scheduling.k8s.io/group-name: a}
    ownerReferences: *id002
  spec:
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
    startTime: '2026-12-28T00:40:02Z'
- apiVersion: batch/v1
  kind: Job
  metadata:
    name: a-launcher
    namespace: default
    uid: 6ea65849-02c1-4e6f-bcda-9d8f3e4399f1
    generation: 1
    labels: {app: a}
    ownerReferences: *id002
  spec:
    parallelism: 1
    completions: 1
    backoffLimit: 6
    selector:
      matchLabels: {batch.kubernetes.io/controller-uid: 6ea65849-02c1-4e6f-bcda-9d8f3e4399f1}
    manualSelector: false
    template:
      metadata:
        labels: &id005 {batch.kubernetes.io/controller-uid: 6ea65849-02c1-4e6f-bcda-9d8f3e4399f1, batch.kubernetes.io/job-name: a-launcher,
          controller-uid: 6ea65849-02c1-4e6f-bcda-9d8f3e4399f1, job-name: a-launcher, training.kubeflow.org/job-name: a, training.kubeflow.org/job-role: launcher,
          training.kubeflow.org/operator-name: mpi-operator}
        annotations: {scheduling.k8s.io/group-name: a}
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
    startTime: '2026-12-28T00:40:04Z'
    active: 1
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 0
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-launcher-nl28p
    namespace: default
    uid: d6ce127e-cab1-4319-9af4-c96781ecc462
    generation: 1
    labels: *id005
    annotations: {scheduling.k8s.io/group-name: a}
    ownerReferences:
    - {apiVersion: batch/v1, kind: Job, name: a-launcher, uid: 6ea65849-02c1-4e6f-bcda-9d8f3e4399f1, controller: true}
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
