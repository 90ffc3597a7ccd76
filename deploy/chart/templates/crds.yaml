{{- /*
The CRDs of deploy/first. They are templates, and not in crds/, so that `helm upgrade` updates them. Deleting a CRD
deletes all of its objects, so Helm, Argo CD and Flux are each told to keep them.

`helm template` and Argo CD cannot see whose the CRDs are. There, a release without controllers takes them for Volcano's.
*/}}
{{- $seesCluster := lookup "v1" "Namespace" "" "kube-system" }}
{{- if include "vcsched.isOn" (dict "value" .Values.custom.crds_enable "otherwise" (or $seesCluster .Values.custom.controller_enable)) }}
{{- $keep := (.Files.Get "files/first/kustomization.yaml" | fromYaml).commonAnnotations }}
{{- range $path, $_ := .Files.Glob "files/first/*.yaml" }}
{{- $crd := $.Files.Get $path | fromYaml }}
{{- if eq $crd.kind "CustomResourceDefinition" }}
{{- $existing := lookup $crd.apiVersion $crd.kind "" $crd.metadata.name }}
{{- $release := dig "metadata" "annotations" "meta.helm.sh/release-name" "" $existing }}
{{- $namespace := dig "metadata" "annotations" "meta.helm.sh/release-namespace" "" $existing }}
{{- if or (not $existing) (and (eq $release $.Release.Name) (eq $namespace $.Release.Namespace)) }}
{{- $_ := set $crd.metadata "annotations" (merge dict $keep ($crd.metadata.annotations | default dict)) }}
---
{{ toYaml $crd }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
