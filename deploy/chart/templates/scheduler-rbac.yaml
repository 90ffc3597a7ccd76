{{- /* The rules of deploy/rbac.yaml, without those of plugins and features that are not turned on. */}}
{{- if .Values.custom.scheduler_enable }}
{{- $conf := include "vcsched.schedulerConf" . | fromYaml }}
{{- with $conf.Error }}
{{- fail (print "custom.scheduler_config_override is not YAML: " .) }}
{{- end }}
{{- $plugins := list }}
{{- range $conf.tiers }}{{ range .plugins }}{{ $plugins = append $plugins .name }}{{ end }}{{ end }}
{{- $sharing := dict }}
{{- range $conf.tiers }}{{ range .plugins }}{{ if eq .name "deviceshare" }}{{ $sharing = .arguments | default dict }}{{ end }}{{ end }}{{ end }}
{{- $on := dict }}
{{- range $key, $value := $sharing }}{{ $_ := set $on (trimPrefix "deviceshare." $key) (regexMatch "^(t|T|1)" (toString $value)) }}{{ end }}
{{- $flags := include "vcsched.schedulerFlags" . }}
{{- $isSharded := regexMatch "sharding-mode[= ](hard|soft)" $flags }}
{{- $mayScale := not (or (eq (toString .Values.custom.scheduler_node_autoscaling) "false") (regexMatch "--node-autoscaling[= ]false" $flags)) }}
{{- $gangsFrom := regexFindAll "--gangs-from[= ]\\S+" $flags -1 | join " " }}

{{- /* A right is left out if "GROUP/RESOURCE VERBS" matches a pattern whose value is false. */}}
{{- $isNeeded := dict
  "^custom.metrics.k8s.io/" (eq (dig "metrics" "type" "" $conf) "prometheus_adaptor")
  "^batch.volcano.sh/" (has "reservation" $plugins)
  "^nodeinfo.volcano.sh/" (and (has "numa-aware" $plugins) (not (regexMatch "ResourceTopology=[fF0]" $flags)))
  "^topology.volcano.sh/" (or (has "network-topology-aware" $plugins) (has "group-topology-affinity" $plugins) (contains "--plugins-dir" $flags))
  "^/configmaps get" (or $on.VGPUEnable $on.AscendHAMiVNPUEnable)
  "^karpenter.sh/|^/(configmaps|events) list" $mayScale
  "^/nodes get patch" (or $isSharded $on.NodeLockEnable $on.AscendHAMiVNPUEnable)
  "^shard.volcano.sh/" $isSharded
  "^/pods patch" (regexMatch "SchedulingGatesQueueAdmission=[tT1]" $flags)
  "/namespacequeues" (regexMatch "NamespaceQueue=[tT1]" $flags)
  "^resource.k8s.io/" (not (regexMatch "DynamicResourceAllocation=[fF0]" $flags))
  "^policy/" (not (regexMatch "PodDisruptionBudgetsSupport=[fF0]" $flags))
  "/priorityclasses " (not (regexMatch "(PriorityClass|--priority-class)=[fF0]" $flags))
  "^apps/|^/replicationcontrollers " (not (regexMatch "WorkLoadSupport=[fF0]" $flags))
  "/(csidrivers|csistoragecapacities) " (not (regexMatch "--csi-storage=[fF0]" $flags))
  "^scheduling.(x-)?k8s.io/(podgroups|compositepodgroups|workloads)" (contains "groups" $gangsFrom)
  "/(limitranges|runtimeclasses) " (contains "owners" $gangsFrom)
  "^batch/.* watch|^(jobset|leaderworkerset).x-k8s.io/|(kubeflow.org|ray.io|sparkoperator.k8s.io|grove.io|knative.dev|devfile.io|argoproj.io|tekton.dev)/" (contains "owners" $gangsFrom)
}}
{{- $rules := .Values.custom.scheduler_extra_rules }}
{{- range .Values.custom.scheduler_workload_kinds }}
{{- $rules = append $rules (dict "apiGroups" (list (dir .apiVersion)) "resources" (list .plural) "verbs" (list "list" "watch")) }}
{{- end }}
{{- range .Files.Get "files/scheduler-rbac.yaml" | splitList "\n---\n" }}
{{- $object := fromYaml . }}
{{- if eq $object.kind "ClusterRole" }}
{{- range $rule := $object.rules }}
{{- if and (eq (first .resources) "configmaps") (has "get" .verbs) (get $sharing "deviceshare.KnownGeometriesCMName") }}{{ $_ := set . "resourceNames" (list (get $sharing "deviceshare.KnownGeometriesCMName")) }}{{ end }}
{{- range $resource := .resources }}
{{- $right := printf "%s/%s %s" (first $rule.apiGroups) $resource (join " " $rule.verbs) }}
{{- range $pattern, $needed := $isNeeded }}
{{- if and (not $needed) (regexMatch $pattern $right) }}{{ $_ := set $rule "resources" (without $rule.resources $resource) }}{{ end }}
{{- end }}
{{- end }}
{{- if .resources }}{{ $rules = append $rules . }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
{{- $local := list }}
{{- if .Values.custom.leader_elect_enable }}
{{- $local = include "vcsched.leaseRules" (include "vcsched.schedulerLease" .) | fromJsonArray }}
{{- end }}
{{- if $mayScale }}
{{- $local = append $local (dict "apiGroups" (list "") "resources" (list "pods") "verbs" (list "create")) }}
{{- end }}
{{- $rule := dict "apiGroups" (list "") "resources" (list "configmaps") }}
{{- $create := merge (dict "verbs" (list "create")) $rule }}
{{- $local = concat $local (list $create (merge (dict "verbs" (list "get" "update") "resourceNames" (list "vcsched-run-times")) $rule)) }}
{{- range $conf.tiers }}{{ range .plugins }}
{{- $arguments := .arguments | default dict }}
{{- if and (eq .name "fairshare") (eq (lower (toString (get $arguments "fairshare.persistState"))) "true") }}
{{- $name := get $arguments "fairshare.stateConfigMap" | default "fairshare-usage-state" }}
{{- $both := list $create (merge (dict "verbs" (list "get" "update") "resourceNames" (list $name)) $rule) }}
{{- if eq (get $arguments "fairshare.stateNamespace" | default "volcano-system") $.Release.Namespace }}
{{- $local = append $local (last $both) }}
{{- else }}
{{- $rules = concat $rules $both }}
{{- end }}
{{- end }}
{{- end }}{{ end }}
{{ include "vcsched.rbac" (dict "root" . "component" "scheduler" "rules" $rules "localRules" $local "roleSuffix" "-lease") }}
{{- if $mayScale }}
{{- include "vcsched.guard" (dict "root" . "component" "admission" "file" "request-pods-policy.yaml") }}
{{- end }}
{{- end }}
