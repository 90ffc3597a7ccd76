apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: vcsched-controllers
  namespace: volcano-system
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: vcsched
      app.kubernetes.io/component: controllers
  policyTypes: [Ingress]
  ingress:
    # Metrics, which need a token.
    - from: [{ namespaceSelector: {} }]
      ports: [{ port: 11253, protocol: TCP }]
