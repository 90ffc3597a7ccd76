{{- /* The account whose token the ServiceMonitors send, so that vcsched never sees Prometheus's own. */}}
{{- if include "vcsched.monitors" (dict "root" . "key" "service_monitor_enable") }}
{{- $this := dict "root" . "component" "scraper" }}
{{ include "vcsched.rbac" (merge (dict "rules" (list (dict "nonResourceURLs" (list "/metrics") "verbs" (list "get")))) $this) }}
---
apiVersion: v1
kind: Secret
{{ include "vcsched.metadata" $this }}
  annotations:
    kubernetes.io/service-account.name: {{ print .Release.Name "-scraper" | quote }}
type: kubernetes.io/service-account-token
{{- end }}
