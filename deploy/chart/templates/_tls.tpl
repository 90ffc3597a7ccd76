{{/* These take the chart's context. `helm upgrade --reuse-values` omits the section `tls`, hence the parentheses. */}}

{{/* "true" or "": whether the pods listen on the TLS port. */}}
{{- define "vcsched.hasTls" -}}
{{- if or (.Values.tls).enable (.Values.tls).required (.Values.tls).secret .Values.user_access.grants }}true{{ end }}
{{- end }}

{{/* The flags of the TLS port, as items of a container's `args`. */}}
{{- define "vcsched.tlsFlags" -}}
- --secure-address=:11253
{{- if (.Values.tls).secret }}
- --secure-cert-dir=/certificate
{{- end }}
{{- end }}

{{/* The container's port for plain metrics, given as `port`, and its TLS port. */}}
{{- define "vcsched.metricsPorts" -}}
{{- if not (.root.Values.tls).required }}
- { name: metrics, containerPort: {{ .port }} }
{{- end }}
{{- if include "vcsched.hasTls" .root }}
- { name: https, containerPort: 11253 }
{{- end }}
{{- end }}
