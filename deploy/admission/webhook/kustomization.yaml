# The controllers with the optional webhook: kubectl apply -k deploy/admission/webhook, in place of deploy/controllers.
# cert-manager issues the certificate. Without it, create the Secret vcsched-webhook and set caBundle yourself.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../controllers
  - configurations.yaml
  - service.yaml
  - certificate.yaml
patches:
  - target: { kind: Deployment, name: vcsched-controllers }
    patch: |
      - { op: add, path: /spec/template/spec/containers/0/args/-, value: "--webhook-address=:8443" }
      - { op: add, path: /spec/template/spec/containers/0/args/-, value: --tls-cert-file=/tls/tls.crt }
      - { op: add, path: /spec/template/spec/containers/0/args/-, value: --tls-private-key-file=/tls/tls.key }
      - { op: add, path: /spec/template/spec/containers/0/ports/-, value: { name: webhook, containerPort: 8443 } }
      - { op: add, path: /spec/template/spec/containers/0/volumeMounts, value: [{ name: tls, mountPath: /tls }] }
      - { op: add, path: /spec/template/spec/volumes, value: [{ name: tls, secret: { secretName: vcsched-webhook } }] }
