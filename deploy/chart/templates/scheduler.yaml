{{- if .Values.custom.scheduler_enable }}
{{- $custom := .Values.custom }}
{{- $this := dict "root" . "component" "scheduler" "prefix" "scheduler" }}
{{- $names := include "vcsched.schedulerNames" . | fromJsonArray }}
{{- if and $custom.scheduler_plugins_configmap (not $custom.scheduler_plugins_dir) }}
{{- fail "custom.scheduler_plugins_configmap is set; set custom.scheduler_plugins_dir to where it is to be mounted" }}
{{- end }}

{{- /* Volcano's chart runs its scheduler without a lease, and two schedulers of one name would overfill nodes. */}}
{{- if has "volcano" ($names | default (list "volcano")) }}
{{- range $namespace := list .Release.Namespace "volcano-system" | uniq }}
{{- range (lookup "apps/v1" "Deployment" $namespace "").items }}
{{- $args := (first .spec.template.spec.containers).args | default list }}
{{- $isVolcano := eq (dig "metadata" "labels" "app" "" .) "volcano-scheduler" }}
{{- $isOurs := eq .metadata.name (print $.Release.Name "-scheduler") }}
{{- $renamed := and (contains "--scheduler-name" (join " " $args)) (not (has "--scheduler-name=volcano" $args)) }}
{{- if and $isVolcano (not $isOurs) (not $renamed) .spec.replicas (has "--leader-elect=false" $args) }}
{{- fail (printf "Deployment %s/%s schedules without a lease; scale it to 0 first (docs/tasks/replace-volcano.md)" $namespace .metadata.name) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
{{ include "vcsched.metadata" (merge (dict "suffix" "-configmap") $this) }}
data:
  {{- dict "volcano-scheduler.conf" (include "vcsched.schedulerConf" .) | toYaml | nindent 2 }}
---
{{ include "vcsched.deployment" $this }}
      containers:
        - {{ include "vcsched.container" $this | indent 10 | trim }}
          args:
            - --logtostderr
            - --scheduler-conf=/volcano.scheduler/volcano-scheduler.conf
            - --disable-default-scheduler-config
            {{- range $names }}
            - {{ print "--scheduler-name=" . | quote }}
            {{- end }}
            - --enable-healthz=true
            - --enable-metrics={{ $custom.scheduler_metrics_enable }}
            {{- if $custom.scheduler_pprof_enable }}
            - --enable-pprof=true
            {{- end }}
            - --page-address=127.0.0.1:8090
            - --listen-address={{ include "vcsched.plainHost" $this }}:8080
            {{- include "vcsched.tlsFlags" $this | nindent 12 }}
            - --caller-namespace={{ .Release.Namespace }}
            - --leader-elect={{ $custom.leader_elect_enable }}
            - --leader-elect-resource-namespace={{ .Release.Namespace }}
            {{- if ne (include "vcsched.schedulerLease" .) "volcano" }}
            - {{ print "--leader-elect-resource-name=" (include "vcsched.schedulerLease" .) | quote }}
            {{- end }}
            - --kube-api-qps={{ int $custom.scheduler_kube_api_qps }}
            - --kube-api-burst={{ int $custom.scheduler_kube_api_burst }}
            - {{ print "--schedule-period=" $custom.scheduler_schedule_period | quote }}
            - --schedule-at-once
            {{- with $custom.scheduler_gangs_from }}
            - --gangs-from={{ join "," . }}
            {{- end }}
            {{- with include "vcsched.grantedNamespaces" . | fromJsonArray }}
            - {{ print "--team-namespaces=" (join "," .) | quote }}
            {{- end }}
            {{- with $custom.scheduler_force_delete }}
            - --force-delete={{ . }}
            {{- end }}
            {{- if has (toString $custom.scheduler_node_autoscaling) (list "true" "false") }}
            - --node-autoscaling={{ $custom.scheduler_node_autoscaling }}
            {{- end }}
            {{- with $custom.scheduler_workload_kinds }}
            - {{ print "--workload-kinds=" (toJson .) | quote }}
            {{- end }}
            {{- range $flag, $key := dict "plugins-dir" "scheduler_plugins_dir" "ignored-provisioners" "ignored_provisioners" }}
            {{- with index $custom $key }}
            - {{ printf "--%s=%s" $flag . | quote }}
            {{- end }}
            {{- end }}
            {{- with include "vcsched.featureGates" . }}
            - {{ print "--feature-gates=" . | quote }}
            {{- end }}
            {{- if include "vcsched.hasHistory" . }}
            {{- $host := printf "%s.%s.svc" (include "vcsched.serviceName" (dict "root" . "ending" "history")) .Release.Namespace }}
            - --history-url=https://{{ $host }}:11253
            - --history-token-file=/history/token
            {{- end }}
            {{- with $custom.logging_format }}
            - --logging-format={{ . }}
            {{- end }}
            - -v={{ int $custom.scheduler_log_level }}
            {{- range $custom.scheduler_extra_args }}
            - {{ quote . }}
            {{- end }}
          env:
            - { name: DEBUG_SOCKET_DIR, value: /tmp/klog-socks }
            - { name: POD_NAME, valueFrom: { fieldRef: { apiVersion: v1, fieldPath: metadata.name } } }
            - { name: POD_NAMESPACE, valueFrom: { fieldRef: { apiVersion: v1, fieldPath: metadata.namespace } } }
            - { name: POD_UID, valueFrom: { fieldRef: { apiVersion: v1, fieldPath: metadata.uid } } }
          ports:
            {{- include "vcsched.metricsPorts" (dict "root" . "port" 8080) | trim | nindent 12 }}
            - { name: healthz, containerPort: 11251 }
          volumeMounts:
            - { name: config, mountPath: /volcano.scheduler }
            - { name: tmp, mountPath: /tmp }
            {{- if .Values.tls.secret }}
            - { name: certificate, mountPath: /certificate }
            {{- end }}
            {{- if include "vcsched.hasHistory" . }}
            - { name: history, mountPath: /history }
            {{- end }}
            {{- if $custom.scheduler_plugins_configmap }}
            - { name: plugins, mountPath: {{ quote $custom.scheduler_plugins_dir }} }
            {{- end }}
      volumes:
        - { name: config, configMap: { name: {{ print .Release.Name "-scheduler-configmap" | quote }} } }
        - { name: tmp, emptyDir: {} }
        {{- with .Values.tls.secret }}
        - { name: certificate, secret: { secretName: {{ quote . }} } }
        {{- end }}
        {{- if include "vcsched.hasHistory" . }}
        - { name: history, projected: { sources: [{ serviceAccountToken: { audience: vcsched-history, path: token } }] } }
        {{- end }}
        {{- with $custom.scheduler_plugins_configmap }}
        - { name: plugins, configMap: { name: {{ quote . }} } }
        {{- end }}
{{- include "vcsched.certificate" (merge (dict "sharedWith" (include "vcsched.hasHistory" . | empty | ternary "" "history")) $this) }}
{{- /* From anywhere, because no selector names the API server. Every answer on this port needs a token. */}}
{{- $ingress := list (dict "ports" (list (dict "port" 11253))) }}
{{ include "vcsched.surroundings" (merge (dict "port" 8080 "ingress" $ingress) $this) }}
{{- end }}
