{{- /* See deploy/flowschema.yaml. */}}
{{- $custom := .Values.custom }}
{{- range $component, $isOn := dict "scheduler" $custom.scheduler_enable "controllers" $custom.controller_enable }}
{{- if and $isOn $custom.leader_elect_enable }}
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
{{ include "vcsched.metadata" (dict "root" $ "component" $component "suffix" "-lease" "cluster" true) }}
spec:
  matchingPrecedence: 200
  priorityLevelConfiguration: { name: leader-election }
  distinguisherMethod: { type: ByUser }
  rules:
    - subjects:
        - kind: ServiceAccount
          serviceAccount: { name: {{ print $.Release.Name "-" $component | quote }}, namespace: {{ quote $.Release.Namespace }} }
      resourceRules:
        - apiGroups: [coordination.k8s.io]
          resources: [leases]
          namespaces: [{{ quote $.Release.Namespace }}]
          verbs: [get, create, update]
{{- end }}
{{- end }}
