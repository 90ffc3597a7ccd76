# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: jobset.x-k8s.io/v1alpha2
  kind: JobSet
  metadata:
    annotations: {alpha.jobset.sigs.k8s.io/exclusive-topology: rack}
    generation: 1
    name: a
    namespace: default
    uid: c95aa85a-e29c-45d9-b6cb-d604ce354367
  spec:
    network: {enableDNSHostnames: true, publishNotReadyAddresses: true}
    replicatedJobs:
    - groupName: default
      name: worker
      replicas: 1
      template:
        metadata: {}
        spec:
          completionMode: Indexed
          completions: 4
          parallelism: 4
          template:
            metadata: {}
            spec:
              containers:
              - image: none
                name: main
                resources:
                  requests: {cpu: '4'}
              restartPolicy: OnFailure
              schedulerName: volcano
    startupPolicy: {startupPolicyOrder: AnyOrder}
    successPolicy: {operator: All}
  status:
    replicatedJobsStatus:
    - {active: 1, failed: 0, name: worker, ready: 0, succeeded: 0, suspended: 0}
    restarts: 0
- apiVersion: batch/v1
  kind: Job
  metadata: &id002
    name: a-worker-0
    namespace: default
    uid: 75f54e64-05a1-41c0-b452-68d28e1d594e
    generation: 1
    labels: {jobset.sigs.k8s.io/global-replicas: '1', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '1',
      jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: e2160aaff65afd88c15e9cf3582f99eebd59cd64, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: c95aa85a-e29c-45d9-b6cb-d604ce354367,
      jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: &id001 {alpha.jobset.sigs.k8s.io/exclusive-topology: rack, jobset.sigs.k8s.io/global-replicas: '1', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '1', jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: e2160aaff65afd88c15e9cf3582f99eebd59cd64, jobset.sigs.k8s.io/jobset-name: a,
      jobset.sigs.k8s.io/jobset-uid: c95aa85a-e29c-45d9-b6cb-d604ce354367, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences:
    - {apiVersion: jobset.x-k8s.io/v1alpha2, kind: JobSet, name: a, uid: c95aa85a-e29c-45d9-b6cb-d604ce354367, controller: true}
  spec: &id003
    parallelism: 4
    completions: 4
    backoffLimit: 6
    selector:
      matchLabels: {batch.kubernetes.io/controller-uid: 75f54e64-05a1-41c0-b452-68d28e1d594e}
    manualSelector: false
    template:
      metadata:
        labels: {batch.kubernetes.io/controller-uid: 75f54e64-05a1-41c0-b452-68d28e1d594e, batch.kubernetes.io/job-name: a-worker-0,
          controller-uid: 75f54e64-05a1-41c0-b452-68d28e1d594e, job-name: a-worker-0, jobset.sigs.k8s.io/global-replicas: '1',
          jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '1', jobset.sigs.k8s.io/job-global-index: '0',
          jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: e2160aaff65afd88c15e9cf3582f99eebd59cd64,
          jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: c95aa85a-e29c-45d9-b6cb-d604ce354367, jobset.sigs.k8s.io/replicatedjob-name: worker,
          jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
        annotations: *id001
      spec:
        containers:
        - name: main
          image: none
          resources:
            requests: {cpu: '4'}
        restartPolicy: OnFailure
        terminationGracePeriodSeconds: 30
        subdomain: a
        schedulerName: volcano
    completionMode: Indexed
    suspend: false
    podReplacementPolicy: TerminatingOrFailed
  status:
    startTime: '2026-12-27T20:06:08Z'
    active: 1
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 0
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0-0-tb6qw
    namespace: default
    uid: a734fe55-216c-4913-a366-00334b4c18d3
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: 75f54e64-05a1-41c0-b452-68d28e1d594e, batch.kubernetes.io/job-completion-index: '0',
      batch.kubernetes.io/job-name: a-worker-0, controller-uid: 75f54e64-05a1-41c0-b452-68d28e1d594e, job-name: a-worker-0,
      jobset.sigs.k8s.io/global-replicas: '1', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '1',
      jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: e2160aaff65afd88c15e9cf3582f99eebd59cd64, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: c95aa85a-e29c-45d9-b6cb-d604ce354367,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {alpha.jobset.sigs.k8s.io/exclusive-topology: rack, batch.kubernetes.io/job-completion-index: '0', jobset.sigs.k8s.io/global-replicas: '1',
      jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '1', jobset.sigs.k8s.io/job-global-index: '0',
      jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: e2160aaff65afd88c15e9cf3582f99eebd59cd64,
      jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: c95aa85a-e29c-45d9-b6cb-d604ce354367, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: &id004
    - {apiVersion: batch/v1, kind: Job, name: a-worker-0, uid: 75f54e64-05a1-41c0-b452-68d28e1d594e, controller: true}
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '4'}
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
              values: [e2160aaff65afd88c15e9cf3582f99eebd59cd64]
          topologyKey: rack
          namespaceSelector: {}
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchExpressions:
            - {key: jobset.sigs.k8s.io/job-key, operator: Exists}
            - key: jobset.sigs.k8s.io/job-key
              operator: NotIn
              values: [e2160aaff65afd88c15e9cf3582f99eebd59cd64]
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
  metadata: *id002
  spec: *id003
  status:
    startTime: '2026-12-27T20:06:08Z'
    active: 4
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 1
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0-1-mxjmk
    namespace: default
    uid: 7fa7d5e2-714e-432c-94c8-3f17479712eb
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: 75f54e64-05a1-41c0-b452-68d28e1d594e, batch.kubernetes.io/job-completion-index: '1',
      batch.kubernetes.io/job-name: a-worker-0, controller-uid: 75f54e64-05a1-41c0-b452-68d28e1d594e, job-name: a-worker-0,
      jobset.sigs.k8s.io/global-replicas: '1', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '1',
      jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: e2160aaff65afd88c15e9cf3582f99eebd59cd64, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: c95aa85a-e29c-45d9-b6cb-d604ce354367,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {alpha.jobset.sigs.k8s.io/exclusive-topology: rack, batch.kubernetes.io/job-completion-index: '1', jobset.sigs.k8s.io/global-replicas: '1',
      jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '1', jobset.sigs.k8s.io/job-global-index: '0',
      jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: e2160aaff65afd88c15e9cf3582f99eebd59cd64,
      jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: c95aa85a-e29c-45d9-b6cb-d604ce354367, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: *id004
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '4'}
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
    name: a-worker-0-2-sjj78
    namespace: default
    uid: 29d24127-267b-478b-97a3-2b37f19aebc5
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: 75f54e64-05a1-41c0-b452-68d28e1d594e, batch.kubernetes.io/job-completion-index: '2',
      batch.kubernetes.io/job-name: a-worker-0, controller-uid: 75f54e64-05a1-41c0-b452-68d28e1d594e, job-name: a-worker-0,
      jobset.sigs.k8s.io/global-replicas: '1', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '1',
      jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: e2160aaff65afd88c15e9cf3582f99eebd59cd64, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: c95aa85a-e29c-45d9-b6cb-d604ce354367,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {alpha.jobset.sigs.k8s.io/exclusive-topology: rack, batch.kubernetes.io/job-completion-index: '2', jobset.sigs.k8s.io/global-replicas: '1',
      jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '1', jobset.sigs.k8s.io/job-global-index: '0',
      jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: e2160aaff65afd88c15e9cf3582f99eebd59cd64,
      jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: c95aa85a-e29c-45d9-b6cb-d604ce354367, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: *id004
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '4'}
    restartPolicy: OnFailure
    terminationGracePeriodSeconds: 30
    nodeSelector: {rack: r1}
    hostname: a-worker-0-2
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a-worker-0-3-vmcdh
    namespace: default
    uid: 9d012b9b-10f5-46af-8e98-210036645eab
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: 75f54e64-05a1-41c0-b452-68d28e1d594e, batch.kubernetes.io/job-completion-index: '3',
      batch.kubernetes.io/job-name: a-worker-0, controller-uid: 75f54e64-05a1-41c0-b452-68d28e1d594e, job-name: a-worker-0,
      jobset.sigs.k8s.io/global-replicas: '1', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '1',
      jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: e2160aaff65afd88c15e9cf3582f99eebd59cd64, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: c95aa85a-e29c-45d9-b6cb-d604ce354367,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '1',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {alpha.jobset.sigs.k8s.io/exclusive-topology: rack, batch.kubernetes.io/job-completion-index: '3', jobset.sigs.k8s.io/global-replicas: '1',
      jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '1', jobset.sigs.k8s.io/job-global-index: '0',
      jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: e2160aaff65afd88c15e9cf3582f99eebd59cd64,
      jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: c95aa85a-e29c-45d9-b6cb-d604ce354367, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '1', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: *id004
  spec:
    containers:
    - name: main
      image: none
      resources:
        requests: {cpu: '4'}
    restartPolicy: OnFailure
    terminationGracePeriodSeconds: 30
    nodeSelector: {rack: r1}
    hostname: a-worker-0-3
    subdomain: a
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
