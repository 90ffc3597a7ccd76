{{- /* `vcsched submit` reads from this which image has the runner of scripts. No pod is made from it. */}}
{{- if .Values.custom.scheduler_enable }}
apiVersion: v1
kind: PodTemplate
metadata:
  name: vcsched-runner
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "vcsched.labels" (dict "root" . "component" "user") | nindent 4 }}
template:
  spec:
    {{- with .Values.basic.image_pull_secret }}
    imagePullSecrets: [{ name: {{ quote . }} }]
    {{- end }}
    containers:
      - name: runner
        image: {{ include "vcsched.image" (dict "root" . "prefix" "scheduler") | quote }}
{{- end }}
