{{- /* For users of `kubectl vcsched` with rights in one namespace. They reach the scheduler through the API server's
proxy of a Service, and not by port-forward, which would show them every namespace. The right to ask shows nothing by
itself: the scheduler answers only about the namespaces whose jobs the user may list. */}}
{{- if .Values.custom.scheduler_enable }}
{{- $user := dict "root" . "component" "user" }}
{{- $name := print .Release.Name "-user" }}
{{- /* Commands ask the second Service if the first has no leader, since a leader whose sessions fail is not ready.
Alone, it would also send them to the pods of a dead node for as long as those exist. */}}
{{- range list "vcsched-tls" "vcsched-tls-all" }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "vcsched.labels" $user | nindent 4 }}
spec:
  {{- if eq . "vcsched-tls-all" }}
  publishNotReadyAddresses: true
  {{- end }}
  selector:
    {{- include "vcsched.selector" (dict "root" $ "component" "scheduler") | nindent 4 }}
  ports:
    - { name: https, port: 443, targetPort: https }
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "vcsched.metadata" (merge (dict "suffix" "-questions") $user) }}
rules:
  - apiGroups: [""]
    resources: [services/proxy]
    resourceNames: ["https:vcsched-tls:https", "https:vcsched-tls-all:https"]
    verbs: [get, create]
  # runner.yaml
  - { apiGroups: [""], resources: [podtemplates], resourceNames: [vcsched-runner], verbs: [get] }
  # caller.yaml
  - { apiGroups: [""], resources: [serviceaccounts/token], resourceNames: [vcsched-caller], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "vcsched.metadata" (merge (dict "suffix" "-questions") $user) }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ print $name "-questions" | quote }} }
{{- $subjects := .Values.user_access.may_ask | default list }}
{{- range .Values.user_access.grants }}{{ $subjects = concat $subjects .subjects }}{{ end }}
subjects: {{ toJson $subjects }}
{{- end }}
