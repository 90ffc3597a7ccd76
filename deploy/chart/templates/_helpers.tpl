{{/*
Templates that concern one component take a dict: `root` (the chart's context), `component` (scheduler or controllers,
as in object names) and `prefix` (scheduler or controller, as in the names of values).
*/}}

{{- define "vcsched.selector" -}}
app.kubernetes.io/name: vcsched
app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
{{- with .component }}
app.kubernetes.io/component: {{ . }}
{{- end }}
{{- end }}

{{/* All labels of an object; `extra` adds to them. The selector's labels cannot be overridden. */}}
{{- define "vcsched.labels" -}}
{{- $labels := include "vcsched.selector" . | fromYaml }}
{{- $labels = merge $labels (.extra | default dict) (.root.Values.custom.common_labels | default dict) }}
{{- $_ := set $labels "app.kubernetes.io/managed-by" .root.Release.Service }}
{{- toYaml $labels }}
{{- end }}

{{/* The metadata of the object RELEASE-COMPONENT, followed by `suffix`, or of `name`. `cluster`: it has no namespace. */}}
{{- define "vcsched.metadata" -}}
metadata:
  name: {{ .name | default (printf "%s-%s%s" .root.Release.Name .component (.suffix | default "")) | quote }}
  {{- if not .cluster }}
  namespace: {{ .root.Release.Namespace | quote }}
  {{- end }}
  labels:
    {{- include "vcsched.labels" . | nindent 4 }}
{{- end }}

{{/* RELEASE-`ending` for a Service, whose name must be a DNS label. Where that is none, a hash stands for the release. */}}
{{- define "vcsched.serviceName" -}}
{{- $name := printf "%s-%s" .root.Release.Name .ending }}
{{- regexMatch "^[a-z][-a-z0-9]{0,62}$" $name | ternary $name (printf "vcsched-%.8s-%s" (sha256sum .root.Release.Name) .ending) }}
{{- end }}

{{/* The text of a configuration that is given as text or as a map. */}}
{{- define "vcsched.text" -}}
{{- kindIs "string" . | ternary . (toYaml .) }}
{{- end }}

{{- define "vcsched.schedulerNames" -}}
{{- $names := .Values.custom.scheduler_name | default list }}
{{- toJson (kindIs "string" $names | ternary (list $names) $names) }}
{{- end }}

{{/* "true" or "": `value`, or `otherwise` if that is null. */}}
{{- define "vcsched.isOn" -}}
{{- if kindIs "invalid" .value | ternary .otherwise .value }}true{{ end }}
{{- end }}

{{/* The same for a value under `monitoring`. */}}
{{- define "vcsched.monitors" -}}
{{- $operator := .root.Capabilities.APIVersions.Has "monitoring.coreos.com/v1" }}
{{- include "vcsched.isOn" (dict "value" (index .root.Values.monitoring .key) "otherwise" $operator) }}
{{- end }}

{{/* A Deployment, down to the pod's fields that all components share. The caller adds containers and volumes. */}}
{{- define "vcsched.deployment" -}}
{{- $custom := .root.Values.custom }}
{{- $replicas := index $custom (print .prefix "_replicas") | int }}
{{- if and (gt $replicas 1) (not $custom.leader_elect_enable) }}
{{- fail (printf "custom.%s_replicas is %d; without custom.leader_elect_enable it must be 1" .prefix $replicas) }}
{{- end }}
{{- $app := eq .component "scheduler" | ternary (dict "app" "volcano-scheduler") dict }}
{{- $labels := merge dict $app (index $custom (print .prefix "_labels") | default dict) }}
{{- $podLabels := merge dict $app (index $custom (print .prefix "_podLabels") | default dict) -}}
apiVersion: apps/v1
kind: Deployment
{{ include "vcsched.metadata" (merge (dict "extra" $labels) .) }}
spec:
  replicas: {{ $replicas }}
  strategy:
    {{- if $custom.leader_elect_enable }}
    type: RollingUpdate
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
    {{- else }}
    type: Recreate
    {{- end }}
  selector:
    matchLabels:
      {{- include "vcsched.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "vcsched.labels" (merge (dict "extra" $podLabels) .) | nindent 8 }}
      annotations:
        kubectl.kubernetes.io/default-container: {{ .component }}
    spec:
      serviceAccountName: {{ printf "%s-%s" .root.Release.Name .component | quote }}
      {{- include "vcsched.pod" . | trim | nindent 6 }}
      initContainers: {{- /* see check-image.yaml */}}
        - {{ include "vcsched.program" (merge (dict "component" "check-image") .) | indent 10 | trim }}
          {{- include "vcsched.checkImage" . | nindent 10 }}
          {{- include "vcsched.resources" . | nindent 10 }}
      affinity:
        {{- with index $custom (print .prefix "_affinity") | default $custom.default_affinity }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "vcsched.selector" . | nindent 20 }}
        {{- end }}
{{- end }}

{{/* The pod's fields that Deployments and hooks share. OpenShift assigns user and group, and refuses any other user. */}}
{{- define "vcsched.pod" -}}
{{- $custom := .root.Values.custom }}
{{- if .root.Capabilities.APIVersions.Has "security.openshift.io/v1" }}
{{- $custom = set (deepCopy $custom) "default_sc" (omit ($custom.default_sc | default dict) "runAsUser" "runAsGroup") }}
{{- end }}
{{- with $custom.priority_class_name }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .root.Values.basic.image_pull_secret }}
imagePullSecrets: [{ name: {{ quote . }} }]
{{- end }}
{{- range $field, $key := dict "securityContext" "sc" "nodeSelector" "ns" "tolerations" "tolerations" }}
{{- with index $custom (print $.prefix "_" $key) | default (index $custom (print "default_" $key)) }}
{{ $field }}:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}

{{- define "vcsched.image" -}}
{{- $basic := .root.Values.basic }}
{{- $name := index $basic (print .prefix "_image_name") | default $basic.scheduler_image_name }}
{{- $repository := list (trimSuffix "/" $basic.image_registry) $name | compact | join "/" }}
{{- print $repository ":" ($basic.image_tag_version | default .root.Chart.AppVersion) }}
{{- end }}

{{/* The command of a container that fails if its image is older than the chart. */}}
{{- define "vcsched.checkImage" -}}
command: [python, -c, {{ .root.Files.Get "files/check_image.py" | quote }}]
args: {{ list (include "vcsched.image" .) .root.Chart.AppVersion | toJson }}
{{- end }}

{{/* The container's fields that Deployments and hooks share. */}}
{{- define "vcsched.program" -}}
{{- $basic := .root.Values.basic }}
{{- $custom := .root.Values.custom -}}
name: {{ .component }}
image: {{ include "vcsched.image" . | quote }}
imagePullPolicy: {{ $basic.image_pull_policy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  {{- index $custom (print .prefix "_main_csc") | default $custom.default_csc | toYaml | nindent 2 }}
{{- end }}

{{/* A hook's pod for these `events`, down to its container's command. It has the image and the nodes of `prefix`.
It prefers those of the release's pods, to see the image that they have cached. If it fails, it stays, and Helm prints its log. */}}
{{- define "vcsched.hook" -}}
{{- $custom := .root.Values.custom -}}
apiVersion: v1
kind: Pod
{{ include "vcsched.metadata" (merge (dict "extra" (index $custom (print .prefix "_podLabels"))) .) }}
  annotations:
    helm.sh/hook: {{ .events }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed{{ if .reports }},hook-succeeded{{ end }}
    {{- with .annotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- include "vcsched.pod" . | trim | nindent 2 }}
  affinity:
    {{- with (index $custom (print .prefix "_affinity") | default $custom.default_affinity | default dict).nodeAffinity }}
    nodeAffinity: {{ toJson . }}
    {{- end }}
    podAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels:
                {{- include "vcsched.selector" (dict "root" .root) | nindent 16 }}
  containers:
    - {{ include "vcsched.program" . | indent 6 | trim }}
      resources: { requests: { cpu: 10m, memory: 128Mi }, limits: { memory: 1Gi } }
{{- end }}

{{/* The container's fields that all Deployments share. */}}
{{- define "vcsched.container" -}}
{{ include "vcsched.program" . }}
startupProbe: # on a busy node the start alone can take a minute
  httpGet: { path: /healthz, port: healthz }
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 150
livenessProbe:
  httpGet: { path: /healthz, port: healthz }
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  httpGet: { path: /readyz, port: healthz }
  periodSeconds: 5
  timeoutSeconds: 5
{{ include "vcsched.resources" . }}
{{- end }}

{{- define "vcsched.resources" -}}
{{- $custom := .root.Values.custom }}
{{- $size := index (.root.Files.Get "files/sizes.yaml" | fromYaml) $custom.cluster_size .prefix -}}
resources:
  {{- index $custom (print .prefix "_resources") | default $size | toYaml | nindent 2 }}
{{- end }}

{{/* ServiceAccount, ClusterRole with `rules`, Role (named with `roleSuffix`) with `localRules`, and their bindings. */}}
{{- define "vcsched.rbac" -}}
{{- $name := printf "%s-%s" .root.Release.Name .component }}
{{- $subjects := list (dict "kind" "ServiceAccount" "name" $name "namespace" .root.Release.Namespace) -}}
apiVersion: v1
kind: ServiceAccount
{{ include "vcsched.metadata" . }}
{{- range $kind, $rules := dict "ClusterRole" .rules "Role" .localRules }}
{{- if $rules }}
{{- $suffix := eq $kind "Role" | ternary ($.roleSuffix | default "") "" }}
{{- $metadata := include "vcsched.metadata" (merge (dict "cluster" (ne $kind "Role") "suffix" $suffix) $) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
{{ $metadata }}
rules:
  {{- toYaml $rules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
{{ $metadata }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ print $name $suffix | quote }} }
subjects: {{ toJson $subjects }}
{{- end }}
{{- end }}
{{- end }}

{{/* The admission policy in `file`, with its binding, named after the release. It limits a right that the chart gives,
so it is installed with that right, whatever custom.admission_enable says. */}}
{{- define "vcsched.guard" -}}
{{- $release := .root.Release }}
{{- $text := .root.Files.Get (print "files/" .file) | replace "volcano-system:vcsched-" (printf "%s:%s-" $release.Namespace $release.Name) }}
{{- range replace "'volcano-system'" (squote $release.Namespace) $text | splitList "\n---\n" }}
{{- $object := fromYaml . }}
{{- $name := print $release.Name (trimPrefix "vcsched" $object.metadata.name) }}
{{- if $object.spec.policyName }}{{ $_ := set $object.spec "policyName" $name }}{{ end }}
---
{{ set $object "metadata" (dict "name" $name "labels" (include "vcsched.labels" $ | fromYaml)) | toYaml }}
{{- end }}
{{- end }}

{{/* The rules for the lease with this name, as JSON. The right to create cannot be limited to a name. */}}
{{- define "vcsched.leaseRules" -}}
{{- $leases := dict "apiGroups" (list "coordination.k8s.io") "resources" (list "leases") }}
{{- $own := merge (dict "resourceNames" (list .) "verbs" (list "get" "update")) $leases }}
{{- toJson (list (merge (dict "verbs" (list "create")) $leases) $own) }}
{{- end }}

{{/* A scheduler of one name has the lease of that name, so that it can be active beside a scheduler of another. */}}
{{- define "vcsched.schedulerLease" -}}
{{- $names := include "vcsched.schedulerNames" . | fromJsonArray }}
{{- eq (len $names) 1 | ternary (first $names) "volcano" }}
{{- end }}

{{/* Service, ServiceMonitor, PodDisruptionBudget and NetworkPolicy. `port`: of the metrics; `ingress`: more rules. */}}
{{- define "vcsched.surroundings" -}}
{{- $values := .root.Values }}
{{- $metrics := index $values.custom (print .prefix "_metrics_enable") }}
{{- $ports := dict "https" 11253 }}
{{- if $values.custom.plain_metrics_enable }}{{ $_ := set $ports "metrics" .port }}{{ end }}
{{- $app := eq .component "scheduler" | ternary (dict "app" "volcano-scheduler") dict }}
{{- if $metrics }}
---
apiVersion: v1
kind: Service
{{ include "vcsched.metadata" (merge (dict "name" (include "vcsched.serviceName" (dict "root" .root "ending" (print .component "-service"))) "extra" $app) .) }}
  {{- if $values.custom.plain_metrics_enable }}
  annotations:
    prometheus.io/scrape: "true"
    prometheus.io/path: /metrics
    prometheus.io/port: {{ quote .port }}
  {{- end }}
spec:
  {{- with $values.service.ipFamilyPolicy }}
  ipFamilyPolicy: {{ . }}
  {{- end }}
  {{- with $values.service.ipFamilies }}
  ipFamilies: {{ toJson . }}
  {{- end }}
  selector:
    {{- include "vcsched.selector" . | nindent 4 }}
  ports:
    {{- range $name := keys $ports | sortAlpha | reverse }}
    - { name: {{ $name }}, port: {{ get $ports $name }}, targetPort: {{ $name }} }
    {{- end }}
{{- if include "vcsched.monitors" (dict "root" .root "key" "service_monitor_enable") }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "vcsched.metadata" (merge (dict "extra" $values.monitoring.labels) .) }}
spec:
  selector:
    matchLabels:
      {{- include "vcsched.selector" . | nindent 6 }}
  endpoints:
    - path: /metrics
      interval: {{ quote $values.monitoring.interval }}
      port: https
      scheme: https
      authorization: { credentials: { name: {{ print .root.Release.Name "-scraper" | quote }}, key: token } }
      tlsConfig: {{ include "vcsched.scrapeTls" . }}
{{- end }}
{{- end }}
{{- if and $values.pod_disruption_budget.enable (gt (index $values.custom (print .prefix "_replicas") | int) 1) }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "vcsched.metadata" . }}
spec:
  minAvailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "vcsched.selector" . | nindent 6 }}
{{- end }}
{{- if $values.network_policy.enable }}
{{- $ingress := .ingress | default list }}
{{- if and $metrics $values.network_policy.metrics_from }}
{{- range $port := $ports }}
{{- $rule := dict "ports" (list (dict "port" $port)) }}
{{- if not (has $rule $ingress) }}{{ $ingress = append $ingress (set $rule "from" $values.network_policy.metrics_from) }}{{ end }}
{{- end }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "vcsched.metadata" . }}
spec:
  podSelector:
    matchLabels:
      {{- include "vcsched.selector" . | nindent 6 }}
  ingress: {{ toJson $ingress }}
  {{- with $values.network_policy.egress }}
  egress: {{ toJson . }}
  policyTypes: [Ingress, Egress]
  {{- else }}
  policyTypes: [Ingress]
  {{- end }}
{{- end }}
{{- end }}

{{- /* The value of the scheduler's --feature-gates. */}}
{{- define "vcsched.featureGates" -}}
{{- join "," (compact (list .Values.custom.scheduler_feature_gates (ternary "NamespaceQueue=true" "" .Values.custom.namespace_queue_enable))) }}
{{- end }}

{{/* The scheduler's flags that turn features on or off, as one text to search. */}}
{{- define "vcsched.schedulerFlags" -}}
{{- $custom := .Values.custom }}
{{- with $custom.scheduler_gangs_from }} --gangs-from={{ join "," . }}{{ end }}
{{- with include "vcsched.grantedNamespaces" . | fromJsonArray }} --team-namespaces={{ join "," . }}{{ end }}
{{- with $custom.scheduler_plugins_dir }} --plugins-dir={{ . }}{{ end }}
{{- print " --feature-gates=" (include "vcsched.featureGates" .) " " (join " " $custom.scheduler_extra_args) }}
{{- end }}
