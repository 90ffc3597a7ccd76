{{/* What the policies and the webhook for the names of users have in common (docs/reference/teams.md#authors). */}}

{{/* The policy of deploy/admission/users, which also covers the described kinds of workloads. */}}
{{- define "vcsched.usersPolicy" -}}
{{- $policy := .Files.Get "files/admission/users/policy.yaml" | splitList "\n---\n" | first | fromYaml }}
{{- $rules := $policy.spec.matchConstraints.resourceRules }}
{{- range .Values.custom.scheduler_workload_kinds }}
{{- $rules = append $rules (merge (dict "apiGroups" (list (dir .apiVersion)) "resources" (list .plural)) (last $rules)) }}
{{- end }}
{{- $_ := set $policy.spec.matchConstraints "resourceRules" $rules }}
{{- toYaml $policy }}
{{- end }}

{{/*
An expression for the path of the metadata that gets the author's name. `_author_path` of the webhook has the same rule.

Kubernetes' workloads have it in their pod template, so that their pods keep it without their owner.
*/}}
{{- define "vcsched.authorPath" -}}
request.kind.kind == 'Pod' || !(request.kind.group in ['', 'apps', 'batch']) ? {{ printf .form "metadata" }}
: request.kind.kind == 'CronJob' ? {{ printf .form (list "spec" "jobTemplate" "spec" "template" "metadata" | join .separator) }}
: {{ printf .form (list "spec" "template" "metadata" | join .separator) }}
{{- end }}

{{/* An expression for that metadata of `object` or `oldObject`. */}}
{{- define "vcsched.authorMetadata" -}}
({{ include "vcsched.authorPath" (dict "form" (print "dyn(" . ").?%s") "separator" ".?") }}).orValue({})
{{- end }}

{{/* An expression for the user that `object` or `oldObject` names there, or ''. */}}
{{- define "vcsched.namedUser" -}}
[{{ include "vcsched.authorMetadata" . }}].map(m,
[m.?annotations[?'vcsched.io/user'].orValue(''), m.?labels[?'vcsched.io/user'].orValue('')].filter(name, name != '')
)[0][?0].orValue('')
{{- end }}

{{/* The match condition: a new object names no user, or an update removes the name. Controllers are not authors. */}}
{{- define "vcsched.needsAuthor" -}}
{{- $variables := dict }}
{{- range (include "vcsched.usersPolicy" . | fromYaml).spec.variables }}{{ $_ := set $variables .name .expression }}{{ end -}}
- name: lacks-its-author
  expression: >-
    {{- include "vcsched.namedUser" "object" | nindent 4 }} == ''
    && (request.operation == 'UPDATE' ? {{ include "vcsched.namedUser" "oldObject" | indent 4 | trim }} != ''
    : !(request.userInfo.username.startsWith('system:serviceaccount:') && request.kind.kind == 'Pod'
    && 'hub.jupyter.org/username' in object.metadata.?annotations.orValue({})))
    && !({{ $variables.isController | indent 4 | trim }})
{{- end }}
