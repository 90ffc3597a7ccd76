{{- /* Grafana's sidecar finds the ConfigMap by its label. The files can also be imported by hand. */}}
{{- if and .Values.custom.scheduler_enable (include "vcsched.monitors" (dict "root" . "key" "dashboards_enable")) }}
apiVersion: v1
kind: ConfigMap
{{ include "vcsched.metadata" (dict "root" . "component" "dashboards" "extra" .Values.monitoring.dashboard_labels) }}
data:
  {{- (.Files.Glob "dashboards/*.json").AsConfig | nindent 2 }}
{{- end }}
