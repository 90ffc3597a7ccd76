# The controllers with the optional webhook: kubectl apply -k deploy/admission/webhook, in place of deploy/controllers.
# cert-manager issues the certificate. Without it, create the Secret vcsched-webhook and set caBundle yourself.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../controllers
  - ../interruptions
  - configurations.yaml
  - interruptions.yaml
  - teams.yaml
  - service.yaml
  - certificate.yaml
replacements:
  - source: { kind: MutatingAdmissionPolicy, fieldPath: spec.matchConditions }
    targets:
      - select: { kind: MutatingWebhookConfiguration, name: vcsched-interruptions }
        fieldPaths: [webhooks.0.matchConditions]
patches:
  # The policy is only read, and not applied: Kubernetes before 1.36 lacks its kind.
  - target: { kind: MutatingAdmissionPolicy.* }
    patch: |
      - { op: add, path: /metadata/annotations, value: { config.kubernetes.io/local-config: "true" } }
  - target: { kind: Deployment, name: vcsched-controllers }
    patch: |
      - { op: add, path: /spec/template/spec/containers/0/args/-, value: "--webhook-address=:8443" }
      - { op: add, path: /spec/template/spec/containers/0/args/-, value: --tls-cert-file=/tls/tls.crt }
      - { op: add, path: /spec/template/spec/containers/0/args/-, value: --tls-private-key-file=/tls/tls.key }
      - { op: add, path: /spec/template/spec/containers/0/ports/-, value: { name: webhook, containerPort: 8443 } }
      - { op: add, path: /spec/template/spec/containers/0/volumeMounts/-, value: { name: tls, mountPath: /tls } }
      - { op: add, path: /spec/template/spec/volumes/-, value: { name: tls, secret: { secretName: vcsched-webhook } } }
  # From anywhere: the API server's address is not known.
  - target: { kind: NetworkPolicy, name: vcsched-controllers }
    patch: |
      - { op: add, path: /spec/ingress/0, value: { ports: [{ port: 8443 }] } }
