{{- /* What is refused in a team's namespace, beside what routing.yaml refuses (docs/reference/teams.md). */}}
{{- if include "vcsched.namespaceSets" . | fromYaml }}
{{- $this := dict "root" . "component" "team" "cluster" true }}
{{- $bound := dict "root" . "sets" (list "teams" "grants") }}
# A system class protects a pod from reclaim, and lets its kubelet evict the pods of other teams.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ include "vcsched.metadata" (merge (dict "suffix" "-classes") $this) }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE] }
      - apiGroups: [batch, batch.volcano.sh, scheduling.volcano.sh]
        apiVersions: ["*"]
        resources: [jobs, podgroups]
        operations: [CREATE]
  variables:
    - name: classes
      expression: >-
        [dyn(object).?spec.?priorityClassName.orValue(''), dyn(object).?spec.?template.?spec.?priorityClassName.orValue('')]
        .filter(name, name.startsWith('system-'))
  validations:
    - expression: size(variables.classes) == 0
      messageExpression: >-
        'priorityClassName is ' + variables.classes[0] + ', but a team may not use the system classes; choose another'
      reason: Forbidden
{{- include "vcsched.bindings" (merge (dict "policy" "team-classes") $bound) }}
---
# The pods of a DaemonSet are not routed.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ include "vcsched.metadata" (merge (dict "suffix" "-daemons") $this) }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE] }
  matchConditions:
    - name: of-a-daemonset
      expression: object.metadata.?ownerReferences.orValue([]).exists(r, r.apiVersion == 'apps/v1' && r.kind == 'DaemonSet')
  validations:
    - expression: >-
        !({{ include "vcsched.asksForDevices" . | indent 8 | trim }})
      message: a team's DaemonSet may not ask for devices, since its pods count for no queue; use a Deployment or a Job
      reason: Forbidden
{{- include "vcsched.bindings" (merge (dict "policy" "team-daemons") $bound) }}
{{- end }}
