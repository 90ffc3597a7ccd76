{{- /* The account, without rights, whose tokens name a user. The scheduler requests one to check their policy. */}}
{{- if .Values.custom.scheduler_enable }}
{{- $this := dict "root" . "component" "caller" }}
{{- $name := print .Release.Name "-caller" }}
apiVersion: v1
kind: ServiceAccount
{{ include "vcsched.metadata" (merge (dict "name" "vcsched-caller") $this) }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "vcsched.metadata" $this }}
rules:
  - { apiGroups: [""], resources: [serviceaccounts/token], resourceNames: [vcsched-caller], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "vcsched.metadata" $this }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ quote $name }} }
subjects:
  - { kind: ServiceAccount, name: {{ print .Release.Name "-scheduler" | quote }}, namespace: {{ quote .Release.Namespace }} }
{{- include "vcsched.guard" (merge (dict "file" "caller-policy.yaml") $this) }}
{{- end }}
