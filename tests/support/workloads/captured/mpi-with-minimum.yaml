# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: kubeflow.org/v2beta1
  kind: MPIJob
  metadata: {generation: 1, name: a, namespace: default, uid: 337a80ae-e1ca-4aa6-bdbb-c757ef97090d}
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
        replicas: 3
        template:
          spec:
            containers:
            - image: none
              name: main
              resources:
                requests: {cpu: '8'}
            schedulerName: volcano
    runLauncherAsWorker: false
    runPolicy:
      schedulingPolicy: {minAvailable: 3}
      suspend: false
    slotsPerWorker: 1
    sshAuthMountPath: /root/.ssh
  status:
    conditions:
    - {reason: MPIJobCreated, status: 'True', type: Created}
    replicaStatuses:
      Worker: {}
    startTime: '2026-12-27T20:07:15Z'
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0
    namespace: default
    uid: 5ba34843-771c-4321-a037-f1670c181c57
    generation: 1
    labels: {training.kubeflow.org/job-name: a, training.kubeflow.org/job-role: worker, training.kubeflow.org/operator-name: mpi-operator,
      training.kubeflow.org/replica-index: '0'}
    ownerReferences: &id001
    - {apiVersion: kubeflow.org/v2beta1, kind: MPIJob, name: a, uid: 337a80ae-e1ca-4aa6-bdbb-c757ef97090d, controller: true}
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
    uid: 7ecccf15-e09b-4e99-aac1-7f994a117eb0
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
    uid: da255a88-f8ee-435d-be9f-a46202dbbf5a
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
