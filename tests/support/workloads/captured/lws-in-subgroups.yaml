# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: leaderworkerset.x-k8s.io/v1
  kind: LeaderWorkerSet
  metadata: &id002
    annotations: {leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology: rack}
    generation: 1
    name: a
    namespace: default
    uid: fe60c932-d606-4d31-8b11-5d4b466be38f
  spec: &id003
    leaderWorkerTemplate:
      restartPolicy: RecreateGroupOnPodRestart
      size: 4
      subGroupPolicy: {subGroupPolicyType: LeaderWorker, subGroupSize: 2}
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
    startupPolicy: LeaderReady
  status:
    conditions:
    - {observedGeneration: 1, reason: GroupsProgressing, status: 'True', type: Progressing}
    hpaPodSelector: leaderworkerset.sigs.k8s.io/name=a,leaderworkerset.sigs.k8s.io/worker-index=0
    observedGeneration: 1
    replicas: 1
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: &id004
    name: a
    namespace: default
    uid: 3d80eb17-e185-45e3-94bf-b73ef200a99e
    generation: 1
    labels: {leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/template-revision-hash: 5f8548bf86}
    annotations: {leaderworkerset.sigs.k8s.io/replicas: '1', leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology: rack}
    ownerReferences:
    - {apiVersion: leaderworkerset.x-k8s.io/v1, kind: LeaderWorkerSet, name: a, uid: fe60c932-d606-4d31-8b11-5d4b466be38f,
      controller: true}
  spec: &id005
    replicas: 1
    selector:
      matchLabels: {leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/worker-index: '0'}
    template:
      metadata:
        labels: {leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/template-revision-hash: 5f8548bf86, leaderworkerset.sigs.k8s.io/worker-index: '0'}
        annotations: &id001 {leaderworkerset.sigs.k8s.io/size: '4', leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology: rack,
          leaderworkerset.sigs.k8s.io/subgroup-policy-type: LeaderWorker, leaderworkerset.sigs.k8s.io/subgroup-size: '2'}
      spec: &id007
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
  status: {observedGeneration: 1, replicas: 1, currentReplicas: 1, updatedReplicas: 1, currentRevision: a-7cfc965589, updateRevision: a-7cfc965589,
    collisionCount: 0, availableReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-0
    namespace: default
    uid: c6431afc-76b2-40ba-ac14-2357f5fb9a5b
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '0', controller-revision-hash: a-7cfc965589, leaderworkerset.sigs.k8s.io/group-index: '0',
      leaderworkerset.sigs.k8s.io/group-key: 49daeb71457eecf8d007654f4bfcbed2228b9dc8, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/subgroup-index: '0', leaderworkerset.sigs.k8s.io/subgroup-key: 7c2ca13c93b0940da84414465db524f117709d12,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5f8548bf86, leaderworkerset.sigs.k8s.io/worker-index: '0', statefulset.kubernetes.io/pod-name: a-0}
    annotations: *id001
    ownerReferences:
    - {apiVersion: apps/v1, kind: StatefulSet, name: a, uid: 3d80eb17-e185-45e3-94bf-b73ef200a99e, controller: true}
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
    affinity: &id009
      podAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchExpressions:
            - key: leaderworkerset.sigs.k8s.io/subgroup-key
              operator: In
              values: [7c2ca13c93b0940da84414465db524f117709d12]
          topologyKey: rack
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchExpressions:
            - {key: leaderworkerset.sigs.k8s.io/subgroup-key, operator: Exists}
            - key: leaderworkerset.sigs.k8s.io/subgroup-key
              operator: NotIn
              values: [7c2ca13c93b0940da84414465db524f117709d12]
          topologyKey: rack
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
    replicas: 1
    updatedReplicas: 1
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: *id004
  spec: *id005
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, currentReplicas: 1, updatedReplicas: 1, currentRevision: a-7cfc965589,
    updateRevision: a-7cfc965589, collisionCount: 0, availableReplicas: 1}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: a-0
    namespace: default
    uid: c1c7bd1d-70fc-420a-b858-956e73d34f0b
    generation: 1
    labels: &id006 {leaderworkerset.sigs.k8s.io/group-index: '0', leaderworkerset.sigs.k8s.io/group-key: 49daeb71457eecf8d007654f4bfcbed2228b9dc8,
      leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/template-revision-hash: 5f8548bf86}
    annotations: {leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology: rack}
    ownerReferences:
    - {apiVersion: v1, kind: Pod, name: a-0, uid: c6431afc-76b2-40ba-ac14-2357f5fb9a5b, controller: true}
  spec:
    replicas: 3
    selector:
      matchLabels: {leaderworkerset.sigs.k8s.io/group-index: '0', leaderworkerset.sigs.k8s.io/group-key: 49daeb71457eecf8d007654f4bfcbed2228b9dc8,
        leaderworkerset.sigs.k8s.io/name: a}
    template:
      metadata:
        labels: *id006
        annotations: &id008 {leaderworkerset.sigs.k8s.io/leader-name: a-0, leaderworkerset.sigs.k8s.io/size: '4', leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology: rack,
          leaderworkerset.sigs.k8s.io/subgroup-policy-type: LeaderWorker, leaderworkerset.sigs.k8s.io/subgroup-size: '2'}
      spec: *id007
    serviceName: a
    podManagementPolicy: Parallel
    updateStrategy:
      type: RollingUpdate
      rollingUpdate: {partition: 0}
    revisionHistoryLimit: 10
    persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
    ordinals: {start: 1}
  status: {observedGeneration: 1, replicas: 3, currentReplicas: 3, updatedReplicas: 3, currentRevision: a-0-869fd97744, updateRevision: a-0-869fd97744,
    collisionCount: 0, availableReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-0-1
    namespace: default
    uid: d98188c1-ec31-4bad-bb5c-19fe2ee65f05
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '1', controller-revision-hash: a-0-869fd97744, leaderworkerset.sigs.k8s.io/group-index: '0',
      leaderworkerset.sigs.k8s.io/group-key: 49daeb71457eecf8d007654f4bfcbed2228b9dc8, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/subgroup-index: '0', leaderworkerset.sigs.k8s.io/subgroup-key: 7c2ca13c93b0940da84414465db524f117709d12,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5f8548bf86, leaderworkerset.sigs.k8s.io/worker-index: '1', statefulset.kubernetes.io/pod-name: a-0-1}
    annotations: *id008
    ownerReferences: &id010
    - {apiVersion: apps/v1, kind: StatefulSet, name: a-0, uid: c1c7bd1d-70fc-420a-b858-956e73d34f0b, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '4'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    hostname: a-0-1
    subdomain: a
    affinity: *id009
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-0-2
    namespace: default
    uid: ced5de74-bf17-4b61-b933-df3efba44e2d
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '2', controller-revision-hash: a-0-869fd97744, leaderworkerset.sigs.k8s.io/group-index: '0',
      leaderworkerset.sigs.k8s.io/group-key: 49daeb71457eecf8d007654f4bfcbed2228b9dc8, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/subgroup-index: '1', leaderworkerset.sigs.k8s.io/subgroup-key: 27825fd59f8329bec4fc97338448940918e56c9a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5f8548bf86, leaderworkerset.sigs.k8s.io/worker-index: '2', statefulset.kubernetes.io/pod-name: a-0-2}
    annotations: *id008
    ownerReferences: *id010
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '4'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    hostname: a-0-2
    subdomain: a
    affinity: &id011
      podAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchExpressions:
            - key: leaderworkerset.sigs.k8s.io/subgroup-key
              operator: In
              values: [27825fd59f8329bec4fc97338448940918e56c9a]
          topologyKey: rack
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchExpressions:
            - {key: leaderworkerset.sigs.k8s.io/subgroup-key, operator: Exists}
            - key: leaderworkerset.sigs.k8s.io/subgroup-key
              operator: NotIn
              values: [27825fd59f8329bec4fc97338448940918e56c9a]
          topologyKey: rack
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-0-3
    namespace: default
    uid: 3bf7b711-2e9e-4702-8f9f-ea547eeae938
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '3', controller-revision-hash: a-0-869fd97744, leaderworkerset.sigs.k8s.io/group-index: '0',
      leaderworkerset.sigs.k8s.io/group-key: 49daeb71457eecf8d007654f4bfcbed2228b9dc8, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/subgroup-index: '1', leaderworkerset.sigs.k8s.io/subgroup-key: 27825fd59f8329bec4fc97338448940918e56c9a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5f8548bf86, leaderworkerset.sigs.k8s.io/worker-index: '3', statefulset.kubernetes.io/pod-name: a-0-3}
    annotations: *id008
    ownerReferences: *id010
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '4'}
    restartPolicy: Always
    terminationGracePeriodSeconds: 30
    hostname: a-0-3
    subdomain: a
    affinity: *id011
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
