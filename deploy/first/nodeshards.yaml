# NodeShard: the nodes of one of several schedulers (spec/01-model.md §12.5).
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: nodeshards.shard.volcano.sh
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: shard.volcano.sh
  scope: Cluster
  names:
    kind: NodeShard
    listKind: NodeShardList
    plural: nodeshards
    singular: nodeshard
    shortNames: [nsh]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - { name: AGE, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          description: The nodes of the scheduler whose --scheduler-sharding-name is the name of this object.
          type: object
          required: [spec]
          properties:
            apiVersion: { type: string }
            kind: { type: string }
            metadata: { type: object }
            spec:
              description: Which nodes the scheduler should use.
              type: object
              required: [nodesDesired]
              properties:
                nodesDesired:
                  description: Names of nodes.
                  type: array
                  items: { type: string }
            status:
              description: Which nodes the scheduler uses. The scheduler writes it.
              type: object
              properties:
                lastUpdateTime: { type: string, format: date-time }
                nodesInUse:
                  description: Nodes that no other shard may take.
                  type: array
                  items: { type: string }
                nodesToAdd:
                  description: Desired nodes that another shard still uses.
                  type: array
                  items: { type: string }
                nodesToRemove:
                  description: Nodes that are no longer desired, and to which binds are still under way.
                  type: array
                  items: { type: string }
