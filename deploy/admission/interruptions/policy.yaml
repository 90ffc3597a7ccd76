# A pod that is evicted or deleted while it runs ends as Failed, even if its program exits with 0. The Job controller
# and most operators take the phase Succeeded for finished work, and do not replace the pod.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: vcsched-interruptions
spec:
  failurePolicy: Ignore # a kubelet must always be able to report
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods/status], operations: [UPDATE] }
  matchConditions:
    # The old phase may be Failed, since the kubelet repeats a report that the API server does not show.
    - name: interrupted-and-succeeds
      expression: >-
        object.?status.?phase.orValue('') == 'Succeeded' && oldObject.?status.?phase.orValue('') != 'Succeeded'
        && oldObject.spec.?schedulerName.orValue('') in ['volcano']
        && oldObject.spec.?restartPolicy.orValue('Always') != 'Always'
        && (has(oldObject.metadata.deletionTimestamp) || object.status.?conditions.orValue([]).exists(c,
        c.type == 'DisruptionTarget' && c.status == 'True' && c.?reason.orValue('') == 'TerminationByKubelet'))
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          [JSONPatch{op: 'add', path: '/status/phase', value: 'Failed'},
          JSONPatch{op: 'add', path: '/status/reason', value: object.status.?reason.orValue('Interrupted')}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: vcsched-interruptions
spec:
  policyName: vcsched-interruptions
