apiVersion: apps/v1
kind: Deployment
metadata:
  name: vcsched-scheduler
  namespace: volcano-system
  labels: &labels
    app: volcano-scheduler # what dashboards and scripts written for the replaced scheduler look for
    app.kubernetes.io/name: vcsched
    app.kubernetes.io/component: scheduler
spec:
  replicas: 1
  strategy:
    type: RollingUpdate
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } # an old pod ends only when its successor is Ready
  selector:
    matchLabels:
      app.kubernetes.io/name: vcsched
      app.kubernetes.io/component: scheduler
  template:
    metadata:
      labels: *labels
    spec:
      serviceAccountName: vcsched-scheduler
      priorityClassName: system-cluster-critical
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: scheduler
          image: vcsched
          args:
            - --logtostderr
            - --scheduler-conf=/volcano.scheduler/volcano-scheduler.conf
            - --disable-default-scheduler-config
            - --enable-healthz=true
            - --enable-metrics=true
            # For `vcsched ui`, which arrives on the loopback.
            - --page-address=127.0.0.1:8090
            # Plain metrics only for port-forwards. Others ask and scrape over TLS, with a token.
            - --listen-address=127.0.0.1:8080
            - --secure-address=:11253
            - --secure-secret=volcano-system/vcsched-scheduler-tls
            - --caller-namespace=volcano-system
            # Shared with the scheduler it replaces and with the old Pod of a rolling update: whichever holds
            # the lease decides, never two.
            - --leader-elect=true
            - --leader-elect-resource-namespace=volcano-system
            - --kube-api-qps=2000
            - --kube-api-burst=2000
            - --schedule-period=1s
            # Not a flag of the scheduler it replaces: a gang starts a moment after its last pod was made.
            - --schedule-at-once
            # Nor is this: Jobs, JobSets and others are gangs without a PodGroup. Remove it to keep them as they were.
            - --gangs-from=groups,owners
            - -v=3
          env:
            - name: DEBUG_SOCKET_DIR
              value: /tmp/klog-socks
            # The subject of the scheduler's own events, such as a refused reload.
            - { name: POD_NAME, valueFrom: { fieldRef: { apiVersion: v1, fieldPath: metadata.name } } }
            - { name: POD_NAMESPACE, valueFrom: { fieldRef: { apiVersion: v1, fieldPath: metadata.namespace } } }
            - { name: POD_UID, valueFrom: { fieldRef: { apiVersion: v1, fieldPath: metadata.uid } } }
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
          readinessProbe:
            httpGet:
              path: /readyz
              port: healthz
            periodSeconds: 5
            timeoutSeconds: 5
          # No limits: the whole cluster waits while a scheduler is throttled or killed for memory.
          resources:
            requests:
              cpu: "1"
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: config
              mountPath: /volcano.scheduler
            - name: tmp # cache dumps and the socket that sets the log level
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: vcsched-scheduler-configmap
        - name: tmp
          emptyDir: {}
