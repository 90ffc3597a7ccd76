{{- /* The rules of deploy/rbac.yaml, without those that only a plugin needs which the configuration does not name. */}}
{{- if .Values.custom.scheduler_enable }}
{{- $conf := include "vcsched.schedulerConf" . | fromYaml }}
{{- with $conf.Error }}
{{- fail (print "custom.scheduler_config_override is not YAML: " .) }}
{{- end }}
{{- $plugins := list }}
{{- range $conf.tiers }}{{ range .plugins }}{{ $plugins = append $plugins .name }}{{ end }}{{ end }}
{{- $plugins = append $plugins (dig "metrics" "type" "" $conf) }}
{{- $pluginOfGroup := dict "custom.metrics.k8s.io" "prometheus_adaptor" "batch.volcano.sh" "reservation" "nodeinfo.volcano.sh" "numa-aware" }}
{{- $rules := .Values.custom.scheduler_extra_rules }}
{{- range .Files.Get "files/scheduler-rbac.yaml" | splitList "\n---\n" }}
{{- $object := fromYaml . }}
{{- if eq $object.kind "ClusterRole" }}
{{- range $object.rules }}
{{- $plugin := get $pluginOfGroup (first .apiGroups) }}
{{- if or (not $plugin) (has $plugin $plugins) }}{{ $rules = append $rules . }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
{{- $names := include "vcsched.schedulerNames" . | fromJsonArray }}
{{- $local := list }}
{{- if .Values.custom.leader_elect_enable }}
{{- $local = include "vcsched.leaseRules" (eq (len $names) 1 | ternary (first $names) "volcano") | fromJsonArray }}
{{- end }}
{{ include "vcsched.rbac" (dict "root" . "component" "scheduler" "rules" $rules "localRules" $local "roleSuffix" "-lease") }}
{{- end }}
