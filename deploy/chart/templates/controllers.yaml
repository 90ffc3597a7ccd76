{{- if .Values.custom.controller_enable }}
{{- $custom := .Values.custom }}
{{- $this := dict "root" . "component" "controllers" "prefix" "controller" }}
{{- with $custom.controller_config_override }}
apiVersion: v1
kind: ConfigMap
{{ include "vcsched.metadata" (merge (dict "suffix" "-configmap") $this) }}
data:
  {{- dict "volcano-controller.conf" (include "vcsched.text" .) | toYaml | nindent 2 }}
---
{{- end }}
{{ include "vcsched.deployment" $this }}
      containers:
        - {{ include "vcsched.container" $this | indent 10 | trim }}
          command: [vcsched, controllers]
          args:
            - {{ print "--controllers=" $custom.controller_enabled_controllers | quote }}
            - --leader-elect={{ $custom.leader_elect_enable }}
            - --leader-elect-resource-namespace={{ .Release.Namespace }}
            {{- range include "vcsched.schedulerNames" . | fromJsonArray }}
            - {{ print "--scheduler-name=" . | quote }}
            {{- end }}
            {{- with $custom.controller_disabled_job_plugins }}
            - --disable-job-plugins={{ join "," . }}
            {{- end }}
            {{- if $custom.controller_config_override }}
            - --configmap={{ .Release.Name }}-controllers-configmap
            {{- end }}
            {{- if not $custom.controller_metrics_enable }}
            - --listen-address=
            {{- end }}
            {{- range $flag, $key := dict "kube-api-qps" "kube_api_qps" "kube-api-burst" "kube_api_burst" "worker-threads" "worker_threads" "v" "log_level" }}
            {{- $value := index $custom (print "controller_" $key) }}
            {{- if not (kindIs "invalid" $value) }}
            - --{{ $flag }}={{ int $value }}
            {{- end }}
            {{- end }}
            {{- if $custom.webhook_enable }}
            - --webhook-address=:8443
            - --tls-cert-file=/tls/tls.crt
            - --tls-private-key-file=/tls/tls.key
            {{- end }}
            {{- range $custom.controller_extra_args }}
            - {{ quote . }}
            {{- end }}
          ports:
            - { name: metrics, containerPort: 8081 }
            - { name: healthz, containerPort: 11251 }
{{- $ingress := list }}
{{- if $custom.webhook_enable }}
{{- /* From anywhere: the API server's address is not known. */}}
{{- $ingress = list (dict "ports" (list (dict "port" 8443))) }}
            - { name: webhook, containerPort: 8443 }
          volumeMounts:
            - { name: tls, mountPath: /tls }
      volumes:
        - { name: tls, secret: { secretName: {{ include "vcsched.serviceName" (dict "root" . "ending" "webhook") | quote }} } }
{{- end }}
{{ include "vcsched.surroundings" (merge (dict "port" 8081 "ingress" $ingress) $this) }}
{{- end }}
