# The members of a HyperNode.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-hypernodes
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [topology.volcano.sh]
        apiVersions: [v1alpha1]
        resources: [hypernodes]
        operations: [CREATE, UPDATE]
  matchConditions:
    - name: spec-changes
      expression: oldObject == null || object.?spec.orValue({}) != oldObject.?spec.orValue({})
  validations:
    - expression: size(object.?spec.members.orValue([])) > 0
      message: member must have at least one member
    # An invalid pattern makes the expression fail, which refuses the object with the parser's message.
    - expression: >-
        object.?spec.members.orValue([]).all(m, ''.matches(m.?selector.regexMatch.pattern.orValue('')) in [true, false])
      message: member regexMatch pattern is invalid
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-hypernodes
spec:
  policyName: vcsched-hypernodes
  validationActions: [Deny]
