apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: vcsched-scheduler
  namespace: volcano-system
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: vcsched
      app.kubernetes.io/component: scheduler
  policyTypes: [Ingress]
  ingress:
    # From anywhere, because no selector names the API server. Every answer on this port needs a token.
    - ports: [{ port: 11253, protocol: TCP }]
