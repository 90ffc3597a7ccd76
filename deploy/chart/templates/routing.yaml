{{- /*
Sends the pods of labelled namespaces to this scheduler (docs/reference/routing.md). A mutating policy sets the name, or
else the webhook of webhook.yaml. The validating policies refuse what would still get past a queue, so they are installed
whatever custom.admission_enable says.
*/}}
{{- with $mechanism := include "vcsched.routesBy" . }}
{{- if not $.Values.custom.scheduler_enable }}
{{- fail "custom.pod_routing_enable needs custom.scheduler_enable" }}
{{- end }}
{{- if and (eq $mechanism "webhook") (not $.Values.custom.controller_enable) }}
{{- fail "custom.pod_routing_enable needs custom.controller_enable or Kubernetes 1.36: before that, the controllers route pods with their webhook" }}
{{- end }}
{{- $scheduler := include "vcsched.schedulerNames" $ | fromJsonArray | default (list "volcano") | first }}
{{- $isOurs := include "vcsched.namesScheduler" $ }}
{{- $this := dict "root" $ "component" "route" "cluster" true }}
{{- range $pods := list "devices" "all" }}
{{- $meta := include "vcsched.metadata" (merge (dict "suffix" (print "-" $pods)) $this) }}
{{- $namespaces := include "vcsched.routedNamespaces" (dict "root" $ "values" (list $pods)) }}
{{- $selected := include "vcsched.isSelected" (dict "root" $ "pods" $pods) }}
{{- if eq $mechanism "policy" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
{{ $meta }}
spec:
  failurePolicy: Fail
  reinvocationPolicy: IfNeeded # a webhook may add devices, or name another scheduler
  matchConstraints:
    namespaceSelector:
      {{- $namespaces | nindent 6 }}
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
          ? [JSONPatch{op: 'add', path: '/spec/schedulerName', value: {{ toJson $scheduler }}}] : []
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
{{ $meta }}
spec:
  policyName: {{ print $.Release.Name "-route-" $pods | quote }}
{{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ $meta }}
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      {{- $namespaces | nindent 6 }}
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE] }
  matchConditions:
    {{- include "vcsched.notExempt" $ | nindent 4 }}
    {{- $selected | nindent 4 }}
  validations:
    - expression: object.spec.?nodeName.orValue('') == ''
      message: >-
        spec.nodeName is set, but the namespace has the label vcsched.io/route={{ $pods }}, so this pod must wait in a queue;
        choose the node with a nodeSelector for kubernetes.io/hostname
      reason: Forbidden
    - expression: {{ quote $isOurs }}
      message: >-
        the namespace has the label vcsched.io/route={{ $pods }}, but this pod could not be routed, perhaps because
        another webhook changed it; set spec.schedulerName to {{ $scheduler }}
      reason: Forbidden
{{- end }}
---
# A Binding does not show its pod, so the policy asks who binds. Schedulers may do that in all namespaces.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ include "vcsched.metadata" (merge (dict "suffix" "-bindings") $this) }}
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      {{- include "vcsched.routedNamespaces" (dict "root" $ "values" (list "devices" "all")) | nindent 6 }}
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods/binding, bindings], operations: [CREATE] }
  matchConditions:
    - name: not-by-this-scheduler
      expression: request.userInfo.username != 'system:serviceaccount:{{ $.Release.Namespace }}:{{ $.Release.Name }}-scheduler'
  validations:
    - expression: authorizer.group('').resource('pods').subresource('binding').check('create').allowed()
      message: the namespace has the label vcsched.io/route, so only the cluster's schedulers may bind its pods
      reason: Forbidden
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
{{- range list "devices" "all" "bindings" "label" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
{{ include "vcsched.metadata" (merge (dict "suffix" (print "-" .)) $this) }}
spec:
  policyName: {{ print $.Release.Name "-route-" . | quote }}
  validationActions: [Deny]
{{- end }}
{{- end }}
