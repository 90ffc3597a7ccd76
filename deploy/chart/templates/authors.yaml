{{- /*
Nobody writes another user's name, and in teams and routed namespaces each workload gets its author's
(docs/reference/teams.md#authors). Where the API server has no mutating policies, webhook.yaml writes the name.
*/}}
{{- if .Values.custom.scheduler_enable }}
{{- $users := include "vcsched.usersPolicy" . | fromYaml }}
{{- $meta := include "vcsched.metadata" (dict "root" . "component" "users" "cluster" true) }}
{{ merge (fromYaml $meta) $users | toYaml }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
{{ $meta }}
spec:
  policyName: {{ print .Release.Name "-users" | quote }}
  validationActions: [Deny]
{{- if eq (include "vcsched.routesBy" .) "policy" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
{{ include "vcsched.metadata" (dict "root" . "component" "authors" "cluster" true) }}
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints: {{ toJson $users.spec.matchConstraints }}
  matchConditions:
    {{- include "vcsched.needsAuthor" . | nindent 4 }}
  variables:
    - name: path
      expression: >-
        {{- include "vcsched.authorPath" (dict "form" "'/%s/annotations'" "separator" "/") | nindent 8 }}
    - name: author
      expression: >-
        request.operation == 'CREATE' ? request.userInfo.username
        : {{ include "vcsched.namedUser" "oldObject" | indent 8 | trim }}
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          (has({{ include "vcsched.authorMetadata" "object" | indent 10 | trim }}.annotations)
          ? [] : [JSONPatch{op: 'add', path: variables.path, value: {}}])
          + [JSONPatch{op: 'add', path: variables.path + '/vcsched.io~1user', value: variables.author}]
{{- include "vcsched.bindings" (dict "root" . "policy" "authors" "mutates" true "sets" (include "vcsched.namespaceSets" . | fromYaml | keys)) }}
{{- end }}
{{- end }}
