{{- /* The policy of deploy/admission/interruptions, with the other policies and where the API server has its kind. */}}
{{- $isOn := include "vcsched.isOn" (dict "value" .Values.custom.admission_enable "otherwise" .Values.custom.controller_enable) }}
{{- if and $isOn (.Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy") }}
{{- $names := include "vcsched.schedulerNames" . | fromJsonArray | default (list "volcano") }}
{{- $meta := include "vcsched.metadata" (dict "root" . "component" "interruptions" "cluster" true) }}
{{- $text := .Files.Get "files/admission/interruptions/policy.yaml" | replace "['volcano']" (printf "['%s']" (join "', '" $names)) }}
{{- $text = replace "policyName: vcsched-interruptions" (printf "policyName: %q" (print .Release.Name "-interruptions")) $text }}
{{ replace "metadata:\n  name: vcsched-interruptions" $meta $text }}
{{- end }}
