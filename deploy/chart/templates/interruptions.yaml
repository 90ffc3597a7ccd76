{{- /* The policy of deploy/admission/interruptions. Where the API server lacks its kind, webhook.yaml takes its place. */}}
{{- if eq (include "vcsched.failsInterruptedBy" .) "policy" }}
{{- $meta := include "vcsched.metadata" (dict "root" . "component" "interruptions" "cluster" true) }}
{{- $text := include "vcsched.interruptionsPolicy" . }}
{{- $text = replace "policyName: vcsched-interruptions" (printf "policyName: %q" (print .Release.Name "-interruptions")) $text }}
{{ replace "metadata:\n  name: vcsched-interruptions" $meta $text }}
{{- end }}
