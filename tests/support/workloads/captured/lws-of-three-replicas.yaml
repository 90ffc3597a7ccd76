# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: leaderworkerset.x-k8s.io/v1
  kind: LeaderWorkerSet
  metadata: &id002 {generation: 1, name: a, namespace: default, uid: f674cf22-6511-42ae-9799-0224b030dc72}
  spec: &id003
    leaderWorkerTemplate:
      restartPolicy: RecreateGroupOnPodRestart
      size: 3
      workerTemplate:
        metadata: {}
        spec:
          containers:
          - image: none
            name: main
            resources:
              requests: {cpu: '8'}
          schedulerName: volcano
    networkConfig: {subdomainPolicy: Shared}
    replicas: 3
    rolloutStrategy:
      rollingUpdateConfiguration: {maxSurge: 0, maxUnavailable: 1, partition: 0}
      type: RollingUpdate
    startupPolicy: LeaderReady
  status:
    conditions:
    - {observedGeneration: 1, reason: GroupsProgressing, status: 'True', type: Progressing}
    hpaPodSelector: leaderworkerset.sigs.k8s.io/name=a,leaderworkerset.sigs.k8s.io/worker-index=0
    observedGeneration: 1
    replicas: 3
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: &id004
    name: a
    namespace: default
    uid: 9779ceb6-7b46-4071-9071-19b68e18fb8e
    generation: 1
    labels: {leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d}
    annotations: {leaderworkerset.sigs.k8s.io/replicas: '3'}
    ownerReferences:
    - {apiVersion: leaderworkerset.x-k8s.io/v1, kind: LeaderWorkerSet, name: a, uid: f674cf22-6511-42ae-9799-0224b030dc72,
      controller: true}
  spec: &id005
    replicas: 3
    selector:
      matchLabels: {leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/worker-index: '0'}
    template:
      metadata:
        labels: {leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '0'}
        annotations: {leaderworkerset.sigs.k8s.io/size: '3'}
      spec: &id007
        containers:
        - name: main
          image: none
          resources:
            requests: {cpu: '8'}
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
  status: {observedGeneration: 1, replicas: 3, currentReplicas: 3, updatedReplicas: 3, currentRevision: a-656dd7cc44, updateRevision: a-656dd7cc44,
    collisionCount: 0, availableReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-0
    namespace: default
    uid: 9338da18-b8bc-4b41-a86d-f632f89bf84a
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '0', controller-revision-hash: a-656dd7cc44, leaderworkerset.sigs.k8s.io/group-index: '0',
      leaderworkerset.sigs.k8s.io/group-key: d6b987f9c6a3ef44ffde256f80edaee72d0032df, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '0', statefulset.kubernetes.io/pod-name: a-0}
    annotations: {leaderworkerset.sigs.k8s.io/size: '3'}
    ownerReferences: &id001
    - {apiVersion: apps/v1, kind: StatefulSet, name: a, uid: 9779ceb6-7b46-4071-9071-19b68e18fb8e, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    hostname: a-0
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-1
    namespace: default
    uid: c3a56172-8a9a-43e7-b0b0-f0b5857c5eb7
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '1', controller-revision-hash: a-656dd7cc44, leaderworkerset.sigs.k8s.io/group-index: '1',
      leaderworkerset.sigs.k8s.io/group-key: b42589a127bc298f57b6c128b9235ca5a8218355, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '0', statefulset.kubernetes.io/pod-name: a-1}
    annotations: {leaderworkerset.sigs.k8s.io/size: '3'}
    ownerReferences: *id001
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    hostname: a-1
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-2
    namespace: default
    uid: ab52793f-7ae8-4e90-ac28-715487ef7788
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '2', controller-revision-hash: a-656dd7cc44, leaderworkerset.sigs.k8s.io/group-index: '2',
      leaderworkerset.sigs.k8s.io/group-key: c3f0a0cfd822f9d6c29232af91cd8ba787b291cb, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '0', statefulset.kubernetes.io/pod-name: a-2}
    annotations: {leaderworkerset.sigs.k8s.io/size: '3'}
    ownerReferences: *id001
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    hostname: a-2
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
started:
- apiVersion: leaderworkerset.x-k8s.io/v1
  kind: LeaderWorkerSet
  metadata: *id002
  spec: *id003
  status:
    conditions:
    - {observedGeneration: 1, reason: GroupsProgressing, status: 'True', type: Progressing}
    hpaPodSelector: leaderworkerset.sigs.k8s.io/name=a,leaderworkerset.sigs.k8s.io/worker-index=0
    observedGeneration: 1
    replicas: 3
    updatedReplicas: 3
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: *id004
  spec: *id005
  status: {observedGeneration: 1, replicas: 3, readyReplicas: 3, currentReplicas: 3, updatedReplicas: 3, currentRevision: a-656dd7cc44,
    updateRevision: a-656dd7cc44, collisionCount: 0, availableReplicas: 3}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: a-0
    namespace: default
    uid: c9e82a23-86aa-432a-8b81-f31e63677fbd
    generation: 1
    labels: &id006 {leaderworkerset.sigs.k8s.io/group-index: '0', leaderworkerset.sigs.k8s.io/group-key: d6b987f9c6a3ef44ffde256f80edaee72d0032df,
      leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d}
    ownerReferences:
    - {apiVersion: v1, kind: Pod, name: a-0, uid: 9338da18-b8bc-4b41-a86d-f632f89bf84a, controller: true}
  spec:
    replicas: 2
    selector:
      matchLabels: {leaderworkerset.sigs.k8s.io/group-index: '0', leaderworkerset.sigs.k8s.io/group-key: d6b987f9c6a3ef44ffde256f80edaee72d0032df,
        leaderworkerset.sigs.k8s.io/name: a}
    template:
      metadata:
        labels: *id006
        annotations: {leaderworkerset.sigs.k8s.io/leader-name: a-0, leaderworkerset.sigs.k8s.io/size: '3'}
      spec: *id007
    serviceName: a
    podManagementPolicy: Parallel
    updateStrategy:
      type: RollingUpdate
      rollingUpdate: {partition: 0}
    revisionHistoryLimit: 10
    persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
    ordinals: {start: 1}
  status: {observedGeneration: 1, replicas: 2, currentReplicas: 2, updatedReplicas: 2, currentRevision: a-0-d8b4d8dcb, updateRevision: a-0-d8b4d8dcb,
    collisionCount: 0, availableReplicas: 0}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: a-1
    namespace: default
    uid: ec37a90a-9570-4c38-a8bc-83340df66d6e
    generation: 1
    labels: &id008 {leaderworkerset.sigs.k8s.io/group-index: '1', leaderworkerset.sigs.k8s.io/group-key: b42589a127bc298f57b6c128b9235ca5a8218355,
      leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d}
    ownerReferences:
    - {apiVersion: v1, kind: Pod, name: a-1, uid: c3a56172-8a9a-43e7-b0b0-f0b5857c5eb7, controller: true}
  spec:
    replicas: 2
    selector:
      matchLabels: {leaderworkerset.sigs.k8s.io/group-index: '1', leaderworkerset.sigs.k8s.io/group-key: b42589a127bc298f57b6c128b9235ca5a8218355,
        leaderworkerset.sigs.k8s.io/name: a}
    template:
      metadata:
        labels: *id008
        annotations: {leaderworkerset.sigs.k8s.io/leader-name: a-1, leaderworkerset.sigs.k8s.io/size: '3'}
      spec: *id007
    serviceName: a
    podManagementPolicy: Parallel
    updateStrategy:
      type: RollingUpdate
      rollingUpdate: {partition: 0}
    revisionHistoryLimit: 10
    persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
    ordinals: {start: 1}
  status: {observedGeneration: 1, replicas: 2, currentReplicas: 2, updatedReplicas: 2, currentRevision: a-1-6d7dc77f97, updateRevision: a-1-6d7dc77f97,
    collisionCount: 0, availableReplicas: 0}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: a-2
    namespace: default
    uid: 825f6f3b-450f-4798-9445-a7ec881aee02
    generation: 1
    labels: &id009 {leaderworkerset.sigs.k8s.io/group-index: '2', leaderworkerset.sigs.k8s.io/group-key: c3f0a0cfd822f9d6c29232af91cd8ba787b291cb,
      leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d}
    ownerReferences:
    - {apiVersion: v1, kind: Pod, name: a-2, uid: ab52793f-7ae8-4e90-ac28-715487ef7788, controller: true}
  spec:
    replicas: 2
    selector:
      matchLabels: {leaderworkerset.sigs.k8s.io/group-index: '2', leaderworkerset.sigs.k8s.io/group-key: c3f0a0cfd822f9d6c29232af91cd8ba787b291cb,
        leaderworkerset.sigs.k8s.io/name: a}
    template:
      metadata:
        labels: *id009
        annotations: {leaderworkerset.sigs.k8s.io/leader-name: a-2, leaderworkerset.sigs.k8s.io/size: '3'}
      spec: *id007
    serviceName: a
    podManagementPolicy: Parallel
    updateStrategy:
      type: RollingUpdate
      rollingUpdate: {partition: 0}
    revisionHistoryLimit: 10
    persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
    ordinals: {start: 1}
  status: {observedGeneration: 1, replicas: 2, currentReplicas: 2, updatedReplicas: 2, currentRevision: a-2-5bfb94f88c, updateRevision: a-2-5bfb94f88c,
    collisionCount: 0, availableReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-0-1
    namespace: default
    uid: 7c2a4c1f-3fc5-4e93-895b-aa1c527eb969
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '1', controller-revision-hash: a-0-d8b4d8dcb, leaderworkerset.sigs.k8s.io/group-index: '0',
      leaderworkerset.sigs.k8s.io/group-key: d6b987f9c6a3ef44ffde256f80edaee72d0032df, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '1', statefulset.kubernetes.io/pod-name: a-0-1}
    annotations: {leaderworkerset.sigs.k8s.io/leader-name: a-0, leaderworkerset.sigs.k8s.io/size: '3'}
    ownerReferences: &id010
    - {apiVersion: apps/v1, kind: StatefulSet, name: a-0, uid: c9e82a23-86aa-432a-8b81-f31e63677fbd, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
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
    uid: 96bd544f-8340-4b0d-af91-0f48ca8de5b3
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '2', controller-revision-hash: a-0-d8b4d8dcb, leaderworkerset.sigs.k8s.io/group-index: '0',
      leaderworkerset.sigs.k8s.io/group-key: d6b987f9c6a3ef44ffde256f80edaee72d0032df, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '2', statefulset.kubernetes.io/pod-name: a-0-2}
    annotations: {leaderworkerset.sigs.k8s.io/leader-name: a-0, leaderworkerset.sigs.k8s.io/size: '3'}
    ownerReferences: *id010
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    hostname: a-0-2
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-1-1
    namespace: default
    uid: 586362fd-2cf6-4a9e-8fcf-235daf9be472
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '1', controller-revision-hash: a-1-6d7dc77f97, leaderworkerset.sigs.k8s.io/group-index: '1',
      leaderworkerset.sigs.k8s.io/group-key: b42589a127bc298f57b6c128b9235ca5a8218355, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '1', statefulset.kubernetes.io/pod-name: a-1-1}
    annotations: {leaderworkerset.sigs.k8s.io/leader-name: a-1, leaderworkerset.sigs.k8s.io/size: '3'}
    ownerReferences: &id011
    - {apiVersion: apps/v1, kind: StatefulSet, name: a-1, uid: ec37a90a-9570-4c38-a8bc-83340df66d6e, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    hostname: a-1-1
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-1-2
    namespace: default
    uid: a42d26b9-7987-4800-a084-08c3294a2679
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '2', controller-revision-hash: a-1-6d7dc77f97, leaderworkerset.sigs.k8s.io/group-index: '1',
      leaderworkerset.sigs.k8s.io/group-key: b42589a127bc298f57b6c128b9235ca5a8218355, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '2', statefulset.kubernetes.io/pod-name: a-1-2}
    annotations: {leaderworkerset.sigs.k8s.io/leader-name: a-1, leaderworkerset.sigs.k8s.io/size: '3'}
    ownerReferences: *id011
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    hostname: a-1-2
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-2-1
    namespace: default
    uid: 74d0f003-9b4c-427c-a944-c3f1f6150022
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '1', controller-revision-hash: a-2-5bfb94f88c, leaderworkerset.sigs.k8s.io/group-index: '2',
      leaderworkerset.sigs.k8s.io/group-key: c3f0a0cfd822f9d6c29232af91cd8ba787b291cb, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '1', statefulset.kubernetes.io/pod-name: a-2-1}
    annotations: {leaderworkerset.sigs.k8s.io/leader-name: a-2, leaderworkerset.sigs.k8s.io/size: '3'}
    ownerReferences: &id012
    - {apiVersion: apps/v1, kind: StatefulSet, name: a-2, uid: 825f6f3b-450f-4798-9445-a7ec881aee02, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    hostname: a-2-1
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-2-2
    namespace: default
    uid: be112504-41be-4633-892d-a4551123b460
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '2', controller-revision-hash: a-2-5bfb94f88c, leaderworkerset.sigs.k8s.io/group-index: '2',
      leaderworkerset.sigs.k8s.io/group-key: c3f0a0cfd822f9d6c29232af91cd8ba787b291cb, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '2', statefulset.kubernetes.io/pod-name: a-2-2}
    annotations: {leaderworkerset.sigs.k8s.io/leader-name: a-2, leaderworkerset.sigs.k8s.io/size: '3'}
    ownerReferences: *id012
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    hostname: a-2-2
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
