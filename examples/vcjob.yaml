# A vcjob of one master and two workers that find each other as torch.distributed does. It needs the controllers
# (docs/scheduling/vcjobs.md).
#
#     kubectl apply -f examples/vcjob.yaml && kubectl get vcjob rendezvous --watch
apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata:
  name: rendezvous
spec:
  schedulerName: volcano
  ttlSecondsAfterFinished: 3600
  plugins:
    pytorch: [] # MASTER_ADDR, MASTER_PORT, WORLD_SIZE, RANK; implies svc, which gives each pod a DNS name
  policies:
    - events: [PodFailed, PodEvicted]
      action: RestartJob
  tasks:
    - name: master
      replicas: 1
      template:
        spec:
          terminationGracePeriodSeconds: 1
          restartPolicy: Never
          containers:
            - name: main
              image: busybox:1.36.1
              command: [sh, -c, 'httpd -f -v -p $MASTER_PORT -h /etc/volcano']
              resources: &small
                requests: { cpu: 100m, memory: 16Mi }
    - name: worker
      replicas: 2
      policies:
        - event: TaskCompleted
          action: CompleteJob
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: main
              image: busybox:1.36.1
              command: [sh, -c, 'until wget -O- $MASTER_ADDR:$MASTER_PORT/worker.host; do sleep 1; done']
              resources: *small
