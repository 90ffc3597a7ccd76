{{- /* The rules of deploy/rbac.yaml, without those of plugins and features that are not turned on. */}}
{{- if .Values.custom.scheduler_enable }}
{{- $conf := include "vcsched.schedulerConf" . | fromYaml }}
{{- with $conf.Error }}
{{- fail (print "custom.scheduler_config_override is not YAML: " .) }}
{{- end }}
{{- $plugins := list }}
{{- range $conf.tiers }}{{ range .plugins }}{{ $plugins = append $plugins .name }}{{ end }}{{ end }}
{{- $plugins = append $plugins (dig "metrics" "type" "" $conf) }}
{{- $pluginOfGroup := dict "custom.metrics.k8s.io" "prometheus_adaptor" "batch.volcano.sh" "reservation" "nodeinfo.volcano.sh" "numa-aware" }}
{{- $flags := join " " (concat .Values.custom.scheduler_extra_args (list (include "vcsched.featureGates" .))) }}
{{- $isSharded := regexMatch "sharding-mode[= ](hard|soft)" $flags }}
{{- $hasGates := regexMatch "SchedulingGatesQueueAdmission=(t|T|1)" $flags }}
{{- $hasQueues := regexMatch "NamespaceQueue=(t|T|1)" $flags }}
{{- $sharing := dict }}
{{- range $conf.tiers }}{{ range .plugins }}{{ if eq .name "deviceshare" }}{{ $sharing = .arguments | default dict }}{{ end }}{{ end }}{{ end }}
{{- $on := dict }}
{{- range $key, $value := $sharing }}{{ $_ := set $on (trimPrefix "deviceshare." $key) (regexMatch "^(t|T|1)" (toString $value)) }}{{ end }}
{{- $isNeeded := dict "pods patch" $hasGates "namespacequeues watch" $hasQueues "namespacequeues/status update" $hasQueues "nodeshards watch" $isSharded "nodeshards/status update" $isSharded "nodes patch" (or $isSharded (dig "NodeLockEnable" false $on)) "configmaps get" (or (dig "VGPUEnable" false $on) (dig "AscendHAMiVNPUEnable" false $on)) }}
{{- $rules := .Values.custom.scheduler_extra_rules }}
{{- range .Files.Get "files/scheduler-rbac.yaml" | splitList "\n---\n" }}
{{- $object := fromYaml . }}
{{- if eq $object.kind "ClusterRole" }}
{{- range $object.rules }}
{{- if and (eq (first .resources) "configmaps") (get $sharing "deviceshare.KnownGeometriesCMName") }}{{ $_ := set . "resourceNames" (list (get $sharing "deviceshare.KnownGeometriesCMName")) }}{{ end }}
{{- $plugin := get $pluginOfGroup (first .apiGroups) }}
{{- if and (or (not $plugin) (has $plugin $plugins)) (dig (print (first .resources) " " (last .verbs)) true $isNeeded) }}{{ $rules = append $rules . }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
{{- $local := list }}
{{- if .Values.custom.leader_elect_enable }}
{{- $local = include "vcsched.leaseRules" (include "vcsched.schedulerLease" .) | fromJsonArray }}
{{- end }}
{{- range $conf.tiers }}{{ range .plugins }}
{{- $arguments := .arguments | default dict }}
{{- if and (eq .name "fairshare") (eq (lower (toString (get $arguments "fairshare.persistState"))) "true") }}
{{- $rule := dict "apiGroups" (list "") "resources" (list "configmaps") }}
{{- $name := get $arguments "fairshare.stateConfigMap" | default "fairshare-usage-state" }}
{{- $both := list (merge (dict "verbs" (list "create")) $rule) (merge (dict "verbs" (list "get" "update") "resourceNames" (list $name)) $rule) }}
{{- if eq (get $arguments "fairshare.stateNamespace" | default "volcano-system") $.Release.Namespace }}
{{- $local = concat $local $both }}
{{- else }}
{{- $rules = concat $rules $both }}
{{- end }}
{{- end }}
{{- end }}{{ end }}
{{ include "vcsched.rbac" (dict "root" . "component" "scheduler" "rules" $rules "localRules" $local "roleSuffix" "-lease") }}
{{- end }}
