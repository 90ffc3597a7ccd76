{{/* What the policies and the webhook of custom.pod_routing_enable have in common (docs/reference/routing.md). */}}

{{/* "policy", "webhook" or "": what sets the scheduler's name. Before Kubernetes 1.36, the policy is behind a feature gate. */}}
{{- define "vcsched.routesBy" -}}
{{- if .Values.custom.pod_routing_enable }}
{{- .Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy" | ternary "policy" "webhook" }}
{{- end }}
{{- end }}

{{/* Not empty if some requests are refused while the webhook does not answer. */}}
{{- define "vcsched.requiresWebhook" -}}
{{- if or .Values.custom.webhook_enable (eq (include "vcsched.routesBy" .) "webhook") }}true{{ end }}
{{- end }}

{{/* Not empty if the controllers serve the webhook, for any purpose. */}}
{{- define "vcsched.servesWebhook" -}}
{{- if or (include "vcsched.requiresWebhook" .) (eq (include "vcsched.failsInterruptedBy" .) "webhook") }}true{{ end }}
{{- end }}

{{/* Selects the namespaces whose label has one of these `values`. */}}
{{- define "vcsched.routedNamespaces" -}}
matchExpressions:
  - { key: vcsched.io/route, operator: In, values: {{ toJson .values }} }
  - key: kubernetes.io/metadata.name
    operator: NotIn
    values: {{ list "kube-system" "kube-public" "kube-node-lease" .root.Release.Namespace | uniq | toJson }}
{{- end }}

{{/* An expression that is true of a pod that names this scheduler. */}}
{{- define "vcsched.namesScheduler" -}}
object.spec.?schedulerName.orValue('') in {{ include "vcsched.schedulerNames" . | fromJsonArray | default (list "volcano") | toJson }}
{{- end }}

{{/* Match conditions that leave out the pods that are never routed. Anybody can write an owner reference or an annotation,
so they also ask who creates the pod. */}}
{{- define "vcsched.notExempt" -}}
- name: not-of-a-daemonset
  expression: >-
    !(request.userInfo.username in ['system:serviceaccount:kube-system:daemon-set-controller', 'system:kube-controller-manager']
      && object.metadata.?ownerReferences.orValue([]).exists(r, r.apiVersion == 'apps/v1' && r.kind == 'DaemonSet'))
- name: not-a-static-pod
  expression: >-
    !('system:nodes' in request.userInfo.?groups.orValue([])
      && 'kubernetes.io/config.mirror' in object.metadata.?annotations.orValue({}))
{{- end }}

{{/*
A named expression that is true of the pods that the label's value `pods` selects. Match conditions cannot read the
namespace, so each value has policies and a webhook of its own.

The pods of a gang are selected even without devices, or the gang would wait for its head or launcher for ever.
*/}}
{{- define "vcsched.isSelected" -}}
{{- $labels := .root.Files.Get "files/gang-labels.yaml" | fromYamlArray }}
{{- range .root.Values.custom.scheduler_workload_kinds }}{{ $labels = concat $labels (list .roleLabel .ownerLabel) }}{{ end -}}
- name: selected
  expression: >-
{{- if eq .pods "all" }}
    true
{{- else }}
    size(object.spec.?resourceClaims.orValue([])) > 0
    || (object.spec.?containers.orValue([]) + object.spec.?initContainers.orValue([])).exists(c,
      [dyn(c).?resources.?requests.orValue({}), dyn(c).?resources.?limits.orValue({})].exists(amounts,
        amounts.exists(name, name.contains('/') && string(amounts[name]) != '0')))
    || {{ $labels | compact | uniq | toJson }}.exists(label, label in object.metadata.?labels.orValue({}))
    || 'scheduling.k8s.io/group-name' in object.metadata.?annotations.orValue({})
    || has(dyn(object.spec).schedulingGroup) || has(dyn(object.spec).workloadRef)
{{- end }}
{{- end }}

{{/* The entries of the MutatingWebhookConfiguration. A pod that names this scheduler does not depend on them. */}}
{{- define "vcsched.routingWebhooks" -}}
{{- range $pods := list "devices" "all" }}
- name: route-{{ $pods }}.vcsched.volcano.sh
  clientConfig:
    service: { path: /pods/route }
  rules:
    - { apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE] }
  namespaceSelector:
    {{- include "vcsched.routedNamespaces" (dict "root" $ "values" (list $pods)) | nindent 4 }}
  matchConditions:
    - { name: names-another-scheduler, expression: {{ printf "!(%s)" (include "vcsched.namesScheduler" $) | quote }} }
    {{- include "vcsched.notExempt" $ | nindent 4 }}
    {{- include "vcsched.isSelected" (dict "root" $ "pods" $pods) | nindent 4 }}
  admissionReviewVersions: [v1]
  sideEffects: None
  timeoutSeconds: 5
  failurePolicy: Fail
  reinvocationPolicy: IfNeeded
{{- end }}
{{- end }}
