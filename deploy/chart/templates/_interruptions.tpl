{{/* What the policy and the webhook for interrupted pods have in common (docs/reference/job-commands.md#interrupted-pods). */}}

{{/*
"policy", "webhook" or "": what fails an interrupted pod that has exited with 0.

Where the cluster cannot be seen, as in `helm template`, its version decides.
*/}}
{{- define "vcsched.failsInterruptedBy" -}}
{{- $custom := .Values.custom }}
{{- if include "vcsched.isOn" (dict "value" $custom.admission_enable "otherwise" $custom.controller_enable) }}
{{- $isAssumed := and (not (lookup "v1" "Namespace" "" "kube-system")) (semverCompare ">=1.36.0-0" .Capabilities.KubeVersion.Version) }}
{{- if or $isAssumed (.Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy") -}}
policy
{{- else if $custom.controller_enable -}}
webhook
{{- end }}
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
