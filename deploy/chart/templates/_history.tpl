{{- define "vcsched.hasHistory" -}}
{{- $custom := .Values.custom }}
{{- if $custom.scheduler_enable }}
{{- include "vcsched.isOn" (dict "value" $custom.history_enable "otherwise" $custom.controller_enable) }}
{{- end }}
{{- end }}

{{/* The spec of the history's claim as JSON, or "" without one. A claim that exists keeps its class and size. */}}
{{- define "vcsched.historyClaim" -}}
{{- $custom := .Values.custom }}
{{- $old := (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (print .Release.Name "-history")).spec | default dict }}
{{- $isPossible := or $old $custom.history_storage_class }}
{{- range (lookup "storage.k8s.io/v1" "StorageClass" "" "").items }}
{{- $isPossible = or $isPossible (eq (dig "metadata" "annotations" "storageclass.kubernetes.io/is-default-class" "" .) "true") }}
{{- end }}
{{- if and (not $custom.history_database_secret) (include "vcsched.isOn" (dict "value" $custom.history_volume_enable "otherwise" $isPossible)) }}
{{- $size := $custom.history_volume_size | default (dig "resources" "requests" "storage" "10Gi" $old) }}
{{- $spec := dict "accessModes" (list "ReadWriteOnce") "resources" (dict "requests" (dict "storage" $size)) }}
{{- with $custom.history_storage_class | default $old.storageClassName }}{{ $_ := set $spec "storageClassName" . }}{{ end }}
{{- toJson $spec }}
{{- end }}
{{- end }}

{{/* The StorageClass of the history's claim if its provisioner serves a network file system, or "". */}}
{{- define "vcsched.historyNetworkClass" -}}
{{- $named := (include "vcsched.historyClaim" . | fromJson).storageClassName }}
{{- $used := dict }}
{{- range (lookup "storage.k8s.io/v1" "StorageClass" "" "").items }}
{{- $isDefault := eq (dig "metadata" "annotations" "storageclass.kubernetes.io/is-default-class" "" .) "true" }}
{{- $isNewest := gt .metadata.creationTimestamp (dig "metadata" "creationTimestamp" "" $used) }}
{{- if or (eq .metadata.name ($named | default "")) (and (not $named) $isDefault $isNewest) }}{{ $used = . }}{{ end }}
{{- end }}
{{- if regexMatch `nfs|smb|glusterfs|filestore|azure-file|\b(efs|file)\.csi` ($used.provisioner | default "") }}
{{- printf "%s (%s)" $used.metadata.name $used.provisioner }}
{{- end }}
{{- end }}
