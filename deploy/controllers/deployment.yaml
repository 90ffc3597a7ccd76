apiVersion: apps/v1
kind: Deployment
metadata:
  name: vcsched-controllers
  namespace: volcano-system
  # Not `app: volcano-controller`: by that label the controllers recognise Volcano's, and refuse to run beside them.
  labels: &labels
    app.kubernetes.io/name: vcsched
    app.kubernetes.io/component: controllers
spec:
  replicas: 1
  strategy:
    type: RollingUpdate
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
    spec:
      serviceAccountName: vcsched-controllers
      priorityClassName: system-cluster-critical
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: controllers
          image: vcsched
          command: [vcsched, controllers]
          args:
            - --controllers=*
            - --leader-elect=true
            - --leader-elect-resource-namespace=volcano-system
            # Plain metrics only for port-forwards. Others scrape over TLS, with a token.
            - --listen-address=127.0.0.1:8081
            - --secure-address=:11253
            - --secure-secret=volcano-system/vcsched-controllers-tls
          terminationMessagePolicy: FallbackToLogsOnError
          ports:
            - name: https
              containerPort: 11253
            - name: healthz
              containerPort: 11251
          startupProbe: # on a busy node the start alone can take a minute
            httpGet:
              path: /healthz
              port: healthz
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 150
          livenessProbe:
            httpGet:
              path: /healthz
              port: healthz
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe: # a standby replica is ready, too
            httpGet:
              path: /readyz
              port: healthz
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 200m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: tmp # Python loads the key of the TLS port from a file
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir: {}
