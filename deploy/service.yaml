apiVersion: v1
kind: Service
metadata:
  name: vcsched-scheduler-service
  namespace: volcano-system
  labels:
    app: volcano-scheduler
    app.kubernetes.io/name: vcsched
    app.kubernetes.io/component: scheduler
spec:
  selector:
    app.kubernetes.io/name: vcsched
    app.kubernetes.io/component: scheduler
  ports:
    - name: https
      port: 11253
      targetPort: https
