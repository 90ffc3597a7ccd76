{{- /* Each alert has a section in docs/reference/runbook.md. `job` is the Service's name, as the Prometheus operator sets it. */}}
{{- define "vcsched.alerts" -}}
{{- $scheduler := printf "namespace=%q,job=%q" .Release.Namespace (include "vcsched.serviceName" (dict "root" . "ending" "scheduler-service")) }}
{{- $controllers := printf "namespace=%q,job=%q" .Release.Namespace (include "vcsched.serviceName" (dict "root" . "ending" "controllers-service")) }}
{{- $history := printf "namespace=%q,job=%q" .Release.Namespace (include "vcsched.serviceName" (dict "root" . "ending" "history-service")) }}
{{- if and .Values.custom.scheduler_enable .Values.custom.scheduler_metrics_enable }}
- alert: VcschedSchedulerDown
  expr: absent(up{ {{- $scheduler -}} } == 1)
  for: 5m
  severity: critical
  summary: No replica of the scheduler can be scraped.
- alert: VcschedNotScheduling
  expr: sum(rate(volcano_e2e_scheduling_latency_milliseconds_count{ {{- $scheduler -}} }[5m])) == 0
  for: 5m
  severity: critical
  summary: The scheduler is up, but no replica runs sessions.
- alert: VcschedSessionsFailing
  expr: max(vcsched_sessions_failing{ {{- $scheduler -}} }) == 1
  for: 2m
  severity: critical
  summary: The scheduler's sessions keep failing with an error.
- alert: VcschedSchedulerRestarting
  expr: changes(process_start_time_seconds{ {{- $scheduler -}} }[30m]) > 2
  for: 1m
  severity: warning
  summary: Scheduler pod {{ "{{ $labels.pod }}" }} restarted more than twice in 30 minutes.
- alert: VcschedSchedulerMemoryNearLimit
  expr: vcsched_memory_bytes{ {{- $scheduler -}} } / vcsched_memory_limit_bytes{ {{- $scheduler -}} } > 0.8
  for: 15m
  severity: warning
  summary: Scheduler pod {{ "{{ $labels.pod }}" }} uses more than 80 % of its memory limit.
- alert: VcschedConfigurationRefused
  expr: min(vcsched_configuration_valid{ {{- $scheduler -}} }) == 0
  for: 5m
  severity: warning
  summary: scheduler.conf is invalid and not in force.
- alert: VcschedPluginFailing
  expr: sum by (plugin) (rate(vcsched_plugin_errors_total{ {{- $scheduler -}} }[10m])) > 0
  for: 15m
  severity: warning
  summary: Plugin {{ "{{ $labels.plugin }}" }} keeps raising errors, so the jobs concerned do not start.
- alert: VcschedSlowSessions
  expr: >-
    sum(rate(volcano_e2e_scheduling_latency_milliseconds_sum{ {{- $scheduler -}} }[10m]))
    / sum(rate(volcano_e2e_scheduling_latency_milliseconds_count{ {{- $scheduler -}} }[10m])) > 5000
  for: 15m
  severity: warning
  summary: Sessions take more than 5 seconds on average.
- alert: VcschedApiErrors
  expr: >-
    sum(rate(rest_client_requests_total{ {{- $scheduler -}} ,code=~"401|403|429|5..|<error>"}[5m]))
    / sum(rate(rest_client_requests_total{ {{- $scheduler -}} }[5m])) > 0.1
  for: 10m
  severity: warning
  summary: More than a tenth of the scheduler's API requests fail.
- alert: VcschedBindsFailing
  expr: sum(rate(volcano_schedule_attempts_total{ {{- $scheduler -}} ,result="error"}[5m])) > 0
  for: 15m
  severity: warning
  summary: The API server keeps refusing binds.
- alert: VcschedEvictionsRefused
  expr: sum by (queue) (rate(vcsched_evictions_total{ {{- $scheduler -}} ,outcome="refused"}[5m])) > 0
  for: 15m
  severity: warning
  summary: The API server keeps refusing evictions in queue {{ "{{ $labels.queue }}" }}.
- alert: VcschedEvictionsPaused
  expr: max(max_over_time(vcsched_evictions_paused{ {{- $scheduler -}} }[10m])) == 1
  for: 6h
  severity: warning
  summary: Evictions have been paused for six hours.
- alert: VcschedNodesSetAside
  expr: max(max_over_time(vcsched_nodes_set_aside{ {{- $scheduler -}} }[15m])) > 0
  for: 5m
  severity: warning
  summary: Nodes were set aside because they reject pods or have a bad condition.
- alert: VcschedObjectsRefused
  expr: max by (kind) (vcsched_refused_objects{ {{- $scheduler -}} }) > 0
  for: 15m
  severity: info
  summary: The scheduler cannot use some objects of kind {{ "{{ $labels.kind }}" }}.
- alert: VcschedGangWaitingLong
  expr: max by (queue) (vcsched_longest_wait_seconds{ {{- $scheduler -}} }) > {{ int .Values.monitoring.longest_wait_seconds }}
  for: 5m
  severity: info
  summary: A gang in queue {{ "{{ $labels.queue }}" }} has waited for {{ "{{ $value | humanizeDuration }}" }}.
{{- end }}
{{- if and .Values.custom.controller_enable .Values.custom.controller_metrics_enable }}
- alert: VcschedControllersDown
  expr: absent(up{ {{- $controllers -}} } == 1)
  for: 5m
  severity: critical
  summary: No replica of the controllers can be scraped.
- alert: VcschedControllersNotLeading
  expr: max(vcsched_controllers_leader{ {{- $controllers -}} }) == 0
  for: 5m
  severity: critical
  summary: The controllers are up, but no replica runs them.
- alert: VcschedControllersLackCrd
  expr: max by (controller) (vcsched_controllers_waiting{ {{- $controllers -}} }) == 1
  for: 15m
  severity: warning
  summary: Controller {{ "{{ $labels.controller }}" }} does not run, because a CRD is missing.
- alert: VcschedControllersRestarting
  expr: changes(process_start_time_seconds{ {{- $controllers -}} }[30m]) > 2
  for: 1m
  severity: warning
  summary: Controllers pod {{ "{{ $labels.pod }}" }} restarted more than twice in 30 minutes.
- alert: VcschedControllersMemoryNearLimit
  expr: vcsched_memory_bytes{ {{- $controllers -}} } / vcsched_memory_limit_bytes{ {{- $controllers -}} } > 0.8
  for: 15m
  severity: warning
  summary: Controllers pod {{ "{{ $labels.pod }}" }} uses more than 80 % of its memory limit.
{{- end }}
{{- if and (include "vcsched.hasHistory" .) .Values.custom.scheduler_metrics_enable }}
- alert: VcschedHistoryNotRecording
  expr: absent(time() - vcsched_history_recorded_timestamp_seconds{ {{- $history -}} } < 300)
  for: 5m
  severity: warning
  summary: Job history is not being recorded.
- alert: VcschedHistoryWithoutGpuReadings
  expr: vcsched_history_unmeasured_gpu_pods{ {{- $history -}} } > 0 and vcsched_history_measured_gpu_pods{ {{- $history -}} } == 0
  for: 15m
  severity: warning
  summary: The history has a Prometheus, but no readings for any of the pods that hold GPUs.
- alert: VcschedHistoryVolumeFilling
  expr: max(vcsched_history_volume_used_ratio{ {{- $history -}} }) > 0.85
  for: 15m
  severity: warning
  summary: The volume of the job history is more than 85 % full.
- alert: VcschedHistoryRestarting
  expr: changes(process_start_time_seconds{ {{- $history -}} }[30m]) > 2
  for: 1m
  severity: warning
  summary: History pod {{ "{{ $labels.pod }}" }} restarted more than twice in 30 minutes.
- alert: VcschedHistoryMemoryNearLimit
  expr: vcsched_memory_bytes{ {{- $history -}} } / vcsched_memory_limit_bytes{ {{- $history -}} } > 0.8
  for: 15m
  severity: warning
  summary: History pod {{ "{{ $labels.pod }}" }} uses more than 80 % of its memory limit.
{{- end }}
{{- end }}

{{- $alerts := include "vcsched.alerts" . | fromYamlArray }}
{{- if and $alerts (include "vcsched.monitors" (dict "root" . "key" "alerts_enable")) }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "vcsched.metadata" (dict "root" . "component" "alerts" "extra" .Values.monitoring.labels) }}
spec:
  groups:
    - name: vcsched
      rules:
        {{- range $alerts }}
        - alert: {{ .alert }}
          expr: {{ quote .expr }}
          for: {{ .for }}
          labels:
            severity: {{ .severity }}
            namespace: {{ quote $.Release.Namespace }}
          annotations:
            summary: {{ quote .summary }}
            {{- if $.Values.monitoring.runbook_url }}
            runbook_url: {{ print $.Values.monitoring.runbook_url "#" (lower .alert) | quote }}
            {{- end }}
        {{- end }}
{{- end }}
