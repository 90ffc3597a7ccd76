# NamespaceQueue: a queue that a tenant manages, below a Queue that allows it (docs/tasks/namespace-queues.md).
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: namespacequeues.scheduling.volcano.sh
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: scheduling.volcano.sh
  scope: Namespaced
  names:
    kind: NamespaceQueue
    listKind: NamespaceQueueList
    plural: namespacequeues
    singular: namespacequeue
    shortNames: [nq]
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - { name: PARENT, type: string, jsonPath: .spec.parent }
        - { name: READY, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status' }
        - { name: AGE, type: date, jsonPath: .metadata.creationTimestamp }
        - { name: REASON, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].message', priority: 1 }
      schema:
        openAPIV3Schema:
          description: A part of a Queue for the jobs of one namespace, which name it as namespace/<name>.
          type: object
          properties:
            apiVersion: { type: string }
            kind: { type: string }
            metadata: { type: object }
            spec:
              description: How much of its parent the queue may use, must get, and gets when all ask for more.
              type: object
              properties:
                parent:
                  description: cluster/<name of a Queue>, or the name of a NamespaceQueue in the same namespace.
                  type: string
                  default: cluster/default
                  maxLength: 261
                  pattern: ^(cluster/)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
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
            status:
              description: Whether the queue can be used, and what it uses. The scheduler writes it.
              type: object
              properties:
                conditions:
                  description: Authorized says whether the Queue above allows this namespace, Ready whether jobs can start.
                  type: array
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type: { type: string }
                      status: { type: string }
                      reason: { type: string }
                      message: { type: string }
                      lastTransitionTime: { type: string, format: date-time }
                      observedGeneration: { type: integer, format: int64 }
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
