# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: kubeflow.org/v1
  kind: PaddleJob
  metadata:
    annotations: {scheduling.volcano.sh/queue-name: team}
    generation: 1
    name: a
    namespace: default
    uid: 4d559840-e491-4a30-b4d8-0681fda752a0
  spec:
    paddleReplicaSpecs:
      Worker:
        replicas: 5
        restartPolicy: OnFailure
        template:
          spec:
            containers:
            - image: none
              name: paddle
              resources:
                requests: {cpu: '8'}
            schedulerName: volcano
  status:
    conditions:
    - {reason: PaddleJobCreated, status: 'True', type: Created}
    replicaStatuses:
      Worker: {selector: 'training.kubeflow.org/job-name=a,training.kubeflow.org/operator-name=paddlejob-controller,training.kubeflow.org/replica-type=worker'}
    startTime: '2026-12-27T20:07:36Z'
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0
    namespace: default
    uid: 7fda485d-f866-4ac9-bce8-48c90e7b205e
    generation: 1
    labels: {training.kubeflow.org/job-name: a, training.kubeflow.org/operator-name: paddlejob-controller, training.kubeflow.org/replica-index: '0',
      training.kubeflow.org/replica-type: worker}
    ownerReferences: &id001
    - {apiVersion: kubeflow.org/v1, kind: PaddleJob, name: a, uid: 4d559840-e491-4a30-b4d8-0681fda752a0, controller: true}
  spec: &id002
    containers:
    - name: paddle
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
    uid: f3e8fdb0-b0a6-4c7b-8f8c-46551636daa8
    generation: 1
    labels: {training.kubeflow.org/job-name: a, training.kubeflow.org/operator-name: paddlejob-controller, training.kubeflow.org/replica-index: '1',
      training.kubeflow.org/replica-type: worker}
    ownerReferences: *id001
  spec: *id002
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-2
    namespace: default
    uid: 1f9d55e0-f715-4ea7-864f-c1ee99750061
    generation: 1
    labels: {training.kubeflow.org/job-name: a, training.kubeflow.org/operator-name: paddlejob-controller, training.kubeflow.org/replica-index: '2',
      training.kubeflow.org/replica-type: worker}
    ownerReferences: *id001
  spec: *id002
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-3
    namespace: default
    uid: 6d844448-0188-4873-99cb-179a00d192ba
    generation: 1
    labels: {training.kubeflow.org/job-name: a, training.kubeflow.org/operator-name: paddlejob-controller, training.kubeflow.org/replica-index: '3',
      training.kubeflow.org/replica-type: worker}
    ownerReferences: *id001
  spec: *id002
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-4
    namespace: default
    uid: 0c0b6d72-23e6-4c33-a74c-6a3b00aa94b8
    generation: 1
    labels: {training.kubeflow.org/job-name: a, training.kubeflow.org/operator-name: paddlejob-controller, training.kubeflow.org/replica-index: '4',
      training.kubeflow.org/replica-type: worker}
    ownerReferences: *id001
  spec: *id002
  status: {phase: Pending}
