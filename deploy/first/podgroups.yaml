# PodGroup: pods that start together or not at all (spec/01-model.md §12.1).
# There is no status subresource, as in Volcano: controllers create PodGroups with a phase already set.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: podgroups.scheduling.volcano.sh
  annotations:
    helm.sh/resource-policy: keep # uninstalling the scheduler must not delete everybody's jobs
spec:
  group: scheduling.volcano.sh
  scope: Namespaced
  names:
    kind: PodGroup
    listKind: PodGroupList
    plural: podgroups
    singular: podgroup
    shortNames: [pg, podgroup-v1beta1]
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources: {}
      additionalPrinterColumns:
        - { name: STATUS, type: string, jsonPath: .status.phase }
        - { name: minMember, type: integer, jsonPath: .spec.minMember }
        - { name: RUNNINGS, type: integer, jsonPath: .status.running }
        - { name: AGE, type: date, jsonPath: .metadata.creationTimestamp }
        - { name: QUEUE, type: string, jsonPath: .spec.queue, priority: 1 }
        - name: REASON  # why it waits
          type: string
          jsonPath: .status.conditions[?(@.type=="Unschedulable")].message
          priority: 1
      schema:
        openAPIV3Schema:
          description: A gang, that is pods which the scheduler starts together or not at all.
          type: object
          properties:
            apiVersion: { type: string }
            kind: { type: string }
            metadata: { type: object }
            spec:
              description: What the gang needs before any of its pods may start.
              type: object
              properties:
                minMember:
                  description: How many pods must be placeable at the same time before any is started.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                minTaskMember:
                  description: The same for each role; a key is the value of the pods' volcano.sh/task-spec.
                  type: object
                  additionalProperties:
                    type: integer
                    format: int32
                    minimum: -2147483648
                    maximum: 2147483647
                queue:
                  description: Name of the Queue whose share the gang uses, or namespace/<name> of a NamespaceQueue.
                  type: string
                  default: default
                  maxLength: 253
                  pattern: ^(namespace/)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                priorityClassName:
                  description: Name of the PriorityClass that orders this gang among the others of its queue.
                  type: string
                  maxLength: 253
                minResources:
                  description: >-
                    What the minimal gang asks for in sum. With it a gang can be admitted before its pods exist.
                  type: object
                  nullable: true
                  additionalProperties: &quantity
                    anyOf: [{ type: integer }, { type: string }]
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                networkTopology: &networkTopology
                  description: How close together in the network the pods must be. Give a tier by number or by name.
                  type: object
                  properties:
                    mode:
                      description: With hard, pods wait until a domain of the allowed tier has room; soft only prefers one.
                      type: string
                      enum: [hard, soft]
                      default: hard
                    highestTierAllowed:
                      description: Number of the widest tier the pods may spread over.
                      type: integer
                      minimum: 0
                    highestTierName:
                      description: Name of the widest tier the pods may spread over.
                      type: string
                      maxLength: 253
                subGroupPolicy:
                  description: Divides the gang into parts with a size and a place of their own, in this order.
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 253
                      networkTopology: *networkTopology
                      subGroupSize:
                        description: How many pods make one sub-group.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 2147483647
                        default: 1
                      minSubGroups:
                        description: How many sub-groups must be placeable before any pod is started.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                        default: 0
                      labelSelector: &selector
                        description: Selects objects by their labels.
                        type: object
                        x-kubernetes-map-type: atomic
                        properties:
                          matchLabels:
                            type: object
                            additionalProperties: { type: string }
                          matchExpressions:
                            type: array
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              required: [key, operator]
                              properties:
                                key: { type: string }
                                operator: { type: string }
                                values:
                                  type: array
                                  x-kubernetes-list-type: atomic
                                  items: { type: string }
                      matchLabelKeys:
                        description: Pods with equal values of these labels belong to the same sub-group.
                        type: array
                        x-kubernetes-list-type: atomic
                        items: { type: string }
                topologyAffinity:
                  description: Other PodGroups whose domains this one avoids. It needs the plugin group-topology-affinity.
                  type: object
                  properties:
                    podGroupAntiAffinity:
                      type: object
                      properties:
                        required: &terms
                          type: array
                          items:
                            type: object
                            properties:
                              podGroupSelector: *selector
                              namespaceSelector: *selector
                              namespaces:
                                description: Where the PodGroups are. The default is this one's namespace.
                                type: array
                                items: { type: string }
                              topologyTierName: { type: string, maxLength: 253 }
                              topologyTier: { type: integer, minimum: 0 }
                              weight:
                                description: Of a preferred term.
                                type: integer
                                minimum: 1
                                maximum: 100
                        preferred: *terms
            status:
              description: How far the gang has come. The scheduler writes it.
              type: object
              properties:
                phase:
                  description: >-
                    Pending until the queue admits the gang, Inqueue until it is placed, then Running; Completed at the
                    end; Unknown when a started gang has lost pods that find no place.
                  type: string
                  enum: [Pending, Running, Unknown, Inqueue, Completed]
                conditions:
                  description: Why the gang waits (Unschedulable) or that it could be placed (Scheduled).
                  type: array
                  items:
                    type: object
                    properties:
                      type: { type: string }
                      status: { type: string }
                      transitionID:
                        description: UID of the scheduling session that wrote the condition.
                        type: string
                      lastTransitionTime:
                        type: string
                        format: date-time
                      reason: { type: string }
                      message: { type: string }
                running:
                  description: How many pods run.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                succeeded:
                  description: How many pods ended well.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                failed:
                  description: How many pods failed.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
