{{/* What the policy and the webhook for interrupted pods have in common (docs/reference/job-commands.md#interrupted-pods). */}}

{{/* "policy", "webhook" or "": what fails an interrupted pod that has exited with 0. */}}
{{- define "vcsched.failsInterruptedBy" -}}
{{- if include "vcsched.isOn" (dict "value" .Values.custom.admission_enable "otherwise" .Values.custom.controller_enable) }}
{{- include "vcsched.mutatesBy" . }}
{{- end }}
{{- end }}

{{/* The text of the policy and its binding, for the release's scheduler names. */}}
{{- define "vcsched.interruptionsPolicy" -}}
{{- $names := include "vcsched.schedulerNames" . | fromJsonArray | default (list "volcano") }}
{{- .Files.Get "files/admission/interruptions/policy.yaml" | replace "['volcano']" (printf "['%s']" (join "', '" $names)) }}
{{- end }}

{{/* The MutatingWebhookConfiguration, with the policy's match conditions. */}}
{{- define "vcsched.interruptionsWebhook" -}}
{{- $policy := include "vcsched.interruptionsPolicy" . | splitList "\n---\n" | first | fromYaml }}
{{- $object := .Files.Get "files/admission/webhook/interruptions.yaml" | fromYaml }}
{{- $_ := set (first $object.webhooks) "matchConditions" $policy.spec.matchConditions }}
{{- toYaml $object }}
{{- end }}
