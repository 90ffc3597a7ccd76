# An MPI job with Kubeflow's MPI operator: three workers start together, and the launcher once they are ready.
apiVersion: kubeflow.org/v2beta1
kind: MPIJob
metadata:
  name: solver
  annotations: { scheduling.volcano.sh/queue-name: default }
spec:
  slotsPerWorker: 4
  launcherCreationPolicy: WaitForWorkersReady
  runPolicy: { cleanPodPolicy: Running }
  mpiReplicaSpecs:
    Launcher:
      replicas: 1
      template:
        spec:
          schedulerName: volcano
          containers:
            - name: launcher
              image: registry.example.com/solver:1.0
              command: [mpirun, -n, "12", /opt/solver]
              resources:
                requests: { cpu: "1", memory: 1Gi }
    Worker:
      replicas: 3
      template:
        spec:
          schedulerName: volcano
          containers:
            - name: worker
              image: registry.example.com/solver:1.0
              resources:
                requests: { cpu: "4", memory: 8Gi }
