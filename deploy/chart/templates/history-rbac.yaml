{{- /* The history lists and watches these of the scheduler's kinds, and reviews the tokens of the scheduler and of scrapers.
It may delete jobs only if it is told to, and mark idle pods only if it has a Prometheus. */}}
{{- if include "vcsched.hasHistory" . }}
{{- $watched := "^/(pods|nodes|namespaces)$|^(apps|batch|batch.volcano.sh)/|volcano.sh/(podgroups|queues)$|/(priorityclasses|resourceclaims|resourceslices)$" }}
{{- $watched = print $watched "|^(jobset|leaderworkerset).x-k8s.io/|(kubeflow.org|ray.io|sparkoperator.k8s.io|grove.io|knative.dev|devfile.io|argoproj.io|tekton.dev)/" }}
{{- if regexMatch "--gangs-from[= ]\\S*groups" (include "vcsched.schedulerFlags" .) }}
{{- $watched = print $watched "|^scheduling.(x-)?k8s.io/" }}
{{- end }}
{{- $verbs := list "list" "watch" }}
{{- $rules := list (dict "apiGroups" (list "authentication.k8s.io") "resources" (list "tokenreviews") "verbs" (list "create")) }}
{{- $rules = append $rules (dict "apiGroups" (list "authorization.k8s.io") "resources" (list "subjectaccessreviews") "verbs" (list "create")) }}
{{- range .Values.custom.scheduler_workload_kinds }}
{{- $rules = append $rules (dict "apiGroups" (list (dir .apiVersion)) "resources" (list .plural) "verbs" $verbs) }}
{{- end }}
{{- range .Files.Get "files/scheduler-rbac.yaml" | splitList "\n---\n" }}
{{- range $rule := (fromYaml .).rules }}
{{- range .resources }}
{{- if and (has "watch" $rule.verbs) (regexMatch $watched (print (first $rule.apiGroups) "/" .)) }}
{{- $rules = append $rules (dict "apiGroups" $rule.apiGroups "resources" (list .) "verbs" $verbs) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if .Values.custom.history_delete_finished_after_days }}
{{- $ending := "^(batch|batch.volcano.sh)/jobs$|/(jobset|(pytorch|tf|xgboost|jax|paddle|mpi|train|ray)job|sparkapplication)s$" }}
{{- range $rules }}
{{- if regexMatch $ending (print (first .apiGroups) "/" (first .resources)) }}
{{- $rules = append $rules (dict "apiGroups" .apiGroups "resources" .resources "verbs" (list "get" "delete")) }}
{{- end }}
{{- end }}
{{- range .Values.custom.scheduler_workload_kinds }}
{{- $rules = append $rules (dict "apiGroups" (list (dir .apiVersion)) "resources" (list .plural) "verbs" (list "get" "delete")) }}
{{- end }}
{{- /* It deletes no job that owns a claim. */}}
{{- $rules = append $rules (dict "apiGroups" (list "") "resources" (list "persistentvolumeclaims") "verbs" (list "list")) }}
{{- end }}
{{- if .Values.custom.history_prometheus_url }}
{{- $rules = append $rules (dict "apiGroups" (list "") "resources" (list "pods/status") "verbs" (list "patch")) }}
{{- $rules = append $rules (dict "apiGroups" (list "scheduling.volcano.sh") "resources" (list "namespacequeues") "verbs" $verbs) }}
{{- end }}
{{- if or .Values.custom.history_delete_finished_after_days .Values.custom.history_prometheus_url }}
{{- $rules = append $rules (dict "apiGroups" (list "") "resources" (list "events") "verbs" (list "create")) }}
{{- end }}
{{ include "vcsched.rbac" (dict "root" . "component" "history" "rules" $rules) }}
{{- end }}
