# A queue by itself.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-queues
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [scheduling.volcano.sh]
        apiVersions: [v1beta1]
        resources: [queues]
        operations: [CREATE, UPDATE]
  matchConditions:
    - name: limits-or-hierarchy-change # the controllers can still close a queue that is older than this policy
      expression: >-
        oldObject == null
        || ['capability', 'deserved', 'guarantee'].exists(f, object.?spec[?f].orValue({}) != oldObject.?spec[?f].orValue({}))
        || object.?spec.parent.orValue('root') != oldObject.?spec.parent.orValue('root')
        || ['volcano.sh/hierarchy', 'volcano.sh/hierarchy-weights'].exists(a,
          object.metadata.?annotations[?a].orValue('') != oldObject.metadata.?annotations[?a].orValue(''))
  variables:
    - name: capability
      expression: object.?spec.capability.orValue({})
    - name: deserved
      expression: object.?spec.deserved.orValue({})
    - name: guarantee
      expression: object.?spec.guarantee.resource.orValue({})
    - name: overGuaranteed
      expression: >-
        variables.guarantee.filter(r, !(r in variables.deserved)
          || quantity(string(variables.deserved[r])).isLessThan(quantity(string(variables.guarantee[r]))))
    - name: overDeserved
      expression: >-
        variables.deserved.filter(r, r in variables.capability
          && quantity(string(variables.capability[r])).isLessThan(quantity(string(variables.deserved[r]))))
    - name: path
      expression: object.metadata.?annotations[?'volcano.sh/hierarchy'].orValue('')
    - name: weights
      expression: object.metadata.?annotations[?'volcano.sh/hierarchy-weights'].orValue('')
  validations:
    - expression: >-
        [variables.capability, variables.deserved, variables.guarantee].all(l, l.all(r,
          !quantity(string(l[r])).isLessThan(quantity('0'))))
      message: amounts in capability, deserved and guarantee must be greater than or equal to 0
    - expression: size(variables.overGuaranteed) == 0
      messageExpression: >-
        'deserved[' + variables.overGuaranteed[0] + '] must be >= guarantee[' + variables.overGuaranteed[0] + ']='
        + string(variables.guarantee[variables.overGuaranteed[0]])
    - expression: size(variables.overDeserved) == 0
      messageExpression: >-
        'deserved[' + variables.overDeserved[0] + ']=' + string(variables.deserved[variables.overDeserved[0]])
        + ' must be <= capability[' + variables.overDeserved[0] + ']='
        + string(variables.capability[variables.overDeserved[0]])
    - expression: size(variables.path.split('/')) == size(variables.weights.split('/'))
      message: volcano.sh/hierarchy must have the same length with volcano.sh/hierarchy-weights
    - expression: >-
        variables.path + variables.weights == ''
        || variables.weights.split('/').all(w, w.matches('^[0-9]*[.]?[0-9]+$') && double(w) > 0.0)
      message: each weight in volcano.sh/hierarchy-weights must be a number, and must be larger than 0
    - expression: object.?spec.parent.orValue('') != object.metadata.name
      messageExpression: "'queue ' + object.metadata.name + ' cannot use itself as parent'"
    - expression: >-
        object.metadata.name != 'root' || oldObject == null
        || variables.capability == oldObject.?spec.capability.orValue({})
        && variables.deserved == oldObject.?spec.deserved.orValue({})
        && variables.guarantee == oldObject.?spec.guarantee.resource.orValue({})
      message: root queue's resource attributes (capability, deserved, guarantee) cannot be modified
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-queues
spec:
  policyName: vcsched-queues
  validationActions: [Deny]
---
# The settings in a Queue's annotations can be read. Volcano has none of them.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-queue-settings
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [scheduling.volcano.sh]
        apiVersions: [v1beta1]
        resources: [queues]
        operations: [CREATE, UPDATE]
  variables:
    - name: stated
      expression: object.metadata.?annotations.orValue({})
    - name: changed # the controllers can still close a queue that is older than this policy
      expression: >-
        variables.stated.filter(a, a.startsWith('vcsched.io/')
          && (oldObject == null || oldObject.metadata.?annotations[?a] != optional.of(variables.stated[a])))
    - name: badDurations
      expression: >-
        ['default-time-limit', 'max-time-limit', 'idle-warn-after', 'idle-end-after', 'protection-limit', 'min-runtime']
          .map(a, 'vcsched.io/' + a).filter(a, a in variables.changed
            && !variables.stated[a].matches('^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h|d|w))+)$'))
  validations:
    - expression: size(variables.badDurations) == 0
      messageExpression: >-
        'annotation ' + variables.badDurations[0] + ' cannot be read; use a duration such as 30m, 12h or 7d'
    - expression: >-
        !('vcsched.io/max-jobs-per-user' in variables.changed)
        || variables.stated['vcsched.io/max-jobs-per-user'].matches(r'^\s*0*[1-9][0-9]{0,8}\s*$')
      message: annotation vcsched.io/max-jobs-per-user cannot be read; use a whole number from 1, such as 5
    - expression: >-
        !('vcsched.io/max-gpus-per-user' in variables.changed)
        || variables.stated['vcsched.io/max-gpus-per-user'].split(',').all(entry,
          entry.matches(r'^\s*([\w./-]+(:[\w.-]+)?\s*=\s*)?[0-9]{1,9}\s*$')
          && (!entry.contains('=') || entry.matches('^[^:]*(/[^:]*gpu|gpu[^:]*/|/mig)')))
      message: >-
        annotation vcsched.io/max-gpus-per-user cannot be read; use whole numbers of GPUs, such as 8 or
        nvidia.com/gpu=8,nvidia.com/gpu:Tesla-T4=4
    - expression: >-
        object.?spec.capability.orValue({}).all(r, !r.contains(':')
          || oldObject != null && r in oldObject.?spec.capability.orValue({})
          || r.matches('^[^:]*(/[^:]*gpu|gpu[^:]*/|/mig)[^:]*:[^|]+$'))
      message: a name with a colon in spec.capability must be a GPU resource with one type, such as nvidia.com/gpu:Tesla-T4
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-queue-settings
spec:
  policyName: vcsched-queue-settings
  validationActions: [Deny]
---
# The two queues that the scheduler creates stay.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-queue-deletion
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [scheduling.volcano.sh]
        apiVersions: [v1beta1]
        resources: [queues]
        operations: [DELETE]
  validations:
    - expression: "!(oldObject.metadata.name in ['default', 'root'])"
      messageExpression: "'`' + oldObject.metadata.name + '` queue can not be deleted'"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-queue-deletion
spec:
  policyName: vcsched-queue-deletion
  validationActions: [Deny]
---
# A queue with children stays. Sums over siblings and the depth of the tree are checked by the webhook,
# and reported as events by the queue controller.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-queue-children
spec:
  failurePolicy: Ignore # the API server may not know the Queue kind yet; the controllers check again
  paramKind: { apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue }
  matchConstraints:
    resourceRules:
      - apiGroups: [scheduling.volcano.sh]
        apiVersions: [v1beta1]
        resources: [queues]
        operations: [DELETE]
  validations:
    - expression: params.?spec.parent.orValue('') != oldObject.metadata.name || params.metadata.name == oldObject.metadata.name
      messageExpression: >-
        'queue ' + oldObject.metadata.name + ' can not be deleted because it has the child queue ' + params.metadata.name
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-queue-children
spec:
  policyName: vcsched-queue-children
  validationActions: [Deny]
  paramRef: { selector: {}, parameterNotFoundAction: Allow } # evaluated once for each queue
---
# A PodGroup by itself.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-podgroups
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [scheduling.volcano.sh]
        apiVersions: [v1beta1]
        resources: [podgroups]
        operations: [CREATE]
  variables:
    - name: offenders
      expression: >-
        object.?spec.subGroupPolicy.orValue([]).filter(p,
          p.?networkTopology.highestTierAllowed.hasValue() && p.?networkTopology.highestTierName.orValue('') != '')
  validations:
    - expression: >-
        !object.?spec.networkTopology.highestTierAllowed.hasValue()
        || object.?spec.networkTopology.highestTierName.orValue('') == ''
      message: must not specify 'highestTierAllowed' and 'highestTierName' in networkTopology simultaneously.
    - expression: size(variables.offenders) == 0
      messageExpression: >-
        "in subGroupPolicy '" + variables.offenders[0].?name.orValue('')
        + "': must not specify 'highestTierAllowed' and 'highestTierName' in networkTopology simultaneously."
    - expression: >-
        [object.?spec.minResources.orValue({})].all(l, l.all(r, !quantity(string(l[r])).isLessThan(quantity('0'))))
      message: amounts in minResources must be greater than or equal to 0
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-podgroups
spec:
  policyName: vcsched-podgroups
  validationActions: [Deny]
---
# A new PodGroup needs an open queue.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-podgroup-queues
spec:
  failurePolicy: Ignore # the API server may not know the Queue kind yet; the controllers check again
  paramKind: { apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue }
  matchConstraints:
    resourceRules:
      - apiGroups: [scheduling.volcano.sh]
        apiVersions: [v1beta1]
        resources: [podgroups]
        operations: [CREATE]
  matchConditions:
    - name: not-of-a-vcjob # its queue was checked with the job, which may now be restarting
      expression: "!object.metadata.?ownerReferences.orValue([]).exists(o, o.apiVersion == 'batch.volcano.sh/v1alpha1')"
  validations:
    - expression: params.metadata.name != object.?spec.queue.orValue('') || params.?status.state.orValue('Open') == 'Open'
      messageExpression: >-
        'can only submit PodGroup to queue with state `Open`, queue `' + params.metadata.name + '` status is `'
        + params.status.state + '`.'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-podgroup-queues
spec:
  policyName: vcsched-podgroup-queues
  validationActions: [Deny]
  paramRef: { selector: {}, parameterNotFoundAction: Allow } # evaluated once for each queue
---
# A vcjob or PodGroup needs a queue that allows its namespace. A policy sees one queue at a time, so the lists of
# ancestors are left to the scheduler.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-allowed-namespaces
spec:
  failurePolicy: Ignore # the API server may not know the Queue kind yet; the scheduler checks again
  paramKind: { apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue }
  matchConstraints:
    resourceRules:
      - apiGroups: [batch.volcano.sh]
        apiVersions: [v1alpha1]
        resources: [jobs]
        operations: [CREATE]
      - apiGroups: [scheduling.volcano.sh]
        apiVersions: [v1beta1]
        resources: [podgroups]
        operations: [CREATE]
  matchConditions:
    - name: not-a-generated-podgroup # only its controller would see the refusal; the scheduler tells the user
      expression: request.resource.resource == 'jobs' || !has(object.metadata.ownerReferences)
  variables:
    - name: queue
      expression: >-
        object.?spec.queue.orValue(has(namespaceObject.metadata.annotations)
          ? namespaceObject.metadata.annotations[?'scheduling.volcano.sh/queue-name'].orValue('default') : 'default')
    - name: allowed
      expression: params.?spec.allowedNamespaces.orValue([])
  validations:
    - expression: >-
        size(variables.allowed) == 0 || params.metadata.name != variables.queue
        || variables.allowed.exists(n, n == '*' || n == request.namespace)
      messageExpression: >-
        'namespace ' + request.namespace + ' may not use queue ' + variables.queue
        + '; use another queue, or add the namespace to spec.allowedNamespaces of Queue ' + variables.queue
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-allowed-namespaces
spec:
  policyName: vcsched-allowed-namespaces
  validationActions: [Deny]
  paramRef: { selector: {}, parameterNotFoundAction: Allow } # evaluated once for each queue
