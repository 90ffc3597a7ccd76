{{- /*
Sends the pods of teams and routed namespaces to this scheduler (docs/reference/teams.md). A mutating policy sets the
name, or else the webhook of webhook.yaml. The validating policies refuse what would still get past a queue, so they are
installed whatever custom.admission_enable says.
*/}}
{{- if include "vcsched.namespaceSets" . | fromYaml }}
{{- $scheduler := include "vcsched.schedulerNames" $ | fromJsonArray | default (list "volcano") | first }}
{{- $isOurs := include "vcsched.namesScheduler" $ }}
{{- $this := dict "root" $ "component" "route" "cluster" true }}
{{- range $pods := list "devices" "all" }}
{{- $meta := include "vcsched.metadata" (merge (dict "suffix" (print "-" $pods)) $this) }}
{{- $bound := dict "root" $ "policy" (print "route-" $pods) "sets" (include "vcsched.routedSets" (dict "pods" $pods) | fromJsonArray) }}
{{- $selected := include "vcsched.isSelected" (dict "root" $ "pods" $pods) }}
{{- if eq (include "vcsched.routesBy" $) "policy" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
{{ $meta }}
spec:
  failurePolicy: Fail
  reinvocationPolicy: IfNeeded # a webhook may add devices, or name another scheduler
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE] }
  matchConditions:
    {{- include "vcsched.notExempt" $ | nindent 4 }}
  variables: # not a match condition: only a policy that has matched is invoked again
    {{- $selected | nindent 4 }}
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          variables.selected && !({{ $isOurs }})
          ? (has(object.metadata.annotations) ? [] : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}}])
          + [JSONPatch{op: 'add', path: '/metadata/annotations/vcsched.io~1routed-from',
          value: object.spec.?schedulerName.orValue('default-scheduler')},
          JSONPatch{op: 'add', path: '/spec/schedulerName', value: {{ toJson $scheduler }}}] : []
{{- include "vcsched.bindings" (merge (dict "mutates" true) $bound) }}
{{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ $meta }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE] }
  matchConditions:
    {{- include "vcsched.notExempt" $ | nindent 4 }}
    {{- $selected | nindent 4 }}
  validations:
    - expression: object.spec.?nodeName.orValue('') == ''
      message: >-
        spec.nodeName is set, but in this namespace the pod must wait in a queue;
        choose the node with a nodeSelector for kubernetes.io/hostname
      reason: Forbidden
    - expression: {{ quote $isOurs }}
      message: >-
        in this namespace the pod must wait in a queue, but it could not be routed there;
        set spec.schedulerName to {{ $scheduler }}
      reason: Forbidden
{{- include "vcsched.bindings" $bound }}
{{- end }}
---
# A Binding does not show its pod, so the policy asks who binds. Schedulers may do that in all namespaces.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ include "vcsched.metadata" (merge (dict "suffix" "-bindings") $this) }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods/binding, bindings], operations: [CREATE] }
  matchConditions:
    - name: not-by-this-scheduler
      expression: request.userInfo.username != 'system:serviceaccount:{{ $.Release.Namespace }}:{{ $.Release.Name }}-scheduler'
  validations:
    - expression: authorizer.group('').resource('pods').subresource('binding').check('create').allowed()
      message: in this namespace pods must wait in a queue, so only the cluster's schedulers may bind them
      reason: Forbidden
{{- include "vcsched.bindings" (dict "root" $ "policy" "route-bindings" "sets" (include "vcsched.namespaceSets" $ | fromYaml | keys)) }}
---
# A misspelt value would route nothing, and nobody would notice.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ include "vcsched.metadata" (merge (dict "suffix" "-label") $this) }}
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector:
      matchExpressions: [{ key: vcsched.io/route, operator: Exists }]
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], resources: [namespaces], operations: [CREATE, UPDATE] }
  variables:
    - { name: value, expression: "object.metadata.?labels[?'vcsched.io/route'].orValue('all')" }
  validations:
    - expression: >-
        variables.value in ['devices', 'all']
        || (oldObject != null && oldObject.metadata.?labels[?'vcsched.io/route'].orValue('all') == variables.value)
      messageExpression: >-
        'label vcsched.io/route is "' + variables.value + '"; it must be devices or all'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
{{ include "vcsched.metadata" (merge (dict "suffix" "-label") $this) }}
spec:
  policyName: {{ print $.Release.Name "-route-label" | quote }}
  validationActions: [Deny]
{{- end }}
