{{/* These take the dict of a component, as in _helpers.tpl. */}}

{{/* The Secret that the component's first pod fills (vcsched/kube/certificates.py). The history shares the scheduler's,
which is how the scheduler recognises it. */}}
{{- define "vcsched.certificateName" -}}
{{ .root.Release.Name }}-{{ replace "history" "scheduler" .component }}-tls
{{- end }}

{{/* That Secret, and the rights to it. `sharedWith` names the account of another component. */}}
{{- define "vcsched.certificate" -}}
{{- if not .root.Values.tls.secret }}
{{- $name := include "vcsched.certificateName" . }}
{{- $metadata := include "vcsched.metadata" (merge (dict "name" $name) .) }}
---
apiVersion: v1
kind: Secret
{{ $metadata }}
type: Opaque
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ $metadata }}
rules:
  - { apiGroups: [""], resources: [secrets], resourceNames: [{{ quote $name }}], verbs: [get, update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ $metadata }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ quote $name }} }
subjects:
  {{- range list .component .sharedWith | compact }}
  - { kind: ServiceAccount, name: {{ print $.root.Release.Name "-" . | quote }}, namespace: {{ quote $.root.Release.Namespace }} }
  {{- end }}
{{- end }}
{{- end }}

{{/* The flags of the TLS port, as items of a container's `args`. */}}
{{- define "vcsched.tlsFlags" -}}
- --secure-address=:11253
{{- if .root.Values.tls.secret }}
- --secure-cert-dir=/certificate
{{- else }}
- --secure-secret={{ .root.Release.Namespace }}/{{ include "vcsched.certificateName" . }}
{{- end }}
{{- end }}

{{/* The ServiceMonitor's tlsConfig, as JSON. */}}
{{- define "vcsched.scrapeTls" -}}
{{- $ca := dict "name" (include "vcsched.certificateName" .) "key" "tls.crt" }}
{{- with .root.Values.tls.secret }}{{ $ca = dict "name" . "key" "ca.crt" }}{{ end }}
{{- $verified := dict "ca" (dict "secret" $ca) "serverName" (printf "vcsched-tls.%s.svc" .root.Release.Namespace) }}
{{- .root.Values.monitoring.tls_config | default $verified | toJson }}
{{- end }}

{{/* The host of plain metrics. On the loopback interface, only port-forwards reach them, as that of `bug-report`. */}}
{{- define "vcsched.plainHost" -}}
{{- if not .root.Values.custom.plain_metrics_enable }}127.0.0.1{{ end }}
{{- end }}

{{/* The container's port for plain metrics, given as `port`, and its TLS port. */}}
{{- define "vcsched.metricsPorts" -}}
{{- if .root.Values.custom.plain_metrics_enable }}
- { name: metrics, containerPort: {{ .port }} }
{{- end }}
- { name: https, containerPort: 11253 }
{{- end }}
