{{/* What the policies and the webhooks for teams and routed namespaces have in common (docs/reference/teams.md). */}}

{{/*
"policy", "webhook" or "": what changes objects as they are admitted. Mutating policies need Kubernetes 1.36.

Where the cluster cannot be seen, as in `helm template`, its version decides.
*/}}
{{- define "vcsched.mutatesBy" -}}
{{- $isAssumed := and (not (lookup "v1" "Namespace" "" "kube-system")) (semverCompare ">=1.36.0-0" .Capabilities.KubeVersion.Version) }}
{{- if or $isAssumed (.Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy") -}}
policy
{{- else if .Values.custom.controller_enable -}}
webhook
{{- end }}
{{- end }}

{{/* The same for routing, or "" if this release routes no namespace. */}}
{{- define "vcsched.routesBy" -}}
{{- if include "vcsched.namespaceSets" . | fromYaml }}{{ include "vcsched.mutatesBy" . }}{{ end }}
{{- end }}

{{/* Not empty if the controllers serve the webhook, for any purpose. */}}
{{- define "vcsched.servesWebhook" -}}
{{- if or .Values.custom.webhook_enable (has "webhook" (list (include "vcsched.routesBy" .) (include "vcsched.failsInterruptedBy" .))) }}true{{ end }}
{{- end }}

{{/* The namespaces of `user_access.grants`, as JSON. */}}
{{- define "vcsched.grantedNamespaces" -}}
{{- $names := list }}
{{- range .Values.user_access.grants }}{{ $names = append $names .namespace }}{{ end }}
{{- $names | uniq | toJson }}
{{- end }}

{{/* The sets of namespaces that this release routes, each with the requirement that selects it. */}}
{{- define "vcsched.namespaceSets" -}}
{{- if .Values.custom.scheduler_enable }}
{{- if .Values.custom.pod_routing_enable }}
teams: { key: vcsched.io/team, operator: Exists }
all: { key: vcsched.io/route, operator: In, values: [all] }
devices: { key: vcsched.io/route, operator: In, values: [devices] }
{{- end }}
{{- if .Values.user_access.grants }}
grants: { key: kubernetes.io/metadata.name, operator: In, values: {{ include "vcsched.grantedNamespaces" . }} }
{{- end }}
{{- end }}
{{- end }}

{{/* A namespace selector for each of these `sets` that exists. A selector cannot express a union. */}}
{{- define "vcsched.namespaceSelectors" -}}
{{- $system := list "kube-system" "kube-public" "kube-node-lease" .root.Release.Namespace | uniq }}
{{- $others := dict "key" "kubernetes.io/metadata.name" "operator" "NotIn" "values" $system }}
{{- range $name, $set := include "vcsched.namespaceSets" .root | fromYaml }}
{{- if has $name $.sets }}
{{ $name }}: {{ dict "matchExpressions" (list $set $others) | toJson }}
{{- end }}
{{- end }}
{{- end }}

{{/* The bindings of the policy RELEASE-`policy` to these `sets` of namespaces. `mutates`: it is a mutating policy. */}}
{{- define "vcsched.bindings" -}}
{{- range $set, $selector := include "vcsched.namespaceSelectors" . | fromYaml }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: {{ if $.mutates }}Mutating{{ else }}Validating{{ end }}AdmissionPolicyBinding
{{ include "vcsched.metadata" (dict "root" $.root "component" "route" "cluster" true "name" (printf "%s-%s.%s" $.root.Release.Name $.policy $set)) }}
spec:
  policyName: {{ printf "%s-%s" $.root.Release.Name $.policy | quote }}
  {{- if not $.mutates }}
  validationActions: [Deny]
  {{- end }}
  matchResources:
    namespaceSelector: {{ toJson $selector }}
{{- end }}
{{- end }}

{{/* The same as entries of a MutatingWebhookConfiguration, with the `path`, `rules` and `conditions` of the webhook. */}}
{{- define "vcsched.webhooks" -}}
{{- range $set, $selector := include "vcsched.namespaceSelectors" . | fromYaml }}
- name: {{ $set }}.{{ $.policy }}.vcsched.volcano.sh
  clientConfig:
    service: { path: {{ $.path }} }
  rules: {{ toJson $.rules }}
  namespaceSelector: {{ toJson $selector }}
  matchConditions: {{ fromYamlArray $.conditions | toJson }}
  admissionReviewVersions: [v1]
  sideEffects: None
  timeoutSeconds: 5
  failurePolicy: Fail
  reinvocationPolicy: IfNeeded
{{- end }}
{{- end }}

{{/* The sets of namespaces in which the route policy for these `pods` applies, as JSON. */}}
{{- define "vcsched.routedSets" -}}
{{- eq .pods "all" | ternary (list "teams" "grants" "all") (list "devices") | toJson }}
{{- end }}

{{/* An expression that is true of a pod that names this scheduler. */}}
{{- define "vcsched.namesScheduler" -}}
object.spec.?schedulerName.orValue('') in {{ include "vcsched.schedulerNames" . | fromJsonArray | default (list "volcano") | toJson }}
{{- end }}

{{/* An expression that is true of a pod that asks for a device. */}}
{{- define "vcsched.asksForDevices" -}}
size(object.spec.?resourceClaims.orValue([])) > 0
|| (object.spec.?containers.orValue([]) + object.spec.?initContainers.orValue([])).exists(c,
  [dyn(c).?resources.?requests.orValue({}), dyn(c).?resources.?limits.orValue({})].exists(amounts,
    amounts.exists(name, name.contains('/') && string(amounts[name]) != '0')))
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
A named expression that is true of the pods that the route policy for these `pods` selects: "all" or "devices".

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
    {{- include "vcsched.asksForDevices" . | nindent 4 }}
    || {{ $labels | compact | uniq | toJson }}.exists(label, label in object.metadata.?labels.orValue({}))
    || 'scheduling.k8s.io/group-name' in object.metadata.?annotations.orValue({})
    || has(dyn(object.spec).schedulingGroup) || has(dyn(object.spec).workloadRef)
{{- end }}
{{- end }}

{{/* The webhooks that stand in for the mutating policies. A pod that names this scheduler and its user needs none. */}}
{{- define "vcsched.teamWebhooks" -}}
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: { name: vcsched-teams }
webhooks:
{{- $rules := list (dict "apiGroups" (list "") "apiVersions" (list "v1") "resources" (list "pods") "operations" (list "CREATE")) }}
{{- $isOther := list (dict "name" "names-another-scheduler" "expression" (printf "!(%s)" (include "vcsched.namesScheduler" .))) }}
{{- range $pods := list "devices" "all" }}
{{- $this := dict "root" $ "pods" $pods }}
{{- $conditions := list (toYaml $isOther) (include "vcsched.notExempt" $) (include "vcsched.isSelected" $this) | join "\n" }}
{{- $sets := include "vcsched.routedSets" $this | fromJsonArray }}
{{- include "vcsched.webhooks" (dict "root" $ "policy" (print "route-" $pods) "sets" $sets "path" "/pods/route" "rules" $rules "conditions" $conditions) }}
{{- end }}
{{- $rules = (include "vcsched.usersPolicy" . | fromYaml).spec.matchConstraints.resourceRules }}
{{- $sets := include "vcsched.namespaceSets" . | fromYaml | keys }}
{{- include "vcsched.webhooks" (dict "root" . "policy" "authors" "sets" $sets "path" "/authors" "rules" $rules "conditions" (include "vcsched.needsAuthor" .)) }}
{{- end }}
