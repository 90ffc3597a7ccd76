# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: leaderworkerset.x-k8s.io/v1
  kind: LeaderWorkerSet
  metadata: &id001
    annotations: {leaderworkerset.sigs.k8s.io/exclusive-topology: rack}
    generation: 1
    name: a
    namespace: default
    uid: e6fb1ad4-bad8-4221-8980-aeb3cb545905
  spec: &id002
    leaderWorkerTemplate:
      restartPolicy: RecreateGroupOnPodRestart
      size: 4
      workerTemplate:
        metadata: {}
        spec:
          containers:
          - image: none
            name: main
            resources:
              requests: {cpu: '4'}
          schedulerName: volcano
    networkConfig: {subdomainPolicy: Shared}
    replicas: 1
    rolloutStrategy:
      rollingUpdateConfiguration: {maxSurge: 0, maxUnavailable: 1, partition: 0}
      type: RollingUpdate
    startupPolicy: LeaderCreated
  status:
    conditions:
    - {observedGeneration: 1, reason: GroupsProgressing, status: 'True', type: Progressing}
    hpaPodSelector: leaderworkerset.sigs.k8s.io/name=a,leaderworkerset.sigs.k8s.io/worker-index=0
    observedGeneration: 1
    replicas: 1
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: &id003
    name: a
    namespace: default
    uid: 73295f9d-1d4b-4cf4-b32d-02af7627fb93
    generation: 1
    labels: {leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/template-revision-hash: 986f7db97}
    annotations: {leaderworkerset.sigs.k8s.io/exclusive-topology: rack, leaderworkerset.sigs.k8s.io/replicas: '1'}
    ownerReferences:
    - {apiVersion: leaderworkerset.x-k8s.io/v1, kind: LeaderWorkerSet, name: a, uid: e6fb1ad4-bad8-4221-8980-aeb3cb545905,
      controller: true}
  spec: &id004
    replicas: 1
    selector:
      matchLabels: {leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/worker-index: '0'}
    template:
      metadata:
        labels: {leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/template-revision-hash: 986f7db97, leaderworkerset.sigs.k8s.io/worker-index: '0'}
        annotations: {leaderworkerset.sigs.k8s.io/exclusive-topology: rack, leaderworkerset.sigs.k8s.io/size: '4'}
      spec:
        containers:
        - name: main
          image: none
          resources:
            requests: {cpu: '4'}
        restartPolicy: Always
        terminationGracePeriodSeconds: 30
        schedulerName: volcano
    serviceName: a
    podManagementPolicy: Parallel
    updateStrategy:
      type: RollingUpdate
      rollingUpdate: {partition: 0}
    revisionHistoryLimit: 10
    persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  status: {observedGeneration: 1, replicas: 1, currentReplicas: 1, updatedReplicas: 1, currentRevision: a-77b989cb44, updateRevision: a-77b989cb44,
    collisionCount: 0, availableReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-0
    namespace: default
    uid: 50ee382e-e544-4208-9089-779a5de2288e
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '0', controller-revision-hash: a-77b989cb44, leaderworkerset.sigs.k8s.io/group-index: '0',
      leaderworkerset.sigs.k8s.io/group-key: e14ba4c5367eb46017e1a5bbae6f464b5e75afa0, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 986f7db97, leaderworkerset.sigs.k8s.io/worker-index: '0', statefulset.kubernetes.io/pod-name: a-0}
    annotations: {leaderworkerset.sigs.k8s.io/exclusive-topology: rack, leaderworkerset.sigs.k8s.io/size: '4'}
    ownerReferences:
    - {apiVersion: apps/v1, kind: StatefulSet, name: a, uid: 73295f9d-1d4b-4cf4-b32d-02af7627fb93, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '4'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    hostname: a-0
    subdomain: a
    affinity:
      podAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchExpressions:
            - key: leaderworkerset.sigs.k8s.io/group-key
              operator: In
              values: [e14ba4c5367eb46017e1a5bbae6f464b5e75afa0]
          topologyKey: rack
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchExpressions:
            - {key: leaderworkerset.sigs.k8s.io/group-key, operator: Exists}
            - key: leaderworkerset.sigs.k8s.io/group-key
              operator: NotIn
              values: [e14ba4c5367eb46017e1a5bbae6f464b5e75afa0]
          topologyKey: rack
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
started:
- apiVersion: leaderworkerset.x-k8s.io/v1
  kind: LeaderWorkerSet
  metadata: *id001
  spec: *id002
  status:
    conditions:
    - {observedGeneration: 1, reason: GroupsProgressing, status: 'True', type: Progressing}
    hpaPodSelector: leaderworkerset.sigs.k8s.io/name=a,leaderworkerset.sigs.k8s.io/worker-index=0
    observedGeneration: 1
    replicas: 1
    updatedReplicas: 1
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: *id003
  spec: *id004
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, currentReplicas: 1, updatedReplicas: 1, currentRevision: a-77b989cb44,
    updateRevision: a-77b989cb44, collisionCount: 0, availableReplicas: 1}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: a-0
    namespace: default
    uid: 734cdf47-f8ed-43bc-8e57-df4d8f4cb7d3
    generation: 1
    labels: &id005 {leaderworkerset.sigs.k8s.io/group-index: '0', leaderworkerset.sigs.k8s.io/group-key: e14ba4c5367eb46017e1a5bbae6f464b5e75afa0,
      leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/template-revision-hash: 986f7db97}
    annotations: {leaderworkerset.sigs.k8s.io/exclusive-topology: rack}
    ownerReferences:
    - {apiVersion: v1, kind: Pod, name: a-0, uid: 50ee382e-e544-4208-9089-779a5de2288e, controller: true}
  spec:
    replicas: 3
    selector:
      matchLabels: {leaderworkerset.sigs.k8s.io/group-index: '0', leaderworkerset.sigs.k8s.io/group-key: e14ba4c5367eb46017e1a5bbae6f464b5e75afa0,
        leaderworkerset.sigs.k8s.io/name: a}
    template:
      metadata:
        labels: *id005
        annotations: &id006 {leaderworkerset.sigs.k8s.io/exclusive-topology: rack, leaderworkerset.sigs.k8s.io/leader-name: a-0,
          leaderworkerset.sigs.k8s.io/size: '4'}
      spec:
        containers:
        - name: main
          image: none
          resources:
            requests: {cpu: '4'}
        restartPolicy: Always
        terminationGracePeriodSeconds: 30
        nodeSelector: {rack: r1}
        schedulerName: volcano
    serviceName: a
    podManagementPolicy: Parallel
    updateStrategy:
      type: RollingUpdate
      rollingUpdate: {partition: 0}
    revisionHistoryLimit: 10
    persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
    ordinals: {start: 1}
  status: {observedGeneration: 1, replicas: 3, currentReplicas: 3, updatedReplicas: 3, currentRevision: a-0-dfbfc6858, updateRevision: a-0-dfbfc6858,
    collisionCount: 0, availableReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-0-1
    namespace: default
    uid: 6388b80c-d8d2-4da1-884a-32c78b03a205
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '1', controller-revision-hash: a-0-dfbfc6858, leaderworkerset.sigs.k8s.io/group-index: '0',
      leaderworkerset.sigs.k8s.io/group-key: e14ba4c5367eb46017e1a5bbae6f464b5e75afa0, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 986f7db97, leaderworkerset.sigs.k8s.io/worker-index: '1', statefulset.kubernetes.io/pod-name: a-0-1}
    annotations: *id006
    ownerReferences: &id007
    - {apiVersion: apps/v1, kind: StatefulSet, name: a-0, uid: 734cdf47-f8ed-43bc-8e57-df4d8f4cb7d3, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '4'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    nodeSelector: {rack: r1}
    hostname: a-0-1
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-0-2
    namespace: default
    uid: 8ac8b8e6-d811-434e-8bbf-beb5cdf24de7
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '2', controller-revision-hash: a-0-dfbfc6858, leaderworkerset.sigs.k8s.io/group-index: '0',
      leaderworkerset.sigs.k8s.io/group-key: e14ba4c5367eb46017e1a5bbae6f464b5e75afa0, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 986f7db97, leaderworkerset.sigs.k8s.io/worker-index: '2', statefulset.kubernetes.io/pod-name: a-0-2}
    annotations: *id006
    ownerReferences: *id007
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '4'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    nodeSelector: {rack: r1}
    hostname: a-0-2
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-0-3
    namespace: default
    uid: dd1c98f0-5bef-4a8e-a6d6-bf5bd407cf7c
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '3', controller-revision-hash: a-0-dfbfc6858, leaderworkerset.sigs.k8s.io/group-index: '0',
      leaderworkerset.sigs.k8s.io/group-key: e14ba4c5367eb46017e1a5bbae6f464b5e75afa0, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 986f7db97, leaderworkerset.sigs.k8s.io/worker-index: '3', statefulset.kubernetes.io/pod-name: a-0-3}
    annotations: *id006
    ownerReferences: *id007
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '4'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    nodeSelector: {rack: r1}
    hostname: a-0-3
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
