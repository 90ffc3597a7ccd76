{{/* "true" or "": whether the values ask for the history. It is installed only if it also has lasting storage. */}}
{{- define "vcsched.wantsHistory" -}}
{{- $custom := .Values.custom }}
{{- if $custom.scheduler_enable }}
{{- include "vcsched.isOn" (dict "value" $custom.history_enable "otherwise" $custom.controller_enable) }}
{{- end }}
{{- end }}

{{- define "vcsched.hasHistory" -}}
{{- if include "vcsched.wantsHistory" . }}
{{- if or .Values.custom.history_database_secret (include "vcsched.historyStorage" . | fromJson).claim }}true{{ end }}
{{- end }}
{{- end }}

{{/*
Where SQLite is stored, as JSON:

- claim: the spec of the claim. It is missing if the cluster has no class to use. A claim that exists keeps its class and size.
- networkClass: the name and provisioner of the class in question, if that is a network file system. Only a claim that exists stays there.

`helm template` and Argo CD see no cluster, and get a claim. The history itself refuses to start a database on a network file system.
*/}}
{{- define "vcsched.historyStorage" -}}
{{- $custom := .Values.custom }}
{{- $old := (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (print .Release.Name "-history")).spec | default dict }}
{{- $named := $custom.history_storage_class | default $old.storageClassName | default "" }}
{{- $classes := lookup "storage.k8s.io/v1" "StorageClass" "" "" }}
{{- $class := dict }}
{{- range $classes.items }}
{{- $isDefault := eq (dig "metadata" "annotations" "storageclass.kubernetes.io/is-default-class" "" .) "true" }}
{{- $isNewest := gt .metadata.creationTimestamp (dig "metadata" "creationTimestamp" "" $class) }}
{{- if or (eq .metadata.name $named) (and (not $named) $isDefault $isNewest) }}{{ $class = . }}{{ end }}
{{- end }}
{{- $storage := dict }}
{{- if regexMatch `nfs|smb|glusterfs|filestore|azure-file|\b(efs|file)\.csi` ($class.provisioner | default "") }}
{{- $_ := set $storage "networkClass" (printf "%s (%s)" $class.metadata.name $class.provisioner) }}
{{- end }}
{{- if or $old (and (not $storage.networkClass) (or $named $class (not $classes))) }}
{{- $size := $custom.history_volume_size | default (dig "resources" "requests" "storage" "10Gi" $old) }}
{{- $spec := dict "accessModes" (list "ReadWriteOnce") "resources" (dict "requests" (dict "storage" $size)) }}
{{- with $named }}{{ $_ := set $spec "storageClassName" . }}{{ end }}
{{- $_ := set $storage "claim" $spec }}
{{- end }}
{{- toJson $storage }}
{{- end }}

{{/* Fails if the values name a class that corrupts SQLite, or if an upgrade would erase a history without being told to. */}}
{{- define "vcsched.checkHistoryStorage" -}}
{{- $custom := .Values.custom }}
{{- if and (include "vcsched.wantsHistory" .) (not $custom.history_database_secret) }}
{{- if $custom.history_storage_class }}
{{- $storage := include "vcsched.historyStorage" . | fromJson }}
{{- if not $storage.claim }}
{{- fail (printf "custom.history_storage_class: %s is a network file system, on which SQLite can corrupt the history; name block storage, or set custom.history_database_secret for PostgreSQL" $storage.networkClass) }}
{{- end }}
{{- else }}
{{- range dig "spec" "template" "spec" "containers" list (lookup "apps/v1" "Deployment" .Release.Namespace (print .Release.Name "-history")) }}
{{- if has "--temporary-storage" .args }}
{{- fail "the job history has no volume, and this upgrade would erase it; back it up as docs/tasks/upgrade.md shows, and then set custom.history_storage_class or custom.history_database_secret, or custom.history_enable=false to do without it" }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
