{{- /*
Fails an upgrade whose scheduler.conf has an error, before anything is changed. A running scheduler would refuse the
file and stay Ready, so Helm would not notice. The image does the check, since only it knows all plugins.
Helm also prints the log of a check that passes, with its warnings about misspelt keys.
*/}}
{{- $custom := .Values.custom }}
{{- if and .Release.IsUpgrade $custom.scheduler_enable $custom.scheduler_config_override }}
{{- $conf := dict "volcano-scheduler.conf" (include "vcsched.schedulerConf" .) }}
{{ include "vcsched.hook" (dict "root" . "component" "check-conf" "prefix" "scheduler" "events" "pre-upgrade" "annotations" $conf "reports" true) }}
      command: [vcsched, check-conf, /volcano.scheduler/volcano-scheduler.conf]
      {{- with regexFindAll "--plugins-dir[= ]\\S+" (include "vcsched.schedulerFlags" .) -1 }}
      args: {{ last . | splitList " " | toJson }}
      {{- end }}
      volumeMounts:
        - { name: config, mountPath: /volcano.scheduler }
        - { name: tmp, mountPath: /tmp }
        {{- if $custom.scheduler_plugins_configmap }}
        - { name: plugins, mountPath: {{ quote $custom.scheduler_plugins_dir }} }
        {{- end }}
  volumes:
    - name: config
      downwardAPI:
        items:
          - { path: volcano-scheduler.conf, fieldRef: { fieldPath: "metadata.annotations['volcano-scheduler.conf']" } }
    - { name: tmp, emptyDir: {} }
    {{- with $custom.scheduler_plugins_configmap }}
    - { name: plugins, configMap: { name: {{ quote . }} } }
    {{- end }}
{{- end }}
