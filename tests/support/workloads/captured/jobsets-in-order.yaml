# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: jobset.x-k8s.io/v1alpha2
  kind: JobSet
  metadata: &id006 {generation: 1, name: a, namespace: default, uid: f791b12d-33a4-46a6-ab2b-8f4cd8312231}
  spec: &id001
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
          template:
            metadata: {}
            spec:
              containers:
              - image: none
                name: main
                resources:
                  requests: {cpu: '6'}
              restartPolicy: OnFailure
              schedulerName: volcano
    - groupName: default
      name: worker
      replicas: 1
      template:
        metadata: {}
        spec:
          completionMode: Indexed
          completions: 3
          parallelism: 3
          template:
            metadata: {}
            spec:
              containers:
              - image: none
                name: main
                resources:
                  requests: {cpu: '8'}
              restartPolicy: OnFailure
              schedulerName: volcano
    startupPolicy: {startupPolicyOrder: InOrder}
    successPolicy: {operator: All}
  status: &id002
    conditions:
    - {reason: InOrderStartupPolicyInProgress, status: 'True', type: StartupPolicyInProgress}
    replicatedJobsStatus:
    - {active: 0, failed: 0, name: worker, ready: 0, succeeded: 0, suspended: 0}
    - {active: 1, failed: 0, name: driver, ready: 0, succeeded: 0, suspended: 0}
    restarts: 0
- apiVersion: jobset.x-k8s.io/v1alpha2
  kind: JobSet
  metadata: &id007 {generation: 1, name: b, namespace: default, uid: e00034c2-53e4-42da-8f5d-c9e35b2b0cd5}
  spec: *id001
  status: *id002
- apiVersion: batch/v1
  kind: Job
  metadata: &id009
    name: a-driver-0
    namespace: default
    uid: d856a36a-e4d9-4ed9-bfba-3458c91a15f0
    generation: 1
    labels: &id003 {jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: 26032b4f17a20855f046af40aa2ef453cb055287, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: f791b12d-33a4-46a6-ab2b-8f4cd8312231,
      jobset.sigs.k8s.io/replicatedjob-name: driver, jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: *id003
    ownerReferences: &id012
    - {apiVersion: jobset.x-k8s.io/v1alpha2, kind: JobSet, name: a, uid: f791b12d-33a4-46a6-ab2b-8f4cd8312231, controller: true}
  spec: &id010
    parallelism: 1
    completions: 1
    backoffLimit: 6
    selector:
      matchLabels: {batch.kubernetes.io/controller-uid: d856a36a-e4d9-4ed9-bfba-3458c91a15f0}
    manualSelector: false
    template:
      metadata:
        labels: {batch.kubernetes.io/controller-uid: d856a36a-e4d9-4ed9-bfba-3458c91a15f0, batch.kubernetes.io/job-name: a-driver-0,
          controller-uid: d856a36a-e4d9-4ed9-bfba-3458c91a15f0, job-name: a-driver-0, jobset.sigs.k8s.io/global-replicas: '2',
          jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '0',
          jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 26032b4f17a20855f046af40aa2ef453cb055287,
          jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: f791b12d-33a4-46a6-ab2b-8f4cd8312231, jobset.sigs.k8s.io/replicatedjob-name: driver,
          jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
        annotations: *id003
      spec:
        containers:
        - name: main
          image: none
          resources:
            requests: {cpu: '6'}
        restartPolicy: OnFailure
        terminationGracePeriodSeconds: 30
        subdomain: a
        schedulerName: volcano
    completionMode: Indexed
    suspend: false
    podReplacementPolicy: TerminatingOrFailed
  status: &id005
    startTime: '2026-12-27T20:06:24Z'
    active: 1
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 0
- apiVersion: batch/v1
  kind: Job
  metadata: &id013
    name: b-driver-0
    namespace: default
    uid: a33f87ea-eaa4-48f7-b29c-c9c77a339efa
    generation: 1
    labels: &id004 {jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: dd21b1e59fb96657871b5cbd8240f48170952566, jobset.sigs.k8s.io/jobset-name: b, jobset.sigs.k8s.io/jobset-uid: e00034c2-53e4-42da-8f5d-c9e35b2b0cd5,
      jobset.sigs.k8s.io/replicatedjob-name: driver, jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: *id004
    ownerReferences: &id017
    - {apiVersion: jobset.x-k8s.io/v1alpha2, kind: JobSet, name: b, uid: e00034c2-53e4-42da-8f5d-c9e35b2b0cd5, controller: true}
  spec: &id014
    parallelism: 1
    completions: 1
    backoffLimit: 6
    selector:
      matchLabels: {batch.kubernetes.io/controller-uid: a33f87ea-eaa4-48f7-b29c-c9c77a339efa}
    manualSelector: false
    template:
      metadata:
        labels: {batch.kubernetes.io/controller-uid: a33f87ea-eaa4-48f7-b29c-c9c77a339efa, batch.kubernetes.io/job-name: b-driver-0,
          controller-uid: a33f87ea-eaa4-48f7-b29c-c9c77a339efa, job-name: b-driver-0, jobset.sigs.k8s.io/global-replicas: '2',
          jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '0',
          jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: dd21b1e59fb96657871b5cbd8240f48170952566,
          jobset.sigs.k8s.io/jobset-name: b, jobset.sigs.k8s.io/jobset-uid: e00034c2-53e4-42da-8f5d-c9e35b2b0cd5, jobset.sigs.k8s.io/replicatedjob-name: driver,
          jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
        annotations: *id004
      spec:
        containers:
        - name: main
          image: none
          resources:
            requests: {cpu: '6'}
        restartPolicy: OnFailure
        terminationGracePeriodSeconds: 30
        subdomain: b
        schedulerName: volcano
    completionMode: Indexed
    suspend: false
    podReplacementPolicy: TerminatingOrFailed
  status: *id005
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-driver-0-0-42msw
    namespace: default
    uid: 250f1a18-8985-4e6f-a990-14bfb9f43d37
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: d856a36a-e4d9-4ed9-bfba-3458c91a15f0, batch.kubernetes.io/job-completion-index: '0',
      batch.kubernetes.io/job-name: a-driver-0, controller-uid: d856a36a-e4d9-4ed9-bfba-3458c91a15f0, job-name: a-driver-0,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: 26032b4f17a20855f046af40aa2ef453cb055287, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: f791b12d-33a4-46a6-ab2b-8f4cd8312231,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: driver, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {batch.kubernetes.io/job-completion-index: '0', jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 26032b4f17a20855f046af40aa2ef453cb055287, jobset.sigs.k8s.io/jobset-name: a,
      jobset.sigs.k8s.io/jobset-uid: f791b12d-33a4-46a6-ab2b-8f4cd8312231, jobset.sigs.k8s.io/replicatedjob-name: driver,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences:
    - {apiVersion: batch/v1, kind: Job, name: a-driver-0, uid: d856a36a-e4d9-4ed9-bfba-3458c91a15f0, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '6'}
    restartPolicy: OnFailure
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
    name: b-driver-0-0-6vqgn
    namespace: default
    uid: 9be88550-eb7e-42d3-b139-dd9eb2ac1e40
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: a33f87ea-eaa4-48f7-b29c-c9c77a339efa, batch.kubernetes.io/job-completion-index: '0',
      batch.kubernetes.io/job-name: b-driver-0, controller-uid: a33f87ea-eaa4-48f7-b29c-c9c77a339efa, job-name: b-driver-0,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: dd21b1e59fb96657871b5cbd8240f48170952566, jobset.sigs.k8s.io/jobset-name: b, jobset.sigs.k8s.io/jobset-uid: e00034c2-53e4-42da-8f5d-c9e35b2b0cd5,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: driver, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {batch.kubernetes.io/job-completion-index: '0', jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: dd21b1e59fb96657871b5cbd8240f48170952566, jobset.sigs.k8s.io/jobset-name: b,
      jobset.sigs.k8s.io/jobset-uid: e00034c2-53e4-42da-8f5d-c9e35b2b0cd5, jobset.sigs.k8s.io/replicatedjob-name: driver,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences:
    - {apiVersion: batch/v1, kind: Job, name: b-driver-0, uid: a33f87ea-eaa4-48f7-b29c-c9c77a339efa, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '6'}
    restartPolicy: OnFailure
    terminationGracePeriodSeconds: 30
    hostname: b-driver-0-0
    subdomain: b
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
started:
- apiVersion: jobset.x-k8s.io/v1alpha2
  kind: JobSet
  metadata: *id006
  spec: *id001
  status: &id008
    conditions:
    - {reason: InOrderStartupPolicyInProgress, status: 'True', type: StartupPolicyInProgress}
    replicatedJobsStatus:
    - {active: 1, failed: 0, name: worker, ready: 0, succeeded: 0, suspended: 0}
    - {active: 1, failed: 0, name: driver, ready: 1, succeeded: 0, suspended: 0}
    restarts: 0
- apiVersion: jobset.x-k8s.io/v1alpha2
  kind: JobSet
  metadata: *id007
  spec: *id001
  status: *id008
- apiVersion: batch/v1
  kind: Job
  metadata: *id009
  spec: *id010
  status: &id015
    startTime: '2026-12-27T20:06:24Z'
    active: 1
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 1
- apiVersion: batch/v1
  kind: Job
  metadata:
    name: a-worker-0
    namespace: default
    uid: 3e651535-57c7-4366-a2cd-f28608b3da79
    generation: 1
    labels: &id011 {jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: 5f8b4225fdf20436a4fe9c91a70448e401b12b5c, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: f791b12d-33a4-46a6-ab2b-8f4cd8312231,
      jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: *id011
    ownerReferences: *id012
  spec:
    parallelism: 3
    completions: 3
    backoffLimit: 6
    selector:
      matchLabels: {batch.kubernetes.io/controller-uid: 3e651535-57c7-4366-a2cd-f28608b3da79}
    manualSelector: false
    template:
      metadata:
        labels: {batch.kubernetes.io/controller-uid: 3e651535-57c7-4366-a2cd-f28608b3da79, batch.kubernetes.io/job-name: a-worker-0,
          controller-uid: 3e651535-57c7-4366-a2cd-f28608b3da79, job-name: a-worker-0, jobset.sigs.k8s.io/global-replicas: '2',
          jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1',
          jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 5f8b4225fdf20436a4fe9c91a70448e401b12b5c,
          jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: f791b12d-33a4-46a6-ab2b-8f4cd8312231, jobset.sigs.k8s.io/replicatedjob-name: worker,
          jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
        annotations: *id011
      spec:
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
  status: &id018
    startTime: '2026-12-27T20:06:27Z'
    active: 3
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 0
- apiVersion: batch/v1
  kind: Job
  metadata: *id013
  spec: *id014
  status: *id015
- apiVersion: batch/v1
  kind: Job
  metadata:
    name: b-worker-0
    namespace: default
    uid: f1be3b3a-dc84-4d18-906f-4623e3a75af2
    generation: 1
    labels: &id016 {jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: 44103935724e07d1350925233a688508447fa565, jobset.sigs.k8s.io/jobset-name: b, jobset.sigs.k8s.io/jobset-uid: e00034c2-53e4-42da-8f5d-c9e35b2b0cd5,
      jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: *id016
    ownerReferences: *id017
  spec:
    parallelism: 3
    completions: 3
    backoffLimit: 6
    selector:
      matchLabels: {batch.kubernetes.io/controller-uid: f1be3b3a-dc84-4d18-906f-4623e3a75af2}
    manualSelector: false
    template:
      metadata:
        labels: {batch.kubernetes.io/controller-uid: f1be3b3a-dc84-4d18-906f-4623e3a75af2, batch.kubernetes.io/job-name: b-worker-0,
          controller-uid: f1be3b3a-dc84-4d18-906f-4623e3a75af2, job-name: b-worker-0, jobset.sigs.k8s.io/global-replicas: '2',
          jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1',
          jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 44103935724e07d1350925233a688508447fa565,
          jobset.sigs.k8s.io/jobset-name: b, jobset.sigs.k8s.io/jobset-uid: e00034c2-53e4-42da-8f5d-c9e35b2b0cd5, jobset.sigs.k8s.io/replicatedjob-name: worker,
          jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
        annotations: *id016
      spec:
        containers:
        - name: main
          image: none
          resources:
            requests: {cpu: '8'}
        restartPolicy: OnFailure
        terminationGracePeriodSeconds: 30
        subdomain: b
        schedulerName: volcano
    completionMode: Indexed
    suspend: false
    podReplacementPolicy: TerminatingOrFailed
  status: *id018
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0-0-ts2g9
    namespace: default
    uid: 6df254b4-363c-4b7c-bfb7-c1b7e17c3c2e
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: 3e651535-57c7-4366-a2cd-f28608b3da79, batch.kubernetes.io/job-completion-index: '0',
      batch.kubernetes.io/job-name: a-worker-0, controller-uid: 3e651535-57c7-4366-a2cd-f28608b3da79, job-name: a-worker-0,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: 5f8b4225fdf20436a4fe9c91a70448e401b12b5c, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: f791b12d-33a4-46a6-ab2b-8f4cd8312231,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {batch.kubernetes.io/job-completion-index: '0', jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 5f8b4225fdf20436a4fe9c91a70448e401b12b5c, jobset.sigs.k8s.io/jobset-name: a,
      jobset.sigs.k8s.io/jobset-uid: f791b12d-33a4-46a6-ab2b-8f4cd8312231, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: &id019
    - {apiVersion: batch/v1, kind: Job, name: a-worker-0, uid: 3e651535-57c7-4366-a2cd-f28608b3da79, controller: true}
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
    name: a-worker-0-1-2dcp8
    namespace: default
    uid: ae269583-6b37-4d91-b0ec-f42cb7259816
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: 3e651535-57c7-4366-a2cd-f28608b3da79, batch.kubernetes.io/job-completion-index: '1',
      batch.kubernetes.io/job-name: a-worker-0, controller-uid: 3e651535-57c7-4366-a2cd-f28608b3da79, job-name: a-worker-0,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: 5f8b4225fdf20436a4fe9c91a70448e401b12b5c, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: f791b12d-33a4-46a6-ab2b-8f4cd8312231,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {batch.kubernetes.io/job-completion-index: '1', jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 5f8b4225fdf20436a4fe9c91a70448e401b12b5c, jobset.sigs.k8s.io/jobset-name: a,
      jobset.sigs.k8s.io/jobset-uid: f791b12d-33a4-46a6-ab2b-8f4cd8312231, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: *id019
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
    name: a-worker-0-2-jmllw
    namespace: default
    uid: 189a61fd-3c76-4b6c-b07d-2c43cdb963d4
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: 3e651535-57c7-4366-a2cd-f28608b3da79, batch.kubernetes.io/job-completion-index: '2',
      batch.kubernetes.io/job-name: a-worker-0, controller-uid: 3e651535-57c7-4366-a2cd-f28608b3da79, job-name: a-worker-0,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: 5f8b4225fdf20436a4fe9c91a70448e401b12b5c, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: f791b12d-33a4-46a6-ab2b-8f4cd8312231,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {batch.kubernetes.io/job-completion-index: '2', jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 5f8b4225fdf20436a4fe9c91a70448e401b12b5c, jobset.sigs.k8s.io/jobset-name: a,
      jobset.sigs.k8s.io/jobset-uid: f791b12d-33a4-46a6-ab2b-8f4cd8312231, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: *id019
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
    name: b-worker-0-0-vrvsw
    namespace: default
    uid: a0c67b01-41b1-4874-b5fa-35a28ccfd332
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: f1be3b3a-dc84-4d18-906f-4623e3a75af2, batch.kubernetes.io/job-completion-index: '0',
      batch.kubernetes.io/job-name: b-worker-0, controller-uid: f1be3b3a-dc84-4d18-906f-4623e3a75af2, job-name: b-worker-0,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: 44103935724e07d1350925233a688508447fa565, jobset.sigs.k8s.io/jobset-name: b, jobset.sigs.k8s.io/jobset-uid: e00034c2-53e4-42da-8f5d-c9e35b2b0cd5,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {batch.kubernetes.io/job-completion-index: '0', jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 44103935724e07d1350925233a688508447fa565, jobset.sigs.k8s.io/jobset-name: b,
      jobset.sigs.k8s.io/jobset-uid: e00034c2-53e4-42da-8f5d-c9e35b2b0cd5, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: &id020
    - {apiVersion: batch/v1, kind: Job, name: b-worker-0, uid: f1be3b3a-dc84-4d18-906f-4623e3a75af2, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: OnFailure
    terminationGracePeriodSeconds: 30
    hostname: b-worker-0-0
    subdomain: b
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: b-worker-0-1-47kcs
    namespace: default
    uid: 6e632333-0d22-4809-a804-cb37e351bce7
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: f1be3b3a-dc84-4d18-906f-4623e3a75af2, batch.kubernetes.io/job-completion-index: '1',
      batch.kubernetes.io/job-name: b-worker-0, controller-uid: f1be3b3a-dc84-4d18-906f-4623e3a75af2, job-name: b-worker-0,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: 44103935724e07d1350925233a688508447fa565, jobset.sigs.k8s.io/jobset-name: b, jobset.sigs.k8s.io/jobset-uid: e00034c2-53e4-42da-8f5d-c9e35b2b0cd5,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {batch.kubernetes.io/job-completion-index: '1', jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 44103935724e07d1350925233a688508447fa565, jobset.sigs.k8s.io/jobset-name: b,
      jobset.sigs.k8s.io/jobset-uid: e00034c2-53e4-42da-8f5d-c9e35b2b0cd5, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: *id020
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: OnFailure
    terminationGracePeriodSeconds: 30
    hostname: b-worker-0-1
    subdomain: b
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: b-worker-0-2-nk77l
    namespace: default
    uid: be305b12-20e3-4471-b795-2b93dddd637c
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: f1be3b3a-dc84-4d18-906f-4623e3a75af2, batch.kubernetes.io/job-completion-index: '2',
      batch.kubernetes.io/job-name: b-worker-0, controller-uid: f1be3b3a-dc84-4d18-906f-4623e3a75af2, job-name: b-worker-0,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: 44103935724e07d1350925233a688508447fa565, jobset.sigs.k8s.io/jobset-name: b, jobset.sigs.k8s.io/jobset-uid: e00034c2-53e4-42da-8f5d-c9e35b2b0cd5,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {batch.kubernetes.io/job-completion-index: '2', jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 44103935724e07d1350925233a688508447fa565, jobset.sigs.k8s.io/jobset-name: b,
      jobset.sigs.k8s.io/jobset-uid: e00034c2-53e4-42da-8f5d-c9e35b2b0cd5, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: *id020
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: OnFailure
    terminationGracePeriodSeconds: 30
    hostname: b-worker-0-2
    subdomain: b
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
