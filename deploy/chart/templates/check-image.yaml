{{- /*
Fails an upgrade to an image that is older than the chart, before anything is changed. A tag proves nothing, so the check
runs in the image. It is no pre-rollback hook: after one has failed, Helm refuses upgrades with "another operation is in progress".

Each Deployment repeats the check in an init container, for rollbacks, for tools that run no hooks, and for nodes that have
cached another image under the same tag.
*/}}
{{- if .Release.IsUpgrade }}
{{- $checked := list }}
{{- range $prefix := list "scheduler" "controller" }}
{{- $this := dict "root" $ "prefix" $prefix "component" (printf "check-%s-image" $prefix) }}
{{- $image := include "vcsched.image" $this }}
{{- if and (index $.Values.custom (print $prefix "_enable")) (not (has $image $checked)) }}
{{- $checked = append $checked $image }}
---
{{ include "vcsched.hook" (merge (dict "events" "pre-upgrade" "annotations" (dict "helm.sh/hook-weight" "-1")) $this) }}
      {{- include "vcsched.checkImage" $this | nindent 6 }}
{{- end }}
{{- end }}
{{- end }}
