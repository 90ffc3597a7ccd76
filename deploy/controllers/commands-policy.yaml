# The controllers carry out a Command with their own rights, so its author must have the right to change its target.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-commands
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [bus.volcano.sh]
        apiVersions: [v1alpha1]
        resources: [commands]
        operations: [CREATE, UPDATE]
  matchConditions:
    - name: has-target
      expression: has(object.target)
    - name: request-changes
      expression: >-
        oldObject == null || object.?target != oldObject.?target || object.?action != oldObject.?action
  validations:
    - expression: >-
        object.target.kind != 'Queue' || ['patch', 'update'].exists(verb,
          authorizer.group('scheduling.volcano.sh').resource('queues').name(object.target.name).check(verb).allowed())
      messageExpression: "'a Command for queue ' + object.target.name + ' needs the right to patch or update that queue'"
      reason: Forbidden
    - expression: >-
        object.target.kind != 'Job' || ['patch', 'update'].exists(verb,
          authorizer.group('batch.volcano.sh').resource('jobs').namespace(request.namespace).name(object.target.name)
            .check(verb).allowed())
      messageExpression: "'a Command for vcjob ' + object.target.name + ' needs the right to patch or update that vcjob'"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-commands
spec:
  policyName: vcsched-commands
  validationActions: [Deny]
