# The scheduler may create pods only to ask an autoscaler for nodes. They can run nothing and read no secret.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-request-pods
spec:
  failurePolicy: Fail
  matchConstraints:
    # The defaults are spelt out, or `kubectl apply` would report a change each time.
    matchPolicy: Equivalent
    objectSelector: {}
    namespaceSelector: # its role allows no pods elsewhere, so those need no evaluation
      matchLabels: { kubernetes.io/metadata.name: 'volcano-system' }
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [pods]
        operations: [CREATE]
        scope: "*"
  matchConditions:
    - name: by-the-scheduler
      expression: request.userInfo.username == 'system:serviceaccount:volcano-system:vcsched-scheduler'
  validations:
    - expression: >-
        object.spec.containers.all(c, c.image == 'vcsched.invalid/node-request')
        && !has(object.spec.initContainers) && !has(object.spec.volumes)
      message: the scheduler may create only request pods; exempt their namespace from webhooks that change pods
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-request-pods
spec:
  policyName: vcsched-request-pods
  validationActions: [Deny]
