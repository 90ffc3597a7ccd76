# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: kubeflow.org/v2beta1
  kind: MPIJob
  metadata: {generation: 1, name: a, namespace: default, uid: c71e24ac-e20b-4380-a00b-21b8fa6c4bfa}
  spec:
    launcherCreationPolicy: WaitForWorkersReady
    mpiImplementation: OpenMPI
    mpiReplicaSpecs:
      Launcher:
        replicas: 1
        template:
          spec:
            containers:
            - image: none
              name: main
              resources:
                requests: {cpu: '1'}
            schedulerName: volcano
      Worker:
        replicas: 4
        template:
          spec:
            containers:
            - image: none
              name: main
              resources:
                requests: {cpu: '8'}
            schedulerName: volcano
    runLauncherAsWorker: false
    slotsPerWorker: 1
    sshAuthMountPath: /root/.ssh
  status:
    conditions:
    - {reason: MPIJobCreated, status: 'True', type: Created}
    replicaStatuses:
      Worker: {}
    startTime: '2026-12-27T20:07:12Z'
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0
    namespace: default
    uid: 08dd8c24-7b68-4c80-b1e4-05a92742a689
    generation: 1
    labels: {training.kubeflow.org/job-name: a, training.kubeflow.org/job-role: worker, training.kubeflow.org/operator-name: mpi-operator,
      training.kubeflow.org/replica-index: '0'}
    ownerReferences: &id001
    - {apiVersion: kubeflow.org/v2beta1, kind: MPIJob, name: a, uid: c71e24ac-e20b-4380-a00b-21b8fa6c4bfa, controller: true}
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
    uid: 1b85009c-62fb-4ef5-8f2e-29675b2fbe28
    generation: 1
    labels: {training.kubeflow.org/job-name: a, training.kubeflow.org/job-role: worker, training.kubeflow.org/operator-name: mpi-operator,
      training.kubeflow.org/replica-index: '1'}
    ownerReferences: *id001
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
    uid: b88e1c17-2a68-4a76-8d48-4a19049114dd
    generation: 1
    labels: {training.kubeflow.org/job-name: a, training.kubeflow.org/job-role: worker, training.kubeflow.org/operator-name: mpi-operator,
      training.kubeflow.org/replica-index: '2'}
    ownerReferences: *id001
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
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-3
    namespace: default
    uid: 7c9e7c3d-fb0c-40fb-9777-f2a5217da212
    generation: 1
    labels: {training.kubeflow.org/job-name: a, training.kubeflow.org/job-role: worker, training.kubeflow.org/operator-name: mpi-operator,
      training.kubeflow.org/replica-index: '3'}
    ownerReferences: *id001
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: Never
    terminationGracePeriodSeconds: 30
    hostname: a-worker-3
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
