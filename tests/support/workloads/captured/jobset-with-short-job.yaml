# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: jobset.x-k8s.io/v1alpha2
  kind: JobSet
  metadata: &id007 {generation: 1, name: a, namespace: default, uid: 3d33a922-7bbc-4fe1-ac2d-3b6adbf92713}
  spec: &id008
    network: {enableDNSHostnames: true, publishNotReadyAddresses: true}
    replicatedJobs:
    - groupName: default
      name: driver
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
                  requests: {cpu: '4'}
              restartPolicy: Never
              schedulerName: volcano
    - groupName: default
      name: worker
      replicas: 1
      template:
        metadata: {}
        spec:
          completionMode: Indexed
          completions: 2
          parallelism: 2
          template: *id001
    startupPolicy: {startupPolicyOrder: AnyOrder}
    successPolicy: {operator: All}
  status:
    replicatedJobsStatus:
    - {active: 1, failed: 0, name: worker, ready: 0, succeeded: 0, suspended: 0}
    - {active: 1, failed: 0, name: driver, ready: 0, succeeded: 0, suspended: 0}
    restarts: 0
- apiVersion: batch/v1
  kind: Job
  metadata: &id009
    name: a-driver-0
    namespace: default
    uid: ebbe4c0f-09fc-4b91-9fe9-e8d934b793e3
    generation: 1
    labels: &id002 {jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: d5d12d14670da34fc52d68335f0be27f282dcf9c, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 3d33a922-7bbc-4fe1-ac2d-3b6adbf92713,
      jobset.sigs.k8s.io/replicatedjob-name: driver, jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: *id002
    ownerReferences: &id004
    - {apiVersion: jobset.x-k8s.io/v1alpha2, kind: JobSet, name: a, uid: 3d33a922-7bbc-4fe1-ac2d-3b6adbf92713, controller: true}
  spec: &id010
    parallelism: 1
    completions: 1
    backoffLimit: 6
    selector:
      matchLabels: {batch.kubernetes.io/controller-uid: ebbe4c0f-09fc-4b91-9fe9-e8d934b793e3}
    manualSelector: false
    template:
      metadata:
        labels: {batch.kubernetes.io/controller-uid: ebbe4c0f-09fc-4b91-9fe9-e8d934b793e3, batch.kubernetes.io/job-name: a-driver-0,
          controller-uid: ebbe4c0f-09fc-4b91-9fe9-e8d934b793e3, job-name: a-driver-0, jobset.sigs.k8s.io/global-replicas: '2',
          jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '0',
          jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: d5d12d14670da34fc52d68335f0be27f282dcf9c,
          jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 3d33a922-7bbc-4fe1-ac2d-3b6adbf92713, jobset.sigs.k8s.io/replicatedjob-name: driver,
          jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
        annotations: *id002
      spec: &id005
        containers:
        - name: main
          image: none
          resources:
            requests: {cpu: '4'}
        restartPolicy: Never
        terminationGracePeriodSeconds: 30
        subdomain: a
        schedulerName: volcano
    completionMode: Indexed
    suspend: false
    podReplacementPolicy: TerminatingOrFailed
  status:
    startTime: '2026-12-27T20:06:39Z'
    active: 1
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 0
- apiVersion: batch/v1
  kind: Job
  metadata: &id011
    name: a-worker-0
    namespace: default
    uid: 99c0b704-d281-49ad-bf07-16431d0474c0
    generation: 1
    labels: &id003 {jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: 6f1002b21bad426d83f3153587f2835803d0b444, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 3d33a922-7bbc-4fe1-ac2d-3b6adbf92713,
      jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: *id003
    ownerReferences: *id004
  spec: &id012
    parallelism: 2
    completions: 2
    backoffLimit: 6
    selector:
      matchLabels: {batch.kubernetes.io/controller-uid: 99c0b704-d281-49ad-bf07-16431d0474c0}
    manualSelector: false
    template:
      metadata:
        labels: {batch.kubernetes.io/controller-uid: 99c0b704-d281-49ad-bf07-16431d0474c0, batch.kubernetes.io/job-name: a-worker-0,
          controller-uid: 99c0b704-d281-49ad-bf07-16431d0474c0, job-name: a-worker-0, jobset.sigs.k8s.io/global-replicas: '2',
          jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1',
          jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 6f1002b21bad426d83f3153587f2835803d0b444,
          jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 3d33a922-7bbc-4fe1-ac2d-3b6adbf92713, jobset.sigs.k8s.io/replicatedjob-name: worker,
          jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
        annotations: *id003
      spec: *id005
    completionMode: Indexed
    suspend: false
    podReplacementPolicy: TerminatingOrFailed
  status:
    startTime: '2026-12-27T20:06:39Z'
    active: 2
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 0
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-driver-0-0-sdnm8
    namespace: default
    uid: a75a27f1-7b3d-4c4e-9d5f-2c8a95cfea77
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: ebbe4c0f-09fc-4b91-9fe9-e8d934b793e3, batch.kubernetes.io/job-completion-index: '0',
      batch.kubernetes.io/job-name: a-driver-0, controller-uid: ebbe4c0f-09fc-4b91-9fe9-e8d934b793e3, job-name: a-driver-0,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: d5d12d14670da34fc52d68335f0be27f282dcf9c, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 3d33a922-7bbc-4fe1-ac2d-3b6adbf92713,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: driver, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {batch.kubernetes.io/job-completion-index: '0', jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: d5d12d14670da34fc52d68335f0be27f282dcf9c, jobset.sigs.k8s.io/jobset-name: a,
      jobset.sigs.k8s.io/jobset-uid: 3d33a922-7bbc-4fe1-ac2d-3b6adbf92713, jobset.sigs.k8s.io/replicatedjob-name: driver,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences:
    - {apiVersion: batch/v1, kind: Job, name: a-driver-0, uid: ebbe4c0f-09fc-4b91-9fe9-e8d934b793e3, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '4'}
    restartPolicy: Never
    terminationGracePeriodSeconds: 30
    hostname: a-driver-0-0
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0-0-gxgfn
    namespace: default
    uid: 4a00affc-7f97-40d0-9fa4-4d057182db03
    generation: 1
    labels: &id013 {batch.kubernetes.io/controller-uid: 99c0b704-d281-49ad-bf07-16431d0474c0, batch.kubernetes.io/job-completion-index: '0',
      batch.kubernetes.io/job-name: a-worker-0, controller-uid: 99c0b704-d281-49ad-bf07-16431d0474c0, job-name: a-worker-0,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: 6f1002b21bad426d83f3153587f2835803d0b444, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 3d33a922-7bbc-4fe1-ac2d-3b6adbf92713,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: &id014 {batch.kubernetes.io/job-completion-index: '0', jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 6f1002b21bad426d83f3153587f2835803d0b444, jobset.sigs.k8s.io/jobset-name: a,
      jobset.sigs.k8s.io/jobset-uid: 3d33a922-7bbc-4fe1-ac2d-3b6adbf92713, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: &id006
    - {apiVersion: batch/v1, kind: Job, name: a-worker-0, uid: 99c0b704-d281-49ad-bf07-16431d0474c0, controller: true}
  spec: &id015
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '4'}
    restartPolicy: Never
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
    name: a-worker-0-1-7tmcj
    namespace: default
    uid: 98064c5f-d3a2-4b8d-ac5d-9219ef4e7d2e
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: 99c0b704-d281-49ad-bf07-16431d0474c0, batch.kubernetes.io/job-completion-index: '1',
      batch.kubernetes.io/job-name: a-worker-0, controller-uid: 99c0b704-d281-49ad-bf07-16431d0474c0, job-name: a-worker-0,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: 6f1002b21bad426d83f3153587f2835803d0b444, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 3d33a922-7bbc-4fe1-ac2d-3b6adbf92713,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {batch.kubernetes.io/job-completion-index: '1', jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 6f1002b21bad426d83f3153587f2835803d0b444, jobset.sigs.k8s.io/jobset-name: a,
      jobset.sigs.k8s.io/jobset-uid: 3d33a922-7bbc-4fe1-ac2d-3b6adbf92713, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: *id006
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '4'}
    restartPolicy: Never
    terminationGracePeriodSeconds: 30
    hostname: a-worker-0-1
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
started:
- apiVersion: jobset.x-k8s.io/v1alpha2
  kind: JobSet
  metadata: *id007
  spec: *id008
  status:
    replicatedJobsStatus:
    - {active: 1, failed: 0, name: worker, ready: 1, succeeded: 0, suspended: 0}
    - {active: 1, failed: 0, name: driver, ready: 1, succeeded: 0, suspended: 0}
    restarts: 0
- apiVersion: batch/v1
  kind: Job
  metadata: *id009
  spec: *id010
  status:
    startTime: '2026-12-27T20:06:39Z'
    active: 1
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 1
- apiVersion: batch/v1
  kind: Job
  metadata: *id011
  spec: *id012
  status:
    startTime: '2026-12-27T20:06:39Z'
    active: 2
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 2
finished:
- apiVersion: jobset.x-k8s.io/v1alpha2
  kind: JobSet
  metadata: *id007
  spec: *id008
  status:
    replicatedJobsStatus:
    - {active: 1, failed: 0, name: worker, ready: 1, succeeded: 0, suspended: 0}
    - {active: 0, failed: 0, name: driver, ready: 0, succeeded: 1, suspended: 0}
    restarts: 0
- apiVersion: batch/v1
  kind: Job
  metadata: *id009
  spec: *id010
  status:
    conditions:
    - {type: SuccessCriteriaMet, status: 'True', reason: CompletionsReached}
    - {type: Complete, status: 'True', reason: CompletionsReached}
    startTime: '2026-12-27T20:06:39Z'
    completionTime: '2026-12-27T20:06:46Z'
    succeeded: 1
    terminating: 0
    completedIndexes: '0'
    uncountedTerminatedPods: {}
    ready: 0
replaced:
- apiVersion: jobset.x-k8s.io/v1alpha2
  kind: JobSet
  metadata: *id007
  spec: *id008
  status:
    replicatedJobsStatus:
    - {active: 1, failed: 0, name: worker, ready: 0, succeeded: 0, suspended: 0}
    - {active: 0, failed: 0, name: driver, ready: 0, succeeded: 1, suspended: 0}
    restarts: 0
- apiVersion: batch/v1
  kind: Job
  metadata: *id011
  spec: *id012
  status:
    startTime: '2026-12-27T20:06:39Z'
    active: 2
    failed: 1
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 1
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0-0-7t9v8
    namespace: default
    uid: cdd32d5d-c0b3-4921-a436-c9df3976100d
    generation: 1
    labels: *id013
    annotations: *id014
    ownerReferences: *id006
  spec: *id015
  status: {phase: Pending}
