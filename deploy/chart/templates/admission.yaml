{{- /* The ValidatingAdmissionPolicies of deploy/admission, named after the release and for its scheduler names. */}}
{{- if include "vcsched.isOn" (dict "value" .Values.custom.admission_enable "otherwise" .Values.custom.controller_enable) }}
{{- $names := include "vcsched.schedulerNames" . | fromJsonArray | default (list "volcano") }}
{{- $labels := include "vcsched.labels" (dict "root" . "component" "admission") | fromYaml }}
{{- $conf := include "vcsched.schedulerConf" . | fromYaml }}
{{- $switches := $conf.compatibility | default dict }}
{{- $ignoresLists := dig "ignoresAllowedNamespaces" false $switches }}
{{- $opensRoot := eq (toString .Values.custom.admission_root_queue_protection_enable) "false" }}
{{- $files := (.Files.Get "files/admission/kustomization.yaml" | fromYaml).resources }}
{{- $files = without $files "teams" "users" }}{{/* these have templates of their own */}}
{{- range $file := $files }}
{{- $text := $.Files.Get (print "files/admission/" $file) | replace "in ['volcano']" (printf "in ['%s']" (join "', '" $names)) }}
{{- $text = replace "volcano-system:vcsched-scheduler" (printf "%s:%s-scheduler" $.Release.Namespace $.Release.Name) $text }}
{{- $text = replace "metadata.name: volcano-system" (printf "metadata.name: %q" $.Release.Namespace) $text }}
{{- range splitList "\n---\n" $text }}
{{- $object := fromYaml . }}
{{- if not (and $ignoresLists (eq $object.metadata.name "vcsched-allowed-namespaces")) }}
{{- if and $opensRoot $object.spec.validations (eq $object.metadata.name "vcsched-queues") }}
{{- $kept := list }}
{{- range $object.spec.validations }}
{{- if not (hasPrefix "object.metadata.name != 'root'" .expression) }}{{ $kept = append $kept . }}{{ end }}
{{- end }}
{{- $_ := set $object.spec "validations" $kept }}
{{- end }}
{{- $_ := set $object "metadata" (dict "name" (print $.Release.Name (trimPrefix "vcsched" $object.metadata.name)) "labels" $labels) }}
{{- with $object.spec.policyName }}
{{- $_ := set $object.spec "policyName" (print $.Release.Name (trimPrefix "vcsched" .)) }}
{{- end }}
---
{{ toYaml $object }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
