# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: jobset.x-k8s.io/v1alpha2
  kind: JobSet
  metadata: &id003 {generation: 1, name: a, namespace: default, uid: f2b2a9ed-915b-4091-9365-8b8ea9391100}
  spec: &id004
    network: {enableDNSHostnames: true, publishNotReadyAddresses: true}
    replicatedJobs:
    - groupName: default
      name: init
      replicas: 1
      template:
        metadata: {}
        spec:
          completionMode: Indexed
          completions: 1
          parallelism: 1
          template: &id001
            metadata: {}
            spec:
              containers:
              - image: none
                name: main
                resources:
                  requests: {cpu: '8'}
              restartPolicy: OnFailure
              schedulerName: volcano
    - dependsOn:
      - {name: init, status: Complete}
      groupName: default
      name: worker
      replicas: 1
      template:
        metadata: {}
        spec:
          completionMode: Indexed
          completions: 4
          parallelism: 4
          template: *id001
    startupPolicy: {startupPolicyOrder: AnyOrder}
    successPolicy: {operator: All}
  status:
    replicatedJobsStatus:
    - {active: 0, failed: 0, name: worker, ready: 0, succeeded: 0, suspended: 0}
    - {active: 1, failed: 0, name: init, ready: 0, succeeded: 0, suspended: 0}
    restarts: 0
- apiVersion: batch/v1
  kind: Job
  metadata: &id005
    name: a-init-0
    namespace: default
    uid: 2729f4cc-f8f8-40ec-a5db-451c0d299738
    generation: 1
    labels: &id002 {jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: 00b38d01a9ae83edc22e628eea085ae971ceb55f, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: f2b2a9ed-915b-4091-9365-8b8ea9391100,
      jobset.sigs.k8s.io/replicatedjob-name: init, jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: *id002
    ownerReferences: &id008
    - {apiVersion: jobset.x-k8s.io/v1alpha2, kind: JobSet, name: a, uid: f2b2a9ed-915b-4091-9365-8b8ea9391100, controller: true}
  spec: &id006
    parallelism: 1
    completions: 1
    backoffLimit: 6
    selector:
      matchLabels: {batch.kubernetes.io/controller-uid: 2729f4cc-f8f8-40ec-a5db-451c0d299738}
    manualSelector: false
    template:
      metadata:
        labels: {batch.kubernetes.io/controller-uid: 2729f4cc-f8f8-40ec-a5db-451c0d299738, batch.kubernetes.io/job-name: a-init-0,
          controller-uid: 2729f4cc-f8f8-40ec-a5db-451c0d299738, job-name: a-init-0, jobset.sigs.k8s.io/global-replicas: '2',
          jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '0',
          jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 00b38d01a9ae83edc22e628eea085ae971ceb55f,
          jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: f2b2a9ed-915b-4091-9365-8b8ea9391100, jobset.sigs.k8s.io/replicatedjob-name: init,
          jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
        annotations: *id002
      spec: &id009
        containers:
        - name: main
          image: none
          resources:
            requests: {cpu: '8'}
        restartPolicy: OnFailure
        terminationGracePeriodSeconds: 30
        subdomain: a
        schedulerName: volcano
    completionMode: Indexed
    suspend: false
    podReplacementPolicy: TerminatingOrFailed
  status:
    startTime: '2026-12-27T20:06:29Z'
    active: 1
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 0
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-init-0-0-dl86k
    namespace: default
    uid: 40e36243-cb1f-4647-a475-d560e41326f5
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: 2729f4cc-f8f8-40ec-a5db-451c0d299738, batch.kubernetes.io/job-completion-index: '0',
      batch.kubernetes.io/job-name: a-init-0, controller-uid: 2729f4cc-f8f8-40ec-a5db-451c0d299738, job-name: a-init-0, jobset.sigs.k8s.io/global-replicas: '2',
      jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '0',
      jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 00b38d01a9ae83edc22e628eea085ae971ceb55f,
      jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: f2b2a9ed-915b-4091-9365-8b8ea9391100, jobset.sigs.k8s.io/priority: '0',
      jobset.sigs.k8s.io/replicatedjob-name: init, jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {batch.kubernetes.io/job-completion-index: '0', jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 00b38d01a9ae83edc22e628eea085ae971ceb55f, jobset.sigs.k8s.io/jobset-name: a,
      jobset.sigs.k8s.io/jobset-uid: f2b2a9ed-915b-4091-9365-8b8ea9391100, jobset.sigs.k8s.io/replicatedjob-name: init, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences:
    - {apiVersion: batch/v1, kind: Job, name: a-init-0, uid: 2729f4cc-f8f8-40ec-a5db-451c0d299738, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: OnFailure
    terminationGracePeriodSeconds: 30
    hostname: a-init-0-0
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
started:
- apiVersion: jobset.x-k8s.io/v1alpha2
  kind: JobSet
  metadata: *id003
  spec: *id004
  status:
    replicatedJobsStatus:
    - {active: 0, failed: 0, name: worker, ready: 0, succeeded: 0, suspended: 0}
    - {active: 1, failed: 0, name: init, ready: 1, succeeded: 0, suspended: 0}
    restarts: 0
- apiVersion: batch/v1
  kind: Job
  metadata: *id005
  spec: *id006
  status:
    startTime: '2026-12-27T20:06:29Z'
    active: 1
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 1
finished:
- apiVersion: jobset.x-k8s.io/v1alpha2
  kind: JobSet
  metadata: *id003
  spec: *id004
  status:
    replicatedJobsStatus:
    - {active: 1, failed: 0, name: worker, ready: 0, succeeded: 0, suspended: 0}
    - {active: 0, failed: 0, name: init, ready: 0, succeeded: 1, suspended: 0}
    restarts: 0
- apiVersion: batch/v1
  kind: Job
  metadata: *id005
  spec: *id006
  status:
    conditions:
    - {type: SuccessCriteriaMet, status: 'True', reason: CompletionsReached}
    - {type: Complete, status: 'True', reason: CompletionsReached}
    startTime: '2026-12-27T20:06:29Z'
    completionTime: '2026-12-27T20:06:37Z'
    succeeded: 1
    terminating: 0
    completedIndexes: '0'
    uncountedTerminatedPods: {}
    ready: 0
- apiVersion: batch/v1
  kind: Job
  metadata:
    name: a-worker-0
    namespace: default
    uid: e3ca196a-05bd-4a1e-8934-89402152e8d1
    generation: 1
    labels: &id007 {jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: eb0d0bf9827f436ef009b99ba470734756a27f16, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: f2b2a9ed-915b-4091-9365-8b8ea9391100,
      jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: *id007
    ownerReferences: *id008
  spec:
    parallelism: 4
    completions: 4
    backoffLimit: 6
    selector:
      matchLabels: {batch.kubernetes.io/controller-uid: e3ca196a-05bd-4a1e-8934-89402152e8d1}
    manualSelector: false
    template:
      metadata:
        labels: {batch.kubernetes.io/controller-uid: e3ca196a-05bd-4a1e-8934-89402152e8d1, batch.kubernetes.io/job-name: a-worker-0,
          controller-uid: e3ca196a-05bd-4a1e-8934-89402152e8d1, job-name: a-worker-0, jobset.sigs.k8s.io/global-replicas: '2',
          jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1',
          jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: eb0d0bf9827f436ef009b99ba470734756a27f16,
          jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: f2b2a9ed-915b-4091-9365-8b8ea9391100, jobset.sigs.k8s.io/replicatedjob-name: worker,
          jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
        annotations: *id007
      spec: *id009
    completionMode: Indexed
    suspend: false
    podReplacementPolicy: TerminatingOrFailed
  status:
    startTime: '2026-12-27T20:06:37Z'
    active: 4
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 0
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0-0-grlkk
    namespace: default
    uid: 2f0d762a-bf10-454f-b453-d9eaeefa6eb0
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: e3ca196a-05bd-4a1e-8934-89402152e8d1, batch.kubernetes.io/job-completion-index: '0',
      batch.kubernetes.io/job-name: a-worker-0, controller-uid: e3ca196a-05bd-4a1e-8934-89402152e8d1, job-name: a-worker-0,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: eb0d0bf9827f436ef009b99ba470734756a27f16, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: f2b2a9ed-915b-4091-9365-8b8ea9391100,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {batch.kubernetes.io/job-completion-index: '0', jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: eb0d0bf9827f436ef009b99ba470734756a27f16, jobset.sigs.k8s.io/jobset-name: a,
      jobset.sigs.k8s.io/jobset-uid: f2b2a9ed-915b-4091-9365-8b8ea9391100, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: &id010
    - {apiVersion: batch/v1, kind: Job, name: a-worker-0, uid: e3ca196a-05bd-4a1e-8934-89402152e8d1, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: OnFailure
    terminationGracePeriodSeconds: 30
    hostname: a-worker-0-0
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0-1-9zh58
    namespace: default
    uid: a95e559e-16b1-4c94-ae74-599264c59eb2
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: e3ca196a-05bd-4a1e-8934-89402152e8d1, batch.kubernetes.io/job-completion-index: '1',
      batch.kubernetes.io/job-name: a-worker-0, controller-uid: e3ca196a-05bd-4a1e-8934-89402152e8d1, job-name: a-worker-0,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: eb0d0bf9827f436ef009b99ba470734756a27f16, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: f2b2a9ed-915b-4091-9365-8b8ea9391100,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {batch.kubernetes.io/job-completion-index: '1', jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: eb0d0bf9827f436ef009b99ba470734756a27f16, jobset.sigs.k8s.io/jobset-name: a,
      jobset.sigs.k8s.io/jobset-uid: f2b2a9ed-915b-4091-9365-8b8ea9391100, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: *id010
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: OnFailure
    terminationGracePeriodSeconds: 30
    hostname: a-worker-0-1
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0-2-qc7ps
    namespace: default
    uid: 81620be6-4c47-4605-8153-f8272b4f9339
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: e3ca196a-05bd-4a1e-8934-89402152e8d1, batch.kubernetes.io/job-completion-index: '2',
      batch.kubernetes.io/job-name: a-worker-0, controller-uid: e3ca196a-05bd-4a1e-8934-89402152e8d1, job-name: a-worker-0,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: eb0d0bf9827f436ef009b99ba470734756a27f16, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: f2b2a9ed-915b-4091-9365-8b8ea9391100,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {batch.kubernetes.io/job-completion-index: '2', jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: eb0d0bf9827f436ef009b99ba470734756a27f16, jobset.sigs.k8s.io/jobset-name: a,
      jobset.sigs.k8s.io/jobset-uid: f2b2a9ed-915b-4091-9365-8b8ea9391100, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: *id010
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: OnFailure
    terminationGracePeriodSeconds: 30
    hostname: a-worker-0-2
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0-3-kxgfr
    namespace: default
    uid: 1ab41055-dd7d-4408-ac74-7ccde71d266d
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: e3ca196a-05bd-4a1e-8934-89402152e8d1, batch.kubernetes.io/job-completion-index: '3',
      batch.kubernetes.io/job-name: a-worker-0, controller-uid: e3ca196a-05bd-4a1e-8934-89402152e8d1, job-name: a-worker-0,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: eb0d0bf9827f436ef009b99ba470734756a27f16, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: f2b2a9ed-915b-4091-9365-8b8ea9391100,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {batch.kubernetes.io/job-completion-index: '3', jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: eb0d0bf9827f436ef009b99ba470734756a27f16, jobset.sigs.k8s.io/jobset-name: a,
      jobset.sigs.k8s.io/jobset-uid: f2b2a9ed-915b-4091-9365-8b8ea9391100, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: *id010
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: OnFailure
    terminationGracePeriodSeconds: 30
    hostname: a-worker-0-3
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
