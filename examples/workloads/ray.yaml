# A Ray job with KubeRay: the head and two workers start together, and two more workers join where there is capacity.
apiVersion: ray.io/v1
kind: RayJob
metadata:
  name: tune
  annotations: { scheduling.volcano.sh/queue-name: default }
spec:
  entrypoint: python -c "import ray; ray.init(); print(ray.cluster_resources())"
  shutdownAfterJobFinishes: true
  rayClusterSpec:
    headGroupSpec:
      rayStartParams: {}
      template:
        spec:
          schedulerName: volcano
          containers:
            - name: ray-head
              image: rayproject/ray:2.46.0
              resources:
                requests: { cpu: "4", memory: 8Gi }
    workerGroupSpecs:
      - groupName: gpu
        replicas: 4
        minReplicas: 2
        maxReplicas: 4
        rayStartParams: {}
        template:
          spec:
            schedulerName: volcano
            containers:
              - name: ray-worker
                image: rayproject/ray:2.46.0
                resources:
                  requests: { cpu: "4", memory: 8Gi }
                  limits: { nvidia.com/gpu: 1 }
