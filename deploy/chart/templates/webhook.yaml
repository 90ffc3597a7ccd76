{{- /*
The optional webhook, served by the controllers. Its self-signed certificate is made at the first install and kept on
upgrades; with custom.webhook_cert_manager, cert-manager issues it.
*/}}
{{- if .Values.custom.webhook_enable }}
{{- if not .Values.custom.controller_enable }}
{{- fail "custom.webhook_enable needs custom.controller_enable: the controllers serve the webhook" }}
{{- end }}
{{- $this := dict "root" . "component" "webhook" }}
{{- $name := print .Release.Name "-webhook" }}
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
{{- range .Files.Get "files/admission/webhook/configurations.yaml" | splitList "\n---\n" }}
{{- $object := fromYaml . }}
{{- $metadata := dict "name" $.Release.Name "labels" (include "vcsched.labels" $this | fromYaml) }}
{{- if not $caBundle }}
{{- $_ := set $metadata "annotations" (dict "cert-manager.io/inject-ca-from" (print $.Release.Namespace "/" $name)) }}
{{- end }}
{{- range $object.webhooks }}
{{- $_ := mergeOverwrite .clientConfig.service (dict "namespace" $.Release.Namespace "name" $name) }}
{{- if $caBundle }}{{ $_ := set .clientConfig "caBundle" $caBundle }}{{ end }}
{{- end }}
---
{{ set $object "metadata" $metadata | toYaml }}
{{- end }}
{{- end }}
