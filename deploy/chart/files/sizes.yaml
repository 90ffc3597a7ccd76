# Requests and limits by cluster size; docs/tasks/install.md has the measurements behind them.
# There is no CPU limit: the whole cluster waits while a scheduler is throttled.
burstable: # the requests of small, so that it fits a laptop's cluster, and the limits of medium
  scheduler: { requests: { cpu: 250m, memory: 256Mi }, limits: { memory: 2Gi } }
  controller: { requests: { cpu: 100m, memory: 128Mi }, limits: { memory: 1Gi } }
  history: { requests: { cpu: 50m, memory: 128Mi }, limits: { memory: 1Gi } }
small:
  scheduler: { requests: { cpu: 250m, memory: 256Mi }, limits: { memory: 1Gi } }
  controller: { requests: { cpu: 100m, memory: 128Mi }, limits: { memory: 512Mi } }
  history: { requests: { cpu: 50m, memory: 128Mi }, limits: { memory: 512Mi } }
medium:
  scheduler: { requests: { cpu: "1", memory: 1Gi }, limits: { memory: 2Gi } }
  controller: { requests: { cpu: 200m, memory: 256Mi }, limits: { memory: 1Gi } }
  history: { requests: { cpu: 100m, memory: 256Mi }, limits: { memory: 1Gi } }
large:
  scheduler: { requests: { cpu: "2", memory: 3Gi }, limits: { memory: 6Gi } }
  controller: { requests: { cpu: "1", memory: 1Gi }, limits: { memory: 3Gi } }
  history: { requests: { cpu: 500m, memory: 1Gi }, limits: { memory: 3Gi } }
