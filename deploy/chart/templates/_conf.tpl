{{/* The text of scheduler.conf. */}}
{{- define "vcsched.schedulerConf" -}}
{{- $custom := .Values.custom }}
{{- $conf := .Files.Get "files/volcano-scheduler.conf" }}
{{- if $custom.scheduler_reclaim_enable }}
{{- if $custom.scheduler_config_override }}
{{- fail "custom.scheduler_reclaim_enable cannot be combined with custom.scheduler_config_override; turn it off, and add to your configuration what `vcsched check-conf` names" }}
{{- end }}
{{- $conf = $conf | replace "allocate, " "allocate, reclaim, " | replace "- name: gang" "- name: gang\n    enableReclaimable: false" }}
{{- $conf = $conf | replace "- name: conformance" "- name: conformance\n  - name: pdb" }}
{{- $conf = print $conf "configurations:\n- name: reclaim\n  arguments:\n    protectionLimit: 1h\n" }}
{{- end }}
{{- if or $custom.scheduler_reclaim_enable $custom.scheduler_user_fairshare_enable }}
{{- if $custom.scheduler_config_override }}
{{- fail "custom.scheduler_user_fairshare_enable cannot be combined with custom.scheduler_config_override; turn it off, and in your configuration add the plugin fairshare before drf, with fairshare.tenants: users" }}
{{- end }}
{{- $arguments := dict "fairshare.tenants" "users" "fairshare.persistState" "true" "fairshare.stateNamespace" .Release.Namespace }}
{{- $conf = $conf | replace "- name: drf" (printf "- name: fairshare\n    arguments:%s\n  - name: drf" (toYaml $arguments | nindent 6)) }}
{{- end }}
{{- include "vcsched.text" ($custom.scheduler_config_override | default $conf) }}
{{- end }}
