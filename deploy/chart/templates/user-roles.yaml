{{- if .Values.custom.controller_enable }}
{{- range .Files.Get "files/user-roles.yaml" | splitList "\n---\n" }}
{{- $role := fromYaml . }}
{{- $name := print $.Release.Name (trimPrefix "vcsched" $role.metadata.name) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{ include "vcsched.metadata" (dict "root" $ "component" "user" "name" $name "cluster" true "extra" $role.metadata.labels) }}
rules:
  {{- toYaml $role.rules | nindent 2 }}
{{- end }}
{{- end }}
