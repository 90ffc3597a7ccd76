# Distributed training with Kubeflow's training operator: the master and three workers start together.
apiVersion: kubeflow.org/v1
kind: PyTorchJob
metadata:
  name: train
  annotations: { scheduling.volcano.sh/queue-name: default }
spec:
  pytorchReplicaSpecs:
    Master:
      replicas: 1
      restartPolicy: OnFailure
      template: &pod
        spec:
          schedulerName: volcano
          containers:
            - name: pytorch
              image: registry.example.com/train:1.0
              command: [torchrun, train.py]
              resources:
                requests: { cpu: "4", memory: 16Gi }
                limits: { nvidia.com/gpu: 1 }
    Worker:
      replicas: 3
      restartPolicy: OnFailure
      template: *pod
