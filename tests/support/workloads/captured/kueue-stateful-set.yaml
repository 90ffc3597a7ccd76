# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: &id001
    name: a
    namespace: default
    uid: 8b51a5d5-c85d-4515-b0ae-8b814fb229d4
    generation: 1
    labels: {kueue.x-k8s.io/queue-name: admitted}
  spec: &id002
    replicas: 3
    selector:
      matchLabels: {app: a}
    template:
      metadata:
        labels: {app: a}
        annotations: {kueue.x-k8s.io/pod-suspending-parent: statefulset}
      spec:
        containers:
        - name: main
          image: none
          resources:
            requests: {cpu: '1'}
        restartPolicy: Always
        terminationGracePeriodSeconds: 30
        schedulerName: volcano
    serviceName: a
    podManagementPolicy: OrderedReady
    updateStrategy:
      type: RollingUpdate
      rollingUpdate: {partition: 0}
    revisionHistoryLimit: 10
    persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  status: {observedGeneration: 1, replicas: 1, currentReplicas: 1, updatedReplicas: 1, currentRevision: a-5bff7dd6cc, updateRevision: a-5bff7dd6cc,
    collisionCount: 0, availableReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-0
    namespace: default
    uid: 1fb4a8c2-52d8-4e86-acfb-49cd4392d97f
    generation: 2
    labels: {app: a, apps.kubernetes.io/pod-index: '0', controller-revision-hash: a-5bff7dd6cc, kueue.x-k8s.io/cluster-queue-name: kueue-stateful-set,
      kueue.x-k8s.io/local-queue-name: admitted, kueue.x-k8s.io/managed: 'true', kueue.x-k8s.io/pod-group-name: statefulset-a-80ef1,
      kueue.x-k8s.io/podset: main, kueue.x-k8s.io/prebuilt-workload-name: statefulset-a-80ef1, kueue.x-k8s.io/queue-name: admitted,
      statefulset.kubernetes.io/pod-name: a-0}
    annotations: &id003 {kueue.x-k8s.io/pod-group-fast-admission: 'true', kueue.x-k8s.io/pod-group-pod-index-label: apps.kubernetes.io/pod-index,
      kueue.x-k8s.io/pod-group-serving: 'true', kueue.x-k8s.io/pod-group-total-count: '3', kueue.x-k8s.io/pod-suspending-parent: statefulset,
      kueue.x-k8s.io/role-hash: main, kueue.x-k8s.io/workload: statefulset-a-80ef1}
    ownerReferences: &id004
    - {apiVersion: apps/v1, kind: StatefulSet, name: a, uid: 8b51a5d5-c85d-4515-b0ae-8b814fb229d4, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '1'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    hostname: a-0
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
started:
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: *id001
  spec: *id002
  status: {observedGeneration: 1, replicas: 2, readyReplicas: 1, currentReplicas: 2, updatedReplicas: 2, currentRevision: a-5bff7dd6cc,
    updateRevision: a-5bff7dd6cc, collisionCount: 0, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-1
    namespace: default
    uid: d140e18c-7b50-4854-bb2f-9b419f37e4f6
    generation: 2
    labels: {app: a, apps.kubernetes.io/pod-index: '1', controller-revision-hash: a-5bff7dd6cc, kueue.x-k8s.io/cluster-queue-name: kueue-stateful-set,
      kueue.x-k8s.io/local-queue-name: admitted, kueue.x-k8s.io/managed: 'true', kueue.x-k8s.io/pod-group-name: statefulset-a-80ef1,
      kueue.x-k8s.io/podset: main, kueue.x-k8s.io/prebuilt-workload-name: statefulset-a-80ef1, kueue.x-k8s.io/queue-name: admitted,
      statefulset.kubernetes.io/pod-name: a-1}
    annotations: *id003
    ownerReferences: *id004
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '1'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    hostname: a-1
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
