apiVersion: v1
kind: Service
metadata:
  name: vcsched-webhook
  namespace: volcano-system
spec:
  selector:
    app.kubernetes.io/name: vcsched
    app.kubernetes.io/component: controllers
  ports:
    - { name: webhook, port: 443, targetPort: webhook }
