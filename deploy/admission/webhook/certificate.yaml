apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: vcsched-webhook
  namespace: volcano-system
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: vcsched-webhook
  namespace: volcano-system
spec:
  secretName: vcsched-webhook
  dnsNames: [vcsched-webhook.volcano-system.svc]
  issuerRef: { name: vcsched-webhook }
