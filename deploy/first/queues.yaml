# Queue: a share of the cluster that jobs are submitted to (spec/01-model.md §12.2).
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: queues.scheduling.volcano.sh
  annotations:
    helm.sh/resource-policy: keep # uninstalling the scheduler must not delete everybody's queues
spec:
  group: scheduling.volcano.sh
  scope: Cluster
  names:
    kind: Queue
    listKind: QueueList
    plural: queues
    singular: queue
    shortNames: [q, queue-v1beta1]
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - { name: PARENT, type: string, jsonPath: .spec.parent }
        # what the jobs of the queue hold now
        - { name: CPU, type: string, jsonPath: .status.allocated.cpu }
        - { name: MEMORY, type: string, jsonPath: .status.allocated.memory }
        - { name: GPU, type: string, jsonPath: '.status.allocated.nvidia\.com/gpu' }
        - { name: STATE, type: string, jsonPath: .status.state, priority: 1 }
      schema:
        openAPIV3Schema:
          description: A share of the cluster. Every PodGroup belongs to one queue.
          type: object
          properties:
            apiVersion: { type: string }
            kind: { type: string }
            metadata: { type: object }
            spec:
              description: How much of the cluster the queue may use, must get, and gets when all ask for more.
              type: object
              properties:
                weight:
                  description: Share of the queue beside its siblings when all of them want more than there is.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 65535
                  default: 1
                capability:
                  description: The most that the queue may ever use; a resource that is not named has no limit.
                  type: object
                  additionalProperties: &quantity
                    anyOf: [{ type: integer }, { type: string }]
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                deserved:
                  description: What the queue can reclaim from others, and others from it when it uses more (plugin capacity).
                  type: object
                  additionalProperties: *quantity
                guarantee:
                  description: What is kept free for the queue even while it does not use it.
                  type: object
                  properties:
                    resource:
                      type: object
                      additionalProperties: *quantity
                reclaimable:
                  description: Whether other queues may take back what this one uses beyond its share.
                  type: boolean
                  nullable: true
                  default: true
                parent:
                  description: Name of the queue above this one; unset means root.
                  type: string
                  maxLength: 253
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                allowedNamespaces:
                  description: >-
                    Namespaces that may run jobs in this queue or below it, and attach NamespaceQueues to it; "*" means
                    all. Without a list, all may run jobs and none may attach NamespaceQueues. The list of the queue
                    root does not restrict the jobs of the queues below it.
                  type: array
                  items: { type: string, maxLength: 63 }
                priority:
                  description: Queues of higher priority are served first and reclaimed from last.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                dequeueStrategy:
                  description: Whether a job that does not fit holds up those behind it (fifo) or not (traverse).
                  type: string
                  enum: [fifo, traverse]
                  default: traverse
                type:
                  description: A free text for people and tools.
                  type: string
                  maxLength: 253
                extendClusters:
                  description: Other clusters that jobs of this queue may be sent to.
                  type: array
                  items:
                    type: object
                    properties:
                      name: { type: string }
                      weight:
                        type: integer
                        format: int32
                        minimum: -2147483648
                        maximum: 2147483647
                      capacity:
                        type: object
                        additionalProperties: *quantity
                affinity:
                  description: Which groups of nodes (label volcano.sh/nodegroup-name) the queue uses.
                  type: object
                  properties:
                    nodeGroupAffinity: &nodeGroups
                      type: object
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          items: { type: string }
                        preferredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          items: { type: string }
                    nodeGroupAntiAffinity: *nodeGroups
            status:
              description: What the queue uses. The scheduler writes allocated, the queue controller the state.
              type: object
              properties:
                state:
                  description: An Open queue takes jobs, a Closing one only finishes those it has, a Closed one is empty.
                  type: string
                  enum: [Open, Closed, Closing, Unknown]
                pending: &count
                  description: A count of PodGroups that older controllers fill in.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                inqueue: *count
                running: *count
                unknown: *count
                completed: *count
                reservation:
                  description: Nodes set aside for the queue; no longer written.
                  type: object
                  properties:
                    nodes:
                      type: array
                      items: { type: string }
                    resource:
                      type: object
                      additionalProperties: *quantity
                allocated:
                  description: Sum of what the placed pods of the queue and of the queues below it ask for.
                  type: object
                  nullable: true # writers of the field send null for nothing
                  additionalProperties: *quantity
