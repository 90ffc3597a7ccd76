{{- /* Gives vcsched the new pods of custom.scheduler_namespaces that would go to kube-scheduler (docs/tasks/launchers.md). */}}
{{- if and .Values.custom.scheduler_enable .Values.custom.scheduler_namespaces }}
{{- range list .Release.Namespace "kube-system" }}
{{- if has . $.Values.custom.scheduler_namespaces }}
{{- fail (printf "custom.scheduler_namespaces names %s, whose pods must start without vcsched; remove it" .) }}
{{- end }}
{{- end }}
{{- if semverCompare "<1.36.0-0" .Capabilities.KubeVersion.Version }}
{{- fail "custom.scheduler_namespaces needs Kubernetes 1.36 or later; set schedulerName in the pods instead" }}
{{- end }}
{{- $meta := include "vcsched.metadata" (dict "root" . "component" "namespaces" "cluster" true) }}
{{- $scheduler := include "vcsched.schedulerNames" . | fromJsonArray | default (list "volcano") | first }}
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
{{ $meta }}
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - { key: kubernetes.io/metadata.name, operator: In, values: {{ toJson .Values.custom.scheduler_namespaces }} }
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods] }
  matchConditions:
    - name: for-kube-scheduler
      expression: object.spec.schedulerName == 'default-scheduler' && object.spec.?nodeName.orValue('') == ''
    - name: not-of-a-daemon-set
      expression: "!object.metadata.?ownerReferences.orValue([]).exists(owner, owner.kind == 'DaemonSet')"
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: {{ printf "[JSONPatch{op: 'replace', path: '/spec/schedulerName', value: %s}]" (toJson $scheduler) | quote }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
{{ $meta }}
spec:
  policyName: {{ print .Release.Name "-namespaces" | quote }}
{{- end }}
