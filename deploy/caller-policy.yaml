# A user shows the scheduler a token of vcsched-caller, with the user's identity in its audiences
# (vcsched/kube/caller_tokens.py). This keeps that identity true. The scheduler refuses such tokens unless it is in force.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-caller
spec:
  failurePolicy: Fail
  matchConstraints:
    # The defaults are spelt out, or `kubectl apply` would report a change each time.
    matchPolicy: Equivalent
    objectSelector: {}
    namespaceSelector: {}
    resourceRules:
      - apiGroups: [""]
        apiVersions: ["*"]
        operations: [CREATE]
        resources: [serviceaccounts/token]
        resourceNames: [vcsched-caller]
        scope: "*"
  matchConditions:
    - { name: own-namespace, expression: "request.namespace == 'volcano-system'" }
  variables:
    - name: extra
      expression: "request.userInfo.?extra.orValue({})"
    - name: identity
      expression: >-
        ['vcsched', 'vcsched:user:' + request.userInfo.username, 'vcsched:uid:' + request.userInfo.?uid.orValue('')]
        + request.userInfo.?groups.orValue([]).map(group, 'vcsched:group:' + group)
  validations:
    - expression: >-
        sets.equivalent(object.spec.audiences.filter(each, !each.startsWith('vcsched:extra:')), variables.identity)
      message: the audiences must be vcsched, and the requester's own name, UID and groups
    - expression: >-
        variables.extra.all(key, variables.extra[key].all(value, 'vcsched:extra:' + key + '=' + value in object.spec.audiences))
        && object.spec.audiences.filter(each, each.startsWith('vcsched:extra:')).all(each,
          variables.extra.exists(key, variables.extra[key].exists(value, each == 'vcsched:extra:' + key + '=' + value)))
      message: the audiences must have exactly the requester's own extra attributes
    - expression: object.spec.expirationSeconds <= 600
      message: the token may last at most 600 seconds
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-caller
spec:
  policyName: vcsched-caller
  validationActions: [Deny]
