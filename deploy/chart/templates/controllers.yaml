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
            {{- if $custom.controller_metrics_enable }}
            - --listen-address={{ include "vcsched.plainHost" $this }}:8081
            {{- include "vcsched.tlsFlags" $this | nindent 12 }}
            {{- else }}
            - --listen-address=
            {{- end }}
            {{- range $flag, $key := dict "kube-api-qps" "kube_api_qps" "kube-api-burst" "kube_api_burst" "worker-threads" "worker_threads" "v" "log_level" }}
            {{- $value := index $custom (print "controller_" $key) }}
            {{- if not (kindIs "invalid" $value) }}
            - --{{ $flag }}={{ int $value }}
            {{- end }}
            {{- end }}
            {{- if include "vcsched.servesWebhook" . }}
            - --webhook-address=:8443
            - --tls-cert-file=/tls/tls.crt
            - --tls-private-key-file=/tls/tls.key
            {{- if not $custom.webhook_enable }}
            - --webhook-checks=false
            {{- else if eq (toString $custom.admission_root_queue_protection_enable) "false" }}
            - --enable-root-queue-protection=false
            {{- end }}
            {{- end }}
            {{- with $custom.logging_format }}
            - --logging-format={{ . }}
            {{- end }}
            {{- range $custom.controller_extra_args }}
            - {{ quote . }}
            {{- end }}
          ports:
            {{- include "vcsched.metricsPorts" (dict "root" . "port" 8081) | trim | nindent 12 }}
            - { name: healthz, containerPort: 11251 }
{{- $ingress := list }}
{{- $secrets := dict }}
{{- with .Values.tls.secret }}{{ $_ := set $secrets "certificate" . }}{{ end }}
{{- if include "vcsched.servesWebhook" . }}
{{- /* From anywhere: the API server's address is not known. */}}
{{- $ingress = list (dict "ports" (list (dict "port" 8443))) }}
            - { name: webhook, containerPort: 8443 }
{{- $_ := set $secrets "tls" (include "vcsched.serviceName" (dict "root" . "ending" "webhook")) }}
{{- end }}
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
            {{- range $name, $_ := $secrets }}
            - { name: {{ $name }}, mountPath: /{{ $name }} }
            {{- end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        {{- range $name, $secret := $secrets }}
        - { name: {{ $name }}, secret: { secretName: {{ quote $secret }} } }
        {{- end }}
{{- if $custom.controller_metrics_enable }}
{{- include "vcsched.certificate" $this }}
{{- end }}
{{ include "vcsched.surroundings" (merge (dict "port" 8081 "ingress" $ingress) $this) }}
{{- end }}
