# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: jobset.x-k8s.io/v1alpha2
  kind: JobSet
  metadata:
    annotations: {alpha.jobset.sigs.k8s.io/exclusive-topology: rack}
    generation: 1
    name: a
    namespace: default
    uid: 098df938-5978-4901-b900-9b4c789ceaac
  spec:
    network: {enableDNSHostnames: true, publishNotReadyAddresses: true}
    replicatedJobs:
    - groupName: default
      name: worker
      replicas: 2
      template:
        metadata: {}
        spec:
          completionMode: Indexed
          completions: 2
          parallelism: 2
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
    startupPolicy: {startupPolicyOrder: AnyOrder}
    successPolicy: {operator: All}
  status:
    replicatedJobsStatus:
    - {active: 2, failed: 0, name: worker, ready: 0, succeeded: 0, suspended: 0}
    restarts: 0
- apiVersion: batch/v1
  kind: Job
  metadata: &id006
    name: a-worker-0
    namespace: default
    uid: 6c60f7ea-fb5b-4abd-a3ff-f67d47db69b4
    generation: 1
    labels: {jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: e0f237ffbfeaa72a5637ba9746dc0cfded12230d, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 098df938-5978-4901-b900-9b4c789ceaac,
      jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '2', jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: &id001 {alpha.jobset.sigs.k8s.io/exclusive-topology: rack, jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: e0f237ffbfeaa72a5637ba9746dc0cfded12230d, jobset.sigs.k8s.io/jobset-name: a,
      jobset.sigs.k8s.io/jobset-uid: 098df938-5978-4901-b900-9b4c789ceaac, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '2', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: &id002
    - {apiVersion: jobset.x-k8s.io/v1alpha2, kind: JobSet, name: a, uid: 098df938-5978-4901-b900-9b4c789ceaac, controller: true}
  spec: &id007
    parallelism: 2
    completions: 2
    backoffLimit: 6
    selector:
      matchLabels: {batch.kubernetes.io/controller-uid: 6c60f7ea-fb5b-4abd-a3ff-f67d47db69b4}
    manualSelector: false
    template:
      metadata:
        labels: {batch.kubernetes.io/controller-uid: 6c60f7ea-fb5b-4abd-a3ff-f67d47db69b4, batch.kubernetes.io/job-name: a-worker-0,
          controller-uid: 6c60f7ea-fb5b-4abd-a3ff-f67d47db69b4, job-name: a-worker-0, jobset.sigs.k8s.io/global-replicas: '2',
          jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '0',
          jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: e0f237ffbfeaa72a5637ba9746dc0cfded12230d,
          jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 098df938-5978-4901-b900-9b4c789ceaac, jobset.sigs.k8s.io/replicatedjob-name: worker,
          jobset.sigs.k8s.io/replicatedjob-replicas: '2', jobset.sigs.k8s.io/restart-attempt: '0'}
        annotations: *id001
      spec: &id004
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
  status: &id005
    startTime: '2026-12-27T20:06:18Z'
    active: 1
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 0
- apiVersion: batch/v1
  kind: Job
  metadata: &id008
    name: a-worker-1
    namespace: default
    uid: 512c5d4e-40a4-4c35-b534-e6768e79e4a9
    generation: 1
    labels: {jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '1',
      jobset.sigs.k8s.io/job-key: 0fb6bf45396d78a785569e7d71faca4cf187363f, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 098df938-5978-4901-b900-9b4c789ceaac,
      jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '2', jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: &id003 {alpha.jobset.sigs.k8s.io/exclusive-topology: rack, jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1',
      jobset.sigs.k8s.io/job-index: '1', jobset.sigs.k8s.io/job-key: 0fb6bf45396d78a785569e7d71faca4cf187363f, jobset.sigs.k8s.io/jobset-name: a,
      jobset.sigs.k8s.io/jobset-uid: 098df938-5978-4901-b900-9b4c789ceaac, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '2', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: *id002
  spec: &id009
    parallelism: 2
    completions: 2
    backoffLimit: 6
    selector:
      matchLabels: {batch.kubernetes.io/controller-uid: 512c5d4e-40a4-4c35-b534-e6768e79e4a9}
    manualSelector: false
    template:
      metadata:
        labels: {batch.kubernetes.io/controller-uid: 512c5d4e-40a4-4c35-b534-e6768e79e4a9, batch.kubernetes.io/job-name: a-worker-1,
          controller-uid: 512c5d4e-40a4-4c35-b534-e6768e79e4a9, job-name: a-worker-1, jobset.sigs.k8s.io/global-replicas: '2',
          jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1',
          jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '1', jobset.sigs.k8s.io/job-key: 0fb6bf45396d78a785569e7d71faca4cf187363f,
          jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 098df938-5978-4901-b900-9b4c789ceaac, jobset.sigs.k8s.io/replicatedjob-name: worker,
          jobset.sigs.k8s.io/replicatedjob-replicas: '2', jobset.sigs.k8s.io/restart-attempt: '0'}
        annotations: *id003
      spec: *id004
    completionMode: Indexed
    suspend: false
    podReplacementPolicy: TerminatingOrFailed
  status: *id005
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0-0-l5gl8
    namespace: default
    uid: 518b9ee7-e746-4845-aa44-4ba92798d140
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: 6c60f7ea-fb5b-4abd-a3ff-f67d47db69b4, batch.kubernetes.io/job-completion-index: '0',
      batch.kubernetes.io/job-name: a-worker-0, controller-uid: 6c60f7ea-fb5b-4abd-a3ff-f67d47db69b4, job-name: a-worker-0,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: e0f237ffbfeaa72a5637ba9746dc0cfded12230d, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 098df938-5978-4901-b900-9b4c789ceaac,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '2',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {alpha.jobset.sigs.k8s.io/exclusive-topology: rack, batch.kubernetes.io/job-completion-index: '0', jobset.sigs.k8s.io/global-replicas: '2',
      jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '0',
      jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: e0f237ffbfeaa72a5637ba9746dc0cfded12230d,
      jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 098df938-5978-4901-b900-9b4c789ceaac, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '2', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: &id011
    - {apiVersion: batch/v1, kind: Job, name: a-worker-0, uid: 6c60f7ea-fb5b-4abd-a3ff-f67d47db69b4, controller: true}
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
    affinity:
      podAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchExpressions:
            - key: jobset.sigs.k8s.io/job-key
              operator: In
              values: [e0f237ffbfeaa72a5637ba9746dc0cfded12230d]
          topologyKey: rack
          namespaceSelector: {}
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchExpressions:
            - {key: jobset.sigs.k8s.io/job-key, operator: Exists}
            - key: jobset.sigs.k8s.io/job-key
              operator: NotIn
              values: [e0f237ffbfeaa72a5637ba9746dc0cfded12230d]
            - key: jobset.sigs.k8s.io/priority
              operator: In
              values: ['0']
          topologyKey: rack
          namespaceSelector: {}
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-1-0-rv9mf
    namespace: default
    uid: dc29f5ee-530d-4cb6-977a-e5e4f464201f
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: 512c5d4e-40a4-4c35-b534-e6768e79e4a9, batch.kubernetes.io/job-completion-index: '0',
      batch.kubernetes.io/job-name: a-worker-1, controller-uid: 512c5d4e-40a4-4c35-b534-e6768e79e4a9, job-name: a-worker-1,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '1',
      jobset.sigs.k8s.io/job-key: 0fb6bf45396d78a785569e7d71faca4cf187363f, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 098df938-5978-4901-b900-9b4c789ceaac,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '2',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {alpha.jobset.sigs.k8s.io/exclusive-topology: rack, batch.kubernetes.io/job-completion-index: '0', jobset.sigs.k8s.io/global-replicas: '2',
      jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1',
      jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '1', jobset.sigs.k8s.io/job-key: 0fb6bf45396d78a785569e7d71faca4cf187363f,
      jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 098df938-5978-4901-b900-9b4c789ceaac, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '2', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: &id012
    - {apiVersion: batch/v1, kind: Job, name: a-worker-1, uid: 512c5d4e-40a4-4c35-b534-e6768e79e4a9, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: OnFailure
    terminationGracePeriodSeconds: 30
    hostname: a-worker-1-0
    subdomain: a
    affinity:
      podAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchExpressions:
            - key: jobset.sigs.k8s.io/job-key
              operator: In
              values: [0fb6bf45396d78a785569e7d71faca4cf187363f]
          topologyKey: rack
          namespaceSelector: {}
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchExpressions:
            - {key: jobset.sigs.k8s.io/job-key, operator: Exists}
            - key: jobset.sigs.k8s.io/job-key
              operator: NotIn
              values: [0fb6bf45396d78a785569e7d71faca4cf187363f]
            - key: jobset.sigs.k8s.io/priority
              operator: In
              values: ['0']
          topologyKey: rack
          namespaceSelector: {}
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
started:
- apiVersion: batch/v1
  kind: Job
  metadata: *id006
  spec: *id007
  status: &id010
    startTime: '2026-12-27T20:06:18Z'
    active: 2
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 1
- apiVersion: batch/v1
  kind: Job
  metadata: *id008
  spec: *id009
  status: *id010
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0-1-6wv85
    namespace: default
    uid: 05d8bedb-3207-4452-a444-1aececdc8a93
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: 6c60f7ea-fb5b-4abd-a3ff-f67d47db69b4, batch.kubernetes.io/job-completion-index: '1',
      batch.kubernetes.io/job-name: a-worker-0, controller-uid: 6c60f7ea-fb5b-4abd-a3ff-f67d47db69b4, job-name: a-worker-0,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: e0f237ffbfeaa72a5637ba9746dc0cfded12230d, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 098df938-5978-4901-b900-9b4c789ceaac,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '2',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {alpha.jobset.sigs.k8s.io/exclusive-topology: rack, batch.kubernetes.io/job-completion-index: '1', jobset.sigs.k8s.io/global-replicas: '2',
      jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '0',
      jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: e0f237ffbfeaa72a5637ba9746dc0cfded12230d,
      jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 098df938-5978-4901-b900-9b4c789ceaac, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '2', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: *id011
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: OnFailure
    terminationGracePeriodSeconds: 30
    nodeSelector: {rack: r1}
    hostname: a-worker-0-1
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-1-1-js9fx
    namespace: default
    uid: 96fbaeee-87c2-4f33-a5f5-1c2a913a93fa
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: 512c5d4e-40a4-4c35-b534-e6768e79e4a9, batch.kubernetes.io/job-completion-index: '1',
      batch.kubernetes.io/job-name: a-worker-1, controller-uid: 512c5d4e-40a4-4c35-b534-e6768e79e4a9, job-name: a-worker-1,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '1',
      jobset.sigs.k8s.io/job-key: 0fb6bf45396d78a785569e7d71faca4cf187363f, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 098df938-5978-4901-b900-9b4c789ceaac,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '2',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {alpha.jobset.sigs.k8s.io/exclusive-topology: rack, batch.kubernetes.io/job-completion-index: '1', jobset.sigs.k8s.io/global-replicas: '2',
      jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1',
      jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '1', jobset.sigs.k8s.io/job-key: 0fb6bf45396d78a785569e7d71faca4cf187363f,
      jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: 098df938-5978-4901-b900-9b4c789ceaac, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '2', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: *id012
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '8'}
    restartPolicy: OnFailure
    terminationGracePeriodSeconds: 30
    nodeSelector: {rack: r0}
    hostname: a-worker-1-1
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
