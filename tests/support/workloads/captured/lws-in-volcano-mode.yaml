# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: leaderworkerset.x-k8s.io/v1
  kind: LeaderWorkerSet
  metadata: &id002 {generation: 1, name: a, namespace: default, uid: 30a37c46-cf69-4a8d-a96d-ea5f281d72f1}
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
- apiVersion: scheduling.volcano.sh/v1beta1
  kind: PodGroup
  metadata:
    generation: 1
    labels: {leaderworkerset.sigs.k8s.io/group-index: '0', leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d}
    name: a-0-5bb964b75d
    namespace: default
    ownerReferences:
    - {apiVersion: v1, controller: true, kind: Pod, name: a-0, uid: bea86fe6-740b-4906-8bfb-ad0db3c6ede6}
    uid: 9cbb6267-8bc7-4d54-ab2c-8f1db26a12d5
  spec:
    minMember: 1
    minResources: {cpu: '24'}
    queue: default
  status: {}
- apiVersion: scheduling.volcano.sh/v1beta1
  kind: PodGroup
  metadata:
    generation: 1
    labels: {leaderworkerset.sigs.k8s.io/group-index: '1', leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d}
    name: a-1-5bb964b75d
    namespace: default
    ownerReferences:
    - {apiVersion: v1, controller: true, kind: Pod, name: a-1, uid: 13e81866-7bfa-48b5-8f9e-3c7e3f48e14b}
    uid: 4d0b851b-8230-4c23-b32e-ff21666e4686
  spec:
    minMember: 1
    minResources: {cpu: '24'}
    queue: default
  status: {}
- apiVersion: scheduling.volcano.sh/v1beta1
  kind: PodGroup
  metadata:
    generation: 1
    labels: {leaderworkerset.sigs.k8s.io/group-index: '2', leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d}
    name: a-2-5bb964b75d
    namespace: default
    ownerReferences:
    - {apiVersion: v1, controller: true, kind: Pod, name: a-2, uid: 54d3348f-89cf-4344-a4d1-fabd98aaca1c}
    uid: 047d747f-55ab-4909-9cb0-6561ceba81df
  spec:
    minMember: 1
    minResources: {cpu: '24'}
    queue: default
  status: {}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: &id004
    name: a
    namespace: default
    uid: ad72a26c-6830-4c7d-8ef5-c8328846d863
    generation: 1
    labels: {leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d}
    annotations: {leaderworkerset.sigs.k8s.io/replicas: '3'}
    ownerReferences:
    - {apiVersion: leaderworkerset.x-k8s.io/v1, kind: LeaderWorkerSet, name: a, uid: 30a37c46-cf69-4a8d-a96d-ea5f281d72f1,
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
    uid: bea86fe6-740b-4906-8bfb-ad0db3c6ede6
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '0', controller-revision-hash: a-656dd7cc44, leaderworkerset.sigs.k8s.io/group-index: '0',
      leaderworkerset.sigs.k8s.io/group-key: e5ae35fc584210d7860d85c7d32af4f7d76831c0, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '0', statefulset.kubernetes.io/pod-name: a-0}
    annotations: {leaderworkerset.sigs.k8s.io/size: '3', scheduling.k8s.io/group-name: a-0-5bb964b75d}
    ownerReferences: &id001
    - {apiVersion: apps/v1, kind: StatefulSet, name: a, uid: ad72a26c-6830-4c7d-8ef5-c8328846d863, controller: true}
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
    uid: 13e81866-7bfa-48b5-8f9e-3c7e3f48e14b
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '1', controller-revision-hash: a-656dd7cc44, leaderworkerset.sigs.k8s.io/group-index: '1',
      leaderworkerset.sigs.k8s.io/group-key: 8ac65f2387ac76b2d69edee84771a9200566fe27, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '0', statefulset.kubernetes.io/pod-name: a-1}
    annotations: {leaderworkerset.sigs.k8s.io/size: '3', scheduling.k8s.io/group-name: a-1-5bb964b75d}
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
    uid: 54d3348f-89cf-4344-a4d1-fabd98aaca1c
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '2', controller-revision-hash: a-656dd7cc44, leaderworkerset.sigs.k8s.io/group-index: '2',
      leaderworkerset.sigs.k8s.io/group-key: 0164936101486dcffcd5041573a200493effbea5, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '0', statefulset.kubernetes.io/pod-name: a-2}
    annotations: {leaderworkerset.sigs.k8s.io/size: '3', scheduling.k8s.io/group-name: a-2-5bb964b75d}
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
    uid: f8a946d5-f571-48af-acbf-e290f0b3269a
    generation: 1
    labels: &id006 {leaderworkerset.sigs.k8s.io/group-index: '0', leaderworkerset.sigs.k8s.io/group-key: e5ae35fc584210d7860d85c7d32af4f7d76831c0,
      leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d}
    ownerReferences:
    - {apiVersion: v1, kind: Pod, name: a-0, uid: bea86fe6-740b-4906-8bfb-ad0db3c6ede6, controller: true}
  spec:
    replicas: 2
    selector:
      matchLabels: {leaderworkerset.sigs.k8s.io/group-index: '0', leaderworkerset.sigs.k8s.io/group-key: e5ae35fc584210d7860d85c7d32af4f7d76831c0,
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
  status: {observedGeneration: 1, replicas: 2, currentReplicas: 2, updatedReplicas: 2, currentRevision: a-0-5cfdf44959, updateRevision: a-0-5cfdf44959,
    collisionCount: 0, availableReplicas: 0}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: a-1
    namespace: default
    uid: 3baba52c-6518-4747-8610-a3cdda3d5ef1
    generation: 1
    labels: &id008 {leaderworkerset.sigs.k8s.io/group-index: '1', leaderworkerset.sigs.k8s.io/group-key: 8ac65f2387ac76b2d69edee84771a9200566fe27,
      leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d}
    ownerReferences:
    - {apiVersion: v1, kind: Pod, name: a-1, uid: 13e81866-7bfa-48b5-8f9e-3c7e3f48e14b, controller: true}
  spec:
    replicas: 2
    selector:
      matchLabels: {leaderworkerset.sigs.k8s.io/group-index: '1', leaderworkerset.sigs.k8s.io/group-key: 8ac65f2387ac76b2d69edee84771a9200566fe27,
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
  status: {observedGeneration: 1, replicas: 2, currentReplicas: 2, updatedReplicas: 2, currentRevision: a-1-6796f7f5d9, updateRevision: a-1-6796f7f5d9,
    collisionCount: 0, availableReplicas: 0}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: a-2
    namespace: default
    uid: d9b85cf2-d4f0-418a-9b35-471b0ebf840d
    generation: 1
    labels: &id009 {leaderworkerset.sigs.k8s.io/group-index: '2', leaderworkerset.sigs.k8s.io/group-key: 0164936101486dcffcd5041573a200493effbea5,
      leaderworkerset.sigs.k8s.io/name: a, leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d}
    ownerReferences:
    - {apiVersion: v1, kind: Pod, name: a-2, uid: 54d3348f-89cf-4344-a4d1-fabd98aaca1c, controller: true}
  spec:
    replicas: 2
    selector:
      matchLabels: {leaderworkerset.sigs.k8s.io/group-index: '2', leaderworkerset.sigs.k8s.io/group-key: 0164936101486dcffcd5041573a200493effbea5,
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
  status: {observedGeneration: 1, replicas: 2, currentReplicas: 2, updatedReplicas: 2, currentRevision: a-2-7956499c9d, updateRevision: a-2-7956499c9d,
    collisionCount: 0, availableReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-0-1
    namespace: default
    uid: 31e88847-166a-4db0-bd97-a202f6c0e891
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '1', controller-revision-hash: a-0-5cfdf44959, leaderworkerset.sigs.k8s.io/group-index: '0',
      leaderworkerset.sigs.k8s.io/group-key: e5ae35fc584210d7860d85c7d32af4f7d76831c0, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '1', statefulset.kubernetes.io/pod-name: a-0-1}
    annotations: &id010 {leaderworkerset.sigs.k8s.io/leader-name: a-0, leaderworkerset.sigs.k8s.io/size: '3', scheduling.k8s.io/group-name: a-0-5bb964b75d}
    ownerReferences: &id011
    - {apiVersion: apps/v1, kind: StatefulSet, name: a-0, uid: f8a946d5-f571-48af-acbf-e290f0b3269a, controller: true}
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
    uid: 8e7c13e0-ddda-49c7-98fa-c4aba1d14df0
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '2', controller-revision-hash: a-0-5cfdf44959, leaderworkerset.sigs.k8s.io/group-index: '0',
      leaderworkerset.sigs.k8s.io/group-key: e5ae35fc584210d7860d85c7d32af4f7d76831c0, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '2', statefulset.kubernetes.io/pod-name: a-0-2}
    annotations: *id010
    ownerReferences: *id011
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
    uid: 01798fcd-ee96-425e-bab7-7ae39d9204ba
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '1', controller-revision-hash: a-1-6796f7f5d9, leaderworkerset.sigs.k8s.io/group-index: '1',
      leaderworkerset.sigs.k8s.io/group-key: 8ac65f2387ac76b2d69edee84771a9200566fe27, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '1', statefulset.kubernetes.io/pod-name: a-1-1}
    annotations: &id012 {leaderworkerset.sigs.k8s.io/leader-name: a-1, leaderworkerset.sigs.k8s.io/size: '3', scheduling.k8s.io/group-name: a-1-5bb964b75d}
    ownerReferences: &id013
    - {apiVersion: apps/v1, kind: StatefulSet, name: a-1, uid: 3baba52c-6518-4747-8610-a3cdda3d5ef1, controller: true}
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
    uid: ec2fd97c-bbcf-473f-928e-3de88536fcfb
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '2', controller-revision-hash: a-1-6796f7f5d9, leaderworkerset.sigs.k8s.io/group-index: '1',
      leaderworkerset.sigs.k8s.io/group-key: 8ac65f2387ac76b2d69edee84771a9200566fe27, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '2', statefulset.kubernetes.io/pod-name: a-1-2}
    annotations: *id012
    ownerReferences: *id013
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
    uid: 39b08569-8b1b-4646-8b11-59eca263b0fe
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '1', controller-revision-hash: a-2-7956499c9d, leaderworkerset.sigs.k8s.io/group-index: '2',
      leaderworkerset.sigs.k8s.io/group-key: 0164936101486dcffcd5041573a200493effbea5, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '1', statefulset.kubernetes.io/pod-name: a-2-1}
    annotations: &id014 {leaderworkerset.sigs.k8s.io/leader-name: a-2, leaderworkerset.sigs.k8s.io/size: '3', scheduling.k8s.io/group-name: a-2-5bb964b75d}
    ownerReferences: &id015
    - {apiVersion: apps/v1, kind: StatefulSet, name: a-2, uid: d9b85cf2-d4f0-418a-9b35-471b0ebf840d, controller: true}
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
    uid: d4f93918-1a6c-4860-a705-049a92bbbb1f
    generation: 1
    labels: {apps.kubernetes.io/pod-index: '2', controller-revision-hash: a-2-7956499c9d, leaderworkerset.sigs.k8s.io/group-index: '2',
      leaderworkerset.sigs.k8s.io/group-key: 0164936101486dcffcd5041573a200493effbea5, leaderworkerset.sigs.k8s.io/name: a,
      leaderworkerset.sigs.k8s.io/template-revision-hash: 5bb964b75d, leaderworkerset.sigs.k8s.io/worker-index: '2', statefulset.kubernetes.io/pod-name: a-2-2}
    annotations: *id014
    ownerReferences: *id015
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
