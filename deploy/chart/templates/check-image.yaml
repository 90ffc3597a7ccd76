{{- /*
Fails an upgrade to an image that is older than the chart, before anything is changed. A tag proves nothing, so the check
runs in the image. It is no pre-rollback hook: after one has failed, Helm refuses upgrades with "another operation is in progress".

Each Deployment repeats the check in an init container, for rollbacks, for tools that run no hooks, and for nodes that have
cached another image under the same tag.

The hook mounts tls.secret only so that it cannot start without it. Otherwise the history's pod would be replaced by one that
cannot start.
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
      {{- with $.Values.tls.secret }}
      volumeMounts: [{ name: certificate, mountPath: /certificate }]
  volumes: [{ name: certificate, secret: { secretName: {{ quote . }}, items: [{ key: tls.crt, path: tls.crt }] } }]
      {{- end }}
{{- end }}
{{- end }}
{{- end }}
