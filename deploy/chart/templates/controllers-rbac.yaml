{{- /*
The rules of deploy/controllers/rbac.yaml that an enabled controller needs. There, a comment such as `# job, queue` or
`# job, plugins svc and ray: why` names who needs the rules below it; tests/deploy checks that every comment is read.
*/}}
{{- if .Values.custom.controller_enable }}
{{- $custom := .Values.custom }}
{{- $all := list "queue" "podgroup" "hypernode" "job" "gc" "cronjob" "jobflow" "jobtemplate" "retry" "stop" }}

{{- /* The enabled controllers, by the rules of --controllers. */}}
{{- $named := list }}
{{- $excluded := list }}
{{- range $word := nospace $custom.controller_enabled_controllers | splitList "," | compact }}
{{- $name := trimAll "+-" $word | trimSuffix "-controller" | lower }}
{{- $name = eq $name "pg" | ternary "podgroup" $name }}
{{- if not (or (has $name $all) (eq $word "*") (eq $word "-sharding-controller")) }}
{{- fail (printf "custom.controller_enabled_controllers: there is no controller %q; the names are %s" $word (join ", " $all)) }}
{{- end }}
{{- if hasPrefix "-" $word }}{{ $excluded = append $excluded $name }}{{ else }}{{ $named = append $named $name }}{{ end }}
{{- end }}
{{- $enabled := include "vcsched.servesWebhook" . | empty | ternary (list "all") (list "all" "webhook") }}
{{- range $all }}
{{- if and (or (has . $named) (has "*" $named) (not $named)) (not (has . $excluded)) }}{{ $enabled = append $enabled . }}{{ end }}
{{- end }}

{{- $found := dict }}
{{- range $document := .Files.Get "files/controllers-rbac.yaml" | splitList "\n---\n" }}
{{- $object := fromYaml $document }}
{{- $rules := list }}
{{- $index := 0 }}
{{- $needed := false }}
{{- range $line := splitList "\n" $document }}
{{- if regexMatch (printf "^  # (all|webhook|%s)([,:]|$)" (join "|" $all)) $line }}
{{- $who := splitList ":" $line | first | splitList " plugin" }}
{{- $needed = false }}
{{- range regexFindAll "[a-z]+" (first $who) -1 }}{{ $needed = or $needed (has . $enabled) }}{{ end }}
{{- if rest $who }}
{{- $plugins := without (regexFindAll "[a-z]+" (last $who) -1) "s" "and" }}
{{- range $custom.controller_disabled_job_plugins }}{{ $plugins = without $plugins . }}{{ end }}
{{- $needed = and $needed (not (empty $plugins)) }}
{{- end }}
{{- else if hasPrefix "  - apiGroups:" $line }}
{{- $rule := index $object.rules $index }}
{{- $index = add1 $index | int }}
{{- if and (has "configmaps" $rule.resources) $rule.resourceNames $custom.controller_config_override }}
{{- $_ := set $rule "resourceNames" (list (print $.Release.Name "-controllers-configmap")) }}
{{- end }}
{{- if and $needed (or $custom.leader_elect_enable (eq $object.kind "ClusterRole") (not (has "leases" $rule.resources))) }}{{ $rules = append $rules $rule }}{{ end }}
{{- end }}
{{- end }}
{{- $_ := set $found $object.kind $rules }}
{{- end }}
{{ include "vcsched.rbac" (dict "root" . "component" "controllers" "rules" $found.ClusterRole "localRules" $found.Role) }}
{{- end }}
{{- /* With the admission policies, members may create Commands, also for Volcano's controllers. */}}
{{- if or .Values.custom.controller_enable .Values.custom.admission_enable }}
{{- include "vcsched.guard" (dict "root" . "component" "admission" "file" "commands-policy.yaml") }}
{{- end }}
