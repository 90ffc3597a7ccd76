{{- /*
A user with a grant shows the scheduler a token of this account, which has no rights, with the user's identity in its
audiences (vcsched/kube/caller_tokens.py). The policy keeps that identity true, so it is installed whatever
custom.admission_enable says. The scheduler refuses these tokens unless it finds the policy in force.
*/}}
{{- if and .Values.custom.scheduler_enable .Values.user_access.grants }}
{{- $this := dict "root" . "component" "caller" }}
{{- $name := print .Release.Name "-caller" }}
apiVersion: v1
kind: ServiceAccount
{{ include "vcsched.metadata" (merge (dict "name" "vcsched-caller") $this) }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "vcsched.metadata" $this }}
rules:
  - { apiGroups: [""], resources: [serviceaccounts/token], resourceNames: [vcsched-caller], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "vcsched.metadata" $this }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ quote $name }} }
subjects:
  - { kind: ServiceAccount, name: {{ print .Release.Name "-scheduler" | quote }}, namespace: {{ quote .Release.Namespace }} }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ include "vcsched.metadata" (merge (dict "cluster" true) $this) }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: ["*"]
        operations: [CREATE]
        resources: [serviceaccounts/token]
        resourceNames: [vcsched-caller]
  matchConditions:
    - { name: own-namespace, expression: {{ printf "request.namespace == '%s'" .Release.Namespace | quote }} }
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
{{ include "vcsched.metadata" (merge (dict "cluster" true) $this) }}
spec:
  policyName: {{ quote $name }}
  validationActions: [Deny]
{{- end }}
