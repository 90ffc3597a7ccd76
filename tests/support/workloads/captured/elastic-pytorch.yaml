# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: kubeflow.org/v1
  kind: PyTorchJob
  metadata: &id003 {generation: 1, name: a, namespace: default, uid: 6149a0a7-ffce-4156-a8b9-49aa5aaced05}
  spec: &id004
    elasticPolicy: {maxReplicas: 6, minReplicas: 2, rdzvBackend: c10d}
    pytorchReplicaSpecs:
      Worker:
        replicas: 6
        restartPolicy: OnFailure
        template:
          spec:
            containers:
            - image: none
              name: pytorch
              resources:
                requests: {cpu: '8'}
            schedulerName: volcano
  status:
    conditions:
    - {reason: PyTorchJobCreated, status: 'True', type: Created}
    replicaStatuses:
      Worker: {selector: 'training.kubeflow.org/job-name=a,training.kubeflow.org/operator-name=pytorchjob-controller,training.kubeflow.org/replica-type=worker'}
    startTime: '2026-12-27T20:07:27Z'
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0
    namespace: default
    uid: 127d3049-b872-48dd-826c-18cdb3e1cf29
    generation: 1
    labels: &id006 {training.kubeflow.org/job-name: a, training.kubeflow.org/job-role: master, training.kubeflow.org/operator-name: pytorchjob-controller,
      training.kubeflow.org/replica-index: '0', training.kubeflow.org/replica-type: worker}
    ownerReferences: &id001
    - {apiVersion: kubeflow.org/v1, kind: PyTorchJob, name: a, uid: 6149a0a7-ffce-4156-a8b9-49aa5aaced05, controller: true}
  spec: &id002
    containers:
    - name: pytorch
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: OnFailure
    terminationGracePeriodSeconds: 30
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-1
    namespace: default
    uid: 524ef10c-bcfc-48f1-9d42-adcdb2082dfc
    generation: 1
    labels: {training.kubeflow.org/job-name: a, training.kubeflow.org/operator-name: pytorchjob-controller, training.kubeflow.org/replica-index: '1',
      training.kubeflow.org/replica-type: worker}
    ownerReferences: *id001
  spec: *id002
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-2
    namespace: default
    uid: d2a8a1a7-62a5-49bf-a6e6-46d74ccb3716
    generation: 1
    labels: {training.kubeflow.org/job-name: a, training.kubeflow.org/operator-name: pytorchjob-controller, training.kubeflow.org/replica-index: '2',
      training.kubeflow.org/replica-type: worker}
    ownerReferences: *id001
  spec: *id002
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-3
    namespace: default
    uid: 60ac93d2-6c17-46f8-a569-d21b7a2d8750
    generation: 1
    labels: {training.kubeflow.org/job-name: a, training.kubeflow.org/operator-name: pytorchjob-controller, training.kubeflow.org/replica-index: '3',
      training.kubeflow.org/replica-type: worker}
    ownerReferences: *id001
  spec: *id002
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-4
    namespace: default
    uid: 1cf8b32f-d87d-40dc-982e-d266c23c571b
    generation: 1
    labels: {training.kubeflow.org/job-name: a, training.kubeflow.org/operator-name: pytorchjob-controller, training.kubeflow.org/replica-index: '4',
      training.kubeflow.org/replica-type: worker}
    ownerReferences: *id001
  spec: *id002
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-5
    namespace: default
    uid: 89e3315d-e664-407e-967f-90763a8f71a9
    generation: 1
    labels: {training.kubeflow.org/job-name: a, training.kubeflow.org/operator-name: pytorchjob-controller, training.kubeflow.org/replica-index: '5',
      training.kubeflow.org/replica-type: worker}
    ownerReferences: *id001
  spec: *id002
  status: {phase: Pending}
started:
- apiVersion: kubeflow.org/v1
  kind: PyTorchJob
  metadata: *id003
  spec: *id004
  status:
    conditions: &id005
    - {reason: PyTorchJobCreated, status: 'True', type: Created}
    - {reason: PyTorchJobRunning, status: 'True', type: Running}
    replicaStatuses:
      Worker: {active: 6, selector: 'training.kubeflow.org/job-name=a,training.kubeflow.org/operator-name=pytorchjob-controller,training.kubeflow.org/replica-type=worker'}
    startTime: '2026-12-27T20:07:27Z'
replaced:
- apiVersion: kubeflow.org/v1
  kind: PyTorchJob
  metadata: *id003
  spec: *id004
  status:
    conditions: *id005
    replicaStatuses:
      Worker: {active: 5, selector: 'training.kubeflow.org/job-name=a,training.kubeflow.org/operator-name=pytorchjob-controller,training.kubeflow.org/replica-type=worker'}
    startTime: '2026-12-27T20:07:27Z'
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0
    namespace: default
    uid: 6c709765-d7af-4891-8e5d-6ed8f12318c4
    generation: 1
    labels: *id006
    ownerReferences: *id001
  spec: *id002
  status: {phase: Pending}
