{{- include "vcsched.checkHistoryStorage" . }}
{{- if include "vcsched.hasHistory" . }}
{{- /* For the shared templates: one replica that is recreated, and a group that may write to the volume. */}}
{{- $values := toJson .Values | fromJson }}
{{- $custom := $values.custom }}
{{- $_ := set $custom "history_replicas" 1 }}
{{- $_ = set $custom "leader_elect_enable" false }}
{{- $_ = set $custom "history_metrics_enable" $custom.scheduler_metrics_enable }}
{{- if not (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}
{{- $_ = set $custom "default_sc" (merge ($custom.default_sc | default dict) (dict "fsGroup" 1000)) }}
{{- end }}
{{- $root := dict "Values" $values "Release" .Release "Chart" .Chart "Files" .Files "Capabilities" .Capabilities }}
{{- $this := dict "root" $root "component" "history" "prefix" "history" }}
{{- $claim := and (not $custom.history_database_secret) (include "vcsched.historyStorage" . | fromJson).claim }}
{{- $login := and $custom.history_prometheus_url $custom.history_prometheus_secret }}
{{- with $claim }}
apiVersion: v1
kind: PersistentVolumeClaim
{{ include "vcsched.metadata" $this }}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec: {{ toJson . }}
---
{{- end }}
apiVersion: v1
kind: Service
{{ include "vcsched.metadata" (merge (dict "name" (include "vcsched.serviceName" (dict "root" . "ending" "history"))) $this) }}
spec:
  publishNotReadyAddresses: true # it answers during a gap, too
  selector:
    {{- include "vcsched.selector" $this | nindent 4 }}
  ports:
    - { name: answers, port: 11253, targetPort: https }
---
{{ include "vcsched.deployment" $this }}
      containers:
        - {{ include "vcsched.container" $this | indent 10 | trim }}
          command: [vcsched, history]
          args:
            - --address=:11252
            - --reader=system:serviceaccount:{{ .Release.Namespace }}:{{ .Release.Name }}-scheduler
            {{- if $custom.history_metrics_enable }}
            - --listen-address={{ include "vcsched.plainHost" $this }}:8081
            {{- end }}
            {{- include "vcsched.tlsFlags" $this | nindent 12 }}
            {{- with $custom.history_delete_finished_after_days }}
            {{- if ge (int .) (int ($custom.history_retention_days | default 400)) }}
            {{- fail "custom.history_delete_finished_after_days: the record must outlast the job; write fewer days than custom.history_retention_days" }}
            {{- end }}
            - --delete-finished-after-days={{ int . }}
            {{- end }}
            {{- with $custom.history_prometheus_url }}
            {{- if contains "@" . }}
            {{- fail "custom.history_prometheus_url has an @, and whoever may read the pod would see its password; put the keys username and password into a Secret, and name that in custom.history_prometheus_secret" }}
            {{- end }}
            - {{ print "--prometheus-url=" . | quote }}
            {{- end }}
            {{- with $custom.history_retention_days }}
            - --retention-days={{ int . }}
            {{- end }}
            {{- range include "vcsched.schedulerNames" . | fromJsonArray }}
            - {{ print "--scheduler-name=" . | quote }}
            {{- end }}
            {{- range regexFindAll "--(gangs-from|default-queue|scheduler-name|team-namespaces)[= ]\\S+" (include "vcsched.schedulerFlags" .) -1 }}
            - {{ replace " " "=" . | quote }}
            {{- end }}
            {{- with $custom.scheduler_workload_kinds }}
            - {{ print "--workload-kinds=" (toJson .) | quote }}
            {{- end }}
            {{- with $custom.logging_format }}
            - --logging-format={{ . }}
            {{- end }}
            {{- if $custom.history_database_secret }} {{- /* a file follows its Secret, and a variable does not */}}
            - --database-file=/database/uri
            {{- end }}
          {{- if or $login (not $custom.history_database_secret) }}
          env:
            {{- if not $custom.history_database_secret }}
            - { name: VCSCHED_HISTORY_DATABASE, value: "sqlite:////data/history.db" }
            {{- end }}
            {{- if $login }}
            - { name: VCSCHED_PROMETHEUS_LOGIN_DIR, value: /prometheus }
            {{- end }}
          {{- end }}
          ports:
            {{- include "vcsched.metricsPorts" (dict "root" . "port" 8081) | trim | nindent 12 }}
            - { name: healthz, containerPort: 11252 }
          volumeMounts:
            - { name: {{ empty $claim | ternary "scratch" "data" }}, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            {{- if $custom.history_database_secret }}
            - { name: database, mountPath: /database }
            {{- end }}
            {{- if $login }}
            - { name: prometheus, mountPath: /prometheus }
            {{- end }}
            {{- if .Values.tls.secret }}
            - { name: certificate, mountPath: /certificate }
            {{- end }}
      volumes:
        {{- if $claim }}
        - { name: data, persistentVolumeClaim: { claimName: {{ print .Release.Name "-history" | quote }} } }
        {{- else }}
        - { name: scratch, emptyDir: {} }
        {{- end }}
        - { name: tmp, emptyDir: {} }
        {{- with $custom.history_database_secret }}
        - { name: database, secret: { secretName: {{ quote . }}, items: [{ key: uri, path: uri }] } }
        {{- end }}
        {{- with $login }} {{- /* optional, so that jobs are recorded while the Secret is missing */}}
        - { name: prometheus, secret: { secretName: {{ quote . }}, optional: true } }
        {{- end }}
        {{- with .Values.tls.secret }}
        - { name: certificate, secret: { secretName: {{ quote . }} } }
        {{- end }}
{{- $scheduler := dict "podSelector" (dict "matchLabels" (include "vcsched.selector" (dict "root" . "component" "scheduler") | fromYaml)) }}
{{- $ingress := list (dict "from" (list $scheduler) "ports" (list (dict "port" 11253))) }}
{{ include "vcsched.surroundings" (merge (dict "port" 8081 "ingress" $ingress) $this) }}
{{- if and .Values.network_policy.enable .Values.network_policy.egress }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "vcsched.metadata" (merge (dict "suffix" "-from-scheduler") $this) }}
spec:
  podSelector: {{ toJson $scheduler.podSelector }}
  policyTypes: [Egress]
  egress:
    - to: [{ podSelector: { matchLabels: {{ include "vcsched.selector" $this | fromYaml | toJson }} } }]
      ports: [{ port: 11253 }]
{{- end }}
{{- end }}
