# The disruption budget annotations of pods.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-pods
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [pods]
        operations: [CREATE]
  matchConditions:
    - name: ours
      expression: object.spec.?schedulerName.orValue('') in ['volcano']
    - name: has-a-budget # the API server converts a pod again for each further step
      expression: >-
        ['volcano.sh/jdb-min-available', 'volcano.sh/jdb-max-unavailable'].exists(a,
          a in object.metadata.?annotations.orValue({}))
  variables:
    - name: budgets
      expression: >-
        ['volcano.sh/jdb-min-available', 'volcano.sh/jdb-max-unavailable'].filter(a,
          a in object.metadata.?annotations.orValue({}))
  validations:
    - expression: size(variables.budgets) < 2
      message: not allow configure multiple annotations <[volcano.sh/jdb-min-available volcano.sh/jdb-max-unavailable]> at same time
    - expression: variables.budgets.all(a, object.metadata.annotations[a].matches('^0*([1-9][0-9]*|[1-9][0-9]?%)$'))
      messageExpression: >-
        'invalid value for ' + variables.budgets[0]
        + ', it must be a positive integer or a valid percentage which between 1% ~ 99%'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-pods
spec:
  policyName: vcsched-pods
  validationActions: [Deny]
