{{- /* Before the history deletes a finished job, it checks that no volume would go with it. */}}
{{- if and (include "vcsched.hasHistory" .) .Values.custom.history_delete_finished_after_days }}
{{- $meta := include "vcsched.metadata" (dict "root" . "component" "history" "suffix" "-claims" "cluster" true) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{ $meta }}
rules:
  - { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
{{ $meta }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ print .Release.Name "-history-claims" | quote }} }
subjects:
  - { kind: ServiceAccount, name: {{ print .Release.Name "-history" | quote }}, namespace: {{ quote .Release.Namespace }} }
{{- end }}
