# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.
applied:
- apiVersion: jobset.x-k8s.io/v1alpha2
  kind: JobSet
  metadata:
    annotations: {alpha.jobset.sigs.k8s.io/exclusive-topology: rack}
    generation: 1
    name: a
    namespace: default
    uid: a1c883b1-5ee9-4733-9e36-08d556fac8af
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
    startupPolicy: {startupPolicyOrder: AnyOrder}
    successPolicy: {operator: All}
  status:
    replicatedJobsStatus:
    - {active: 2, failed: 0, name: worker, ready: 0, succeeded: 0, suspended: 0}
    restarts: 0
- apiVersion: batch/v1
  kind: Job
  metadata:
    name: a-worker-0
    namespace: default
    uid: ea252f70-7a59-48b9-9ffc-665c96f4df73
    generation: 1
    labels: {jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: 24dba9570a8b7ce240cc680d8886866910ad2d7b, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: a1c883b1-5ee9-4733-9e36-08d556fac8af,
      jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '2', jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: &id001 {alpha.jobset.sigs.k8s.io/exclusive-topology: rack, jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0',
      jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 24dba9570a8b7ce240cc680d8886866910ad2d7b, jobset.sigs.k8s.io/jobset-name: a,
      jobset.sigs.k8s.io/jobset-uid: a1c883b1-5ee9-4733-9e36-08d556fac8af, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '2', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: &id002
    - {apiVersion: jobset.x-k8s.io/v1alpha2, kind: JobSet, name: a, uid: a1c883b1-5ee9-4733-9e36-08d556fac8af, controller: true}
  spec:
    parallelism: 3
    completions: 3
    backoffLimit: 6
    selector:
      matchLabels: {batch.kubernetes.io/controller-uid: ea252f70-7a59-48b9-9ffc-665c96f4df73}
    manualSelector: false
    template:
      metadata:
        labels: {batch.kubernetes.io/controller-uid: ea252f70-7a59-48b9-9ffc-665c96f4df73, batch.kubernetes.io/job-name: a-worker-0,
          controller-uid: ea252f70-7a59-48b9-9ffc-665c96f4df73, job-name: a-worker-0, jobset.sigs.k8s.io/global-replicas: '2',
          jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '0',
          jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 24dba9570a8b7ce240cc680d8886866910ad2d7b,
          jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: a1c883b1-5ee9-4733-9e36-08d556fac8af, jobset.sigs.k8s.io/replicatedjob-name: worker,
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
    startTime: '2026-12-27T20:06:15Z'
    active: 1
    terminating: 0
    uncountedTerminatedPods: {}
    ready: 0
- apiVersion: batch/v1
  kind: Job
  metadata:
    name: a-worker-1
    namespace: default
    uid: ddc469a6-d242-492a-b4db-687e6192e64f
    generation: 1
    labels: {jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '1',
      jobset.sigs.k8s.io/job-key: 4269bc56c58f7b0917a8b8785eb638d57f044548, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: a1c883b1-5ee9-4733-9e36-08d556fac8af,
      jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '2', jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: &id003 {alpha.jobset.sigs.k8s.io/exclusive-topology: rack, jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default,
      jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1',
      jobset.sigs.k8s.io/job-index: '1', jobset.sigs.k8s.io/job-key: 4269bc56c58f7b0917a8b8785eb638d57f044548, jobset.sigs.k8s.io/jobset-name: a,
      jobset.sigs.k8s.io/jobset-uid: a1c883b1-5ee9-4733-9e36-08d556fac8af, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '2', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences: *id002
  spec:
    parallelism: 3
    completions: 3
    backoffLimit: 6
    selector:
      matchLabels: {batch.kubernetes.io/controller-uid: ddc469a6-d242-492a-b4db-687e6192e64f}
    manualSelector: false
    template:
      metadata:
        labels: {batch.kubernetes.io/controller-uid: ddc469a6-d242-492a-b4db-687e6192e64f, batch.kubernetes.io/job-name: a-worker-1,
          controller-uid: ddc469a6-d242-492a-b4db-687e6192e64f, job-name: a-worker-1, jobset.sigs.k8s.io/global-replicas: '2',
          jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1',
          jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '1', jobset.sigs.k8s.io/job-key: 4269bc56c58f7b0917a8b8785eb638d57f044548,
          jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: a1c883b1-5ee9-4733-9e36-08d556fac8af, jobset.sigs.k8s.io/replicatedjob-name: worker,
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
    name: a-worker-0-0-m59dg
    namespace: default
    uid: a68ef371-1c23-472e-bf44-c7245f461600
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: ea252f70-7a59-48b9-9ffc-665c96f4df73, batch.kubernetes.io/job-completion-index: '0',
      batch.kubernetes.io/job-name: a-worker-0, controller-uid: ea252f70-7a59-48b9-9ffc-665c96f4df73, job-name: a-worker-0,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '0', jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0',
      jobset.sigs.k8s.io/job-key: 24dba9570a8b7ce240cc680d8886866910ad2d7b, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: a1c883b1-5ee9-4733-9e36-08d556fac8af,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '2',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {alpha.jobset.sigs.k8s.io/exclusive-topology: rack, batch.kubernetes.io/job-completion-index: '0', jobset.sigs.k8s.io/global-replicas: '2',
      jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '0',
      jobset.sigs.k8s.io/job-group-index: '0', jobset.sigs.k8s.io/job-index: '0', jobset.sigs.k8s.io/job-key: 24dba9570a8b7ce240cc680d8886866910ad2d7b,
      jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: a1c883b1-5ee9-4733-9e36-08d556fac8af, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '2', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences:
    - {apiVersion: batch/v1, kind: Job, name: a-worker-0, uid: ea252f70-7a59-48b9-9ffc-665c96f4df73, controller: true}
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
              values: [24dba9570a8b7ce240cc680d8886866910ad2d7b]
          topologyKey: rack
          namespaceSelector: {}
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchExpressions:
            - {key: jobset.sigs.k8s.io/job-key, operator: Exists}
            - key: jobset.sigs.k8s.io/job-key
              operator: NotIn
              values: [24dba9570a8b7ce240cc680d8886866910ad2d7b]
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
    name: a-worker-1-0-qvbkr
    namespace: default
    uid: e99ae53c-63a7-4a13-9642-d0e49684578b
    generation: 1
    labels: {batch.kubernetes.io/controller-uid: ddc469a6-d242-492a-b4db-687e6192e64f, batch.kubernetes.io/job-completion-index: '0',
      batch.kubernetes.io/job-name: a-worker-1, controller-uid: ddc469a6-d242-492a-b4db-687e6192e64f, job-name: a-worker-1,
      jobset.sigs.k8s.io/global-replicas: '2', jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2',
      jobset.sigs.k8s.io/job-global-index: '1', jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '1',
      jobset.sigs.k8s.io/job-key: 4269bc56c58f7b0917a8b8785eb638d57f044548, jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: a1c883b1-5ee9-4733-9e36-08d556fac8af,
      jobset.sigs.k8s.io/priority: '0', jobset.sigs.k8s.io/replicatedjob-name: worker, jobset.sigs.k8s.io/replicatedjob-replicas: '2',
      jobset.sigs.k8s.io/restart-attempt: '0'}
    annotations: {alpha.jobset.sigs.k8s.io/exclusive-topology: rack, batch.kubernetes.io/job-completion-index: '0', jobset.sigs.k8s.io/global-replicas: '2',
      jobset.sigs.k8s.io/group-name: default, jobset.sigs.k8s.io/group-replicas: '2', jobset.sigs.k8s.io/job-global-index: '1',
      jobset.sigs.k8s.io/job-group-index: '1', jobset.sigs.k8s.io/job-index: '1', jobset.sigs.k8s.io/job-key: 4269bc56c58f7b0917a8b8785eb638d57f044548,
      jobset.sigs.k8s.io/jobset-name: a, jobset.sigs.k8s.io/jobset-uid: a1c883b1-5ee9-4733-9e36-08d556fac8af, jobset.sigs.k8s.io/replicatedjob-name: worker,
      jobset.sigs.k8s.io/replicatedjob-replicas: '2', jobset.sigs.k8s.io/restart-attempt: '0'}
    ownerReferences:
    - {apiVersion: batch/v1, kind: Job, name: a-worker-1, uid: ddc469a6-d242-492a-b4db-687e6192e64f, controller: true}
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
              values: [4269bc56c58f7b0917a8b8785eb638d57f044548]
          topologyKey: rack
          namespaceSelector: {}
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchExpressions:
            - {key: jobset.sigs.k8s.io/job-key, operator: Exists}
            - key: jobset.sigs.k8s.io/job-key
              operator: NotIn
              values: [4269bc56c58f7b0917a8b8785eb638d57f044548]
            - key: jobset.sigs.k8s.io/priority
              operator: In
              values: ['0']
          topologyKey: rack
          namespaceSelector: {}
    schedulerName: volcano
    priority: 0
    preemptionPolicy: PreemptLowerPriority
  status: {phase: Pending}
