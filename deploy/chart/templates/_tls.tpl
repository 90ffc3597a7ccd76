{{/* These take the chart's context. */}}

{{/* "true" or "": whether the TLS port is open to users and scrapers. The history always serves the scheduler there. */}}
{{- define "vcsched.hasTls" -}}
{{- if or .Values.tls.enable .Values.tls.required .Values.tls.secret .Values.user_access.grants .Values.network_policy.questions_from }}true{{ end }}
{{- end }}

{{/* The flags of the TLS port, as items of a container's `args`. */}}
{{- define "vcsched.tlsFlags" -}}
- --secure-address=:11253
{{- if .Values.tls.secret }}
- --secure-cert-dir=/certificate
{{- end }}
{{- end }}

{{/* The container's port for plain metrics, given as `port`, and its TLS port. */}}
{{- define "vcsched.metricsPorts" -}}
{{- if not .root.Values.tls.required }}
- { name: metrics, containerPort: {{ .port }} }
{{- end }}
{{- if include "vcsched.hasTls" .root }}
- { name: https, containerPort: 11253 }
{{- end }}
{{- end }}
