# The spec of a vcjob. The controller checks it again, and also finds longer dependsOn cycles and wrong flags of plugins.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-jobs
spec:
  failurePolicy: Ignore # a rule that exceeds the cost limit of CEL is left to the controller
  matchConstraints:
    resourceRules:
      - apiGroups: [batch.volcano.sh]
        apiVersions: [v1alpha1]
        resources: [jobs]
        operations: [CREATE, UPDATE]
  matchConditions:
    - name: spec-changes
      expression: oldObject == null || object.?spec.orValue({}) != oldObject.?spec.orValue({})
  variables:
    - name: tasks
      expression: object.?spec.tasks.orValue([])
    - name: isLarge # comparing all pairs of tasks would take the API server seconds
      expression: size(variables.tasks) > 100
    - name: names
      expression: variables.tasks.map(t, t.?name.orValue('')).filter(n, n != '')
    - name: policyLists
      expression: "[object.?spec.policies.orValue([])] + variables.tasks.map(t, t.?policies.orValue([]))"
    - name: eventLists # for each list of policies, the events of each policy
      expression: >-
        variables.policyLists.map(l, l.map(p, p.?events.orValue([]) + (has(p.event) ? [p.event] : [])))
    - name: volumes
      expression: object.?spec.volumes.orValue([])
  validations:
    - expression: size(variables.tasks) > 0
      message: "No task specified in job spec: spec.tasks needs at least one task"
    - expression: size(variables.tasks) <= 1024
      message: a job can have 1024 tasks at most
    - expression: variables.isLarge || variables.names.all(n, variables.names.exists_one(m, m == n))
      messageExpression: >-
        'duplicated task name ' + variables.names.filter(n, !variables.names.exists_one(m, m == n))[0]
    - expression: variables.names.all(n, n.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'))
      message: a task name must consist of lower case alphanumeric characters or '-'
    - expression: >-
        variables.tasks.all(t, size(object.metadata.name) + size(t.?name.orValue('default0'))
          + size(string(t.?replicas.orValue(0) > 0 ? t.replicas - 1 : 0)) + 2 <= 63)
      message: the pod name <job>-<task>-<index> must be no more than 63 characters; shorten the job or task name
    - expression: variables.tasks.all(t, t.?minAvailable.orValue(0) <= t.?replicas.orValue(0))
      message: "'minAvailable' is greater than 'replicas' in a task"
    - expression: object.?spec.minAvailable.orValue(0) <= ([0] + variables.tasks.map(t, t.?replicas.orValue(0))).sum()
      message: job 'minAvailable' should not be greater than total replicas in tasks
    - expression: variables.tasks.all(t, t.?template.spec.containers.orValue([]) != [])
      message: the template of each task needs at least one container
    - expression: >-
        variables.policyLists.all(l, l.all(p, !has(p.exitCode) || !has(p.event) && size(p.?events.orValue([])) == 0))
      message: a policy must not specify event and exitCode simultaneously
    - expression: variables.policyLists.all(l, l.all(p, has(p.exitCode) || has(p.event) || size(p.?events.orValue([])) > 0))
      message: either event and exitCode should be specified in a policy
    - expression: variables.policyLists.all(l, l.all(p, p.?exitCode.orValue(1) != 0))
      message: 0 is not a valid error code
    - expression: variables.policyLists.all(l, l.all(p, has(p.action)))
      message: "invalid policy action: a policy needs one"
    - expression: >-
        variables.policyLists.all(l, l.all(p,
          p.?timeout.orValue('0').matches('^[-+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|ms|s|m|h))+)$')))
      message: the timeout of a policy must be a duration such as 30s or 1h30m
    - expression: >-
        variables.eventLists.all(l, l.all(events, events.all(e, !(e in ['OutOfSync', 'CommandIssued', 'PodRunning']))))
      message: "invalid policy event: OutOfSync, CommandIssued and PodRunning are internal"
    - expression: variables.eventLists.all(l, l.all(events, events.all(e, l.exists_one(others, e in others))))
      message: duplicate event across different policy
    - expression: >-
        variables.policyLists.all(l, l.all(p, !has(p.exitCode) || l.exists_one(q, q.?exitCode.orValue(0) == p.exitCode)))
      message: duplicate exitCode across different policy
    - expression: variables.eventLists.all(l, !l.exists(events, '*' in events) || l.all(events, events.all(e, e == '*')))
      message: if there's * here, no other policy should be here
    - expression: >-
        object.?spec.plugins.orValue({}).all(name,
          name in ['env', 'svc', 'ssh', 'pytorch', 'tensorflow', 'mpi', 'ray', 'hcclrank'])
      message: "unable to find job plugin: the names are env, svc, ssh, pytorch, tensorflow, mpi, ray, hcclrank"
    - expression: >-
        variables.isLarge
        || variables.tasks.all(t, t.?dependsOn.name.orValue([]).all(n, n in variables.names || n.startsWith('default')))
      message: dependsOn names a task that does not exist
    - expression: >-
        variables.isLarge
        || variables.tasks.all(t, !variables.tasks.exists(u, u.?name.orValue('') in t.?dependsOn.name.orValue([])
          && t.?name.orValue('') in u.?dependsOn.name.orValue([])))
      message: job has dependencies between tasks, but doesn't form a directed acyclic graph(DAG)
    - expression: >-
        variables.tasks.all(t, !has(t.partitionPolicy) || t.partitionPolicy.?partitionSize.orValue(0) > 0
          && t.?replicas.orValue(0) == t.partitionPolicy.?totalPartitions.orValue(0) * t.partitionPolicy.partitionSize)
      message: "'replicas' must equal totalPartitions * partitionSize in a task"
    - expression: >-
        variables.tasks.all(t, t.?partitionPolicy.minPartitions.orValue(0) == 0 || !has(t.minAvailable)
          || t.minAvailable == t.partitionPolicy.minPartitions * t.partitionPolicy.?partitionSize.orValue(0))
      message: "'minAvailable' must equal minPartitions * partitionSize in a task"
    - expression: >-
        ([object.?spec.networkTopology.orValue({})]
          + variables.tasks.map(t, t.?partitionPolicy.networkTopology.orValue({})))
          .all(n, !has(n.highestTierAllowed) || n.?highestTierName.orValue('') == '')
      message: must not specify 'highestTierAllowed' and 'highestTierName' in networkTopology simultaneously
    - expression: variables.volumes.all(v, variables.volumes.exists_one(w, w.mountPath == v.mountPath))
      message: duplicated mountPath in spec.volumes
    - expression: >-
        variables.volumes.all(v, has(v.volumeClaim) != (v.?volumeClaimName.orValue('') != '')
          || v.?volumeClaimName.orValue('').startsWith(object.metadata.name + '-pvc-'))
      message: either volumeClaim or volumeClaimName must be specified in a volume, not both
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-jobs
spec:
  policyName: vcsched-jobs
  validationActions: [Deny]
---
# The pod templates of a vcjob, also where a CronJob or a JobTemplate holds its spec.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-job-templates
spec:
  failurePolicy: Ignore # templates have no schema; the controller names a field of the wrong type
  matchConstraints:
    resourceRules:
      - apiGroups: [batch.volcano.sh, flow.volcano.sh]
        apiVersions: [v1alpha1]
        resources: [jobs, cronjobs, jobtemplates]
        operations: [CREATE, UPDATE]
  matchConditions:
    - name: spec-changes
      expression: oldObject == null || object.?spec.orValue({}) != oldObject.?spec.orValue({})
  variables:
    - name: pods
      expression: >-
        object.?spec.jobTemplate.spec.tasks.or(object.?spec.tasks).orValue([]).map(t, t.?template.spec.orValue({}))
    - name: resources # for each task, those of the pod and of its containers
      expression: >-
        variables.pods.map(p, [dyn([p]), dyn(p.?containers.orValue([])), dyn(p.?initContainers.orValue([]))]
          .map(l, type(l) == list, l.map(c, c.?resources.orValue({}))))
  validations:
    - expression: >-
        variables.pods.all(p, [p.?hostname.orValue(''), p.?subdomain.orValue('')].all(name,
          name == '' || name.matches('^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$')))
      message: hostname and subdomain of a template must consist of up to 63 lower case alphanumeric characters or '-'
    - expression: >-
        variables.resources.all(pod, pod.all(l, l.all(r, [r.?requests.orValue({}), r.?limits.orValue({})].all(side,
          side.all(name, !quantity(string(side[name])).isLessThan(quantity('0')))))))
      message: requests and limits in a template must be greater than or equal to 0
    - expression: >-
        variables.resources.all(pod, pod.all(l, l.all(r, r.?requests.orValue({}).all(name, !r.?limits[?name].hasValue()
          || !quantity(string(r.limits[name])).isLessThan(quantity(string(r.requests[name])))))))
      message: a request in a template must be less than or equal to its limit
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-job-templates
spec:
  policyName: vcsched-job-templates
  validationActions: [Deny]
---
# What an update may not change. Defaults and a Go client's spelling of a template are no change, so of
# templates only the containers' names, images, commands and arguments are compared.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-job-updates
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [batch.volcano.sh]
        apiVersions: [v1alpha1]
        resources: [jobs]
        operations: [UPDATE]
  variables:
    - name: specs
      expression: "[oldObject.?spec.orValue({}), object.?spec.orValue({})]"
    - name: tasks
      expression: variables.specs.map(s, s.?tasks.orValue([]))
    - name: awaitsQueue # the controller gives a new job the queue of its namespace
      expression: "!oldObject.?spec.queue.hasValue() && !oldObject.?status.state.phase.hasValue()"
    - name: fixed
      expression: >-
        variables.specs.map(s, [
          dyn(variables.awaitsQueue ? '' : s.?queue.orValue('default')),
          dyn(s.?maxRetry.orValue(0) == 0 ? 3 : s.maxRetry),
          dyn(s.?minSuccess.orValue(0)),
          dyn(s.?ttlSecondsAfterFinished.orValue(-1)),
          dyn(s.?networkTopology.orValue({})),
          dyn(s.?volumes.orValue([]).map(v, v.mountPath)),
          dyn(['env', 'pytorch', 'tensorflow', 'mpi', 'ray', 'hcclrank'].map(name, name in s.?plugins.orValue({}))),
          dyn(s.?policies.orValue([]).map(p, [
            dyn(p.?action.orValue('')), dyn(p.?event.orValue('')), dyn(p.?events.orValue([])), dyn(p.?exitCode.orValue(0))
          ])),
          dyn(s.?tasks.orValue([]).map(t, t.?name.orValue('').matches('^(default[0-9]+)?$') ? '' : t.name)),
          dyn(s.?tasks.orValue([]).map(t, t.?template.spec.containers.orValue([]).map(c, [
            dyn(c.?name.orValue('')), dyn(c.?image.orValue('')), dyn(c.?command.orValue([])), dyn(c.?args.orValue([]))
          ])))
        ])
  validations:
    - expression: size(variables.tasks[0]) == size(variables.tasks[1])
      message: job updates may not add or remove tasks
    - expression: >-
        variables.fixed[0] == variables.fixed[1] && (variables.specs.exists(s, s.?schedulerName.orValue('') == '')
          || variables.specs[0].schedulerName == variables.specs[1].schedulerName)
      message: >-
        job updates may not change fields other than `minAvailable`, `tasks[*].replicas under spec` and
        `PriorityClassName`
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-job-updates
spec:
  policyName: vcsched-job-updates
  validationActions: [Deny]
---
# A new vcjob needs an open leaf queue. A job whose queue does not exist waits for it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-job-queues
spec:
  failurePolicy: Ignore # the API server may not know the Queue kind yet; the controllers check again
  paramKind: { apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue }
  matchConstraints:
    resourceRules:
      - apiGroups: [batch.volcano.sh]
        apiVersions: [v1alpha1]
        resources: [jobs]
        operations: [CREATE]
  variables:
    - name: queue
      expression: >-
        object.?spec.queue.orValue(has(namespaceObject.metadata.annotations)
          ? namespaceObject.metadata.annotations[?'scheduling.volcano.sh/queue-name'].orValue('default') : 'default')
  validations:
    - expression: params.metadata.name != variables.queue || params.?status.state.orValue('Open') == 'Open'
      messageExpression: >-
        'can only submit job to queue with state `Open`, queue `' + variables.queue + '` status is `'
        + params.status.state + '`'
    - expression: variables.queue != 'root'
      message: can not submit job to root queue
    - expression: variables.queue == 'root' || params.?spec.parent.orValue('') != variables.queue
      messageExpression: >-
        'can only submit job to leaf queue, queue `' + variables.queue + '` has the child queue ' + params.metadata.name
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-job-queues
spec:
  policyName: vcsched-job-queues
  validationActions: [Deny]
  paramRef: { selector: {}, parameterNotFoundAction: Allow } # evaluated once for each queue
---
# The form of a CronJob's schedule. The controller checks its values and the time zone.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-cronjobs
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [batch.volcano.sh]
        apiVersions: [v1alpha1]
        resources: [cronjobs]
        operations: [CREATE, UPDATE]
  matchConditions:
    - name: spec-changes
      expression: oldObject == null || object.?spec.orValue({}) != oldObject.?spec.orValue({})
  validations:
    - expression: size(object.metadata.name) <= 52
      message: the name of a CronJob must be no more than 52 characters
    - expression: "!object.spec.schedule.contains('TZ=')"
      message: schedule should not contain TZ or CRON_TZ; use spec.timeZone
    - expression: >-
        object.spec.schedule.trim().matches(
          r'^(@(yearly|annually|monthly|weekly|daily|midnight|hourly|every\s+\S+)|\S+(\s+\S+){4})$')
      message: schedule is not a valid cron expression; write five fields, a word such as @daily, or '@every 90m'
    - expression: "!(object.spec.?timeZone.orValue('UTC').lowerAscii() in ['', 'local'])"
      message: timeZone must be an explicit IANA time zone, such as Europe/Berlin
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-cronjobs
spec:
  policyName: vcsched-cronjobs
  validationActions: [Deny]
---
# The steps of a JobFlow. The controller also finds longer cycles.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-jobflows
spec:
  failurePolicy: Ignore # a rule that exceeds the cost limit of CEL is left to the controller
  matchConstraints:
    resourceRules:
      - apiGroups: [flow.volcano.sh]
        apiVersions: [v1alpha1]
        resources: [jobflows]
        operations: [CREATE, UPDATE]
  matchConditions:
    - name: spec-changes
      expression: oldObject == null || object.?spec.orValue({}) != oldObject.?spec.orValue({})
  variables:
    - name: flows
      expression: object.?spec.flows.orValue([])
    - name: isLarge # comparing all pairs of steps would take the API server seconds
      expression: size(variables.flows) > 100
  validations:
    - expression: size(variables.flows) <= 1024
      message: a flow can have 1024 steps at most
    - expression: variables.isLarge || variables.flows.all(f, variables.flows.exists_one(g, g.name == f.name))
      message: two steps of spec.flows have the same name
    - expression: >-
        variables.isLarge
        || variables.flows.all(f, f.?dependsOn.targets.orValue([]).all(t, variables.flows.exists(g, g.name == t)))
      message: dependsOn.targets names a step that does not exist
    - expression: >-
        variables.isLarge
        || variables.flows.all(f, !variables.flows.exists(g, g.name in f.?dependsOn.targets.orValue([])
          && f.name in g.?dependsOn.targets.orValue([])))
      message: the steps of spec.flows do not form a directed acyclic graph
    - expression: variables.flows.all(f, size(f.?dependsOn.probe.orValue({})) == 0)
      message: dependsOn.probe is not supported; remove it
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-jobflows
spec:
  policyName: vcsched-jobflows
  validationActions: [Deny]
