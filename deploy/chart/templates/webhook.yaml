{{- /*
The webhook, served by the controllers. Its self-signed certificate is made at the first install and kept on
upgrades; with custom.webhook_cert_manager, cert-manager issues it. Without custom.webhook_enable, it only routes pods and
names authors (_routing.tpl), and fails interrupted pods (_interruptions.tpl).

A configuration with `failurePolicy: Fail` that is not yet in force is applied with `Ignore`, since no pod serves the webhook.
A hook waits until one does, and a later hook replaces the configuration by the final one. That stays part of the release, so
`helm uninstall` deletes it. Where the cluster cannot be seen, as in `helm template`, only the final one is rendered.
Teams and interrupted pods have configurations of their own. These are never staged, because that would let pods past
their queues and Jobs complete with their work undone. Controllers and kubelets repeat the requests that are refused.
*/}}
{{- if include "vcsched.servesWebhook" . }}
{{- if not .Values.custom.controller_enable }}
{{- fail "custom.webhook_enable needs custom.controller_enable: the controllers serve the webhook" }}
{{- end }}
{{- $name := include "vcsched.serviceName" (dict "root" . "ending" "webhook") }}
{{- $this := dict "root" . "component" "webhook" "name" $name }}
{{- $host := printf "%s.%s.svc" $name .Release.Namespace }}
{{- $caBundle := "" }}
{{- if .Values.custom.webhook_cert_manager }}
apiVersion: cert-manager.io/v1
kind: Issuer
{{ include "vcsched.metadata" $this }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "vcsched.metadata" $this }}
spec:
  secretName: {{ quote $name }}
  dnsNames: [{{ quote $host }}]
  issuerRef: { name: {{ quote $name }} }
{{- else }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace $name).data }}
{{- if not $data }}
{{- $certificate := genSelfSignedCert $host nil (list $host) 3650 }}
{{- $data = dict "tls.crt" (b64enc $certificate.Cert) "tls.key" (b64enc $certificate.Key) }}
{{- end }}
{{- $caBundle = get $data "tls.crt" }}
apiVersion: v1
kind: Secret
{{ include "vcsched.metadata" $this }}
type: kubernetes.io/tls
data: {{ toJson $data }}
{{- end }}
---
apiVersion: v1
kind: Service
{{ include "vcsched.metadata" $this }}
spec:
  selector:
    {{- include "vcsched.selector" (dict "root" . "component" "controllers") | nindent 4 }}
  ports:
    - { name: webhook, port: 443, targetPort: webhook }
{{- $events := "post-install,post-upgrade,post-rollback" }}
{{- $seesCluster := lookup "v1" "Namespace" "" "kube-system" }}
{{- $isStaged := false }}
{{- $objects := list }}
{{- if .Values.custom.webhook_enable }}
{{- range .Files.Get "files/admission/webhook/configurations.yaml" | splitList "\n---\n" }}
{{- $objects = append $objects (fromYaml .) }}
{{- end }}
{{- end }}
{{- if eq (include "vcsched.routesBy" .) "webhook" }}
{{- $objects = append $objects (include "vcsched.teamWebhooks" . | fromYaml) }}
{{- end }}
{{- if eq (include "vcsched.failsInterruptedBy" .) "webhook" }}
{{- $objects = append $objects (include "vcsched.interruptionsWebhook" . | fromYaml) }}
{{- end }}
{{- $fails := `"failurePolicy":"Fail"` }}
{{- range $object := $objects }}
{{- $ownName := $object.metadata.name }}
{{- $metadata := dict "name" (print $.Release.Name (trimPrefix "vcsched" $object.metadata.name)) "labels" (include "vcsched.labels" $this | fromYaml) }}
{{- /* AKS would otherwise edit each webhook's selector, and Helm's next upgrade would fail with a conflict. */}}
{{- $_ := set $metadata "annotations" (dict "admissions.enforcer/disabled" "true") }}
{{- if not $caBundle }}
{{- $_ := set $metadata.annotations "cert-manager.io/inject-ca-from" (print $.Release.Namespace "/" $name) }}
{{- end }}
{{- range $object.webhooks }}
{{- $_ := mergeOverwrite .clientConfig.service (dict "namespace" $.Release.Namespace "name" $name) }}
{{- if $caBundle }}{{ $_ := set .clientConfig "caBundle" $caBundle }}{{ end }}
{{- end }}
{{- $_ := set $object "metadata" $metadata }}
{{- $live := (lookup $object.apiVersion $object.kind "" $metadata.name).webhooks | default list }}
{{- if and $seesCluster (eq $ownName "vcsched") (contains $fails (toJson $object)) (not (contains $fails (toJson $live))) }}
{{- $isStaged = true }}
{{- $hook := dict "helm.sh/hook" $events "helm.sh/hook-weight" "1" "meta.helm.sh/release-name" $.Release.Name "meta.helm.sh/release-namespace" $.Release.Namespace }}
---
{{ merge (dict "metadata" (dict "annotations" $hook)) (deepCopy $object) | toYaml }}
{{- range $object.webhooks }}{{ $_ := set . "failurePolicy" "Ignore" }}{{ end }}
{{- end }}
---
{{ toYaml $object }}
{{- end }}
{{- if $isStaged }}
---
{{ include "vcsched.hook" (dict "root" . "component" "await-webhook" "prefix" "controller" "events" $events) }}
      command: [python, -c]
      args:
        - |
          import socket, sys, time
          for _ in range(900):
              try:
                  socket.create_connection((sys.argv[1], int(sys.argv[2])), 2).close()
                  break
              except OSError as error:
                  print(f"waiting for a Ready pod of the controllers behind {sys.argv[1]}: {error}")
                  time.sleep(2)
          else:
              sys.exit(1)
        - {{ quote $host }}
        - "443"
{{- end }}
{{- end }}
